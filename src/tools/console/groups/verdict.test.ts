import assert from "node:assert/strict";
import { UNCOUNTED } from "../../../common/core/counts/record-counts.ts";
import { test } from "node:test";
import type { Reader } from "../sampling/broker-insight.ts";
import { COMMITLESS_MS, SILENT_MS, verdictOf, type ReadingFacts } from "./verdict.ts";

const NOW = 1_000_000;
const fetching: Reader = {
  offset: 60,
  lastMs: NOW - 100,
  sinceMs: NOW - 100,
  repeats: 0,
  backTo: -1,
  backs: 0,
  backLastMs: 0,
  begunAt: 10,
  begins: 1,
};
const moving: ReadingFacts = {
  nowMs: NOW,
  groupState: "Stable",
  waitingFor: [],
  hasMember: true,
  committed: 50,
  startOffset: 0,
  endOffset: 100,
  lastStableOffset: 100,
  fetch: fetching,
  movedMs: NOW - 500,
  memberMovedMs: NOW - 500,
  observedSinceMs: 0,
};
const standing: ReadingFacts = {
  ...moving,
  movedMs: NOW - COMMITLESS_MS - 1,
  memberMovedMs: NOW - COMMITLESS_MS - 1,
};

const cases: readonly (readonly [what: string, facts: ReadingFacts, kind: string])[] = [
  [
    "may stand before a last marker",
    { ...standing, committed: 99, counts: UNCOUNTED, fetch: { ...fetching, offset: 100 } },
    "unknown",
  ],
  ["commits regularly", moving, "catching-up"],
  ["is at the end", { ...moving, committed: 100 }, "well"],
  ["is at the end without a member", { ...moving, committed: 100, hasMember: false }, "well"],
  ["no member", { ...moving, hasMember: false }, "no-member"],
  [
    "restarts again and again on brokers that report no fetches",
    { ...standing, hasMember: false, isRestarting: true, fetch: undefined },
    "same-offset",
  ],
  [
    "no member now, but one that restarts again and again",
    { ...standing, hasMember: false, fetch: { ...fetching, begunAt: 50, begins: 3 } },
    "same-offset",
  ],
  [
    "no member any more after one that restarted again and again",
    {
      ...standing,
      hasMember: false,
      fetch: { ...fetching, begunAt: 50, begins: 3, lastMs: NOW - COMMITLESS_MS },
    },
    "no-member",
  ],
  [
    "no member and no committed offset",
    { ...moving, hasMember: false, committed: undefined },
    "no-member",
  ],
  [
    "a rebalance because of a member that restarts again and again",
    {
      ...standing,
      groupState: "PreparingRebalance",
      fetch: { ...fetching, begunAt: 50, begins: 3 },
    },
    "same-offset",
  ],
  ["rebalance", { ...moving, groupState: "PreparingRebalance", waitingFor: ["a"] }, "rebalancing"],
  ["member never fetched", { ...standing, fetch: null }, "never-fetches"],
  [
    "member stopped fetching",
    { ...standing, fetch: { ...fetching, lastMs: NOW - SILENT_MS - 1, sinceMs: 0 } },
    "never-fetches",
  ],
  [
    "member processes records that it fetched ahead",
    { ...moving, fetch: { ...fetching, lastMs: NOW - SILENT_MS - 1, sinceMs: 0 } },
    "catching-up",
  ],
  [
    "member is busy with other partitions",
    { ...standing, memberMovedMs: NOW - 500, fetch: { ...fetching, lastMs: NOW - 60_000 } },
    "catching-up",
  ],
  [
    "member goes back here and makes progress elsewhere",
    {
      ...standing,
      memberMovedMs: NOW - 500,
      fetch: { ...fetching, backTo: 50, backs: 3, backLastMs: NOW },
    },
    "same-offset",
  ],
  [
    "paused here, with progress elsewhere",
    {
      ...standing,
      memberMovedMs: NOW - 500,
      fetch: { ...fetching, offset: 50, lastMs: NOW - 60_000 },
    },
    "never-fetches",
  ],
  [
    "no fetch yet, shortly after the console was opened",
    { ...moving, fetch: null, observedSinceMs: NOW - 1 },
    "catching-up",
  ],
  [
    "the same record again and again",
    {
      ...standing,
      fetch: { ...fetching, offset: 50, lastMs: NOW, sinceMs: NOW - SILENT_MS - 1, repeats: 5 },
    },
    "same-offset",
  ],
  [
    "goes back to the same record",
    { ...standing, fetch: { ...fetching, backTo: 50, backs: 3, backLastMs: NOW } },
    "same-offset",
  ],
  [
    "goes back to a record before the committed offset",
    { ...standing, fetch: { ...fetching, backTo: 40, backs: 3, backLastMs: NOW } },
    "never-commits",
  ],
  [
    "restarts at the same record",
    { ...standing, fetch: { ...fetching, begunAt: 50, begins: 3 } },
    "same-offset",
  ],
  ["fetches but does not commit", standing, "never-commits"],
  ["the committed offset is deleted", { ...moving, startOffset: 70 }, "out-of-range"],
  ["the committed offset is beyond the end", { ...moving, committed: 120 }, "out-of-range"],
  [
    "an open transaction",
    {
      ...standing,
      lastStableOffset: 50,
      fetch: { ...fetching, offset: 50, lastMs: NOW, sinceMs: NOW - SILENT_MS - 1 },
    },
    "open-transaction",
  ],
  ["any Kafka, commits regularly", { ...moving, fetch: undefined }, "catching-up"],
  ["any Kafka, no commits", { ...standing, fetch: undefined }, "unknown"],
];

for (const [what, facts, kind] of cases) {
  test(`verdict: ${what}`, () => {
    const verdict = verdictOf(facts);
    assert.equal(verdict.kind, kind, verdict.text);
    assert.match(verdict.text, /^[A-Z].*\.$/);
  });
}

const failure = {
  topic: "orders",
  partition: 0,
  offset: 52,
  attempts: 12,
  sinceMs: NOW - 300_000,
  name: "GatewayError",
  message: "timeout",
};

test("a failure that the group reports comes before every guess", () => {
  for (const facts of [
    moving,
    standing,
    { ...standing, fetch: undefined },
    { ...moving, hasMember: false, groupState: "Reconciling" },
  ]) {
    assert.deepEqual(verdictOf({ ...facts, failure }), {
      kind: "failing",
      offset: 52,
      text: "orders-0@52 has failed 12 times since 1970-01-01 00:11 UTC (5 minutes ago): GatewayError: timeout.",
    });
  }
  const stopped = verdictOf({ ...standing, hasMember: false, groupState: "Empty", failure });
  assert.equal(stopped.kind, "no-member");
  assert.match(stopped.text, /start a consumer\. orders-0@52 has failed 12 times/);
});

test("the verdict says what keeps a failing record from becoming a dead letter", () => {
  const textOf = (heldBy: "giveUpMax" | "deadLetter"): string =>
    verdictOf({ ...standing, failure: { ...failure, heldBy } }).text;
  assert.match(textOf("giveUpMax"), /has reached retry\.giveUpMax/);
  assert.match(textOf("deadLetter"), /dead letter cannot be written/);
});

test("letters in the dead letter topic of a stopped group are no backlog", () => {
  const facts = { ...standing, hasMember: false, groupState: "Empty", isDeadLetterTopic: true };
  assert.equal(verdictOf(facts).kind, "well");
});

test("a member whose note passes waiting keys is not said to commit nothing", () => {
  const waiting = { doneUntil: 60, keys: [{ hash: 1, offset: 50, sinceMs: 0 }] };
  assert.equal(verdictOf(standing).kind, "never-commits");
  assert.deepEqual(verdictOf({ ...standing, waiting }), {
    kind: "catching-up",
    text: "Except for 1 waiting key, the records are done up to offset 60, which is 40 offsets before the end.",
  });
});

import assert from "node:assert/strict";
import { test } from "node:test";
import type { GroupSample } from "../sampling/cluster-sample.ts";
import { LagHistory } from "./lag-history.ts";

const SECOND = 1000;

function group(changes: Partial<GroupSample> = {}, offset = 10): GroupSample {
  return {
    name: "billing",
    type: "classic",
    state: "Stable",
    members: 2,
    reads: new Map([["orders", [0]]]),
    assignmentHash: "a",
    starts: 0,
    committed: new Map([["orders", new Map([[0, offset]])]]),
    ...changes,
  };
}

function eventsOf(history: LagHistory): string[] {
  return history.of("billing").events.map(({ kind, text }) => `${kind}: ${text}`);
}

test("the history has events for members that join and leave, and for the rebalances", () => {
  const history = new LagHistory();
  history.take({ atMs: 0 }, group(), 5);
  history.take({ atMs: SECOND }, group({ members: 3, assignmentHash: "b" }), 5);
  history.take({ atMs: 2 * SECOND }, group({ members: 3, assignmentHash: "c" }), 5);
  history.take({ atMs: 3 * SECOND }, group({ members: 1, assignmentHash: "d" }), 5);
  assert.deepEqual(eventsOf(history), [
    "joined: One member joined, 3 now",
    "rebalance: Partitions were reassigned",
    "rebalance: Partitions were reassigned",
    "left: 2 members left, 1 now",
    "rebalance: Partitions were reassigned",
  ]);
});

test("a long rebalance is one event", () => {
  const history = new LagHistory();
  history.take({ atMs: 0 }, group(), 5);
  history.take({ atMs: SECOND }, group({ state: "PreparingRebalance", assignmentHash: "" }), 5);
  history.take(
    { atMs: 2 * SECOND },
    group({ state: "CompletingRebalance", assignmentHash: "" }),
    5,
  );
  history.take({ atMs: 3 * SECOND }, group({ assignmentHash: "b" }), 5);
  assert.deepEqual(eventsOf(history), ["rebalance: Partitions are being reassigned"]);
});

test("only offsets that go back are an event", () => {
  const history = new LagHistory();
  history.take({ atMs: 0 }, group(), 5);
  history.take({ atMs: SECOND }, group({}, 12), 3);
  history.take({ atMs: 2 * SECOND }, group({}, 4), 11);
  assert.deepEqual(eventsOf(history), ["reset: Offsets set back in one partition"]);
});

test("a sample is kept every five seconds, and of equal samples only the first and the last", () => {
  const history = new LagHistory();
  for (let at = 0; at <= 100; at++) history.take({ atMs: at * SECOND }, group(), 7);
  history.take({ atMs: 105 * SECOND }, group(), 9);
  assert.deepEqual(
    history.of("billing").samples.map(({ atMs, lag }) => [atMs / SECOND, lag]),
    [
      [0, 7],
      [100, 7],
      [105, 9],
    ],
  );
});

test("an event is kept for a week", () => {
  const history = new LagHistory();
  for (const members of [1, 2, 3])
    history.take({ atMs: members * 86_400 * SECOND }, group({ members }), 5);
  history.take({ atMs: 10 * 86_400 * SECOND }, group({ members: 3 }), 5);
  assert.deepEqual(eventsOf(history), ["joined: One member joined, 3 now"]);
});

test("abandoned groups do not keep a group with members from its history", () => {
  const history = new LagHistory();
  const names = Array.from({ length: 2500 }, (_, index) => `left-${index}`);
  for (const atMs of [0, 5 * SECOND]) {
    for (const name of names) history.take({ atMs }, group({ name, members: 0 }), 5);
    history.take({ atMs }, group(), 5);
  }
  assert.equal(history.of("billing").samples.length, 2);
  assert.equal(names.filter((name) => history.of(name).samples.length > 0).length, 1999);
});

test("an hour of samples is kept, and a deleted group has none", () => {
  const history = new LagHistory();
  for (let at = 0; at < 2000; at++) history.take({ atMs: at * 5 * SECOND }, group(), at);
  const { samples } = history.of("billing");
  assert.equal(samples.at(-1)!.atMs - samples[1]!.atMs, 3600 * SECOND);
  assert.equal(samples.at(-1)?.lag, 1999);
  history.forget(["billing"]);
  assert.deepEqual(history.of("billing"), { samples: [], events: [] });
});

test("a time without samples or without a known lag is a gap, even if the lag is the same afterwards", () => {
  const history = new LagHistory();
  for (const at of [0, 5, 10, 60, 65, 70, 75, 80, 85]) {
    const sample = { atMs: at * SECOND, ...(at === 60 && { isAfterGap: true as const }) };
    history.take(sample, group(), at === 75 ? undefined : 7);
  }
  assert.deepEqual(
    history
      .of("billing")
      .samples.map((one) => `${one.isAfterGap ? "gap " : ""}${one.atMs / SECOND}`),
    ["0", "10", "gap 60", "70", "gap 80", "85"],
  );
});

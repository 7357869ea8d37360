import assert from "node:assert/strict";
import { test } from "node:test";
import { shortKey } from "../../../client/admin/stream-programs/rebuild-offsets.ts";
import { decideStart, type StartFacts } from "./decide-start.ts";
import { encodeMetadata } from "./offset-metadata.ts";

const metadata = encodeMetadata({
  commit: 1,
  topic: shortKey("id"),
  time: 0,
  idle: false,
  sent: {},
  ends: {},
});
const closed = { offset: 50, topicId: "id", isFinal: true };
const crashed = { ...closed, isFinal: false };
const usual: StartFacts = {
  kind: "source",
  topicId: "id",
  logStart: 10,
  logEnd: 90,
  committed: undefined,
  copy: undefined,
  hasState: true,
};

const rows: [string, Partial<StartFacts>, offset: number, doubt?: string][] = [
  ["a new program", {}, 10],
  ["the offset of a former consumer", { committed: { offset: 30 } }, 30],
  ["its own offset", { committed: { offset: 90, metadata }, copy: crashed }, 90],
  ["expired after a close", { copy: closed }, 50],
  ["expired after a crash", { copy: crashed }, 50, "OFFSETS_CHANGED"],
  [
    "expired after a crash, without state",
    { copy: crashed, hasState: false },
    50,
    "OFFSETS_CHANGED",
  ],
  ["set back", { committed: { offset: 10 }, copy: closed }, 10, "OFFSETS_CHANGED"],
  ["set ahead", { committed: { offset: 70 }, copy: closed }, 70, "OFFSETS_CHANGED"],
  ["set to where it was closed", { committed: { offset: 50 }, copy: closed }, 50],
  ["set back, without state", { committed: { offset: 10 }, copy: closed, hasState: false }, 10],
  ["unread records deleted", { committed: { offset: 9, metadata } }, 10, "INPUT_LOST"],
  ["expired, and unread records deleted", { copy: closed, logStart: 51 }, 51, "INPUT_LOST"],
  ["a truncated log", { committed: { offset: 91, metadata } }, 90, "INPUT_LOST"],
  [
    "a new source with the old offset",
    { committed: { offset: 50, metadata }, topicId: "new" },
    10,
    "INPUT_LOST",
  ],
  ["a new source without an offset", { copy: closed, topicId: "new" }, 10, "INPUT_LOST"],
  [
    "a repartition that was dropped and added",
    { copy: closed, topicId: "new", kind: "repartition" },
    10,
  ],
];

for (const [name, facts, offset, doubt] of rows) {
  test(`${name}: the task starts at ${offset}${doubt === undefined ? "" : " only with acceptOffsets"}`, () => {
    const decision = decideStart({ ...usual, ...facts });
    assert.deepEqual([decision.offset, decision.doubt?.code], [offset, doubt]);
    if (decision.doubt)
      assert.match(decision.doubt.reason, /offset \d+|offsets (\d+) to \1 |created again/);
  });
}

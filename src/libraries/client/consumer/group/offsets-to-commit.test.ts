import assert from "node:assert/strict";
import { test } from "node:test";
import type { Uuid } from "../../../../common/core/uuid.ts";
import { buildBatch } from "../../../../common/records/build.ts";
import { measureChunk } from "../../reading/record-chunk.ts";
import { AssignedPartition } from "../state/assigned-partition.ts";
import { FetchedChunk } from "../state/fetched-chunk.ts";
import { offsetsToCommit, type Done } from "./offsets-to-commit.ts";

const t0 = { topic: "t", partition: 0 };

function recordAt(baseOffset: number, owner = new AssignedPartition(t0, undefined)) {
  const bytes = buildBatch([{ timestamp: 1, key: null, value: null }], { baseOffset });
  const options = { checkCrcs: true, decompressedMaxBytes: 1_000, aborted: undefined };
  return new FetchedChunk(owner, bytes, measureChunk(bytes, 0), options).next()!;
}

const at = (offset: number, more = {}) => ({ ...t0, offset, leaderEpoch: -1, ...more });

for (const [name, done, expected] of [
  ["a record is committed with the next offset", recordAt(4), [at(5)]],
  ["a position is committed as it is", [{ ...t0, offset: 4 }], [at(4)]],
  [
    "epoch and metadata are kept",
    [at(4, { leaderEpoch: 2, metadata: "m" })],
    [at(4, { leaderEpoch: 2, metadata: "m" })],
  ],
  ["the highest offset of a partition counts", [recordAt(4), recordAt(8), at(6)], [at(9)]],
  [
    "the first of equal offsets counts",
    [at(5, { metadata: "m" }), recordAt(4)],
    [at(5, { metadata: "m" })],
  ],
  [
    "each partition has its offset",
    [at(4), at(2, { partition: 1 })],
    [at(4), at(2, { partition: 1 })],
  ],
  ["an empty list commits nothing", [], []],
] satisfies [string, Done, unknown][]) {
  test(name, () => assert.deepEqual(offsetsToCommit(done), expected));
}

for (const wrong of [
  { ...t0, offset: 4 },
  [null],
  ["t"],
  [t0],
  [{ partition: 0, offset: 4 }],
  [{ topic: 1, partition: 0, offset: 4 }],
  [{ topic: "t", partition: "0", offset: 4 }],
  [{ ...t0, offset: 4.5 }],
]) {
  test(`commit(${JSON.stringify(wrong)}) is refused`, () => {
    assert.throws(() => offsetsToCommit(wrong as Done), {
      code: "INVALID_ARGUMENT",
      message: "commit takes records, or positions in an array",
      remedy: /the next offset to read/,
    });
  });
}

const [FORMER_ID, PRESENT_ID] = ["AAAAAAAAAAAAAAAAAAAAAg", "AAAAAAAAAAAAAAAAAAAAAw"] as [
  Uuid,
  Uuid,
];

function recordOfFormerTopic(offset: number) {
  return recordAt(
    offset,
    Object.assign(new AssignedPartition(t0, undefined), { topicId: FORMER_ID }),
  );
}

test("the offsets of a deleted and of a re-created topic keep their ids, so that the present one can be selected", () => {
  const done = [recordOfFormerTopic(8), at(4, { topicId: PRESENT_ID })];
  assert.deepEqual(offsetsToCommit(done), [at(9, { topicId: FORMER_ID })]);
  assert.deepEqual(
    offsetsToCommit(done, (all) => all.filter(({ topicId }) => topicId !== FORMER_ID)),
    [done[1]],
  );
});

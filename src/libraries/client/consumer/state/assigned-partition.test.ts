import assert from "node:assert/strict";
import { test } from "node:test";
import { clientError } from "../../errors/errors.ts";
import { AssignedPartition } from "./assigned-partition.ts";
import { fieldsOf, withState, type PartitionState } from "./partition-state.fixture.ts";

test("a new position ends the validation of the old one, but not the search for a start", () => {
  const partition = new AssignedPartition({ topic: "orders", partition: 0 }, undefined, "earliest");
  partition.moveTo(5, 0);
  assert.deepEqual(partition.wanted, { kind: "start" });
  partition.wanted = { kind: "validate" };
  partition.moveTo(6, 0);
  assert.equal(partition.wanted, undefined);
});

function partitionWith(state: PartitionState): AssignedPartition {
  return withState(new AssignedPartition({ topic: "orders", partition: 2 }, undefined), state);
}

test("a new partition knows no offsets and no epochs, and nothing holds it back", () => {
  const unknown = -1;
  assert.partialDeepStrictEqual(fieldsOf(partitionWith({})), {
    name: "orders-2",
    positionEpoch: unknown,
    fetchEpoch: unknown,
    leaderEpoch: unknown,
    lostOffset: unknown,
    preferredReplica: unknown,
    highWatermark: unknown,
    lastStableOffset: unknown,
    logStartOffset: unknown,
    committedOffset: unknown,
    uncommittedFrom: unknown,
    isMovedAway: false,
    isQueued: false,
    mayCommitBack: false,
  });
  assert.deepEqual([partitionWith({}).chunks, partitionWith({}).isReadable], [[], true]);
});

for (const flag of ["isPaused", "isRevoked", "isGone", "isHeld"] as const) {
  test(`with ${flag} the program gets no records`, () => {
    assert.equal(partitionWith({ [flag]: true }).isReadable, false);
  });
}

for (const [position, wanted, isFinished] of [
  [9, undefined, false],
  [10, undefined, true],
  [11, { kind: "validate" }, true],
  [10, { kind: "start" }, false],
] as const) {
  test(`position ${position} of 10 that wants ${wanted?.kind ?? "nothing"} is ${isFinished ? "" : "not "}finished`, () => {
    assert.equal(partitionWith({ position, wanted, untilOffset: 10 }).isFinished, isFinished);
  });
}

for (const [offset, uncommittedFrom] of [
  [4, -1],
  [5, -1],
  [6, 5],
] as const) {
  test(`a move to ${offset} with uncommitted records from 5 on leaves ${uncommittedFrom}, and drops pending responses`, () => {
    const failure = clientError("CLOSED", "closed");
    const partition = partitionWith({ uncommittedFrom: 5, generation: 3, failure, retryAtMs: 9 });
    partition.moveTo(offset, 2);
    const place = { position: offset, fetchOffset: offset, positionEpoch: 2, fetchEpoch: 2 };
    assert.partialDeepStrictEqual(fieldsOf(partition), {
      ...place,
      uncommittedFrom,
      generation: 4,
      retryAtMs: 0,
    });
    assert.equal(partition.failure, undefined);
  });
}

for (const [readCommitted, lastStableOffset, end] of [
  [false, 7, 9],
  [true, 7, 7],
  [true, 0, 0],
  [true, -1, 9],
] as const) {
  test(`high watermark 9, last stable offset ${lastStableOffset}, read committed ${readCommitted}: the end is ${end}`, () => {
    assert.equal(
      partitionWith({ highWatermark: 9, lastStableOffset }).readableEnd(readCommitted),
      end,
    );
  });
}

test("a commit has the leader epoch of the record before its offset, if that was read", () => {
  const partition = partitionWith({ position: 2 });
  partition.onBatch(1, 5);
  partition.moveTo(5, 1);
  partition.onBatch(3, 8);
  partition.moveTo(8, 3);
  const epochs = [1, 2, 5, 6, 8, 9].map((offset) => partition.offsetToCommit(offset).leaderEpoch);
  assert.deepEqual(epochs, [-1, 1, 1, 3, 3, -1]);
});

test("records that a further election brings back have their epoch again", () => {
  const partition = new AssignedPartition({ topic: "t", partition: 0 }, undefined);
  partition.onBatch(1, 5);
  partition.moveTo(5, 1);
  partition.reads.truncate(5, 1);
  partition.onBatch(1, 9);
  assert.equal(partition.epochAt(8), 1);
});

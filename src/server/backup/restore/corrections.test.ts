import assert from "node:assert/strict";
import { test } from "node:test";
import { doneNoteOf, withDoneNote } from "../../../common/records/done-note.ts";
import { decodeGroupRecord, encodeGroupRecord } from "../../coordinator/group/group-records.ts";
import type { StoredRecord } from "../../coordinator/runtime/coordinator-machine.ts";
import { buildBatch, buildControlBatch } from "../../../common/records/build.ts";
import { batchesIn } from "../../../common/records/record-batch.ts";
import { partitionIdKey } from "../../tiering/catalogue/remote-segment.ts";
import { ORDERS } from "../../tiering/catalogue/segments.fixture.ts";
import { createCorrection } from "./corrections.ts";
import { imageOf, ORDERS_RECORD } from "./saved-image.fixture.ts";

const SAVED = {
  image: imageOf([ORDERS_RECORD]),
  partitions: new Map([[partitionIdKey(ORDERS), { endOffset: 10 }]]),
  point: { timeMs: 0 },
};
const IN_TRANSACTION = { producerId: 7, producerEpoch: 0, isTransactional: true };

function correct(topic: string, batches: readonly Buffer[]): StoredRecord[] {
  const correction = createCorrection(topic, SAVED, 2)!;
  for (const batch of batchesIn(Buffer.concat(batches))) correction.read(batch);
  return correction.records();
}

/** A step is a committed offset, with `t` in a transaction, or `commit`, `abort` or `delete`. */
function batchOfStep(step: string, baseOffset: number, metadata = ""): Buffer {
  if (step === "commit" || step === "abort") {
    const marker = {
      timestamp: 0,
      key: Buffer.of(0, 0, 0, Number(step === "commit")),
      value: Buffer.alloc(6),
    };
    return buildControlBatch(marker, { baseOffset, ...IN_TRANSACTION });
  }
  const commit = {
    offset: Number.parseInt(step),
    leaderEpoch: 3,
    metadata,
    commitTimestamp: 0,
    expireTimestamp: -1,
    topicId: ORDERS.topicId,
  };
  const record = encodeGroupRecord({
    kind: "offset-commit",
    groupId: "billing",
    topic: "orders",
    partition: 0,
    value: step === "delete" ? null : commit,
  });
  return buildBatch([{ ...record, timestamp: 0 }], {
    baseOffset,
    ...(step.endsWith("t") ? { ...IN_TRANSACTION, baseSequence: 0 } : {}),
  });
}

for (const [steps, isLowered] of [
  ["10", false],
  ["11", true],
  ["11 5", false],
  ["11 delete", false],
  ["11t", false],
  ["11t commit", true],
  ["11t abort commit", false],
  ["11 5t abort", true],
  ["11 5t commit", false],
  ["11t 5 commit", false],
] as const) {
  test(`after "${steps}" a group ${isLowered ? "moves to the end of the log" : "keeps its offset"}`, () => {
    const records = correct(
      "__consumer_offsets",
      steps.split(" ").map((step, at) => batchOfStep(step, at)),
    );
    assert.equal(records.length, Number(isLowered));
    for (const { key, value } of records)
      assert.partialDeepStrictEqual(decodeGroupRecord(key, value), {
        value: { offset: 10, leaderEpoch: -1 },
      });
  });
}

test("the note of waiting keys ends with the log, and its offset stays", () => {
  const note = { topicId: ORDERS.topicId, from: 5, to: 11, epoch: 3, keys: [] };
  const [stored] = correct("__consumer_offsets", [batchOfStep("5", 0, withDoneNote("", note))]);
  const record = decodeGroupRecord(stored!.key, stored!.value);
  assert.ok(record?.kind === "offset-commit" && record.value !== null);
  assert.deepEqual(doneNoteOf(record.value), { ...note, to: 10, epoch: -1 });
});

test("schema ids skip ahead of the highest id and of an earlier restore", () => {
  for (const highest of ['{"subject":"a","id":42}', '{"idMax":42}']) {
    const records = [highest, '{"id":7}'].map((text) => ({
      timestamp: 0,
      key: null,
      value: Buffer.from(text),
    }));
    const [mark] = correct("_schemas", [buildBatch(records)]);
    assert.match(String(mark?.key), /"NOOP".*moldau-used-ids/);
    assert.equal(String(mark?.value), '{"idMax":200042}');
  }
});

test("the records of other topics are not read", () =>
  assert.equal(createCorrection("orders", SAVED, 1), undefined));

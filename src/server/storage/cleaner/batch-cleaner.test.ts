import assert from "node:assert/strict";
import { test } from "node:test";
import { SimRandom } from "../../../common/platform/simulated/random.ts";
import { BatchBuilder, buildBatch, type BatchOptions } from "../../../common/records/build.ts";
import { compressionCodecs } from "../../../common/records/compression.ts";
import { RecordBatchView } from "../../../common/records/record-batch.ts";
import { ending, legacyGzip, legacyRecord } from "../producers/producer-batches.fixture.ts";
import { NOW_MS, realFilesPlatform } from "../storage.fixture.ts";
import { cleanRecords, emptyBatch, markerWithHorizon, modernBatch } from "./batch-cleaner.ts";
import { BatchReader } from "./batch-reader.ts";
import { CleanerPace } from "./cleaner-pace.ts";
import { generatedBatch, scanned, secret } from "./generated-batches.fixture.ts";
import { KeyScanner } from "./key-scanner.ts";
import { OffsetMap } from "./offset-map.ts";

const RETENTION_MS = 1000;
const HORIZON_MS = NOW_MS + RETENTION_MS;
const producer = {
  partitionLeaderEpoch: 3,
  producerId: 7,
  producerEpoch: 2,
  baseSequence: 40,
  isTransactional: true,
};

type Entry = readonly [key: string | null, value: string | null];

/** A batch with the offsets from 10 on. */
function batchWith(entries: readonly Entry[], options: BatchOptions = {}): RecordBatchView {
  const records = entries.map(([key, value], index) => ({
    timestamp: 500 + index,
    key: key === null ? null : Buffer.from(key),
    value: value === null ? null : Buffer.from(value),
    headers: [{ key: "index", value: Buffer.from([index % 256]) }],
  }));
  return new RecordBatchView(buildBatch(records, { baseOffset: 10, ...producer, ...options }));
}

/** What no compaction may change. */
function identityOf(batch: RecordBatchView): unknown[] {
  assert.ok(batch.verifyChecksum());
  const { baseOffset, lastOffset, partitionLeaderEpoch, producerId, producerEpoch, baseSequence } =
    batch;
  return [
    baseOffset,
    lastOffset,
    partitionLeaderEpoch,
    producerId,
    producerEpoch,
    baseSequence,
    batch.isTransactional,
    batch.isControl,
    batch.timestampType,
  ];
}

function contentOf(batch: RecordBatchView) {
  return Array.from(batch.records(), ({ offset, timestamp, key, value, headers }) => ({
    offset,
    timestamp,
    key,
    value,
    headers,
  }));
}

function cleanedBytes(
  batch: RecordBatchView,
  offsets: Readonly<Record<string, number>>,
  mappedTo = 1e6,
): Promise<Buffer | undefined> {
  const newest = new OffsetMap(10, 1000, 0.9);
  for (const [key, offset] of Object.entries(offsets)) newest.put(scanned(key), 0, offset);
  // Large batches wait for other threads, which a simulated world does not know of.
  const { clock } = realFilesPlatform();
  const pace = new CleanerPace(clock, {
    bytesPerSecondMax: () => Infinity,
    isStopped: () => false,
  });
  return cleanRecords(batch, {
    newest,
    mappedTo,
    nowMs: NOW_MS,
    expiredToMs: NOW_MS,
    deleteRetentionMs: RETENTION_MS,
    pace,
    reader: new BatchReader(() => pace.nextTurn()),
    scanner: new KeyScanner(secret),
    memory: Buffer.alloc(100),
  });
}

/** Cleans a batch, and checks that the kept records are unchanged. Returns their offsets and the delete horizon. */
async function clean(
  batch: RecordBatchView,
  offsets: Readonly<Record<string, number>>,
  mappedTo?: number,
) {
  const bytes = await cleanedBytes(batch, offsets, mappedTo);
  if (bytes === undefined) return undefined;
  const cleaned = new RecordBatchView(bytes);
  assert.deepEqual(
    [identityOf(cleaned), cleaned.compression],
    [identityOf(batch), batch.compression],
  );
  const kept = contentOf(cleaned).map(({ offset }) => offset);
  assert.deepEqual(
    contentOf(cleaned),
    contentOf(batch).filter(({ offset }) => kept.includes(offset)),
  );
  return {
    kept,
    horizonMs: cleaned.deleteHorizonMs,
    isCopy: bytes.buffer !== batch.bytes.buffer || bytes.byteOffset !== batch.bytes.byteOffset,
  };
}

const abc: Entry[] = [["a", "1"], ["b", ""], ["c", "1"]]; // prettier-ignore
const withTombstone: Entry[] = [["a", "1"], ["b", null]]; // prettier-ignore
const unchanged = (kept: number[], horizonMs?: number) => ({ kept, horizonMs, isCopy: false });
const rewritten = (kept: number[], horizonMs?: number) => ({ kept, horizonMs, isCopy: true });

// prettier-ignore
const rows: [string, RecordBatchView, newest: Record<string, number>, unknown, mappedTo?: number][] = [
  ["records that are the newest of their keys stay, and the batch is not copied", batchWith(abc), { a: 10, b: 11, c: 12 }, unchanged([10, 11, 12])],
  ["records whose keys were not written again stay", batchWith(abc), {}, unchanged([10, 11, 12])],
  ["a batch keeps its offsets and sequences without its first and last record", batchWith(abc), { a: 13, c: 13 }, rewritten([11])],
  ["a batch of obsolete records leaves nothing", batchWith(abc), { a: 13, b: 14, c: 15 }, undefined],
  ["a record without a key is removed, and one with an empty key stays", batchWith([[null, "1"], ["", "1"]]), {}, rewritten([11])],
  ["records from the end of the table of keys on stay", batchWith([[null, "1"], [null, "2"], ["a", "1"]]), {}, rewritten([11, 12]), 11],
  ["the first pass gives a tombstone its horizon", batchWith(withTombstone), {}, rewritten([10, 11], HORIZON_MS)],
  ["an obsolete tombstone is removed at once", batchWith(withTombstone), { b: 12 }, rewritten([10])],
  ["a tombstone stays before its horizon", batchWith(withTombstone, { deleteHorizonMs: NOW_MS + 1 }), {}, unchanged([10, 11], NOW_MS + 1)],
  ["a later pass does not move the horizon", batchWith(withTombstone, { deleteHorizonMs: NOW_MS + 1 }), { a: 12 }, rewritten([11], NOW_MS + 1)],
  ["a tombstone is removed at its horizon, and an empty value is none", batchWith([["a", ""], ["b", null]], { deleteHorizonMs: NOW_MS }), {}, rewritten([10], NOW_MS)],
  ["records keep the time of their append", batchWith(abc, { logAppendTimeMs: 900 }), { c: 13 }, rewritten([10, 11])],
];
for (const [name, batch, newest, wanted, mappedTo] of rows) {
  test(name, async () => assert.deepEqual(await clean(batch, newest, mappedTo), wanted));
}

for (const compression of compressionCodecs) {
  test(`a batch keeps the codec ${compression}, and gets its horizon, whether it is small or large`, async () => {
    for (const valueBytes of [10, 70_000]) {
      const batch = batchWith([["a", "1"], ["b", "v".repeat(valueBytes)], ["c", null]], { compression }); // prettier-ignore
      assert.deepEqual(await clean(batch, { a: 13 }), rewritten([11, 12], HORIZON_MS));
    }
  });
}

test("kept records have the bytes that encoding them again gives, however their producer has encoded them", async () => {
  const shape = { count: 2000, keys: 10, largeShare: 0.002 };
  const batch = new RecordBatchView(generatedBatch(new SimRandom(1), shape));
  const builder = new BatchBuilder({ deleteHorizonMs: HORIZON_MS });
  for (const { offset, timestamp, key, value, headers } of batch.records())
    if (key !== null && String(key) !== "1")
      builder.appendAt(offset, timestamp, key, value, headers);
  const wanted = builder.finish({ lastOffsetDelta: batch.lastOffsetDelta });
  assert.ok((await cleanedBytes(batch, { "1": shape.count }))?.equals(wanted));
});

test("the records of a batch stay intact while another batch is decompressed", async () => {
  for (const compression of compressionCodecs) {
    const open = async (key: string) =>
      new BatchReader(() => Promise.resolve()).cursorOf(
        batchWith([[key, "v".repeat(100)]], { compression }),
      );
    const cursor = await open("a");
    await open("b");
    cursor.next();
    assert.equal(String(cursor.key()), "a");
  }
});

/** Text that compression does not shorten much. */
function noise(length: number): string {
  let state = 1;
  return Array.from({ length }, () =>
    String.fromCharCode(32 + ((state = (state * 48_271) % 2_147_483_647) % 95)),
  ).join("");
}

for (const [name, batch, isAtOnce] of [
  ["a large batch without compression", batchWith([["a", noise(70_000)]]), true],
  ["a small compressed batch", batchWith([["a", noise(10_000)]], { compression: "gzip" }), true],
  ["a usual batch of lz4", batchWith([["a", noise(70_000)]], { compression: "lz4" }), true],
  ["a large batch of lz4", batchWith([["a", "v".repeat(2 ** 20)]], { compression: "lz4" }), false],
  ["a large compressed batch", batchWith([["a", noise(30_000)]], { compression: "gzip" }), false],
  [
    "a small batch that decompresses to much",
    batchWith([["a", "v".repeat(70_000)]], { compression: "gzip" }),
    false,
  ],
] as const) {
  test(`${name} is read ${isAtOnce ? "at once" : "while other events are handled"}`, async () => {
    const cursor = new BatchReader(() => Promise.resolve()).cursorOf(batch);
    assert.equal(cursor instanceof Promise, !isAtOnce);
    assert.equal((await cursor).next(), true);
  });
}

test("an empty batch keeps the offsets, the sequences and the time of the batch, and has no horizon", () => {
  const batch = batchWith(abc, { deleteHorizonMs: NOW_MS, compression: "gzip" });
  const empty = new RecordBatchView(emptyBatch(batch));
  assert.deepEqual(
    [identityOf(empty), empty.count, empty.maxTimestamp, empty.deleteHorizonMs],
    [identityOf(batch), 0, 502, undefined],
  );
});

test("a marker gets a horizon, and stays the same otherwise", () => {
  const batch = new RecordBatchView(ending("abort", { offset: 10, epoch: 2, coordinatorEpoch: 5 }));
  const marked = new RecordBatchView(markerWithHorizon(batch, HORIZON_MS));
  assert.deepEqual(
    [identityOf(marked), contentOf(marked), marked.deleteHorizonMs],
    [identityOf(batch), contentOf(batch), HORIZON_MS],
  );
});

for (const [name, bytes, compression, timestampType, records] of [
  ["a record", legacyRecord(12, "a", "old"), "none", "CreateTime", ["12 a"]],
  [
    "a record with the time of its append",
    legacyRecord(12, "a", "old", 8),
    "none",
    "LogAppendTime",
    ["12 a"],
  ],
  [
    "compressed records",
    legacyGzip(12, ["a", "b", "c"]),
    "gzip",
    "CreateTime",
    ["10 a", "11 b", "12 c"],
  ],
] as const) {
  test(`${name} of format 1 can be converted with the same offsets, times and codec`, () => {
    const batch = modernBatch(bytes, 0);
    assert.deepEqual(
      [batch.compression, batch.timestampType, batch.baseOffset],
      [compression, timestampType, 13 - records.length],
    );
    assert.deepEqual(
      contentOf(batch).map(({ offset, key, value, timestamp }) => [
        `${offset} ${String(key)}`,
        String(value),
        timestamp,
      ]),
      records.map((record) => [record, "old", NOW_MS]),
    );
  });
}

import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { BATCH_PEEK_BYTES, batchesIn } from "../../../common/records/record-batch.ts";
import { batchOf } from "../../storage/storage.fixture.ts";
import { tenRecords } from "../tasks/retained-log.fixture.ts";
import { offsetIndex, plainBatches } from "./reader-scene.fixture.ts";
import { OFFSET_ENTRY_BYTES, SegmentLayout } from "./segment-layout.ts";

const CHUNK_BYTES = 500;

interface Batch {
  /** Offsets before it that compaction has removed. */
  readonly gap: number;
  readonly count: number;
  /** The offset that its entry in the index has. Some versions of Kafka name the last offset of a whole append. */
  readonly entry: "none" | "first" | "last" | "later";
}

function segmentOf(batches: readonly Batch[]): { layout: SegmentLayout; bytes: Buffer } {
  const parts: Buffer[] = [];
  let baseOffset = 0;
  for (const { gap, count } of batches) {
    parts.push(batchOf(count, { baseOffset: baseOffset + gap }));
    baseOffset += gap + count;
  }
  const bytes = Buffer.concat(parts);
  const name = {
    topic: "orders",
    topicId: "",
    partition: 0,
    id: "",
    brokerId: 1,
    eventTimestampMs: 0,
  };
  const content = { maxTimestampMs: 0, leaderEpochs: [], isTransactionIndexEmpty: true };
  const layout = new SegmentLayout(
    { ...name, ...content, startOffset: 0, endOffset: baseOffset + 5, sizeBytes: bytes.length },
    CHUNK_BYTES,
  );
  const views = [...batchesIn(bytes)];
  for (const [index, { at, baseOffset: first, lastOffset: last }] of views.entries()) {
    const { entry } = batches[index]!;
    if (entry === "none") continue;
    const later = batches[index + 1]?.entry === "none" ? views[index + 1]!.lastOffset : last;
    const written = Buffer.alloc(OFFSET_ENTRY_BYTES);
    written.writeInt32BE({ first, last, later }[entry]);
    written.writeInt32BE(at, 4);
    layout.addEntries(written);
  }
  return { layout, bytes };
}

const firstFrom = (bytes: Buffer, offset: number): number | undefined =>
  [...batchesIn(bytes)].find(({ lastOffset }) => lastOffset >= offset)?.baseOffset;

/** The base offset of the batch that a reader gets. */
function find({ layout, bytes }: ReturnType<typeof segmentOf>, offset: number): number | undefined {
  for (let downloads = 0; offset < layout.nextOffset; downloads++) {
    assert.ok(downloads < 100);
    const span = layout.spans[layout.indexOf(offset)]!;
    const whole = (): Buffer => bytes.subarray(span.position, span.endPosition);
    const checked = layout.check(span, whole().subarray(0, span.firstBatchBytes ?? CHUNK_BYTES));
    if (checked !== undefined && offset < checked.nextOffset) return firstFrom(whole(), offset);
  }
  return undefined;
}

test("reads in any order find the first batch from their offset on, with any valid index and with gaps", async () => {
  const batch = fc.record({
    gap: fc.constantFrom(0, 0, 7),
    count: fc.integer({ min: 1, max: 9 }),
    entry: fc.constantFrom("none", "first", "last", "later"),
  });
  await fc.assert(
    fc.property(
      fc.array(batch, { maxLength: 30, size: "max" }),
      fc.array(fc.nat(200)),
      (batches, offsets) => {
        const segment = segmentOf(batches);
        for (const offset of offsets)
          assert.equal(find(segment, offset), firstFrom(segment.bytes, offset));
      },
    ),
  );
});

test("an offset that is too high by one is noticed also in the last batch of a span", () => {
  const segment = segmentOf(
    Array.from({ length: 30 }, () => ({ gap: 0, count: 3, entry: "last" })),
  );
  const last = [...batchesIn(segment.bytes.subarray(0, segment.layout.spans[1]!.endPosition))].at(
    -1,
  )!;
  const { baseOffset, at } = last;
  segment.bytes.writeBigInt64BE(BigInt(baseOffset + 1), at);
  assert.throws(() => find(segment, baseOffset), { code: "REMOTE_SEGMENT_DAMAGED" });
});

/** The offsets 10 to 19 in batches of 500 bytes, with spans of 1,000 bytes. */
function layoutWith(entries: Parameters<typeof offsetIndex>[0]): SegmentLayout {
  const layout = new SegmentLayout({ ...tenRecords(10), sizeBytes: 5000 }, 1000);
  layout.addEntries(offsetIndex(entries));
  return layout;
}

test("spans begin at entries of the index, and impossible entries are left out", () => {
  for (const [entries, starts] of [
    [
      [
        [1, 500],
        [2, 1000],
      ],
      [0],
    ],
    [[[3, 1500]], [0]],
    [
      [
        [3, 1500],
        [9, 4500],
      ],
      [0, 1500],
    ],
    [
      [
        [3, 1500],
        [4, 2000],
        [5, 2500],
      ],
      [0, 1500],
    ],
    [
      [
        [3, 1500],
        [3, 2000],
        [10, 2000],
        [4, 1500],
        [4, 5000],
      ],
      [0],
    ],
  ] as const)
    assert.deepEqual(
      layoutWith(entries).spans.map(({ position }) => position),
      starts,
    );
  assert.deepEqual(new SegmentLayout({ ...tenRecords(10), sizeBytes: 0 }, 1000).spans, []);
});

test("batches whose offsets contradict each other or the index are damaged", () => {
  for (const [index, offsets, position] of [
    [0, [9], 0],
    [0, [10, 10], 500],
    [0, [12], 0],
    [1, [13], 1000],
    [1, [12, 20], 1500],
  ] as const) {
    const layout = layoutWith([
      [2, 1000],
      [4, 2000],
    ]);
    const bytes = Buffer.concat(offsets.flatMap((offset) => plainBatches(offset, 1)));
    assert.throws(
      () => layout.check(layout.spans[index]!, bytes),
      new RegExp(`log is damaged: the offsets at position ${position} `),
    );
  }
});

test("a span must not repeat offsets of the checked span before it", () => {
  const layout = layoutWith([]);
  assert.deepEqual(layout.check(layout.spans[0]!, plainBatches(10, 1)[0]!), {
    nextOffset: 11,
    hasTransactions: false,
  });
  assert.throws(() => layout.check(layout.spans[1]!, plainBatches(10, 1)[0]!), /do not fit/);
});

test("a first batch is damaged if it has no header, a wrong checksum or more bytes than its span", () => {
  for (const bytes of [
    batchOf(1).subarray(0, 12),
    batchOf(1).fill(9, 70),
    batchOf(1, { valueBytes: 5000 }).subarray(0, 1000),
  ]) {
    const layout = layoutWith([]);
    assert.throws(
      () => layout.check(layout.spans[0]!, bytes),
      /position 0 has a wrong size or checksum/,
    );
  }
});

test("a span must not begin above the offset that the index gives it", () => {
  const layout = layoutWith([
    [2, 1000],
    [5, 1500],
    [6, 2000],
  ]);
  assert.throws(() => layout.check(layout.spans[1]!, plainBatches(13, 1)[0]!), /do not fit/);
});

test("a cut batch has a known size as soon as its format can be read", () => {
  const layout = layoutWith([]);
  layout.check(layout.spans[0]!, plainBatches(10, 1)[0]!.subarray(0, BATCH_PEEK_BYTES));
  assert.equal(layout.spans[0]!.firstBatchBytes, 500);
});

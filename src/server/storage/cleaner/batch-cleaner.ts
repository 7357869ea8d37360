import { varintBytes } from "../../../common/core/varint.ts";
import { BatchBuilder, type BatchOptions } from "../../../common/records/build.ts";
import { LegacyBatchView } from "../../../common/records/legacy.ts";
import { recompressLargeBatch } from "../../../common/records/recompress.ts";
import { magicAt, NO_TIMESTAMP, RecordBatchView } from "../../../common/records/record-batch.ts";
import { RecordCursor } from "../../../common/records/record-cursor.ts";
import { BATCH_BYTES_MAX, SMALL_BYTES, type BatchReader } from "./batch-reader.ts";
import type { CleanerPace } from "./cleaner-pace.ts";
import type { KeyScanner } from "./key-scanner.ts";
import type { OffsetMap } from "./offset-map.ts";
import type { ScannedKeys } from "./scanned-keys.ts";

/** The rules that decide whether a record is kept. */
export interface CleaningRules {
  readonly newest: OffsetMap;
  /** {@link newest} lacks the keys from this offset on, so that all records after it are kept. */
  readonly mappedTo: number;
  readonly nowMs: number;
  /** Delete horizons up to this time have passed. */
  readonly expiredToMs: number;
  /** `delete.retention.ms`. */
  readonly deleteRetentionMs: number;
  readonly pace: CleanerPace;
  readonly reader: BatchReader;
  /** The scanner that has made the digests in {@link newest}. */
  readonly scanner: KeyScanner;
  /** New batches are built here if they fit. */
  readonly memory: Buffer;
}

/** The records of a batch that stay. */
interface KeptRecords {
  /** The position of each record. Its bits are inverted if the record must be encoded again. */
  readonly starts: number[];
  hasTombstone: boolean;
}

/**
 * Removes obsolete records from a batch. Returns the batch itself if all are kept, a new one with
 * the same offsets and sequences, or `undefined` if none is. The result is valid until the next call.
 *
 * The first pass that keeps a tombstone sets the batch's delete horizon (KIP-534). Tombstones are
 * removed `delete.retention.ms` later, when every consumer had the time to read them.
 */
export async function cleanRecords(
  batch: RecordBatchView,
  rules: CleaningRules,
): Promise<Buffer | undefined> {
  const horizonMs = batch.deleteHorizonMs;
  const { pace, reader, scanner } = rules;
  const opened = reader.cursorOf(batch);
  const first = opened instanceof Promise ? await opened : opened;
  const { bytes, at: start, end } = first;
  const kept: KeptRecords = { starts: [], hasTombstone: false };
  for (let keys = scanner.scan(first); keys !== undefined; keys = scanner.scan(first)) {
    chooseRecords(batch, keys, rules, kept);
    if (pace.isTurnOverAfterRecords(keys.count)) await pace.nextTurn();
  }
  const { starts } = kept;
  if (starts.length === 0) return undefined;
  const needsHorizon = kept.hasTombstone && horizonMs === undefined;
  if (starts.length === batch.count && !needsHorizon) return batch.slice();
  const newHorizonMs = needsHorizon ? rules.nowMs + rules.deleteRetentionMs : horizonMs;
  const isLarge = end - start > SMALL_BYTES && batch.compression !== "none";
  const builder = new BatchBuilder({
    ...optionsOf(batch, newHorizonMs),
    compression: isLarge ? "none" : batch.compression,
    memory: rules.memory,
  });
  const cursor = new RecordCursor(batch, bytes, start, end);
  for (let index = 0; index < starts.length; index++) {
    if (pace.isTurnOverAfterRecords(1)) await pace.nextTurn();
    appendRecord(builder, cursor, starts[index]!);
  }
  const cleaned = builder.finish({ lastOffsetDelta: batch.lastOffsetDelta });
  if (!isLarge) return cleaned;
  return recompressLargeBatch(new RecordBatchView(cleaned), batch.compression, {
    capBytes: BATCH_BYTES_MAX,
    batchBytesMax: BATCH_BYTES_MAX,
    pause: () => pace.nextTurn(),
    keepsDeleteHorizon: true,
  });
}

function chooseRecords(
  { baseOffset, deleteHorizonMs }: RecordBatchView,
  keys: ScannedKeys,
  { newest, mappedTo, expiredToMs }: CleaningRules,
  kept: KeptRecords,
): void {
  const keepsTombstones = deleteHorizonMs === undefined || expiredToMs < deleteHorizonMs;
  newest.prefetch(keys);
  for (let row = 0; row < keys.count; row++) {
    const offset = baseOffset + keys.offsetDelta(row);
    const isTombstone = keys.isTombstone(row);
    const stays =
      offset >= mappedTo ||
      (keys.hasKey(row) && offset >= newest.get(keys, row) && (!isTombstone || keepsTombstones));
    if (!stays) continue;
    const start = keys.start(row);
    kept.starts.push(keys.canBeCopied(row) ? start : ~start);
    if (isTombstone) kept.hasTombstone = true;
  }
}

/** Appends the record at one of {@link KeptRecords.starts}. */
function appendRecord(builder: BatchBuilder, cursor: RecordCursor, start: number): void {
  cursor.at = start < 0 ? ~start : start;
  cursor.next();
  const { offsetDelta, timestamp } = cursor;
  if (start < 0) {
    builder.appendAt(offsetDelta, timestamp, cursor.key(), cursor.value(), cursor.headers());
  } else {
    const fieldsStart = cursor.keyStart - varintBytes(cursor.keyLength);
    builder.appendEncodedAt(offsetDelta, timestamp, cursor.bytes, fieldsStart, cursor.at);
  }
}

/** The marker of a transaction without records. It is removed `delete.retention.ms` later. */
export function markerWithHorizon(batch: RecordBatchView, horizonMs: number): Buffer {
  const builder = new BatchBuilder(optionsOf(batch, horizonMs));
  for (const { offset, timestamp, key, value } of batch.records()) {
    builder.appendAt(offset - batch.baseOffset, timestamp, key, value);
  }
  return builder.finish({ lastOffsetDelta: batch.lastOffsetDelta });
}

/** A batch without records, which keeps the last sequence of a producer, or the log end. */
export function emptyBatch(batch: RecordBatchView): Buffer {
  return new BatchBuilder(optionsOf(batch, undefined)).finish({
    lastOffsetDelta: batch.lastOffsetDelta,
    maxTimestamp: batch.maxTimestamp,
  });
}

/**
 * Converts a batch of a format before 0.11 to today's format, with the same offsets. The old
 * formats have no field for a delete horizon.
 */
export function modernBatch(bytes: Buffer, at: number): RecordBatchView {
  if (magicAt(bytes, at) === 2) return new RecordBatchView(bytes, at);
  const legacy = new LegacyBatchView(bytes, at);
  const records = legacy.records();
  const baseOffset = records[0]?.offset ?? legacy.lastOffset;
  const isAppendTime = legacy.timestampType === "LogAppendTime";
  const builder = new BatchBuilder({
    baseOffset,
    compression: legacy.compression,
    ...(isAppendTime ? { logAppendTimeMs: legacy.maxTimestamp } : {}),
  });
  for (const { offset, timestamp, key, value } of records) {
    builder.appendAt(offset - baseOffset, timestamp, key, value);
  }
  return new RecordBatchView(builder.finish());
}

function optionsOf(batch: RecordBatchView, horizonMs: number | undefined): BatchOptions {
  const isAppendTime =
    batch.timestampType === "LogAppendTime" && batch.maxTimestamp !== NO_TIMESTAMP;
  return {
    baseOffset: batch.baseOffset,
    partitionLeaderEpoch: batch.partitionLeaderEpoch,
    producerId: batch.producerId,
    producerEpoch: batch.producerEpoch,
    baseSequence: batch.baseSequence,
    isTransactional: batch.isTransactional,
    isControl: batch.isControl,
    ...(isAppendTime ? { logAppendTimeMs: batch.maxTimestamp } : {}),
    ...(horizonMs === undefined ? {} : { deleteHorizonMs: horizonMs }),
  };
}

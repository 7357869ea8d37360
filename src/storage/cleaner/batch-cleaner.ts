import { BatchBuilder, type BatchOptions } from "../../records/build.ts";
import { decompress, type CompressionCodec } from "../../records/compression.ts";
import { decompressInParts } from "../../records/decompress-parts.ts";
import { LegacyBatchView } from "../../records/legacy.ts";
import { recompressLargeBatch } from "../../records/recompress.ts";
import { magicAt, NO_TIMESTAMP, RecordBatchView } from "../../records/record-batch.ts";
import { RecordCursor } from "../../records/record-cursor.ts";
import type { CleanerPace } from "./cleaner-pace.ts";
import type { OffsetMap } from "./offset-map.ts";

/** Larger batches are decompressed and compressed in other threads. */
const SMALL_BYTES = 64 * 1024;
/** The most memory that the records of one batch may take. */
export const BATCH_BYTES_MAX = 256 * 1024 * 1024;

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
}

/** A cursor over the records of a batch. Large batches are decompressed in another thread. */
export function cursorOf(
  batch: RecordBatchView,
  pause: () => Promise<void>,
): RecordCursor | Promise<RecordCursor> {
  const { compression } = batch;
  if (compression === "none" || batch.count === 0) return batch.cursor();
  const body = batch.body();
  if (body.length <= SMALL_BYTES / 4) {
    try {
      return new RecordCursor(batch, decompress(compression, body, SMALL_BYTES));
    } catch {
      // The batch is larger than it says, or damaged. The other way tells which.
    }
  }
  return decompressLarge(compression, body, pause).then((records) => {
    return new RecordCursor(batch, records);
  });
}

async function decompressLarge(
  codec: CompressionCodec,
  body: Buffer,
  pause: () => Promise<void>,
): Promise<Buffer> {
  const parts: Buffer[] = [];
  const options = { capBytes: BATCH_BYTES_MAX, pause };
  for await (const part of decompressInParts(codec, body, options)) parts.push(Buffer.from(part));
  return Buffer.concat(parts);
}

/**
 * Removes obsolete records from a batch. Returns the batch itself if all are kept, a new one with
 * the same offsets and sequences, or `undefined` if none is.
 *
 * The first pass that keeps a tombstone sets the batch's delete horizon (KIP-534). Tombstones are
 * removed `delete.retention.ms` later, when every consumer had the time to read them.
 */
export async function cleanRecords(
  batch: RecordBatchView,
  rules: CleaningRules,
): Promise<Buffer | undefined> {
  const horizonMs = batch.deleteHorizonMs;
  const keepsTombstones = horizonMs === undefined || rules.expiredToMs < horizonMs;
  const kept: boolean[] = [];
  let keptCount = 0;
  let hasTombstone = false;
  const { pace } = rules;
  const pause = (): Promise<void> => pace.nextTurn();
  const first = await cursorOf(batch, pause);
  const { bytes, at: start, end } = first;
  while (first.next()) {
    if (pace.isTurnOverAfterRecord()) await pause();
    const stays =
      first.offset >= rules.mappedTo ||
      (first.keyLength >= 0 &&
        first.offset >= rules.newest.get(first.key()!) &&
        (first.valueLength >= 0 || keepsTombstones));
    kept.push(stays);
    if (!stays) continue;
    keptCount++;
    if (first.valueLength < 0) hasTombstone = true;
  }
  if (keptCount === 0) return undefined;
  const needsHorizon = hasTombstone && horizonMs === undefined;
  if (keptCount === kept.length && !needsHorizon) return batch.slice();
  const newHorizonMs = needsHorizon ? rules.nowMs + rules.deleteRetentionMs : horizonMs;
  const isLarge = end - start > SMALL_BYTES && batch.compression !== "none";
  const builder = new BatchBuilder({
    ...optionsOf(batch, newHorizonMs),
    compression: isLarge ? "none" : batch.compression,
    initialBytes: end - start,
  });
  const cursor = new RecordCursor(batch, bytes, start, end);
  for (const stays of kept) {
    if (pace.isTurnOverAfterRecord()) await pause();
    cursor.next();
    if (!stays) continue;
    const { offsetDelta, timestamp } = cursor;
    builder.appendAt(offsetDelta, timestamp, cursor.key(), cursor.value(), cursor.headers());
  }
  const cleaned = builder.finish({ lastOffsetDelta: batch.lastOffsetDelta });
  if (!isLarge) return cleaned;
  return recompressLargeBatch(new RecordBatchView(cleaned), batch.compression, {
    capBytes: BATCH_BYTES_MAX,
    batchBytesMax: BATCH_BYTES_MAX,
    pause,
    keepsDeleteHorizon: true,
  });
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

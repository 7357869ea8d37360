import { assert } from "../../../common/core/assert.ts";
import {
  batchOf,
  ConsumerRecord,
  placeOf,
  setOrigin,
  type FirstPosition,
  type RecordOrigin,
  type RecordPlace,
} from "./consumer-record.ts";

/** Copies share a buffer of this size, because a view of Node's own pool costs more than copying a small record. */
const POOL_BYTES = 8 * 1024;

/** The copies of received bytes, which several batches may share. */
const originals = new WeakMap<Buffer, Buffer>();
let pool = Buffer.alloc(0);
let poolUsed = 0;

/** How a copy differs from its record. */
export interface CopyChanges {
  readonly position: FirstPosition;
  readonly headerBytes: Buffer;
}

/** Copies a record with its bytes, so that a change of one leaves the other alone. Its key and value are not decoded, and null. */
export function copyRecord(record: ConsumerRecord, changes?: CopyChanges): ConsumerRecord {
  const saved = saveRecord(record, changes);
  return withOriginOf(record, new ConsumerRecord(saved, saved));
}

/** Copies the received bytes before the program can change them. That costs far less than a copy of each record. */
export function keepOriginal(record: ConsumerRecord): void {
  const batch = batchOf(record);
  if (batch.original !== undefined) return;
  batch.original = originals.get(batch.bytes) ?? Buffer.from(batch.bytes);
  originals.set(batch.bytes, batch.original);
}

/** The record as it arrived at this offset, and not decoded. */
export function originalOf(record: ConsumerRecord, offset: number): ConsumerRecord {
  const batch = batchOf(record);
  const bytes = batch.original;
  assert(bytes !== undefined, "the original must be kept before the first call");
  const kept = { ...batch, bytes, memory: bytes.buffer, memoryStart: bytes.byteOffset };
  return withOriginOf(record, new ConsumerRecord(kept, placeOf(record, offset)));
}

function withOriginOf(source: ConsumerRecord, copy: ConsumerRecord): ConsumerRecord {
  if (source.isRerun) setOrigin(copy, source.origin);
  return copy;
}

/** Copies the bytes of a record, and returns the arguments of a constructor. */
export function saveRecord(
  record: ConsumerRecord,
  changes?: CopyChanges,
): RecordOrigin & RecordPlace {
  const { timestampType, leaderEpoch } = record;
  const { topic, partition, offset, timestamp } = changes?.position ?? record;
  const headerBytes = changes?.headerBytes ?? record.headers["moldau.headers"];
  const size = record.sizeBytes + headerBytes.length;
  if (poolUsed + size > pool.length) {
    pool = Buffer.allocUnsafe(Math.max(size, POOL_BYTES));
    poolUsed = 0;
  }
  const keyStart = poolUsed;
  const hasKey = record.keyThrough(append) !== null;
  const valueStart = poolUsed;
  const hasValue = record.valueThrough(append) !== null;
  const headersStart = poolUsed;
  if (headerBytes.length > 0) append(headerBytes, 0, headerBytes.length);
  return {
    topic,
    topicId: changes === undefined ? record.topicId : undefined,
    partition,
    bytes: pool,
    baseOffset: offset,
    baseTimestamp: timestamp,
    timestampType,
    leaderEpoch: changes === undefined ? leaderEpoch : -1,
    hasCodecs: true,
    offsetDelta: 0,
    timestampDelta: 0,
    keyStart,
    keyLength: hasKey ? valueStart - keyStart : -1,
    valueStart,
    valueLength: hasValue ? headersStart - valueStart : -1,
    headersStart,
    // The record asks only whether there are headers.
    headerCount: Math.sign(headerBytes.length),
    at: poolUsed,
  };
}

function append(bytes: Buffer, start: number, end: number): void {
  poolUsed += bytes.copy(pool, poolUsed, start, end);
}

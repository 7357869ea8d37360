import { assert } from "../core/assert.ts";
import { UnsafeIntegerError } from "../core/bytes.ts";
import { ErrorCode } from "../protocol/error-code.ts";
import { codecId, codecOfId, decompressStrictly, type CompressionCodec } from "./compression.ts";
import type { AllowedBatches, BatchRules, ScannedBatch } from "./batch-rules.ts";
import { decompressInParts } from "./decompress-parts.ts";
import { CompressionError } from "./errors.ts";
import {
  attributesAt,
  BATCH_HEADER_BYTES,
  BatchAttribute,
  baseOffsetAt,
  baseSequenceAt,
  baseTimestampAt,
  batchSizeAt,
  completeBatchSizeAt,
  lastOffsetDeltaAt,
  magicAt,
  maxTimestampAt,
  NO_TIMESTAMP,
  producerIdAt,
  recordCountAt,
  verifyChecksumAt,
} from "./record-batch.ts";
import { RECORD_ERRORS_MAX, RecordErrors, type RecordError } from "./record-errors.ts";
import { RecordStream } from "./record-stream.ts";
import { scanRecords, type RecordScan } from "./scan-records.ts";
import { isManyFrames } from "./zstd.ts";

/** Most bytes that one step of the event loop decompresses or builds, which takes some milliseconds. */
export const STEP_BYTES_MAX = 1024 * 1024;

/** Most zstd frames in one step, because every frame has a fixed cost. */
const ZSTD_FRAMES_A_STEP_MAX = 16;

const ZSTD_ID = codecId("zstd");
const BAD_FRAMING = "Record batch is corrupt: bad length or magic";

/** Record errors in the message of the whole batch. */
const RECORD_ERRORS_SHOWN = 3;

export interface ValidBatch {
  readonly ok: true;
  /** Size of the batch; the bytes after it must not be appended. */
  readonly sizeBytes: number;
  readonly recordCount: number;
  /** Size of the decompressed records. */
  readonly recordBytes: number;
  readonly codec: CompressionCodec;
  /** Greatest timestamp of the records; with LogAppendTime the time of the append. */
  readonly maxTimestamp: number;
  /** Offset delta of the first record with that timestamp; with LogAppendTime that of the last record. */
  readonly offsetDeltaOfMaxTimestamp: number;
}

export interface InvalidBatch {
  readonly ok: false;
  readonly errorCode: number;
  readonly message: string;
  readonly recordErrors: readonly RecordError[];
  /** The request itself is at fault, and not what its batch means to the topic. */
  readonly isInvalidRequest?: boolean;
}

const EVERYTHING: AllowedBatches = { zstd: true, transactional: true };
const NO_RECORD_ERRORS: readonly RecordError[] = [];

/** Batches are decompressed into this memory, because nothing refers to their records after the check. */
let stepMemory: Buffer | undefined;

/**
 * Checks in one pass what a producer sends to a partition: exactly one valid batch of format v2 in
 * `bytes[start, end)` that the topic accepts (the checks of Kafka's `ProduceRequest`,
 * `UnifiedLog.analyzeAndValidateRecords` and `LogValidator`). Does not change the bytes: the caller sets
 * offset, leader epoch and `maxTimestamp` ({@link stampMaxTimestamp}) when it appends.
 *
 * As in Kafka, `sizeBytes` does not include an incomplete batch after the first. Stricter than Kafka in one
 * point: offset deltas must be 0, 1, 2 …; Kafka does not check them and would return wrong offsets to
 * consumers.
 *
 * @internal
 */
export function validateBatch(
  bytes: Buffer,
  start: number,
  end: number,
  rules: BatchRules,
  nowMs: number,
  allowed?: AllowedBatches,
): ValidBatch | InvalidBatch {
  const result = validateInOneStep(bytes, start, end, rules, nowMs, Infinity, allowed);
  assert(result !== "large", "a validation without a size limit must finish in one step");
  return result;
}

/**
 * The same, but returns "large" for a batch that decompresses to more than `stepBytesMax`, because it would
 * block the event loop. Then call {@link validateLargeBatch}.
 */
export function validateInOneStep(
  bytes: Buffer,
  start: number,
  end: number,
  rules: BatchRules,
  nowMs: number,
  stepBytesMax = STEP_BYTES_MAX,
  allowed: AllowedBatches = EVERYTHING,
): ValidBatch | InvalidBatch | "large" {
  try {
    return (
      checkRequest(bytes, start, end, allowed) ??
      checkBytes(bytes, start, rules, allowed) ??
      checkHeader(bytes, start) ??
      acceptScanned(bytes, start, rules, nowMs, allowed.scanned) ??
      checkRecords(bytes, start, rules, nowMs, stepBytesMax)
    );
  } catch (thrown) {
    return unsafeInteger(thrown);
  }
}

/**
 * The same for a batch that is "large" to {@link validateInOneStep}. Checks the records while they are
 * decompressed and keeps none of them. The bytes of the batch must not change meanwhile.
 */
export async function validateLargeBatch(
  batch: Buffer,
  rules: BatchRules,
  nowMs: number,
  pause: () => Promise<void>,
): Promise<ValidBatch | InvalidBatch> {
  const capBytes = rules.decompressedBytesMax;
  const body = batch.subarray(BATCH_HEADER_BYTES, batchSizeAt(batch, 0));
  let recordBytes = 0;
  try {
    const errors = new RecordErrors(batch, 0, rules, nowMs);
    const records = new RecordStream(recordCountAt(batch, 0), errors);
    const codec = codecOfId(attributesAt(batch, 0) & BatchAttribute.codecMask);
    for await (const part of decompressInParts(codec, body, { capBytes, pause, isStrict: true })) {
      recordBytes += part.length;
      if (!records.push(part)) break;
    }
    return judgeRecords(batch, 0, rules, nowMs, records.finish(), recordBytes, () => errors);
  } catch (thrown) {
    return thrown instanceof CompressionError ? invalidCompression(thrown) : unsafeInteger(thrown);
  }
}

function unsafeInteger(thrown: unknown): InvalidBatch {
  if (!(thrown instanceof UnsafeIntegerError)) throw thrown;
  return invalid(ErrorCode.INVALID_RECORD, `Invalid record batch: ${thrown.message}`);
}

/** One whole batch of format v2, and of a kind that the request may hold. */
function checkRequest(
  bytes: Buffer,
  at: number,
  end: number,
  allowed: AllowedBatches,
): InvalidBatch | undefined {
  const size = completeBatchSizeAt(bytes, at, end);
  if (size < 0) return invalidRequest(ErrorCode.CORRUPT_MESSAGE, BAD_FRAMING);
  if (size === 0) {
    const message = "Produce requests must have one record batch per partition";
    return invalidRequest(ErrorCode.INVALID_RECORD, message);
  }
  if (magicAt(bytes, at) !== 2) {
    const message = "Produce requests may only contain record batches with magic version 2";
    return invalidRequest(ErrorCode.INVALID_RECORD, message);
  }
  const attributes = attributesAt(bytes, at);
  if (!allowed.transactional && (attributes & BatchAttribute.transactional) !== 0) {
    const message = "this broker has no transaction coordinator yet";
    return invalidRequest(ErrorCode.TRANSACTION_ABORTABLE, message);
  }
  if (!allowed.zstd && (attributes & BatchAttribute.codecMask) === ZSTD_ID) {
    const message = "zstd needs version 7 of Produce";
    return invalidRequest(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE, message);
  }
  const next = completeBatchSizeAt(bytes, at + size, end);
  if (next < 0) return invalidRequest(ErrorCode.CORRUPT_MESSAGE, BAD_FRAMING);
  if (next > 0) {
    const message = "Produce requests may only contain exactly one record batch per partition";
    return invalidRequest(ErrorCode.INVALID_RECORD, message);
  }
  return undefined;
}

/** The size and the checksum of the batch. */
function checkBytes(
  bytes: Buffer,
  at: number,
  rules: BatchRules,
  allowed: AllowedBatches,
): InvalidBatch | undefined {
  const size = batchSizeAt(bytes, at);
  if (size > rules.batchBytesMax) {
    return invalid(
      ErrorCode.MESSAGE_TOO_LARGE,
      `The record batch is ${size} bytes, which exceeds the maximum of ${rules.batchBytesMax} (max.message.bytes)`,
    );
  }
  if (allowed.isChecksumVerified !== true && !verifyChecksumAt(bytes, at)) {
    return invalid(
      ErrorCode.CORRUPT_MESSAGE,
      "Record batch is corrupt: its checksum is not that of its bytes",
    );
  }
  return undefined;
}

/** Checks the header fields; the checksum is right. */
function checkHeader(bytes: Buffer, at: number): InvalidBatch | undefined {
  const baseOffset = baseOffsetAt(bytes, at);
  if (baseOffset !== 0) {
    return invalid(
      ErrorCode.INVALID_RECORD,
      `The baseOffset of the record batch should be 0, but it is ${baseOffset}`,
    );
  }
  const attributes = attributesAt(bytes, at);
  if ((attributes & BatchAttribute.control) !== 0) {
    return invalid(ErrorCode.INVALID_RECORD, "Clients are not allowed to write control records");
  }
  const count = recordCountAt(bytes, at);
  const lastOffsetDelta = lastOffsetDeltaAt(bytes, at);
  if (lastOffsetDelta < 0) {
    return invalid(
      ErrorCode.INVALID_RECORD,
      `Batch has an invalid offset range: [0, ${lastOffsetDelta}]`,
    );
  }
  if (count <= 0) {
    return invalid(ErrorCode.INVALID_RECORD, `Invalid reported count for record batch: ${count}`);
  }
  if (count !== lastOffsetDelta + 1) {
    return invalid(
      ErrorCode.INVALID_RECORD,
      `Inconsistent batch offset range [0, ${lastOffsetDelta}] and count of records ${count}`,
    );
  }
  const producerId = producerIdAt(bytes, at);
  if (producerId > -1 && baseSequenceAt(bytes, at) < 0) {
    return invalid(
      ErrorCode.INVALID_RECORD,
      `Invalid sequence number ${baseSequenceAt(bytes, at)} in record batch with producerId ${producerId}`,
    );
  }
  return undefined;
}

/**
 * The costly part of the check of a compressed batch, which needs no rules and can run on another thread. Returns
 * `undefined` if the batch cannot be decompressed into `memory`.
 */
export function scanBatch(batch: Buffer, memory: Buffer): ScannedBatch | undefined {
  const size = completeBatchSizeAt(batch, 0, batch.length);
  if (size < BATCH_HEADER_BYTES) return undefined;
  try {
    const codec = codecOfId(attributesAt(batch, 0) & BatchAttribute.codecMask);
    const body = batch.subarray(BATCH_HEADER_BYTES, size);
    if (takesLong(codec, body, memory.length)) return undefined;
    const records = decompressStrictly(codec, body, memory.length, memory);
    const recordBytes = records.length;
    return { ...scanRecords(records, 0, recordBytes, recordCountAt(batch, 0)), recordBytes };
  } catch (thrown) {
    if (thrown instanceof CompressionError || thrown instanceof UnsafeIntegerError)
      return undefined;
    throw thrown;
  }
}

/** Accepts a batch if its scan leaves no doubt. Refusals are left to {@link checkRecords}, which names the records. */
function acceptScanned(
  bytes: Buffer,
  at: number,
  rules: BatchRules,
  nowMs: number,
  scanned: ScannedBatch | undefined,
): ValidBatch | undefined {
  if (scanned === undefined || scanned.recordBytes > rules.decompressedBytesMax) return undefined;
  let needsRecords = false;
  const result = judgeRecords(bytes, at, rules, nowMs, scanned, scanned.recordBytes, () => {
    needsRecords = true;
    return new RecordErrors(bytes, at, rules, nowMs);
  });
  return result.ok && !needsRecords ? result : undefined;
}

/** Checks the records, after decompressing them; "large" if that would take too long for one step. */
function checkRecords(
  bytes: Buffer,
  at: number,
  rules: BatchRules,
  nowMs: number,
  stepBytesMax: number,
): ValidBatch | InvalidBatch | "large" {
  const codecNumber = attributesAt(bytes, at) & BatchAttribute.codecMask;
  let records = bytes;
  let from = at + BATCH_HEADER_BYTES;
  let to = at + batchSizeAt(bytes, at);
  if (codecNumber !== 0) {
    const capBytes = Math.min(rules.decompressedBytesMax, stepBytesMax);
    try {
      const codec = codecOfId(codecNumber);
      const body = bytes.subarray(from, to);
      if (stepBytesMax < Infinity && takesLong(codec, body, stepBytesMax)) return "large";
      stepMemory ??= Buffer.allocUnsafeSlow(STEP_BYTES_MAX);
      records = decompressStrictly(codec, body, capBytes, stepMemory);
      from = 0;
      to = records.length;
    } catch (thrown) {
      const isLarge = thrown instanceof CompressionError && thrown.kind === "too-large";
      if (isLarge && capBytes < rules.decompressedBytesMax) return "large";
      return invalidCompression(thrown);
    }
  }
  const scan = scanRecords(records, from, to, recordCountAt(bytes, at));
  return judgeRecords(bytes, at, rules, nowMs, scan, to - from, () => {
    const errors = new RecordErrors(bytes, at, rules, nowMs);
    new RecordStream(recordCountAt(bytes, at), errors).push(records.subarray(from, to));
    return errors;
  });
}

/** Decides from a scan whether the topic accepts the records. `errorsOf` collects those that it refuses. */
function judgeRecords(
  bytes: Buffer,
  at: number,
  rules: BatchRules,
  nowMs: number,
  scan: RecordScan,
  recordBytes: number,
  errorsOf: () => RecordErrors,
): ValidBatch | InvalidBatch {
  if (scan.problem !== undefined) {
    return invalid(
      ErrorCode.INVALID_RECORD,
      `Record ${scan.problemIndex} of the batch is damaged: ${scan.problem}`,
    );
  }
  if (rules.isCompacted && scan.nullKeys > 0) return withoutKeys(errorsOf().missingKeys);
  const attributes = attributesAt(bytes, at);
  const recordCount = recordCountAt(bytes, at);
  const saysAppendTime = (attributes & BatchAttribute.logAppendTime) !== 0;
  if (rules.timestampType === "LogAppendTime") {
    if (saysAppendTime) return wrongTimestampType(recordCount);
    return valid(bytes, at, recordBytes, nowMs, recordCount - 1);
  }
  if (saysAppendTime && maxTimestampAt(bytes, at) === NO_TIMESTAMP) {
    return wrongTimestampType(recordCount);
  }
  // In a batch with LogAppendTime all records have the greatest timestamp.
  const base = saysAppendTime ? maxTimestampAt(bytes, at) : baseTimestampAt(bytes, at);
  const maxTimestamp = saysAppendTime ? base : base + scan.maxTimestampDelta;
  const minTimestamp = saysAppendTime ? base : base + scan.minTimestampDelta;
  if (
    nowMs - minTimestamp > rules.timestampBeforeMaxMs ||
    maxTimestamp - nowMs > rules.timestampAfterMaxMs ||
    !Number.isSafeInteger(minTimestamp) ||
    !Number.isSafeInteger(maxTimestamp)
  ) {
    // Records without a timestamp are accepted, so there may be no error.
    const { outOfTime } = errorsOf();
    if (outOfTime.length > 0) return refusedTimestamps(outOfTime);
  }
  return valid(bytes, at, recordBytes, maxTimestamp, scan.maxTimestampIndex);
}

function valid(
  bytes: Buffer,
  at: number,
  recordBytes: number,
  maxTimestamp: number,
  offsetDeltaOfMaxTimestamp: number,
): ValidBatch {
  return {
    ok: true,
    sizeBytes: batchSizeAt(bytes, at),
    recordCount: recordCountAt(bytes, at),
    recordBytes,
    codec: codecOfId(attributesAt(bytes, at) & BatchAttribute.codecMask),
    maxTimestamp,
    offsetDeltaOfMaxTimestamp,
  };
}

/**
 * Whether the decompressed size is probably too large for one step. The size in the bytes is only a hint:
 * decompression is limited in any case.
 */
function takesLong(codec: CompressionCodec, bytes: Buffer, stepBytesMax: number): boolean {
  if (bytes.length > stepBytesMax) return true;
  switch (codec) {
    case "gzip":
      return bytes.length >= 4 && bytes.readUInt32LE(bytes.length - 4) > stepBytesMax;
    case "zstd":
      return isManyFrames(bytes, ZSTD_FRAMES_A_STEP_MAX);
    default:
      return false;
  }
}

function withoutKeys(recordErrors: readonly RecordError[]): InvalidBatch {
  const shown = recordErrors.slice(0, RECORD_ERRORS_SHOWN);
  const message =
    `One or more records have been rejected due to ${recordErrors.length} record errors in total, ` +
    `and only showing the first three errors at most: ` +
    shown.map((error) => `record ${error.batchIndex}: ${error.message}`).join("; ");
  return { ok: false, errorCode: ErrorCode.INVALID_RECORD, message, recordErrors };
}

function refusedTimestamps(recordErrors: readonly RecordError[]): InvalidBatch {
  const message = "One or more records have been rejected due to invalid timestamp";
  return { ok: false, errorCode: ErrorCode.INVALID_TIMESTAMP, message, recordErrors };
}

/** The producer has set LogAppendTime, which is up to the broker. */
function wrongTimestampType(recordCount: number): InvalidBatch {
  const message =
    "Invalid timestamp type: a producer should not set the timestamp type to LogAppendTime";
  const length = Math.min(recordCount, RECORD_ERRORS_MAX);
  return refusedTimestamps(
    Array.from({ length }, (_unused, batchIndex) => ({ batchIndex, message })),
  );
}

function invalidCompression(thrown: unknown): InvalidBatch {
  if (!(thrown instanceof CompressionError)) throw thrown;
  switch (thrown.kind) {
    case "unknown-codec":
      return invalid(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE, thrown.message);
    case "too-large":
      return invalid(ErrorCode.MESSAGE_TOO_LARGE, `The record batch ${thrown.message}`);
    case "damaged":
      return invalid(ErrorCode.INVALID_RECORD, `The record batch holds ${thrown.message}`);
  }
}

function invalidRequest(errorCode: number, message: string): InvalidBatch {
  return { ...invalid(errorCode, message), isInvalidRequest: true };
}

function invalid(errorCode: number, message: string): InvalidBatch {
  return { ok: false, errorCode, message, recordErrors: NO_RECORD_ERRORS };
}

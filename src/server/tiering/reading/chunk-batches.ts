import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { batchSizeAt, lastOffsetAt } from "../../../common/records/record-batch.ts";
import {
  copyLimitOf,
  emptyRead,
  type ReadOptions,
  type ReadResult,
} from "../../storage/reading/log-reader.ts";
import type { Chunk, Span } from "./segment-layout.ts";

/**
 * A response keeps its whole chunk in memory until it is sent, so reads below this share of a chunk are
 * copied.
 */
const SHARED_PART_MIN = 1 / 8;

/** The position in the chunk of the first batch whose last offset is at least `offset`. */
export function findBatch({ bytes, position }: Chunk, span: Span, offset: number): number {
  let at = span.position - position;
  while (at < bytes.length && lastOffsetAt(bytes, at) < offset) at += batchSizeAt(bytes, at);
  return at;
}

/** The batches from `start` on that the options allow. */
export function takeBatches(
  chunk: Chunk,
  start: number,
  fromOffset: number,
  options: ReadOptions,
): ReadResult {
  const { upToOffset, minOneBatch } = options;
  const maxBytes = copyLimitOf(options);
  const { bytes } = chunk;
  let end = start;
  let nextOffset = fromOffset;
  while (end < bytes.length) {
    const batchEnd = end + batchSizeAt(bytes, end);
    const lastOffset = lastOffsetAt(bytes, end);
    const fits = batchEnd - start <= maxBytes || (end === start && minOneBatch);
    if (!fits || lastOffset >= upToOffset) break;
    end = batchEnd;
    nextOffset = lastOffset + 1;
  }
  if (end === start) return emptyRead(ErrorCode.NONE, fromOffset);
  chunk.noteRead(end === bytes.length);
  const view = bytes.subarray(start, end);
  const isCopied = view.length < bytes.buffer.byteLength * SHARED_PART_MIN;
  const chunks = [isCopied ? Buffer.from(view) : view];
  // A fetch counts its records as memory in use only if they have a `release` function.
  const release = isCopied ? () => {} : chunk.retain();
  return {
    errorCode: ErrorCode.NONE,
    chunks,
    sizeBytes: view.length,
    nextOffset,
    release,
  };
}

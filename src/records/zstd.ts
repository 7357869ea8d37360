import { zstdDecompressSync } from "node:zlib";
import { CompressionError } from "./errors.ts";
import { inflate } from "./inflate.ts";
import { decodeInto } from "./zstd-decoder.ts";

/**
 * Zstandard data may have several frames (RFC 8878, 3.1), but Node's decoder stops after the first. So this
 * file finds the frames, by the sizes of their blocks.
 */
const FRAME_MAGIC = 0xfd2fb528;
const SKIPPABLE_MAGIC = 0x184d2a50;
const SKIPPABLE_MASK = 0xfffffff0;
const SINGLE_SEGMENT = 0x20;
const CONTENT_CHECKSUM = 0x04;
const RLE_BLOCK = 1;
const RESERVED_BLOCK = 3;
const DICTIONARY_ID_BYTES = [0, 1, 2, 4] as const;
const CONTENT_SIZE_BYTES = [0, 2, 4, 8] as const;
/** The kept decoder holds on to a window of at most this size. Levels up to 19 need no more. */
const KEPT_WINDOW_BYTES_MAX = 8 * 1024 * 1024;

/** Decompresses all frames to at most `capBytes`. */
export function decompressZstd(bytes: Buffer, capBytes: number, memory?: Buffer): Buffer {
  if (frameEnd(bytes, 0) === bytes.length) {
    const output = memory && decompressUsualFrame(bytes, memory.subarray(0, capBytes));
    return output ?? inflate("zstd", zstdDecompressSync, bytes, capBytes);
  }
  const parts: Buffer[] = [];
  let left = capBytes;
  for (const frame of zstdFrames(bytes)) {
    const part = inflate("zstd", zstdDecompressSync, frame, left);
    left -= part.length;
    parts.push(part);
  }
  return Buffer.concat(parts);
}

/**
 * Decompresses one whole frame with the kept decoder, or returns `undefined`. That decoder may have a larger buffer
 * from an earlier frame, and would then accept what a consumer's decoder refuses. So its result counts only if it
 * fits into the frame's own window, and has the size that the frame names.
 */
function decompressUsualFrame(frame: Buffer, memory: Buffer): Buffer | undefined {
  const descriptor = frame[4]!;
  const sizeFlag = descriptor >>> 6;
  if (frame.readUInt32LE(0) !== FRAME_MAGIC || (descriptor & 3) !== 0 || sizeFlag === 3)
    return undefined;
  const isSingleSegment = (descriptor & SINGLE_SEGMENT) !== 0;
  const sizeAt = isSingleSegment ? 5 : 6;
  let contentBytes: number | undefined;
  if (sizeFlag === 2) contentBytes = frame.readUInt32LE(sizeAt);
  else if (sizeFlag === 1) contentBytes = frame.readUInt16LE(sizeAt) + 256;
  else if (isSingleSegment) contentBytes = frame[sizeAt];
  const windowBytes = isSingleSegment ? contentBytes! : 2 ** (10 + (frame[5]! >>> 3));
  if (windowBytes > KEPT_WINDOW_BYTES_MAX || (contentBytes ?? 0) > memory.length) return undefined;
  const length = decodeInto(frame, memory);
  if (length === undefined || length > windowBytes || length !== (contentBytes ?? length))
    return undefined;
  return memory.subarray(0, length);
}

/** The frames with data. Throws {@link CompressionError} at an incomplete one. */
export function* zstdFrames(bytes: Buffer): Generator<Buffer, void, undefined> {
  if (bytes.length === 0) throw damaged("no bytes");
  for (let at = 0; at < bytes.length;) {
    const end = frameEnd(bytes, at);
    if (end > bytes.length) throw damaged("cut within a frame");
    if (!isSkippable(bytes, at)) yield bytes.subarray(at, end);
    at = end;
  }
}

/** Whether there are more than `framesMax` frames. */
export function isManyFrames(bytes: Buffer, framesMax: number): boolean {
  let at = 0;
  for (let count = 0; at < bytes.length; count++) {
    if (count === framesMax) return true;
    at = frameEnd(bytes, at);
  }
  return false;
}

/** The end of the frame at `at`; beyond the bytes if it is incomplete. */
function frameEnd(bytes: Buffer, at: number): number {
  const beyond = bytes.length + 1;
  if (at + 8 > bytes.length) return beyond;
  if (isSkippable(bytes, at)) return at + 8 + bytes.readUInt32LE(at + 4);
  // The decoder reports bytes that are not a frame.
  if (bytes.readUInt32LE(at) !== FRAME_MAGIC) return bytes.length;
  const descriptor = bytes[at + 4]!;
  const isSingleSegment = (descriptor & SINGLE_SEGMENT) !== 0;
  const contentSizeBytes = CONTENT_SIZE_BYTES[(descriptor >>> 6) as 0 | 1 | 2 | 3];
  at += 5 + DICTIONARY_ID_BYTES[(descriptor & 3) as 0 | 1 | 2 | 3];
  // A single segment has no window byte, but at least one byte for its size.
  at += isSingleSegment ? Math.max(contentSizeBytes, 1) : 1 + contentSizeBytes;
  for (let isLast = false; !isLast;) {
    if (at + 3 > bytes.length) return beyond;
    const header = bytes.readUIntLE(at, 3);
    const type = (header >>> 1) & 3;
    if (type === RESERVED_BLOCK) return bytes.length;
    isLast = (header & 1) !== 0;
    at += 3 + (type === RLE_BLOCK ? 1 : header >>> 3);
  }
  return at + ((descriptor & CONTENT_CHECKSUM) !== 0 ? 4 : 0);
}

function isSkippable(bytes: Buffer, at: number): boolean {
  return (bytes.readUInt32LE(at) & SKIPPABLE_MASK) >>> 0 === SKIPPABLE_MAGIC;
}

function damaged(reason: string): CompressionError {
  return new CompressionError("damaged", `damaged zstd data: ${reason}`);
}

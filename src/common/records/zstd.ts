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
/** Streaming decoders refuse a larger window by default. */
const WINDOW_BYTES_MAX = 128 * 1024 * 1024;
const WINDOW_BYTES_MIN = 1024;
/** Limits the time that {@link checkZstdWindows} spends on decoding. */
const RECHECKED_FRAMES_MAX = 16;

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
  if (frame.readUInt32LE(0) !== FRAME_MAGIC || (frame[4]! & 3) !== 0) return undefined;
  const { windowBytes, contentBytes } = readSizes(frame, 0);
  if (windowBytes > KEPT_WINDOW_BYTES_MAX || (contentBytes ?? 0) > memory.length) return undefined;
  const length = decodeInto(frame, memory);
  if (length === undefined || length > windowBytes || length !== (contentBytes ?? length))
    return undefined;
  return memory.subarray(0, length);
}

/**
 * libzstd ignores the window of a frame whose content fits into the output buffer, which has
 * `bufferBytes` here. Java's reader has a smaller buffer, so it depends on the window. Throws
 * {@link CompressionError} if that makes a difference. Other damage is left to the decoder.
 */
export function checkZstdWindows(bytes: Buffer, bufferBytes: number): void {
  let rechecked = 0;
  for (
    let at = 0, end = frameEnd(bytes, 0);
    end <= bytes.length;
    at = end, end = frameEnd(bytes, at)
  ) {
    if (bytes.readUInt32LE(at) !== FRAME_MAGIC) continue;
    const { windowBytes, contentBytes = 0 } = readSizes(bytes, at);
    if (windowBytes > WINDOW_BYTES_MAX) throw damaged("a window of more than 128 MiB");
    if (contentBytes <= windowBytes || contentBytes > bufferBytes) continue;
    if (++rechecked > RECHECKED_FRAMES_MAX) throw damaged("too many frames with a small window");
    const frame = bytes.subarray(at, end);
    const decode = (chunkSize: number): Buffer =>
      inflate(
        "zstd",
        (input, options) => zstdDecompressSync(input, { ...options, chunkSize }),
        frame,
        bufferBytes,
      );
    if (!decode(WINDOW_BYTES_MIN).equals(decode(bufferBytes)))
      throw damaged("a match beyond the window");
  }
}

/** Reads the header of a complete frame (RFC 8878, 3.1.1.1). */
function readSizes(
  bytes: Buffer,
  at: number,
): { windowBytes: number; contentBytes: number | undefined } {
  const descriptor = bytes[at + 4]!;
  const isSingleSegment = (descriptor & SINGLE_SEGMENT) !== 0;
  const sizeFlag = descriptor >>> 6;
  const sizeAt = at + (isSingleSegment ? 5 : 6) + DICTIONARY_ID_BYTES[descriptor & 3]!;
  let contentBytes: number | undefined;
  if (sizeFlag === 3) contentBytes = Number(bytes.readBigUInt64LE(sizeAt));
  else if (sizeFlag === 2) contentBytes = bytes.readUInt32LE(sizeAt);
  else if (sizeFlag === 1) contentBytes = bytes.readUInt16LE(sizeAt) + 256;
  else if (isSingleSegment) contentBytes = bytes[sizeAt];
  if (isSingleSegment) return { windowBytes: contentBytes!, contentBytes };
  const window = bytes[at + 5]!;
  return {
    windowBytes: WINDOW_BYTES_MIN * 2 ** (window >>> 3) * (1 + (window & 7) / 8),
    contentBytes,
  };
}

/** The frames with data. Throws {@link CompressionError} at an incomplete one, and at other bytes. */
export function* zstdFrames(bytes: Buffer): Generator<Buffer, void, undefined> {
  if (bytes.length === 0) throw damaged("no bytes");
  for (let at = 0; at < bytes.length;) {
    const end = frameEnd(bytes, at);
    if (end > bytes.length) throw damaged("truncated within a frame");
    if (bytes.readUInt32LE(at) === FRAME_MAGIC) yield bytes.subarray(at, end);
    // Node's stream would ignore them behind a frame, and Java's consumer cannot pass them.
    else if (!isSkippable(bytes, at)) throw damaged("bytes that are not a frame");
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

// A registered codec handles all records of its type. No sample could show that it only compresses: it may encrypt some fields.

import { kafkaError } from "../client/errors/errors.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { FetchResponse } from "../../common/protocol/messages/fetch.ts";
import {
  codecId,
  compress,
  decompress,
  type CompressionCodec,
} from "../../common/records/compression.ts";
import {
  attributesAt,
  BATCH_HEADER_BYTES,
  BatchAttribute,
  completeBatchSizeAt,
  magicAt,
  recordCountAt,
  stampCodec,
  verifyChecksumAt,
} from "../../common/records/record-batch.ts";
import type { Logger } from "./logger.ts";

interface Codec {
  compress(encoder: { readonly buffer: Buffer; size(): number }): Buffer | Promise<Buffer>;
  decompress(bytes: Buffer): Buffer | Promise<Buffer>;
}

/** Once a response has this many decompressed bytes, each further partition keeps one batch. The rest is fetched again. */
const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;

function builtIn(codec: CompressionCodec): () => Codec {
  return () => ({
    compress: ({ buffer }) => Promise.resolve().then(() => compress(codec, buffer)),
    decompress: (bytes) => Promise.resolve().then(() => decompress(codec, bytes)),
  });
}

const defaults = {
  1: builtIn("gzip"),
  2: builtIn("snappy"),
  3: builtIn("lz4"),
  4: builtIn("zstd"),
};

/** The codecs by the numbers of `CompressionTypes`. All are built in, and a program may replace them. */
export const CompressionCodecs: Record<1 | 2 | 3 | 4, () => unknown> = { ...defaults };

/** Whether the program has replaced the codec with this number. */
export function isRegistered(id: number): boolean {
  const entry: unknown = Reflect.get(CompressionCodecs, id);
  return typeof entry === "function" && entry !== Reflect.get(defaults, id);
}

function codecOf(id: number): Codec {
  return (Reflect.get(isRegistered(id) ? CompressionCodecs : defaults, id) as () => Codec)();
}

function withBody(batch: Buffer, body: Buffer, id: number): Buffer {
  const bytes = Buffer.concat([batch.subarray(0, BATCH_HEADER_BYTES), body]);
  stampCodec(bytes, id);
  return bytes;
}

/** Compresses a batch, and writes its checksum. */
export async function compressBatch(batch: Buffer, codec: CompressionCodec): Promise<Buffer> {
  const id = codecId(codec);
  const buffer = batch.subarray(BATCH_HEADER_BYTES);
  const encoder = { buffer, size: () => buffer.length };
  return withBody(batch, codec === "none" ? buffer : await codecOf(id).compress(encoder), id);
}

/** Replaces the batches of registered codecs by uncompressed ones. If a codec fails, the error is retriable. */
export async function decompressResponse(response: FetchResponse, logger: Logger): Promise<void> {
  if (![1, 2, 3, 4].some(isRegistered)) return;
  let freeBytes = RESPONSE_BYTES_MAX;
  try {
    for (const data of response.responses.flatMap(({ partitions }) => partitions)) {
      if (data.records === null) continue;
      const records = await decompressBatches(data.records, freeBytes);
      freeBytes -= records.length;
      Object.assign(data, { records });
    }
  } catch (cause) {
    const message = `A codec in CompressionCodecs cannot decompress a batch: ${messageOf(cause)}`;
    logger.error(message);
    throw kafkaError(message, { code: "CORRUPT_MESSAGE", retriable: true, cause });
  }
}

/** Damaged batches stay as they are, so that their reader reports them. */
async function decompressBatches(bytes: Buffer, bytesMax: number): Promise<Buffer> {
  const parts: Buffer[] = [];
  let totalBytes = 0;
  let at = 0;
  do {
    const size = completeBatchSizeAt(bytes, at, bytes.length);
    if (size <= 0) return Buffer.concat([...parts, bytes.subarray(at)]);
    let batch = bytes.subarray(at, at + size);
    const hasRecords =
      size > BATCH_HEADER_BYTES && magicAt(batch, 0) === 2 && recordCountAt(batch, 0) > 0;
    const id = hasRecords ? attributesAt(batch, 0) & BatchAttribute.codecMask : 0;
    if (isRegistered(id) && verifyChecksumAt(batch, 0)) {
      batch = withBody(batch, await codecOf(id).decompress(batch.subarray(BATCH_HEADER_BYTES)), 0);
    }
    parts.push(batch);
    totalBytes += batch.length;
    at += size;
  } while (totalBytes < bytesMax);
  return Buffer.concat(parts);
}

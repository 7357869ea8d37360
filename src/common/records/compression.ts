import { gunzipSync, gzipSync } from "node:zlib";
import { nativeModule } from "../core/native-module.ts";
import { CompressionError } from "./errors.ts";
import { checkGzipMembers } from "./gzip.ts";
import { inflate, ZLIB_CHUNK_BYTES } from "./inflate.ts";
import { decompressLz4Frame } from "./lz4.ts";
import { portableLz4Frame } from "./portable-compression.ts";
import { compressXerial, decompressSnappy } from "./snappy.ts";
import { compressZstd } from "./zstd-encoder.ts";
import { checkZstdWindows, decompressZstd } from "./zstd.ts";

/** Codecs of record batches, named as in `compression.type`. */
export type CompressionCodec = "none" | "gzip" | "snappy" | "lz4" | "zstd";

/** Ordered by their number in a batch. */
export const compressionCodecs: readonly CompressionCodec[] = [
  "none",
  "gzip",
  "snappy",
  "lz4",
  "zstd",
];

/** Default limit for a decompressed batch: 64 times the default of `message.max.bytes`. */
export const DECOMPRESSED_BYTES_MAX = 64 * 1024 * 1024;

/** Kafka's levels and defaults (KIP-390). LZ4 has only the fast level here. */
export const compressionLevels = {
  gzip: { min: 1, max: 9, default: -1 },
  lz4: { min: 1, max: 17, default: 9 },
  zstd: { min: -131072, max: 22, default: 3 },
} as const;

/** The codec with this number in a batch's attributes. Throws {@link CompressionError}. */
export function codecOfId(id: number): CompressionCodec {
  const codec = compressionCodecs[id];
  if (codec === undefined) {
    throw new CompressionError("unknown-codec", `there is no compression codec ${id}`);
  }
  return codec;
}

/** The number of a codec in a batch's attributes. */
export function codecId(codec: CompressionCodec): number {
  return compressionCodecs.indexOf(codec);
}

/**
 * Compresses as Apache Kafka's writers do: gzip, xerial-framed snappy, LZ4 frames of independent
 * blocks, zstd. `level` is that of `compression.<codec>.level`.
 */
export function compress(codec: CompressionCodec, bytes: Buffer, level?: number): Buffer {
  switch (codec) {
    case "none":
      return bytes;
    case "gzip":
      return gzipSync(bytes, { level: level ?? compressionLevels.gzip.default });
    case "snappy":
      return compressXerial(bytes);
    case "lz4":
      return loadLz4().compressFrameSync(bytes);
    case "zstd":
      return compressZstd(bytes, level ?? compressionLevels.zstd.default);
  }
}

/**
 * Decompresses up to `capBytes`. Throws {@link CompressionError} if the result is larger, or if the bytes
 * are damaged or incomplete. With `none` it returns `bytes`. With `memory` the result may lie there or in the
 * decoder's own memory, which saves an allocation. It is then valid only until the next call, whatever its arguments.
 */
export function decompress(
  codec: CompressionCodec,
  bytes: Buffer,
  capBytes = DECOMPRESSED_BYTES_MAX,
  memory?: Buffer,
): Buffer {
  switch (codec) {
    case "none":
      return bytes;
    case "gzip":
      return inflate("gzip", gunzipSync, bytes, capBytes);
    case "snappy":
      return decompressSnappy(bytes, capBytes, memory);
    case "lz4":
      return decompressLz4Frame(bytes, capBytes, { memory });
    case "zstd":
      return decompressZstd(bytes, capBytes, memory);
  }
}

/**
 * Like {@link decompress}, for the batch of a producer. **The broker accepts no batch that Kafka's
 * consumers cannot read**, because they would never get past it. Stored batches are read without
 * these checks, since a log may already have such a batch.
 */
export function decompressStrictly(
  codec: CompressionCodec,
  bytes: Buffer,
  capBytes: number,
  memory: Buffer,
): Buffer {
  if (codec === "lz4") return decompressLz4Frame(bytes, capBytes, { isStrict: true, memory });
  if (codec === "gzip") checkGzipMembers(bytes);
  if (codec === "zstd") checkZstdWindows(bytes, ZLIB_CHUNK_BYTES);
  return decompress(codec, bytes, capBytes, memory);
}

interface Lz4Module {
  compressFrameSync(bytes: Buffer): Buffer;
}

let lz4: Lz4Module | undefined;

/** Loaded on first use, because native code slows the startup. */
function loadLz4(): Lz4Module {
  lz4 ??= (nativeModule("lz4-napi", "compressFrameSync") as Lz4Module | undefined) ?? {
    compressFrameSync: portableLz4Frame,
  };
  return lz4;
}

/**
 * One zstd decoder that is kept between batches. `zstdDecompressSync` makes a stream, a context, a window and output
 * buffers for each call. Node has no public way to keep them, so this file uses private parts of its stream. Where
 * they do not work, callers use the public function.
 */
import { constants, createZstdDecompress, zstdCompressSync, type ZstdDecompress } from "node:zlib";
import { messageOf } from "../core/errors.ts";
import { warnOfFallback } from "../core/fallback.ts";
import { ZLIB_CHUNK_BYTES } from "./inflate.ts";

type Range = [bytes: Buffer, at: number, length: number];

export interface PrivateParts {
  readonly _handle?: { writeSync(flush: number, ...inAndOut: [...Range, ...Range]): void };
  /** After a write: the bytes that are left of the output, and of the input. */
  readonly _writeState?: Uint32Array;
}

/** These runtimes imitate the private parts, but not exactly. */
export const HAS_PRIVATE_PARTS = !("Bun" in globalThis || "Deno" in globalThis);

let kept: (ZstdDecompress & PrivateParts) | undefined;
let isUsable = HAS_PRIVATE_PARTS ? undefined : false;

/** Decodes exactly one whole frame. Returns its size, or `undefined` after a failure of any kind. */
export function decodeInto(frame: Buffer, output: Buffer): number | undefined {
  isUsable ??= proveDecoder(decode);
  return isUsable ? decode(frame, output) : undefined;
}

/** Whether a decoder gives the right bytes for consecutive frames, and refuses a damaged one. Otherwise it warns. */
export function proveDecoder(decoder: typeof decode): boolean {
  try {
    const output = Buffer.alloc(2 * ZLIB_CHUNK_BYTES);
    for (const bytes of [Buffer.alloc(ZLIB_CHUNK_BYTES + 1, "first"), Buffer.from("second")]) {
      const length = decoder(zstdCompressSync(bytes), output) ?? 0;
      if (!bytes.equals(output.subarray(0, length))) throw new Error("it gives wrong bytes");
    }
    const damaged = zstdCompressSync("third", { params: { [constants.ZSTD_c_checksumFlag]: 1 } });
    if (decoder(damaged.fill(0, damaged.length - 4), output) !== undefined)
      throw new Error("it accepts a damaged frame");
    return true;
  } catch (error) {
    warnOfFallback(
      `zstd needs more CPU time, because its decoder cannot be reused: ${messageOf(error)}`,
    );
    return false;
  }
}

function decode(frame: Buffer, output: Buffer): number | undefined {
  kept ??= createZstdDecompress().on("error", () => undefined);
  const { _handle: handle, _writeState: left } = kept;
  if (handle === undefined || left === undefined) return undefined;
  for (let at = 0, length = 0; length < output.length;) {
    // With more space than the public function gives it, the decoder would take a path with other checks.
    const space = Math.min(ZLIB_CHUNK_BYTES, output.length - length);
    handle.writeSync(
      constants.ZSTD_e_continue,
      frame,
      at,
      frame.length - at,
      output,
      length,
      space,
    );
    if (kept.destroyed) break;
    length += space - left[0]!;
    at = frame.length - left[1]!;
    if (left[0] === 0) continue;
    if (at === frame.length) return length;
    break;
  }
  // The decoder has stopped within a frame, and must not see the next one.
  kept.destroy();
  kept = undefined;
  return undefined;
}

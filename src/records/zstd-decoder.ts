/**
 * One zstd decoder that is kept between batches. `zstdDecompressSync` makes a stream, a context, a window and output
 * buffers for each call. Node has no public way to keep them, so this file uses private parts of its stream. Where
 * they are missing, callers use the public function.
 */
import { constants, createZstdDecompress, type ZstdDecompress } from "node:zlib";
import { ZLIB_CHUNK_BYTES } from "./inflate.ts";

type Range = [bytes: Buffer, at: number, length: number];

interface PrivateParts {
  readonly _handle?: { writeSync?(flush: number, ...inAndOut: [...Range, ...Range]): void };
  /** After a write: the bytes that are left of the output, and of the input. */
  readonly _writeState?: Uint32Array;
}

let kept: (ZstdDecompress & PrivateParts) | undefined;

/** Decodes exactly one whole frame. Returns its size, or `undefined` after a failure of any kind. */
export function decodeInto(frame: Buffer, output: Buffer): number | undefined {
  // These runtimes imitate the private parts, but not exactly.
  if ("Bun" in globalThis || "Deno" in globalThis) return undefined;
  kept ??= createZstdDecompress().on("error", () => undefined);
  const { _handle: handle, _writeState: left } = kept;
  if (handle?.writeSync === undefined || left === undefined) return undefined;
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

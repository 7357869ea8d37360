/**
 * One zstd encoder that is kept between batches. For a batch of a producer, `zstdCompressSync` spends a third of its time on a new
 * context and new buffers. As in `zstd-decoder.ts`, keeping them needs private parts of Node's stream.
 */
import { constants, createZstdCompress, zstdCompressSync, type ZstdCompress } from "node:zlib";
import { messageOf } from "../core/errors.ts";
import { warnOfFallback } from "../core/fallback.ts";
import { HAS_PRIVATE_PARTS, type PrivateParts } from "./zstd-decoder.ts";

/** Larger inputs and higher levels gain little, and would leave a large context behind. */
const KEPT_INPUT_BYTES_MAX = 256 * 1024;
const KEPT_LEVEL_MAX = 3;
/** More than zstd adds to such an input if it cannot compress it. */
const GROWTH_BYTES_MAX = 4 * 1024;

let kept: { readonly stream: ZstdCompress & PrivateParts; readonly level: number } | undefined;
let output: Buffer | undefined;
let isUsable = HAS_PRIVATE_PARTS ? undefined : false;

export function compressZstd(bytes: Buffer, level: number): Buffer {
  // An encoder that has finished a frame begins no new one without input.
  const mayKeep =
    bytes.length > 0 && bytes.length <= KEPT_INPUT_BYTES_MAX && level <= KEPT_LEVEL_MAX;
  const frame = mayKeep && (isUsable ??= proveEncoder(encode)) ? encode(bytes, level) : undefined;
  return frame ?? zstdCompressSync(bytes, optionsOf(level));
}

/** Whether an encoder gives the frames of the public function for consecutive inputs. Otherwise it warns. */
export function proveEncoder(encoder: typeof encode): boolean {
  try {
    for (const bytes of [Buffer.alloc(1_000, "first"), Buffer.from("second")]) {
      const expected = zstdCompressSync(bytes, optionsOf(KEPT_LEVEL_MAX));
      if (encoder(bytes, KEPT_LEVEL_MAX)?.equals(expected) !== true)
        throw new Error("it gives wrong bytes");
    }
    return true;
  } catch (error) {
    warnOfFallback(
      `zstd needs more CPU time, because its encoder cannot be reused: ${messageOf(error)}`,
    );
    return false;
  }
}

function optionsOf(level: number): { readonly params: Record<number, number> } {
  return { params: { [constants.ZSTD_c_compressionLevel]: level } };
}

/** Returns one whole frame, or `undefined` after a failure of any kind. */
function encode(bytes: Buffer, level: number): Buffer | undefined {
  if (kept?.level !== level) {
    kept?.stream.destroy();
    kept = { stream: createZstdCompress(optionsOf(level)).on("error", () => undefined), level };
  }
  const { stream } = kept;
  const { _handle: handle, _writeState: left } = stream;
  if (handle === undefined || left === undefined) return undefined;
  output ??= Buffer.allocUnsafeSlow(KEPT_INPUT_BYTES_MAX + GROWTH_BYTES_MAX);
  handle.writeSync(constants.ZSTD_e_end, bytes, 0, bytes.length, output, 0, output.length);
  if (!stream.destroyed && left[0]! > 0 && left[1] === 0)
    return Buffer.from(output.subarray(0, output.length - left[0]!));
  // The encoder has stopped within a frame, and must not see the next input.
  stream.destroy();
  kept = undefined;
  return undefined;
}

import { codecId, decompress, type CompressionCodec } from "../../records/compression.ts";
import { CompressionCodecs } from "../constant-values.ts";
import type { Logger } from "../logger.ts";

interface RegisteredCodec {
  compress(encoder: { readonly buffer: Buffer }): Buffer | Promise<Buffer>;
}

const SAMPLE = "a sample of records ".repeat(8);

/** The codecs that were checked, by the root logger of a `Kafka`. */
const checked = new WeakMap<Logger, Set<CompressionCodec>>();

/** Warns once if instances of this program that still run kafkajs could not read what the built-in codec writes. */
export function checkRegisteredCodec(codec: CompressionCodec, logger: Logger): void {
  if (codec === "none" || checked.get(logger)?.has(codec) === true) return;
  checked.set(logger, (checked.get(logger) ?? new Set<CompressionCodec>()).add(codec));
  void isStandard(codec).then((isReadable) => {
    if (isReadable) return;
    logger.warn(
      `Messages are compressed with the built-in ${codec}, but CompressionCodecs has no codec of this format; consumers that run kafkajs need one to read them`,
    );
  });
}

async function isStandard(codec: CompressionCodec): Promise<boolean> {
  try {
    const create = Reflect.get(CompressionCodecs, codecId(codec)) as () =>
      | RegisteredCodec
      | undefined;
    const registered = create();
    if (registered === undefined) return codec === "gzip";
    const compressed = await registered.compress({ buffer: Buffer.from(SAMPLE) });
    return decompress(codec, Buffer.from(compressed)).toString() === SAMPLE;
  } catch {
    return false;
  }
}

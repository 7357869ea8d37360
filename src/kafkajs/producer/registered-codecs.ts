import { codecId, type CompressionCodec } from "../../records/compression.ts";
import { isRegistered } from "../codecs.ts";
import type { Logger } from "../logger.ts";

/** The codecs that were checked, by the root logger of a `Kafka`. */
const checked = new WeakMap<Logger, Set<CompressionCodec>>();

/** Warns once if instances of this program that still run kafkajs could not read what the built-in codec writes. */
export function checkRegisteredCodec(codec: CompressionCodec, logger: Logger): void {
  if (codec === "none" || checked.get(logger)?.has(codec) === true) return;
  checked.set(logger, (checked.get(logger) ?? new Set<CompressionCodec>()).add(codec));
  if (codec === "gzip" || isRegistered(codecId(codec))) return;
  logger.warn(
    `Messages are compressed with the built-in ${codec}, but CompressionCodecs has no codec of this format; consumers that run kafkajs need one to read them`,
  );
}

import { messageOf } from "../../../common/core/errors.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { CompressionError } from "../../../common/records/errors.ts";
import { kafkaError, type KafkaError } from "../errors/errors.ts";

/** Whether a batch is intact, but exceeds `decompressedMaxBytes`. */
export function isTooLarge(thrown: unknown): boolean {
  return thrown instanceof CompressionError && thrown.kind === "too-large";
}

/** The error for a batch that cannot be read. `wayOn` says how to read the records after it. */
export function unreadableRecords(
  { topic, partition, name }: TopicPartition & { readonly name: string },
  offset: number,
  cause: unknown,
  wayOn: string,
): KafkaError {
  const context = { topic, partition, offset };
  if (isTooLarge(cause)) {
    const what = `the batch at offset ${offset} decompresses to more than decompressedMaxBytes allows`;
    return kafkaError(`partition ${name}: ${what}: ${messageOf(cause)}`, {
      code: "MESSAGE_TOO_LARGE",
      errorCode: ErrorCode.MESSAGE_TOO_LARGE,
      retriable: false,
      context,
      cause,
      remedy: `Consume with a greater decompressedMaxBytes. ${wayOn}`,
    });
  }
  const message = `partition ${name}: the records at offset ${offset} are corrupt`;
  return kafkaError(`${message}: ${messageOf(cause)}`, {
    code: "CORRUPT_MESSAGE",
    errorCode: ErrorCode.CORRUPT_MESSAGE,
    retriable: false,
    context,
    cause,
    remedy: wayOn,
  });
}

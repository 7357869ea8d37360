/** The errors of a partition that has no position in its log. */
import { countText } from "../../../../common/core/quantity-text.ts";
import { commandFor } from "../../../../common/core/shell-word.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { kafkaError, type KafkaError } from "../../errors/errors.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";

export function noOffset({ topic, partition, name }: AssignedPartition): KafkaError {
  return kafkaError(
    `partition ${name}: the group has no committed offset for it, and the options choose none`,
    {
      code: "NO_OFFSET",
      context: { topic, partition },
      remedy: 'Commit one for the group, or consume with another `from` than "none".',
    },
  );
}

export function outOfRange({
  topic,
  partition,
  name,
  fetchOffset: offset,
}: AssignedPartition): KafkaError {
  return kafkaError(`partition ${name}: offset ${offset} is not in the log`, {
    code: "OFFSET_OUT_OF_RANGE",
    errorCode: ErrorCode.OFFSET_OUT_OF_RANGE,
    context: { topic, partition, offset },
    remedy: "Seek to an offset in the log, or consume with `onOutOfRange`.",
  });
}

/** The log begins at `logStart`, after records that the consumer has not read. */
export function recordsLost(
  { topic, partition, name, fetchOffset, reads }: AssignedPartition,
  logStart: number,
  group: string | undefined,
  offset = fetchOffset,
): KafkaError {
  const count = countText(logStart - offset, "record");
  const message = `partition ${name}: retention or a deletion has removed up to ${count} before they were read, at offsets ${offset} to ${logStart - 1}`;
  // A shift by 0 moves each offset that the group has lost to the start of its log, and no other offset.
  const remedy =
    group === undefined || reads.lastCommit === undefined
      ? `To accept this loss, seek to offset ${logStart}. To accept every loss, set onOutOfRange: "earliest".`
      : `To accept this loss, stop the group's members, and start them after: ${commandFor("group reset", group, ["--shift 0"])}`;
  return kafkaError(message, {
    code: "OFFSET_OUT_OF_RANGE",
    errorCode: ErrorCode.OFFSET_OUT_OF_RANGE,
    context: { topic, partition, offset },
    remedy,
  });
}

export function truncated(
  partition: AssignedPartition,
  divergesAt: number | undefined,
): KafkaError {
  const { topic, name, position: offset } = partition;
  const since = divergesAt === undefined ? "" : ` from offset ${divergesAt} on`;
  const what = `records before offset ${offset} that were read are no longer in the log${since}`;
  return kafkaError(`partition ${name}: ${what}`, {
    code: "LOG_TRUNCATED",
    context: { topic, partition: partition.partition, offset: divergesAt ?? offset },
    remedy: "Seek to another offset, or consume with `onOutOfRange`.",
  });
}

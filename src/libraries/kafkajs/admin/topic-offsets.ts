import { deleteRecords, listOffsets, type OffsetPlace } from "../../client/calls/offsets.ts";
import { valueOf } from "../../client/calls/outcome.ts";
import { callOptions } from "../../client/calls/requests/routes.ts";
import { pauseMs } from "../connection/retry.ts";
import {
  KafkaJSBrokerNotFound,
  KafkaJSDeleteTopicRecordsError,
  KafkaJSNonRetriableError,
  KafkaJSNumberOfRetriesExceeded,
} from "../errors/errors.ts";
import { checkName, checkPartitions, integerOf, refuse, type OptionsOf } from "./arguments.ts";
import { onceKnown, refusalOf, type AdminCall, type Call, type Run } from "./call.ts";
import { partitionsOf } from "./metadata.ts";
import type { OffsetRange, SeekEntry } from "./types.ts";

/** As the offset of a deletion, this value means all records. */
const HIGH_WATERMARK = -1;

/** The first and the next offset of each partition of a topic. */
export async function fetchTopicOffsets(run: Run, topic: string): Promise<OffsetRange[]> {
  checkName(topic, "topic");
  return run((call) => offsetRanges(call, topic));
}

/** The requests of {@link fetchTopicOffsets}. */
export async function offsetRanges(call: AdminCall, topic: string): Promise<OffsetRange[]> {
  const partitions = await onceKnown(call, () => partitionsOf(call, topic));
  // The start is read first, so that a deletion between the requests cannot put it behind the end.
  const starts = await offsetsAt(call, topic, partitions, "earliest");
  const ends = await offsetsAt(call, topic, partitions, "latest");
  return partitions.map((partition, index) => {
    const high = String(ends[index] ?? -1);
    return { partition, offset: high, high, low: String(starts[index] ?? -1) };
  });
}

/** The offset of the first record at or after a time in each partition, or the partition's end if there is none. */
export async function fetchTopicOffsetsByTimestamp(
  run: Run,
  topic: string,
  time?: number,
): Promise<SeekEntry[]> {
  checkName(topic, "topic");
  const isGiven = time !== undefined && time !== null;
  const at = isGiven ? { timestamp: timestampOf(time) } : "latest";
  return run(async (call) => {
    const partitions = await onceKnown(call, () => partitionsOf(call, topic));
    // The end is read first, so that it does not lie behind a record that arrives between the requests.
    const ends = await offsetsAt(call, topic, partitions, "latest");
    const found = await offsetsAt(call, topic, partitions, at);
    return partitions.map((partition, index) => ({
      partition,
      offset: String(found[index] ?? ends[index] ?? -1),
    }));
  });
}

/** A time beyond 2^53, such as one in nanoseconds, is later than all times in milliseconds. */
function timestampOf(time: number): number {
  return time > Number.MAX_SAFE_INTEGER
    ? Number.MAX_SAFE_INTEGER
    : integerOf(time.valueOf(), "timestamp");
}

/** One offset for each partition. As in kafkajs, a partition ends before its first open transaction. */
async function offsetsAt(
  { cluster, deadline }: Call,
  topic: string,
  partitions: readonly number[],
  at: OffsetPlace,
): Promise<(number | null)[]> {
  const queries = partitions.map((partition) => ({ topic, partition, at }));
  const options = { ...callOptions(deadline), readCommitted: true };
  return (await listOffsets(cluster, queries, options)).map((found) => valueOf(found).offset);
}

/** Deletes the records before an offset. Deletes nothing if one of the partitions does not exist. */
export async function deleteTopicRecords(
  run: Run,
  { topic, partitions }: OptionsOf<"deleteTopicRecords">,
): Promise<void> {
  if (typeof topic !== "string" || topic === "") refuse(`Invalid topic "${topic}"`);
  checkPartitions(partitions);
  // As in `setOffsets`, the last entry for a partition replaces earlier ones.
  const entries = new Map(partitions.map((entry) => [entry.partition, entry]));
  const deletions = Array.from(entries.values(), ({ partition, offset }) => {
    const before = integerOf(offset, `The offset of partition ${partition}`);
    return { topic, partition, offset, before };
  });
  await run(async (call) => {
    const { cluster, deadline, logger, retry } = call;
    const ranges = await offsetRanges(call, topic);
    const starts = new Map(ranges.map(({ partition, low }) => [partition, Number(low)]));
    const unknown = deletions.filter(({ partition }) => !starts.has(partition));
    if (unknown.length > 0) throw unknownPartitions(topic, unknown);
    for (const { partition, offset, before } of deletions) {
      if (before === HIGH_WATERMARK || before >= (starts.get(partition) ?? 0)) continue;
      const message = "The partition begins after this offset, so no records are deleted";
      logger.warn(message, { topic, partition, offset });
    }
    const outcomes = await deleteRecords(cluster, deletions, callOptions(deadline));
    const failures = deletions.flatMap(({ partition, offset }, index) => {
      const error = outcomes[index]?.error;
      return error === undefined ? [] : [{ partition, offset, error: refusalOf(error) }];
    });
    if (failures.length === 0) return;
    const cause = new KafkaJSDeleteTopicRecordsError({ topic, partitions: failures });
    if (!cause.retriable) throw new KafkaJSNonRetriableError(cause, { cause });
    const retryTime = pauseMs(retry, retry.retries);
    throw new KafkaJSNumberOfRetriesExceeded(cause, { retryCount: retry.retries, retryTime });
  });
}

function unknownPartitions(topic: string, entries: readonly SeekEntry[]): Error {
  const partitions = entries.map(({ partition, offset }) => {
    const message = `Could not find the leader for the partition: ${topic} has no partition ${partition}`;
    return { partition, offset, error: new KafkaJSBrokerNotFound(message, { retriable: false }) };
  });
  return new KafkaJSDeleteTopicRecordsError({ topic, partitions });
}

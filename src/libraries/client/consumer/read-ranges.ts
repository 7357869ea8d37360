/** The one loop that reads a log up to an end. `src/tools/selection/partition-ranges.ts` finds the offsets that a user has asked for. */
import { topicPartitionName, type TopicPartition } from "../../../common/core/topic-partition.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import type { Deadline } from "../cluster/deadline.ts";
import { clientError, KafkaError } from "../errors/errors.ts";
import { MIB } from "../options/kinds.ts";
import type { ConsumerRecord } from "../reading/consumer-record.ts";
import type { TopicsToRead } from "../reading/topic-selection.ts";
import type { ConsumeOptions } from "./consumer-options.ts";
import { Consumer, coreOf } from "./consumer.ts";

/** A range whose last offsets have no records is closed after this time at the latest. */
const POLL_MS = 50;
const WAITING_POLL_MS = 1_000;
/** A fetch that waits at the end of one partition must not delay the others. */
export const FETCH_WAIT_NEAR_END_MS = 20;
const BATCH_LIMITS = { max: 2000, maxBytes: MIB };

/** The offsets that are left to read in a partition. */
export interface OffsetRange extends TopicPartition {
  /** The reader moves this offset forward. */
  next: number;
  /** The range ends before this offset, or with the log. The caller may lower it between two batches. */
  until: number;
}

/** `timeoutMs` limits the time without progress. */
export interface RangeOptions<Range extends OffsetRange> extends CallOptions {
  /** A partition without a range is read as the options of the consumer say. */
  readonly ranges?: readonly Range[] | undefined;
  /** Limits the whole reading, in place of `timeoutMs` and `signal`. */
  readonly deadline?: Deadline | undefined;
  /** Decides about each record of a range, in the order of their offsets. It may move the end of the range. */
  readonly accepts?: ((record: ConsumerRecord, range: Range) => boolean) | undefined;
  /** An empty batch follows after this time without a record. */
  readonly pollMs?: number | undefined;
  /** How long {@link readRanges} waits for an open transaction. Default 0: a range ends at it. */
  readonly transactionWaitMs?: number | undefined;
}

/**
 * Reads ranges of one topic, or without `ranges` the topic up to its present end.
 *
 * @throws KafkaError as {@link pollRanges} does
 */
export async function* readRanges<Range extends OffsetRange>(
  cluster: Cluster,
  topic: TopicsToRead,
  options: RangeOptions<Range>,
  consume: Omit<ConsumeOptions, "group" | "until" | "signal"> = {},
): AsyncGenerator<ConsumerRecord[], void, undefined> {
  const ranges = options.ranges?.filter(({ next, until }) => next < until);
  if (ranges?.length === 0) return;
  const consumer = new Consumer(
    cluster,
    topic,
    {
      fetchWaitMs: FETCH_WAIT_NEAR_END_MS,
      ...consume,
      ...(ranges && {
        partitions: ranges.map(({ partition }) => partition),
        from: startsOf(ranges),
      }),
      until: "end",
    },
    { rules: { transactionWaitMs: options.transactionWaitMs ?? 0 } },
  );
  try {
    yield* pollRanges(consumer, options);
  } finally {
    await consumer.close();
  }
}

/** The option `from` of a consumer that reads these ranges. */
export function startsOf(ranges: readonly OffsetRange[]): NonNullable<ConsumeOptions["from"]> {
  return {
    offsets: ranges.map(({ topic, partition, next }) => ({ topic, partition, offset: next })),
  };
}

/**
 * Yields the records of the ranges, until a consumer with `until: "end"` has passed them all. A batch may be empty.
 *
 * **The position of the consumer ends a range, and never a record**, because the last offsets of a range may be markers, aborted
 * records or gaps.
 *
 * @throws KafkaError `TIMED_OUT` with the names of the partitions that were not read to their ends, or `CANCELLED`
 */
export async function* pollRanges<Range extends OffsetRange>(
  consumer: Consumer,
  options: RangeOptions<Range>,
): AsyncGenerator<ConsumerRecord[], void, undefined> {
  const core = coreOf(consumer);
  const { ranges = [], accepts, pollMs = POLL_MS } = options;
  const byName = new Map(ranges.map((one) => [topicPartitionName(one.topic, one.partition), one]));
  const newDeadline = (): Deadline => options.deadline ?? core.cluster.deadline(options);
  const positions = new Map<string, number>();
  const endRanges = (): void => {
    for (const partition of core.partitions.values()) {
      const until = byName.get(partition.name)?.until ?? Infinity;
      if (partition.wanted?.kind === "start" || partition.position < until) continue;
      partition.untilOffset = partition.position;
      core.buffer.drop(partition);
    }
  };
  let deadline = newDeadline();
  do {
    const polled = await pollWithin(
      deadline,
      consumer,
      core.waitsForTransaction ? WAITING_POLL_MS : pollMs,
    );
    const records = ranges.length === 0 ? polled : inRanges(polled, byName, accepts);
    let hasMoved = core.waitsForTransaction;
    for (const { name, position, wanted } of core.partitions.values()) {
      if (wanted?.kind === "start" || positions.get(name) === position) continue;
      hasMoved = true;
      positions.set(name, position);
      const range = byName.get(name);
      if (range !== undefined) range.next = Math.max(range.next, Math.min(position, range.until));
    }
    endRanges();
    yield records;
    endRanges();
    if (hasMoved) deadline = newDeadline();
  } while (!core.isFinished);
}

async function pollWithin(
  deadline: Deadline,
  consumer: Consumer,
  pollMs: number,
): Promise<ConsumerRecord[]> {
  try {
    deadline.check();
    return (await deadline.within(consumer.poll(pollMs, BATCH_LIMITS))) as ConsumerRecord[];
  } catch (thrown) {
    const partitions = [...coreOf(consumer).partitions.values()];
    const open = partitions.filter(({ isFinished }) => !isFinished).map(({ name }) => name);
    const isTimeout = thrown instanceof KafkaError && thrown.code === "TIMED_OUT";
    if (!isTimeout || open.length === 0) throw thrown;
    const more = open.length > 1 ? ` and ${open.length - 1} more` : "";
    throw clientError("TIMED_OUT", `reading partition ${open[0]}${more}: ${thrown.message}`, {
      remedy: consumer.losses[0]?.remedy ?? "Check the leaders with: moldau cluster health",
    });
  }
}

function inRanges<Range extends OffsetRange>(
  records: readonly ConsumerRecord[],
  byName: ReadonlyMap<string, Range>,
  accepts: RangeOptions<Range>["accepts"],
): ConsumerRecord[] {
  const taken: ConsumerRecord[] = [];
  let range: Range | undefined;
  for (const record of records) {
    const { topic, partition, offset } = record;
    if (range?.partition !== partition || range.topic !== topic)
      range = byName.get(topicPartitionName(topic, partition));
    if (range !== undefined && (offset < range.next || offset >= range.until)) continue;
    if (range === undefined || accepts === undefined || accepts(record, range)) taken.push(record);
  }
  return taken;
}

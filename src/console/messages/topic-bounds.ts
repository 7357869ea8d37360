import { listLogBounds, resolvePositions } from "../../client/admin/log-positions.ts";
import type { Kafka } from "../../client/kafka.ts";
import type { TopicPartition } from "../../core/topic-partition.ts";
import { incompleteRead } from "./incomplete-read.ts";
import type { RecordChoice } from "./selection-query.ts";

const CALL = { timeoutMs: 10_000 };

/** First offset and end offset of a partition. */
export interface Bounds {
  readonly start: number;
  readonly end: number;
}

export interface BoundsRequest extends Pick<RecordChoice, "partition" | "to" | "withUncommitted"> {
  readonly topic: string;
  /** Fails if a partition is unavailable, or if records are deleted before they are read. */
  readonly mustBeComplete?: boolean;
}

export interface TopicBounds {
  /** A partition whose offsets are unknown is missing, because it is not empty. */
  readonly bounds: Map<number, Bounds>;
  readonly unavailable: readonly TopicPartition[];
  /** The partitions that end early, at an open transaction. */
  readonly held: readonly TopicPartition[];
}

/** The offsets that a request can read. Unlike a scan of a selection, a list also pages to the records before its start. */
export async function topicBounds(kafka: Kafka, request: BoundsRequest): Promise<TopicBounds> {
  const { topic, to } = request;
  const described = await kafka.admin.describeTopic(topic, CALL);
  const wanted = described.partitions
    .filter(({ partition }) => partition === (request.partition ?? partition))
    .map(({ partition, leader }) => ({ topic, partition, leader }));
  const led = wanted.filter(({ leader }) => leader !== null).map(({ partition }) => partition);
  const bounds = await boundsOf(kafka, topic, led, false);
  if (to !== undefined) {
    const queries = [...bounds.keys()].map((partition) => ({ topic, partition, at: to }));
    for (const { partition, offset } of await resolvePositions(kafka.cluster, queries, CALL))
      bounds.set(partition, { start: bounds.get(partition)?.start ?? 0, end: offset });
  }
  const held: TopicPartition[] = [];
  if (request.withUncommitted !== true) {
    // This lookup comes last, so that a record that arrives meanwhile does not look held back.
    const stable = await boundsOf(kafka, topic, [...bounds.keys()], true);
    for (const [partition, { start, end }] of bounds) {
      const stableEnd = stable.get(partition)?.end;
      if (stableEnd === undefined) bounds.delete(partition);
      else if (stableEnd < end) {
        bounds.set(partition, { start, end: stableEnd });
        held.push({ topic, partition });
      }
    }
  }
  const unavailable = wanted.filter(({ partition }) => !bounds.has(partition));
  if (request.mustBeComplete === true && unavailable[0] !== undefined)
    throw incompleteRead(`partition ${unavailable[0].partition} has no leader that answers`);
  return { bounds, unavailable, held };
}

async function boundsOf(
  { cluster }: Kafka,
  topic: string,
  partitions: readonly number[],
  readCommitted: boolean,
): Promise<Map<number, Bounds>> {
  const queries = partitions.map((partition) => ({ topic, partition }));
  const found = await listLogBounds(cluster, queries, { ...CALL, readCommitted });
  const known = found.flatMap(({ partition, value }) =>
    value === undefined ? [] : [[partition, { start: value.first, end: value.end }] as const],
  );
  const error = found[0]?.error;
  if (known.length === 0 && error !== undefined) throw error;
  return new Map(known);
}

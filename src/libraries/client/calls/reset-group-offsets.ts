import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Kind, Named, TypeOf } from "../options/kind.ts";
import { anyOf, date, duration, listOf, offset, oneOf, text } from "../options/kinds.ts";
import { declareOptions, oneField } from "../options/options.ts";
import { clientError, type KafkaError } from "../errors/errors.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import { withDeadLetterMarks, withoutDeadLetterTopics } from "./letter-offsets.ts";
import { commitsOf } from "./letter-topics.ts";
import { describeTopics } from "./describe-topics.ts";
import { alterGroupOffsets, type GroupOffset } from "./group-offsets.ts";
import { unlessRefused } from "./requests/group-refusal.ts";
import { listOffsets, type OffsetPlace } from "./offsets.ts";
import { valuesOf } from "./outcome.ts";
import { callOptions } from "./requests/routes.ts";

/** The new position of a group in every partition. */
export type ResetPlace =
  /** The oldest record. */
  | "earliest"
  /** Records that are written from now on. */
  | "latest"
  /** The first record with this timestamp (milliseconds since 1970, or a Date) or a later one, else the end. */
  | { readonly time: number | Date }
  /** Like `time`, this long ago. */
  | { readonly durationMs: number }
  /** This offset, or the nearest one in the partition. */
  | { readonly offset: number };

export const resetPlace: Kind<ResetPlace> = anyOf(
  oneOf("earliest", "latest"),
  oneField({ time: anyOf(duration(), date()), durationMs: duration(), offset: offset() }),
);

export const resetGroupOffsetsOptions = declareOptions({
  ...callFields,
  /** The topics whose partitions are reset. Default: all with a committed offset, except the group's dead letter topic. */
  topics: listOf(text()),
});

/** Options for resetting offsets. */
export interface ResetGroupOffsetsOptions extends TypeOf<typeof resetGroupOffsetsOptions>, Named {}

/** The new offset of a group in a partition. */
export interface ResetOffset extends TopicPartition {
  /** The offset of the record to be read next. */
  readonly offset: number;
}

export async function resetGroupOffsets(
  cluster: Cluster,
  group: string,
  to: ResetPlace,
  options: ResetGroupOffsetsOptions = {},
): Promise<readonly ResetOffset[]> {
  const place = placeOf(cluster, to);
  const bounds = callOptions(cluster.deadline(options));
  const commits = await commitsOf(cluster, group, bounds);
  const partitions = await partitionsOf(cluster, { group, commits }, options.topics, bounds);
  const lookUp = async (at: OffsetPlace): Promise<readonly (number | null)[]> => {
    const queries = partitions.map((one) => ({ ...one, at }));
    return valuesOf(await listOffsets(cluster, queries, bounds)).map(({ offset }) => offset);
  };
  const [earliest, latest, wanted] = await Promise.all([
    lookUp("earliest"),
    lookUp("latest"),
    typeof place === "number" ? partitions.map(() => place) : lookUp(place),
  ]);
  const offsets = partitions.map(({ topic, partition }, at) => {
    const first = earliest[at];
    const end = latest[at];
    if (typeof first !== "number" || typeof end !== "number") throw unbounded(topic, partition);
    return { topic, partition, offset: Math.max(first, Math.min(end, wanted[at] ?? end)) };
  });
  const marked = withDeadLetterMarks(commits, offsets);
  valuesOf(await unlessRefused(group, alterGroupOffsets(cluster, group, marked, bounds)));
  return offsets;
}

/** The place to find, or an offset. */
function placeOf({ platform }: Cluster, to: ResetPlace): OffsetPlace | number {
  if (to === "earliest" || to === "latest") return to;
  if (typeof to === "object" && to !== null) {
    if ("offset" in to && Number.isSafeInteger(to.offset) && to.offset >= 0) return to.offset;
    if ("time" in to && isTime(Number(to.time))) return { timestamp: Number(to.time) };
    if ("durationMs" in to && to.durationMs >= 0) {
      return { timestamp: Math.max(0, Math.round(platform.clock.nowMs() - to.durationMs)) };
    }
  }
  throw clientError("INVALID_ARGUMENT", `a group cannot be reset to ${JSON.stringify(to)}`, {
    remedy:
      'Give "earliest", "latest", { time: new Date(…) }, { durationMs: 3_600_000 } or { offset: 0 }.',
  });
}

function isTime(timestamp: number): boolean {
  return Number.isSafeInteger(timestamp) && timestamp >= 0;
}

async function partitionsOf(
  cluster: Cluster,
  { group, commits }: { readonly group: string; readonly commits: readonly GroupOffset[] },
  topics: readonly string[] | undefined,
  bounds: CallOptions,
): Promise<readonly TopicPartition[]> {
  if (topics !== undefined && topics.length > 0) {
    const described = valuesOf(await describeTopics(cluster, topics, bounds));
    return described.flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partition }) => ({ topic, partition })),
    );
  }
  const committed = topics === undefined ? withoutDeadLetterTopics(commits) : [];
  if (committed.length > 0) return committed;
  throw clientError("NO_OFFSET", `group ${group} has no offsets that could be reset`, {
    context: { group },
    remedy: 'Name the topics, if the group is right: { topics: ["orders"] }.',
  });
}

function unbounded(topic: string, partition: number): KafkaError {
  const message = `partition ${topicPartitionName(topic, partition)}: its leader returned no offsets`;
  return clientError("NO_OFFSET", message, { context: { topic, partition } });
}

import type { Cluster } from "../../client/cluster/cluster.ts";
import { countText } from "../../core/quantity-text.ts";
import { describeTopics, type TopicDescription } from "../../client/admin/describe-topics.ts";
import { deleteRecords } from "../../client/admin/offsets.ts";
import { topicOwners } from "../../client/admin/stream-programs/topic-owners.ts";
import { lossOf } from "../../client/admin/names/internal-topics.ts";
import {
  type Plan,
  type PlanOptions,
  type Outcome,
  difference,
  UNCHANGED,
  ownSubject,
} from "../plan.ts";
import {
  readRanges,
  countOffsets,
  knownCount,
  type OffsetRange,
} from "../records/offset-ranges.ts";
import { recordLossWarnings } from "../records/record-loss.ts";
import { sentenceAbout } from "../risks/name-list.ts";
import { type TopicChange, failedLookup } from "./topic-change.ts";

export interface Emptying extends TopicChange {
  readonly partitions: readonly number[];
  /** The offsets that are deleted, as far as they are known. */
  readonly ranges: readonly OffsetRange[];
}

export interface EmptyingOptions extends PlanOptions {
  /** Chooses the partitions of a topic. Default: all. */
  readonly select?: (topic: TopicDescription) => TopicDescription["partitions"];
}

/** Has one change for each name, which deletes the records up to the high watermark. Its outcome is the number of deleted offsets. */
export async function planTopicEmptying(
  cluster: Cluster,
  names: readonly string[],
  {
    select = ({ partitions }) => partitions,
    skipsUnchanged = false,
    timeoutMs,
  }: EmptyingOptions = {},
): Promise<Plan<Emptying, number>> {
  const described = await describeTopics(cluster, names, { timeoutMs });
  const topics = described.flatMap(({ value }) =>
    value === undefined ? [] : { ...value, partitions: select(value) },
  );
  const [owners, logs] = await Promise.all([
    topicOwners(cluster, names),
    readRanges(cluster, topics),
  ]);
  const changes = described.map(({ name, value, error }): Emptying => {
    if (error !== undefined)
      return { ...failedLookup(name, "empty", error), partitions: [], ranges: [] };
    const count = knownCount(logs.get(name));
    const partitions = select(value).map(({ partition }) => partition);
    const kept = value.partitions.filter(
      ({ partition, leader }) => leader === null && !partitions.includes(partition),
    );
    return {
      kind: "topic",
      name,
      action: "empty",
      ranges: logs.get(name)?.ranges ?? [],
      differences: [difference("records", count ?? "unknown", 0)],
      loss: lossOf(name, owners.get(name)),
      warnings: sentenceAbout(
        kept.map(({ partition }) => String(partition)),
        (list) => `These partitions of ${name} have no leader, and keep their records: ${list}.`,
      ),
      partitions,
      ...(count === 0 && skipsUnchanged && UNCHANGED),
    };
  });
  const losses = [...logs.values()];
  const sum = countOffsets(losses.flatMap(({ ranges }) => ranges));
  const records = losses.every(({ isComplete }) => isComplete)
    ? `${countText(sum, "record")} (counted by offsets)`
    : "all records";
  return {
    changes,
    warnings: await recordLossWarnings(cluster, losses),
    countsOffsets: true,
    question: `Delete ${records} of ${topics.map(({ name }) => name).join(", ")}?`,
    subjectsOf: ownSubject,
    apply: (open) => empty(cluster, open, timeoutMs),
  };
}

async function empty(
  cluster: Cluster,
  changes: readonly Emptying[],
  timeoutMs: number | undefined,
): Promise<Outcome<number>[]> {
  const wanted = changes.flatMap(({ name, partitions }) =>
    partitions.map((partition) => ({ topic: name, partition, before: "end" as const })),
  );
  const byTopic = Map.groupBy(
    await deleteRecords(cluster, wanted, { timeoutMs }),
    ({ topic }) => topic,
  );
  return changes.map(({ name, ranges }) => {
    const outcomes = byTopic.get(name) ?? [];
    const starts = new Map(
      outcomes.map(({ partition, value }) => [partition, value?.lowWatermark]),
    );
    const value = countOffsets(
      ranges.map(({ partition, first }) => ({ first, end: starts.get(partition) ?? first })),
    );
    const error = outcomes.find((outcome) => outcome.error !== undefined)?.error;
    return {
      value,
      error,
      isPartial: error !== undefined && outcomes.some((outcome) => outcome.error === undefined),
    };
  });
}

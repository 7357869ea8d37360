import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import {
  describeTopics,
  type TopicDescription,
} from "../../../libraries/client/calls/describe-topics.ts";
import { deleteRecords } from "../../../libraries/client/calls/offsets.ts";
import { topicOwners } from "../../admin/stream-programs/topic-owners.ts";
import { lossOf } from "../../admin/names/internal-topics.ts";
import {
  type Plan,
  type PlanOptions,
  type Outcome,
  difference,
  failedBy,
  UNCHANGED,
  ownSubject,
} from "../plan.ts";
import {
  listTopicRanges,
  countOffsets,
  knownCount,
  type OffsetRange,
} from "../records/offset-ranges.ts";
import { countLosses } from "../records/record-loss.ts";
import { sentenceAbout } from "../risks/name-list.ts";
import { type TopicChange, failedLookup, policyRefusals } from "./topic-change.ts";

export interface Emptying extends TopicChange {
  readonly partitions: readonly number[];
  /** The offsets that are deleted, as far as they are known. */
  readonly ranges: readonly OffsetRange[];
}

export interface EmptyingOptions extends PlanOptions {
  /** Chooses the partitions of a topic. Default: all. */
  readonly select?: (topic: TopicDescription) => TopicDescription["partitions"];
}

/** Has one change for each name, which deletes the records that the plan has counted. Its outcome is the number of deleted offsets. */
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
    listTopicRanges(cluster, topics),
  ]);
  const refusals = await policyRefusals(cluster, names, owners);
  const losses = [...logs.values()].filter(({ topic }) => !refusals.has(topic));
  const lost = await countLosses(cluster, losses);
  const changes = described.map(({ name, value, error }): Emptying => {
    if (error !== undefined)
      return { ...failedLookup(name, "empty", error), partitions: [], ranges: [] };
    const partitions = select(value).map(({ partition }) => partition);
    const withoutLeader = (isChosen: boolean, result: string): string[] =>
      sentenceAbout(
        value.partitions
          .filter((one) => one.leader === null && partitions.includes(one.partition) === isChosen)
          .map(({ partition }) => String(partition)),
        (list) => `These partitions of ${name} have no leader, ${result}: ${list}.`,
      );
    return {
      kind: "topic",
      name,
      action: "empty",
      basis: { "its id": value.topicId },
      ranges: logs.get(name)?.ranges ?? [],
      differences: [difference("records", lost.recordsOf(name) ?? "unknown", 0)],
      loss: lossOf(name, owners.get(name)),
      warnings: [
        ...withoutLeader(false, "and keep their records"),
        ...withoutLeader(true, "so their records cannot be counted"),
      ],
      partitions,
      ...failedBy(refusals.get(name)),
      ...(knownCount(logs.get(name)) === 0 && skipsUnchanged && UNCHANGED),
    };
  });
  const sum = losses.reduce((all, { topic }) => all + (lost.recordsOf(topic) ?? 0), 0);
  const records = losses.every(({ isComplete }) => isComplete)
    ? `${lost.isUpperBound ? "up to " : ""}${countText(sum, "record")}`
    : "all records";
  return {
    changes,
    warnings: [...lost.warnings, ...lost.stopWarnings],
    countsOffsets: lost.isUpperBound,
    question: `Delete ${records} of ${losses.map(({ topic }) => topic).join(", ")}?`,
    subjectsOf: ownSubject,
    apply: (open) => empty(cluster, open, timeoutMs),
  };
}

async function empty(
  cluster: Cluster,
  changes: readonly Emptying[],
  timeoutMs: number | undefined,
): Promise<Outcome<number>[]> {
  const wanted = changes.flatMap(({ name, partitions, ranges }) => {
    const ends = new Map(ranges.map(({ partition, end }) => [partition, end]));
    return partitions.map((partition) => ({
      topic: name,
      partition,
      before: ends.get(partition) ?? ("end" as const),
    }));
  });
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

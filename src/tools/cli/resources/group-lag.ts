import { countLogs, type ReadPartition } from "../../admin/counting/count-logs.ts";
import { RecordCounter } from "../../admin/counting/record-counter.ts";
import { partitionLag, totalOf } from "../../../common/core/counts/lag.ts";
import { UNCOUNTED } from "../../../common/core/counts/record-counts.ts";
import type { GroupSelector } from "../../../libraries/client/calls/describe-groups.ts";
import {
  groupFactsOf,
  lagRow,
  type PartitionFacts,
  type GroupLag,
  type GroupPartitionLag,
} from "../../../libraries/client/calls/lag.ts";
import type { Outcome } from "../../../libraries/client/calls/outcome.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";

/** Marks a lag that counts offsets, some of which may hold no record. */
interface LagBound {
  readonly lagIsUpperBound?: boolean | undefined;
}

export type CountedPartitionLag = GroupPartitionLag & LagBound;

export interface CountedLag extends Omit<GroupLag, "lag"> {
  readonly partitions: readonly CountedPartitionLag[];
}

/** The lag of groups in records, as the console shows it, with their members. */
export async function lagsOf(
  cluster: Cluster,
  groups: readonly GroupSelector[],
  counter = new RecordCounter(cluster),
): Promise<readonly Outcome<CountedLag>[]> {
  const found = await groupFactsOf(cluster, groups);
  const behind = found.flatMap(({ value }) => value?.partitions.filter(isBehind) ?? []);
  const logs = await countLogs(cluster, counter, lowestPositions(behind));
  return found.map((outcome) => {
    if (outcome.error !== undefined) return outcome;
    const partitions = outcome.value.partitions.map((facts): CountedPartitionLag => {
      if (!isBehind(facts)) return lagRow(facts, partitionLag(facts));
      const counts =
        logs.get(topicPartitionName(facts.topic, facts.partition))?.counts ?? UNCOUNTED;
      const lag = partitionLag({ ...facts, log: facts.log && { ...facts.log, counts } });
      return { ...lagRow(facts, lag), lagIsUpperBound: lag?.isUpperBound };
    });
    return { ...outcome, value: { ...outcome.value, partitions } };
  });
}

function isBehind(facts: PartitionFacts): boolean {
  return (partitionLag(facts)?.records ?? 0) > 0;
}

function lowestPositions(rows: readonly PartitionFacts[]): ReadPartition[] {
  const lowest = new Map<string, ReadPartition>();
  for (const { topic, partition, committed } of rows) {
    const name = topicPartitionName(topic, partition);
    const from = Math.min(committed ?? 0, lowest.get(name)?.from ?? Infinity);
    lowest.set(name, { topic, partition, from });
  }
  return [...lowest.values()];
}

type LagFigure = Pick<CountedPartitionLag, "lag" | "lagIsUpperBound" | "isDeadLetterTopic">;

/** The sum of these lags without the group's dead letter topic. An exact sum has no mark. */
export function totalLag(
  rows: readonly LagFigure[],
  lacksReruns = false,
): {
  lag: number | null;
  lagIsUpperBound?: true;
} {
  if (lacksReruns) return { lag: null };
  const total = totalOf(
    rows
      .filter(({ isDeadLetterTopic }) => !isDeadLetterTopic)
      .map(({ lag, lagIsUpperBound = false }) =>
        lag === null ? undefined : { records: lag, isUpperBound: lagIsUpperBound },
      ),
  );
  return { lag: total?.records ?? null, ...(total?.isUpperBound && { lagIsUpperBound: true }) };
}

/** The column of Kafka's tools, which also counts markers and deleted records. */
export function offsetsToEnd({ committed, end }: GroupPartitionLag): number | null {
  return committed === null || end === null ? null : Math.max(0, end - committed);
}

/** The line below a table with these lags. It is empty if all are exact. */
export function lagNote(rows: readonly LagBound[]): string {
  return rows.some(({ lagIsUpperBound }) => lagIsUpperBound)
    ? "Some lag counts offsets, so fewer records may wait.\n"
    : "";
}

import { describeTopics } from "../client/admin/describe-topics.ts";
import { listLogBounds, resolvePositions } from "../client/admin/log-positions.ts";
import { valuesOf } from "../client/admin/outcome.ts";
import type { Cluster } from "../client/cluster/cluster.ts";
import { AuthorizationError } from "../client/errors.ts";
import { topicPartitionName, type TopicPartition } from "../core/topic-partition.ts";
import { selectionRefusal } from "./refusal.ts";
import type { Selection } from "./selection.ts";

const CALL_MAX_MS = 10_000;
/** The names that a note lists. */
const NAMES_MAX = 10;

/** The offsets of a selection in one partition. */
export interface PartitionRange extends TopicPartition {
  readonly from: number;
  /** The selection ends before this offset. */
  readonly until: number;
  /** The end of the records that the selection may read. */
  readonly stableEnd: number;
}

/** Finds the offsets of a selection. The notes name the partitions of which it lacks records. */
export async function resolveRanges(
  cluster: Cluster,
  selection: Selection,
  signal?: AbortSignal,
): Promise<{ readonly ranges: PartitionRange[]; readonly notes: string[] }> {
  const call = { timeoutMs: CALL_MAX_MS, signal };
  const readCommitted = selection.withUncommitted !== true;
  const { led, leaderless } = await partitionsOf(cluster, selection, signal);
  const bounds = await listLogBounds(cluster, led, { ...call, readCommitted });
  const refusal = bounds.find(({ error }) => error instanceof AuthorizationError)?.error;
  if (refusal !== undefined) throw refusal;
  const known = bounds.filter(({ value }) => value !== undefined);
  const resolve = (at: Selection["from"], isStable: boolean): Promise<{ offset: number }[]> =>
    resolvePositions(
      cluster,
      known.map(({ topic, partition }) => ({ topic, partition, at })),
      { ...call, readCommitted: isStable },
    );
  // The last lookup includes open transactions, to notice that they hold records back.
  const [starts, ends] = await Promise.all([
    resolve(selection.from, readCommitted),
    resolve(selection.until, false),
  ]);
  const stable = await listLogBounds(cluster, known, { ...call, readCommitted });
  const ranges = valuesOf(stable).map(({ end: stableEnd }, index) => {
    const { topic, partition } = known[index]!;
    const until = Math.min(ends[index]!.offset, stableEnd);
    return { topic, partition, from: starts[index]!.offset, until, stableEnd };
  });
  const held = ranges.filter(({ until }, index) => until < ends[index]!.offset);
  const unavailable = [...leaderless, ...bounds.filter(({ value }) => value === undefined)];
  return { ranges, notes: [...unavailableNotes(unavailable), ...openTransactionNotes(held)] };
}

async function partitionsOf(
  cluster: Cluster,
  { topics, partitions }: Selection,
  signal: AbortSignal | undefined,
): Promise<Record<"led" | "leaderless", TopicPartition[]>> {
  const found = { led: new Array<TopicPartition>(), leaderless: new Array<TopicPartition>() };
  const described = await describeTopics(cluster, [...new Set(topics)], { signal });
  for (const { name: topic, partitions: all } of valuesOf(described)) {
    const missing = partitions?.find((partition) => partition >= all.length);
    if (missing !== undefined) {
      const remedy = `Choose from 0 to ${all.length - 1}.`;
      throw selectionRefusal(`${topic} has no partition ${missing}`, remedy);
    }
    for (const { partition, leader } of all) {
      if (partitions?.includes(partition) === false) continue;
      found[leader === null ? "leaderless" : "led"].push({ topic, partition });
    }
  }
  return found;
}

export function unavailableNotes(partitions: readonly TopicPartition[]): string[] {
  if (partitions.length === 0) return [];
  return [`The answer lacks records of partitions that are unavailable: ${namesOf(partitions)}.`];
}

export function openTransactionNotes(partitions: readonly TopicPartition[]): string[] {
  if (partitions.length === 0) return [];
  return [`The answer ends at a transaction that is still open in ${namesOf(partitions)}.`];
}

export function lateRecordNotes(partitions: readonly TopicPartition[]): string[] {
  if (partitions.length === 0) return [];
  return [
    `The answer may lack records that were written long after their timestamp, because it has not read ${namesOf(partitions)} to the end.`,
  ];
}

function namesOf(partitions: readonly TopicPartition[]): string {
  return listNames(partitions.map(({ topic, partition }) => topicPartitionName(topic, partition)));
}

export function listNames(names: readonly string[]): string {
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : "";
  return `${names.slice(0, NAMES_MAX).join(", ")}${more}`;
}

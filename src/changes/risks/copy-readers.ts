/** A copy reaches every group that reads its topic, also those that have processed the original. */
import { shellWord } from "../../core/shell-word.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import { deadLetterTopicsOf } from "../../client/admin/dead-letters/letter-offsets.ts";
import { describeGroups } from "../../client/admin/describe-groups.ts";
import { listGroupOffsets } from "../../client/admin/group-offsets.ts";
import { listGroups } from "../../client/admin/groups.ts";
import { listShareGroupOffsets } from "../../client/admin/share-offsets.ts";
import { BRIEFLY, orUnknown } from "./optional-reads.ts";

export interface Copy {
  /** Missing for a file. */
  readonly source?: string;
  readonly target: string;
}

/** Names all groups that this user can see with an offset or a member in the target, and those whose dead letters are the source. */
export async function copyReaderWarnings(cluster: Cluster, copy: Copy): Promise<string[]> {
  const { source, target } = copy;
  const found = await orUnknown(findReaders(cluster, copy));
  const { readers = [], owners = [], isComplete = false } = found ?? {};
  const warnings = owners.map(
    (group) =>
      `${source} is the dead letter topic of ${group}, so a replay also copies letters that were run again or discarded. ` +
      `To run letters in that group alone, use: moldau group rerun ${shellWord(group)}`,
  );
  if (readers.length > 0)
    warnings.push(`Every group that reads ${target} gets the copies: ${readers.join(", ")}.`);
  if (!isComplete)
    warnings.push(
      `Some groups could not be checked. Those that read ${target} get the copies too.`,
    );
  return warnings;
}

async function findReaders(
  cluster: Cluster,
  { source, target }: Copy,
): Promise<{ readers: string[]; owners: string[]; isComplete: boolean }> {
  const groups = await listGroups(cluster, BRIEFLY);
  const names = (isShare: boolean): string[] =>
    groups.filter(({ type }) => (type === "Share") === isShare).map(({ group }) => group);
  const running = groups.filter(({ state }) => state !== "Empty" && state !== "Dead");
  const [committed, shared, described] = await Promise.all([
    listGroupOffsets(cluster, names(false), BRIEFLY),
    listShareGroupOffsets(cluster, names(true), BRIEFLY),
    describeGroups(
      cluster,
      running.map(({ group, type }) => ({ group, type })),
      BRIEFLY,
    ),
  ]);
  const hasTarget = (partitions: readonly { readonly topic: string }[] = []): boolean =>
    partitions.some(({ topic }) => topic === target);
  const readers = [
    ...[...committed, ...shared].filter(({ value }) => hasTarget(value)),
    ...described.filter(({ value }) =>
      value?.members.some(({ assignment }) => hasTarget(assignment)),
    ),
  ];
  const owners = committed.filter(({ value = [] }) =>
    deadLetterTopicsOf(value).includes(source ?? ""),
  );
  return {
    readers: [...new Set(readers.map(({ name }) => name))].sort(),
    owners: owners.map(({ name }) => name),
    isComplete: [...committed, ...shared, ...described].every(
      ({ error }) => error === undefined || error.code === "GROUP_ID_NOT_FOUND",
    ),
  };
}

/** Finds the groups that read topics, with one request for a hundred groups. */
import { ownerOfRerunGroup } from "../../../libraries/client/failures/rerun-group.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { listGroups } from "../../../libraries/client/calls/groups.ts";
import { listGroupOffsets } from "../../../libraries/client/calls/group-offsets.ts";
import { listShareGroupOffsets } from "../../../libraries/client/calls/share-offsets.ts";
import { describeGroups } from "../../../libraries/client/calls/describe-groups.ts";
import { describeBrokers } from "../../../libraries/client/calls/brokers.ts";
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";

/** A group with an offset or a member in a topic. */
export interface Reader {
  readonly group: string;
  /** The first offset that the group has not processed, by partition. */
  readonly offsets: Map<number, number>;
  hasMembers: boolean;
  /** A share group may also have processed records after its offsets. */
  isShareGroup?: true;
  /** The topic has the group's dead letters, so its offsets do not say which of them are open. */
  ownsDeadLetters: boolean;
}

export interface Readers {
  /** Sorted by group. */
  readonly of: (topic: string) => readonly Reader[];
  /** False if a broker did not respond, or a group could not be read. */
  readonly isComplete: boolean;
  /** Without the permission Describe on the cluster, brokers silently leave out the groups of other users. */
  readonly mayListAll: boolean;
}

export async function findReaders(cluster: Cluster, topics: readonly string[]): Promise<Readers> {
  if (topics.length === 0) return { of: () => [], isComplete: true, mayListAll: true };
  const found = new Map(topics.map((topic) => [topic, new Map<string, Reader>()]));
  const readerOf = (group: string, topic: string): Reader | undefined => {
    const readers = found.get(topic);
    if (readers?.has(group) === false)
      readers.set(group, { group, offsets: new Map(), hasMembers: false, ownsDeadLetters: false });
    return readers?.get(group);
  };
  const [isRead, brokers, offsetsTopic] = await Promise.all([
    orUnknown(readGroups(cluster, readerOf)),
    orUnknown(describeBrokers(cluster, { ...BRIEFLY, includeAuthorizedOperations: true })),
    orUnknown(describeTopics(cluster, ["__consumer_offsets"], BRIEFLY)),
  ]);
  // No broker lists the groups that have no coordinator.
  const coordinators = offsetsTopic?.[0]?.value?.partitions ?? [];
  return {
    of: (topic) =>
      [...(found.get(topic)?.values() ?? [])].sort((a, b) => (a.group < b.group ? -1 : 1)),
    isComplete:
      isRead === true &&
      brokers !== undefined &&
      coordinators.every(({ leader }) => leader !== null),
    mayListAll: brokers?.authorizedOperations?.includes("describe") ?? true,
  };
}

/** Fills in the readers. Returns whether all listed groups could be read. */
async function readGroups(
  cluster: Cluster,
  readerOf: (group: string, topic: string) => Reader | undefined,
): Promise<boolean> {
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
  for (const { name, value = [] } of committed) {
    for (const { topic, partition, offset, isDeadLetterTopic } of value) {
      const reader = readerOf(name, topic);
      reader?.offsets.set(partition, offset);
      if (reader !== undefined && isDeadLetterTopic) reader.ownsDeadLetters = true;
    }
  }
  for (const { name, value = [] } of shared) {
    for (const { topic, partition, startOffset } of value) {
      const reader = readerOf(name, topic);
      reader?.offsets.set(partition, startOffset ?? 0);
      if (reader === undefined) continue;
      reader.isShareGroup = true;
      if (ownerOfRerunGroup(name) !== undefined) reader.ownsDeadLetters = true;
    }
  }
  for (const { name, value } of described) {
    for (const { topic } of value?.members.flatMap(({ assignment }) => assignment) ?? []) {
      const reader = readerOf(name, topic);
      if (reader !== undefined) reader.hasMembers = true;
    }
  }
  return [...committed, ...shared, ...described].every(
    ({ error }) => error === undefined || error.code === "GROUP_ID_NOT_FOUND",
  );
}

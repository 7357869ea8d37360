import { partitionLag, totalOf, type LagFacts } from "../../../common/core/counts/lag.ts";
import type { Count, CountedLog } from "../../../common/core/counts/record-counts.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { yieldToEventLoop } from "../../../common/platform/waiting.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { flag } from "../options/kinds.ts";
import { declareOptions } from "../options/options.ts";
import {
  describeGroups,
  groupName,
  type AnyGroupDescription,
  type GroupSelector,
} from "./describe-groups.ts";
import { deadLetterTopicsOf } from "./letter-offsets.ts";
import type { GroupMember } from "./group-descriptions.ts";
import { listGroupOffsets, type CommitReport, type GroupOffset } from "./group-offsets.ts";
import { listLogBounds } from "./log-positions.ts";
import type { ListOffsetsOptions } from "./offsets.ts";
import type { Outcome, Settled } from "./outcome.ts";
import { PartitionIndex } from "./requests/partition-index.ts";
import { callOptions } from "./requests/routes.ts";
import type { ShareGroupOffset } from "./share-offsets.ts";
import { shareProgressOf } from "./share-progress.ts";

/** Partitions to process before the event loop runs. */
const PARTITIONS_PER_TURN = 5_000;

/** The lag of a group in one partition. */
export interface GroupPartitionLag extends TopicPartition, CommitReport {
  /** The committed offset; null without one. */
  readonly committed: number | null;
  /** The offset of the next record to be written; null if no leader has answered. */
  readonly end: number | null;
  /**
   * The offsets that wait, including transaction markers. Deleted records do not wait, and without a committed offset all
   * others do. It is null if it is unknown.
   */
  readonly lag: number | null;
  /** The member that reads the partition, if members were requested. */
  readonly member: GroupMember | null;
  /** Set in the dead letter topic of a share group, where its moved jobs and other reruns wait. The offsets are those of its rerun group. */
  readonly hasReruns?: true;
}

/** The lag of a group. */
export interface GroupLag {
  readonly group: string;
  /**
   * The sum over all partitions; null if the lag of one is unknown. The dead letter topic of a consumer group does not count, because
   * the group skips most of it.
   */
  readonly lag: number | null;
  /** Set if the reruns of a share group cannot be read, as without Describe on `GROUP.moldau-reruns`. Then `lag` is null. */
  readonly lacksReruns?: true;
  /** The lag of each partition, sorted by topic and partition. */
  readonly partitions: readonly GroupPartitionLag[];
  /** The description of the group, if members were requested. */
  readonly description: AnyGroupDescription | null;
}

export const groupLagOptions = declareOptions({
  ...callFields,
  /**
   * Describes the groups as well: adds the member of each partition, and partitions that are read but have no offset
   * yet. Default true.
   */
  withMembers: flag().or(true),
  /** Measures up to the last stable offset, before open transactions. Default false. */
  readCommitted: flag().or(false),
});

/** Options for measuring lag. */
export interface GroupLagOptions extends TypeOf<typeof groupLagOptions>, Named {}

/** A partition of a group with all that its lag follows from. */
export interface PartitionFacts extends TopicPartition, CommitReport, LagFacts {
  readonly member: GroupMember | null;
  readonly hasReruns?: true;
}

/** A group before its lag is computed. */
export interface GroupFacts extends Pick<GroupLag, "group" | "description" | "lacksReruns"> {
  readonly partitions: readonly PartitionFacts[];
}

type Position = Omit<PartitionFacts, "log">;

/**
 * The lag of groups; one outcome for each. Takes a few requests for a hundred groups of a coordinator, and two for two
 * thousand partitions of a leader.
 */
export async function groupLagOf(
  cluster: Cluster,
  groups: readonly GroupSelector[],
  options: GroupLagOptions = {},
): Promise<readonly Outcome<GroupLag>[]> {
  const pace = new Pace(cluster);
  const lags: Outcome<GroupLag>[] = [];
  for (const found of await groupFactsOf(cluster, groups, options)) {
    lags.push(found.error === undefined ? { ...found, value: lagFrom(found.value) } : found);
    await pace.after(found.value?.partitions.length ?? 0);
  }
  return lags;
}

export function lagFrom({ partitions: all, ...group }: GroupFacts): GroupLag {
  const lags = all.map(partitionLag);
  const total = totalOf(lags.filter((_lag, index) => !all[index]?.isDeadLetterTopic));
  const partitions = all.map((facts, index) => lagRow(facts, lags[index]));
  return { ...group, lag: group.lacksReruns ? null : (total?.records ?? null), partitions };
}

export function lagRow(facts: PartitionFacts, lag: Count | undefined): GroupPartitionLag {
  const { topic, partition, committed, log, member, failure, waiting, isDeadLetterTopic } = facts;
  return {
    topic,
    partition,
    committed: committed ?? null,
    end: log?.endOffset ?? null,
    lag: lag?.records ?? null,
    member,
    ...(failure && { failure }),
    ...(waiting && { waiting }),
    ...(isDeadLetterTopic && { isDeadLetterTopic }),
    ...(facts.hasReruns && { hasReruns: true }),
  };
}

/** Fetches the offsets of groups, and the bounds of their partitions. */
export async function groupFactsOf(
  cluster: Cluster,
  groups: readonly GroupSelector[],
  { withMembers = true, readCommitted, ...call }: GroupLagOptions = {},
): Promise<readonly Outcome<GroupFacts>[]> {
  const deadline = cluster.deadline(call);
  const described = withMembers ? await describeGroups(cluster, groups, callOptions(deadline)) : [];
  const descriptions = new Map(described.map((outcome) => [outcome.name, outcome]));
  const shares = new Set(groups.filter((group) => isShare(group, descriptions)).map(groupName));
  const others = [...new Set(groups.map(groupName))].filter((name) => !shares.has(name));
  const [committed, shared] = await Promise.all([
    listGroupOffsets(cluster, others, callOptions(deadline)),
    shareProgressOf(cluster, [...shares], () => callOptions(deadline)),
  ]);
  const pace = new Pace(cluster);
  const positions = new Map<string, Position[]>();
  for (const { name, value = [] } of committed) {
    positions.set(name, positionsOf(value, descriptions.get(name)?.value));
    await pace.after(value.length);
  }
  const lacking = new Set<string>();
  for (const { name, value } of shared) {
    const { offsets = [], beginsAtEarliest, reruns } = value ?? {};
    if (reruns === undefined) lacking.add(name);
    positions.set(name, [
      ...offsets.map((one) => sharePositionOf(one, !beginsAtEarliest)),
      ...(reruns ?? []).map((one): Position => ({
        ...sharePositionOf(one, false),
        hasReruns: true,
      })),
    ]);
  }
  const logs = await logsOf(cluster, positions.values(), {
    ...callOptions(deadline),
    readCommitted,
  });
  const facts = new Map<string, Settled<GroupFacts>>();
  for (const { name: group, error: refused } of [...committed, ...shared]) {
    const error = refused ?? descriptions.get(group)?.error;
    const partitions = (positions.get(group) ?? [])
      .map((one) => ({ ...one, log: logs.get(one.topic, one.partition) }))
      .sort((a, b) =>
        a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1,
      );
    const description = descriptions.get(group)?.value ?? null;
    const lacks = lacking.has(group) && ({ lacksReruns: true } as const);
    const value = { group, partitions, description, ...lacks };
    facts.set(group, error === undefined ? { value, error } : { value: undefined, error });
    await pace.after(partitions.length);
  }
  return groups.map(groupName).flatMap((name) => {
    const found = facts.get(name);
    return found === undefined ? [] : [{ name, ...found }];
  });
}

function isShare(
  group: GroupSelector,
  descriptions: ReadonlyMap<string, Settled<AnyGroupDescription>>,
): boolean {
  if (typeof group !== "string") return group.type === "Share";
  return descriptions.get(group)?.value?.type === "Share";
}

/** The partitions in which a group has an offset or a member. */
function positionsOf(
  offsets: readonly GroupOffset[],
  description: AnyGroupDescription | undefined,
): Position[] {
  const read = new PartitionIndex<Position>();
  for (const member of description?.members ?? []) {
    for (const { topic, partition } of member.assignment)
      read.add({ topic, partition, committed: undefined, member });
  }
  const committed = new PartitionIndex(offsets);
  const deadLetterTopics = deadLetterTopicsOf(offsets);
  return [
    ...offsets.map(({ topic, partition, offset, failure, waiting }): Position => ({
      topic,
      partition,
      committed: offset,
      member: read.get(topic, partition)?.member ?? null,
      ...(failure && { failure }),
      ...(waiting && { waiting }),
    })),
    ...[...read].filter(({ topic, partition }) => committed.get(topic, partition) === undefined),
  ].map((one) =>
    deadLetterTopics.includes(one.topic) ? { ...one, isDeadLetterTopic: true } : one,
  );
}

/** Several members of a share group read a partition, so there is no single one. */
function sharePositionOf(
  { topic, partition, startOffset, lag }: ShareGroupOffset,
  mayHaveBegun: boolean,
): Position {
  const [committed, shareLag] = [startOffset ?? undefined, lag ?? undefined];
  return { topic, partition, committed, shareLag, mayHaveBegun, member: null };
}

/** The bounds of those partitions whose leader answers. */
async function logsOf(
  cluster: Cluster,
  groups: Iterable<readonly TopicPartition[]>,
  options: ListOffsetsOptions,
): Promise<PartitionIndex<TopicPartition & CountedLog>> {
  const pace = new Pace(cluster);
  const wanted = new PartitionIndex<TopicPartition>();
  for (const partitions of groups) {
    for (const one of partitions) if (!wanted.get(one.topic, one.partition)) wanted.add(one);
    await pace.after(partitions.length);
  }
  const logs = new PartitionIndex<TopicPartition & CountedLog>();
  for (const { topic, partition, value } of await listLogBounds(cluster, [...wanted], options))
    if (value) logs.add({ topic, partition, startOffset: value.first, endOffset: value.end });
  return logs;
}

/** Lets the event loop run now and then. */
class Pace {
  readonly #cluster: Cluster;
  #sinceTurn = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async after(partitions: number): Promise<void> {
    this.#sinceTurn += partitions;
    if (this.#sinceTurn < PARTITIONS_PER_TURN) return;
    this.#sinceTurn = 0;
    await yieldToEventLoop(this.#cluster.platform.clock);
  }
}

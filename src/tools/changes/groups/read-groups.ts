import { withoutDeadLetterTopics } from "../../../libraries/client/calls/letter-offsets.ts";
import {
  describeGroups,
  type AnyGroupDescription,
} from "../../../libraries/client/calls/describe-groups.ts";
import {
  listGroupOffsets,
  type CommitReport,
} from "../../../libraries/client/calls/group-offsets.ts";
import type { PartitionOffset } from "../../../libraries/client/calls/log-positions.ts";
import type { Outcome } from "../../../libraries/client/calls/outcome.ts";
import { expectedError } from "../../../libraries/client/calls/requests/settle.ts";
import {
  listShareGroupOffsets,
  type ShareGroupOffset,
} from "../../../libraries/client/calls/share-offsets.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { KafkaError } from "../../../libraries/client/errors/errors.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Change } from "../plan.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";
import { beginningAtEarliest } from "../../../libraries/client/calls/share-beginning.ts";

/** How far a group is in a partition: its committed offset, or the start offset of a share group. */
export interface GroupPosition extends PartitionOffset, CommitReport {
  readonly metadata?: string;
  /** For a share group: the records that are not acknowledged, if the broker counts them. */
  readonly shareLag?: number;
  /** The share group has no start offset yet, and will begin at the first record. */
  readonly isUnstarted?: true;
}

/** A group of any type with its offsets. A group that does not exist has none. */
export interface FoundGroup {
  readonly name: string;
  readonly description: AnyGroupDescription | undefined;
  /** The reason why there is no description, such as `GROUP_ID_NOT_FOUND`. */
  readonly error: KafkaError | undefined;
  readonly positions: readonly GroupPosition[];
  /** The reason why the positions are unknown. */
  readonly offsetsError: KafkaError | undefined;
  /** The partitions that a reset moves if it names no topic. The dead letter topic is left out. */
  readonly partitions: readonly TopicPartition[];
}

/** A change of a group, of its offsets or of its internal topics. */
export interface GroupChange extends Change {
  readonly group: string;
}

export async function readGroups(
  cluster: Cluster,
  names: readonly string[],
  call: CallOptions = {},
): Promise<FoundGroup[]> {
  const described = await describeGroups(cluster, names, call);
  const list = async <V>(
    isShare: boolean,
    read: (cluster: Cluster, groups: string[], call: CallOptions) => Promise<readonly Outcome<V>[]>,
  ): Promise<Map<string, Outcome<V>>> => {
    const groups = described
      .filter(({ value }) => (value?.type === "Share") === isShare)
      .map(({ name }) => name);
    const outcomes = await read(cluster, groups, call).catch((thrown: unknown) =>
      groups.map((name) => ({ name, value: undefined, error: expectedError(thrown) })),
    );
    return new Map(outcomes.map((outcome) => [outcome.name, outcome]));
  };
  const [committed, started] = await Promise.all([
    list(false, listGroupOffsets),
    list(true, listShareGroupOffsets),
  ]);
  const unstarted = [...started.values()]
    .filter(({ value }) => value?.some(({ startOffset }) => startOffset === null))
    .map(({ name }) => name);
  const early = await orUnknown(beginningAtEarliest(cluster, unstarted, BRIEFLY));
  return described.map(({ name, value: description, error }) => {
    const starts = started.get(name)?.value;
    const commits = committed.get(name)?.value ?? [];
    const offsetsError = (started.get(name) ?? committed.get(name))?.error;
    return {
      name,
      description,
      error,
      positions: starts === undefined ? commits : sharePositions(starts, early?.has(name) === true),
      offsetsError: offsetsError?.code === "GROUP_ID_NOT_FOUND" ? undefined : offsetsError,
      partitions: starts ?? withoutDeadLetterTopics(commits),
    };
  });
}

/** Throws if the group's offsets cannot be read. */
export async function readGroup(
  cluster: Cluster,
  name: string,
  call: CallOptions = {},
): Promise<FoundGroup> {
  const group = (await readGroups(cluster, [name], call))[0]!;
  if (group.offsetsError !== undefined) throw group.offsetsError;
  return group;
}

export function sharePositions(
  starts: readonly ShareGroupOffset[],
  beginsAtEarliest: boolean,
): GroupPosition[] {
  return starts.flatMap(({ topic, partition, startOffset, lag }): GroupPosition[] => {
    if (startOffset !== null)
      return [{ topic, partition, offset: startOffset, ...(lag !== null && { shareLag: lag }) }];
    return beginsAtEarliest ? [{ topic, partition, offset: 0, isUnstarted: true }] : [];
  });
}

export function isShareGroup({ description }: FoundGroup): boolean {
  return description?.type === "Share";
}

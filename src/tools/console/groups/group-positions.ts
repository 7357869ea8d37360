import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Outcome } from "../../../libraries/client/calls/outcome.ts";
import type { CallOptions } from "../../../libraries/client/cluster/cluster.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import { shareProgressOf } from "../../../libraries/client/calls/share-progress.ts";
import { sharePositions, type GroupPosition } from "../../changes/groups/read-groups.ts";

interface TypedGroup {
  readonly group: string;
  /** `Share` for a share group, as brokers write it. */
  readonly type: string;
}

export interface GroupOffsets {
  readonly positions: readonly GroupPosition[];
  /** The partitions of a share group without a known position. */
  readonly unstarted: readonly TopicPartition[];
  /** For a share group: the topics in which the positions are those of its rerun group, or null if these cannot be read. */
  readonly rerunTopics?: readonly string[] | null;
}

/** The positions of groups of any type; one outcome for each. */
export async function groupOffsetsOf(
  { admin, cluster }: Kafka,
  groups: readonly TypedGroup[],
  options: CallOptions,
): Promise<readonly Outcome<GroupOffsets>[]> {
  const names = (isShare: boolean): string[] =>
    groups.filter(({ type }) => (type === "Share") === isShare).map(({ group }) => group);
  const [others, shares] = [names(false), names(true)];
  const [committed, started] = await Promise.all([
    others.length === 0 ? [] : admin.groupOffsetsOf(others, options),
    shareProgressOf(cluster, shares, () => options),
  ]);
  return [
    ...committed.map((outcome): Outcome<GroupOffsets> =>
      outcome.error === undefined
        ? { ...outcome, value: { positions: outcome.value, unstarted: [] } }
        : outcome,
    ),
    ...started.map((outcome): Outcome<GroupOffsets> => {
      if (outcome.error !== undefined) return outcome;
      const { offsets, beginsAtEarliest: isEarly, reruns } = outcome.value;
      const positions = [
        ...sharePositions(offsets, isEarly),
        ...sharePositions(reruns ?? [], true),
      ];
      const unstarted = offsets.filter(({ startOffset }) => startOffset === null && !isEarly);
      const rerunTopics = reruns?.map(({ topic }) => topic) ?? null;
      return { ...outcome, value: { positions, unstarted, rerunTopics } };
    }),
  ];
}

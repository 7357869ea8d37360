import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Outcome } from "../../../libraries/client/admin/outcome.ts";
import type { CallOptions } from "../../../libraries/client/cluster/cluster.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import { beginningAtEarliest } from "../../../libraries/client/admin/share-beginning.ts";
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
    shares.length === 0 ? [] : admin.shareGroupOffsetsOf(shares, options),
  ]);
  const unstarted = started.filter(({ value }) =>
    value?.some(({ startOffset }) => startOffset === null),
  );
  const early = await beginningAtEarliest(
    cluster,
    unstarted.map(({ name }) => name),
    options,
  );
  return [
    ...committed.map((outcome): Outcome<GroupOffsets> =>
      outcome.error === undefined
        ? { ...outcome, value: { positions: outcome.value, unstarted: [] } }
        : outcome,
    ),
    ...started.map((outcome): Outcome<GroupOffsets> => {
      if (outcome.error !== undefined) return outcome;
      const isEarly = early.has(outcome.name);
      const positions = sharePositions(outcome.value, isEarly);
      const rest = outcome.value.filter(({ startOffset }) => startOffset === null && !isEarly);
      return { ...outcome, value: { positions, unstarted: rest } };
    }),
  ];
}

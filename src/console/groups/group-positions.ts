import type { CommitReport } from "../../client/admin/group-offsets.ts";
import type { PartitionOffset } from "../../client/admin/log-positions.ts";
import { only, type Outcome } from "../../client/admin/outcome.ts";
import type { CallOptions } from "../../client/cluster/cluster.ts";
import type { Kafka } from "../../client/kafka.ts";
import { beginningAtEarliest } from "../../changes/groups/share-start.ts";

/** How far a group is in a partition: its committed offset, or the start offset of a share group. */
export interface GroupPosition extends PartitionOffset, CommitReport {
  /** For a share group: the records that are not acknowledged, if the broker counts them. */
  readonly shareLag?: number;
}

interface TypedGroup {
  readonly group: string;
  /** `Share` for a share group, as brokers write it. */
  readonly type: string;
}

/** The positions of groups of any type; one outcome for each. */
export async function groupOffsetsOf(
  { admin, cluster }: Kafka,
  groups: readonly TypedGroup[],
  options: CallOptions,
): Promise<readonly Outcome<readonly GroupPosition[]>[]> {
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
    ...committed,
    ...started.map((outcome): Outcome<readonly GroupPosition[]> => {
      if (outcome.error !== undefined) return outcome;
      const value = outcome.value.flatMap(
        ({ topic, partition, startOffset, lag }): GroupPosition[] => {
          if (startOffset === null)
            return early.has(outcome.name) ? [{ topic, partition, offset: 0 }] : [];
          return [
            { topic, partition, offset: startOffset, ...(lag === null ? {} : { shareLag: lag }) },
          ];
        },
      );
      return { ...outcome, value };
    }),
  ];
}

/** The positions of one group. */
export async function groupOffsets(
  kafka: Kafka,
  group: TypedGroup,
  options: CallOptions,
): Promise<readonly GroupPosition[]> {
  return only(await groupOffsetsOf(kafka, [group], options));
}

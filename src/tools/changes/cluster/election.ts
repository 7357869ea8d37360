import { describeTopics, listTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { valuesOf, type PartitionOutcome } from "../../../libraries/client/calls/outcome.ts";
import {
  electLeaders,
  type ElectedLeader,
  type ElectionType,
} from "../../../libraries/client/calls/reassignments.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { topicPartitionName, type TopicPartition } from "../../../common/core/topic-partition.ts";
import { sentenceAbout } from "../risks/name-list.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";
import { singleChange, type SingleChange } from "../single-change.ts";

export interface ElectionPlan extends SingleChange<readonly PartitionOutcome<ElectedLeader>[]> {
  /** The names of the partitions that need an election. They can be unknown unless the plan `validates`. */
  readonly partitions: readonly string[] | undefined;
}

const UNCLEAN_LOSS =
  "A replica that is not in sync can become the leader, and the records that it lacks are lost. Their number is unknown while the former leader is down.";

/** `null` stands for all partitions. With `validates`, a topic that cannot be described is an error. */
export async function planElection(
  cluster: Cluster,
  type: ElectionType,
  wanted: readonly TopicPartition[] | null,
  { validates = false, ...call }: CallOptions & { readonly validates?: boolean } = {},
): Promise<ElectionPlan> {
  const reading = needingElection(cluster, type, wanted, validates ? call : BRIEFLY);
  const partitions = await (validates ? reading : orUnknown(reading));
  const losses =
    partitions === undefined
      ? [UNCLEAN_LOSS]
      : sentenceAbout(
          partitions,
          (list) =>
            `The election concerns ${countText(partitions.length, "partition")} without a leader: ${list}. ${UNCLEAN_LOSS}`,
        );
  const change = { kind: "leaders", name: type, action: "alter", differences: [] } as const;
  return {
    // The controller chooses the partitions, because it also knows the topics that this user cannot see.
    ...singleChange(change, () => electLeaders(cluster, type, wanted, call)),
    warnings: type === "unclean" ? losses : [],
    partitions,
  };
}

async function needingElection(
  cluster: Cluster,
  type: ElectionType,
  wanted: readonly TopicPartition[] | null,
  call: CallOptions,
): Promise<string[]> {
  const topics =
    wanted === null
      ? await listTopics(cluster, { ...call, includeInternal: true })
      : valuesOf(
          await describeTopics(cluster, [...new Set(wanted.map(({ topic }) => topic))], call),
        );
  const chosen = new Set(
    wanted?.map(({ topic, partition }) => topicPartitionName(topic, partition)),
  );
  return topics
    .flatMap(({ name, partitions }) =>
      partitions
        .filter(({ leader, replicas }) =>
          type === "unclean" ? leader === null : leader !== replicas[0],
        )
        .map(({ partition }) => topicPartitionName(name, partition)),
    )
    .filter((name) => wanted === null || chosen.has(name));
}

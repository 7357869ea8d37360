/** Finds the dead letter topics of a consumer group or a share group, and the requests that it has run. */
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { AuthorizationError } from "../../errors/errors.ts";
import { describeGroups } from "../../calls/describe-groups.ts";
import type { GroupOffset } from "../../calls/group-offsets.ts";
import { listGroups } from "../../calls/groups.ts";
import { logBounds, type PartitionOffset } from "../../calls/log-positions.ts";
import { only } from "../../calls/outcome.ts";
import { PartitionIndex } from "../../calls/requests/partition-index.ts";
import { listShareGroupOffsets, type ShareGroupOffset } from "../../calls/share-offsets.ts";
import { deadLetterTopicsOf } from "../../calls/letter-offsets.ts";
import { commitsOf } from "../../calls/letter-topics.ts";
import { rerunGroupOf } from "../../failures/rerun-group.ts";

export interface RequestProgress {
  readonly isShareGroup: boolean;
  readonly commits: readonly GroupOffset[];
  /** The topics from which the group runs requests. */
  readonly topics: readonly string[];
  /** The group has run the requests below these offsets. `undefined` if the caller may not describe its rerun group. */
  readonly done: PartitionIndex<PartitionOffset> | undefined;
  /** Set if a broker has said that it hides something of the group, so that `topics` may lack some. */
  readonly refusal?: AuthorizationError | undefined;
}

/** With `mustExist` it throws `GROUP_ID_NOT_FOUND`, because a misspelt group must not look healthy. */
export async function requestProgressOf(
  cluster: Cluster,
  { group, mustExist }: { readonly group: string; readonly mustExist: boolean },
  call: CallOptions,
): Promise<RequestProgress> {
  const commits = await commitsOf(cluster, group, call);
  let refusal: AuthorizationError | undefined;
  if (commits.length === 0) {
    const described = await describeGroups(cluster, [group], call);
    const { error, value } = described[0] ?? {};
    if (error instanceof AuthorizationError && error.code === "TOPIC_AUTHORIZATION_FAILED")
      refusal = error;
    else if (mustExist) only(described);
    // Brokers do not describe a group if the user may not describe its source topics, but they list it.
    const found = refusal
      ? (await listGroups(cluster, call)).find((one) => one.group === group)
      : value;
    if (found?.type === "Share")
      return {
        isShareGroup: true,
        commits,
        refusal,
        ...(await rerunProgressOf(cluster, group, call)),
      };
  }
  const done = new PartitionIndex<PartitionOffset>(commits);
  return { isShareGroup: false, commits, topics: deadLetterTopicsOf(commits), done, refusal };
}

/** The offset from which the requests of a partition are queued. If that is unknown, none counts. */
export function queuedFrom(done: RequestProgress["done"], place: TopicPartition): number {
  return done === undefined ? Infinity : (done.get(place.topic, place.partition)?.offset ?? 0);
}

async function rerunProgressOf(
  cluster: Cluster,
  group: string,
  call: CallOptions,
): Promise<Pick<RequestProgress, "topics" | "done" | "refusal">> {
  const partitions = await rerunOffsetsOf(cluster, group, call);
  if (partitions instanceof AuthorizationError)
    return { topics: [], done: undefined, refusal: partitions };
  // Apache Kafka reports a start offset that lacks the last acknowledgements, but its lag counts them. So a lag of 0 means that
  // everything is done below an end that was read before it.
  const ends = new PartitionIndex(await logBounds(cluster, partitions, call));
  const again = await rerunOffsetsOf(cluster, group, call);
  const offsets = again instanceof AuthorizationError ? [] : again;
  const done = offsets.map(({ topic, partition, startOffset, lag }) => {
    const end = lag === 0 ? ends.get(topic, partition)?.end : undefined;
    return { topic, partition, offset: Math.max(end ?? 0, startOffset ?? 0) };
  });
  const topics = [...new Set(offsets.map(({ topic }) => topic))].sort();
  return { topics, done: new PartitionIndex(done) };
}

async function rerunOffsetsOf(
  cluster: Cluster,
  group: string,
  call: CallOptions,
): Promise<readonly ShareGroupOffset[] | AuthorizationError> {
  const found = await listShareGroupOffsets(cluster, [rerunGroupOf(group)], call);
  const error = found[0]?.error;
  if (error?.code === "GROUP_ID_NOT_FOUND") return [];
  return error instanceof AuthorizationError ? error : only(found);
}

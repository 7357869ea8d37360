import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
} from "../../../common/protocol/messages/alter-share-group-offsets.ts";
import {
  deleteShareGroupOffsetsRequest,
  deleteShareGroupOffsetsResponse,
} from "../../../common/protocol/messages/delete-share-group-offsets.ts";
import {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
  type DescribeShareGroupOffsetsResponse,
} from "../../../common/protocol/messages/describe-share-group-offsets.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { throwOnError } from "../errors/errors.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { offset } from "../options/kinds.ts";
import { declareData } from "../options/options.ts";
import { partitionFields } from "../options/topic-partition.ts";
import { changeGroupOffsets } from "./requests/change-group-offsets.ts";
import { queryOf, type GroupOffsetsQuery } from "./group-offsets.ts";
import { type Outcome, type PartitionOutcome } from "./outcome.ts";
import { byCoordinator } from "./requests/routes.ts";
import { isTransient, resultOf } from "./requests/settle.ts";
import { orNull } from "./names/enumeration.ts";
import { entriesByTopic, type TopicEntries } from "./requests/by-topic.ts";

const describeOffsetsCall = apiCall(
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
);
const alterOffsetsCall = apiCall(alterShareGroupOffsetsRequest, alterShareGroupOffsetsResponse);
const deleteOffsetsCall = apiCall(deleteShareGroupOffsetsRequest, deleteShareGroupOffsetsResponse);
/** Groups in one request, which limits the time for decoding a response. */
const GROUPS_PER_REQUEST_MAX = 100;

/** The offsets of a share group in a partition (KIP-932). */
export interface ShareGroupOffset extends TopicPartition {
  /** The first record that is not processed; null before the group has started. */
  readonly startOffset: number | null;
  readonly leaderEpoch: number | null;
  /** Number of records that are not processed; null if the broker does not send it (KIP-1226). */
  readonly lag: number | null;
}

export const offsetAlteration = declareData({
  ...partitionFields,
  startOffset: offset().required(),
});

/** A new start offset of a share group. */
export interface ShareOffsetAlteration extends TypeOf<typeof offsetAlteration>, Named {}

type WireGroup = ElementOf<DescribeShareGroupOffsetsResponse["groups"]>;
type WirePartition = ElementOf<ElementOf<WireGroup["topics"]>["partitions"]>;

export async function listShareGroupOffsets(
  cluster: Cluster,
  groups: readonly GroupOffsetsQuery[],
  options: CallOptions = {},
): Promise<readonly Outcome<readonly ShareGroupOffset[]>[]> {
  const deadline = cluster.deadline(options);
  const nameOf = (query: GroupOffsetsQuery): string => queryOf(query).group;
  const settled = await byCoordinator<GroupOffsetsQuery, readonly ShareGroupOffset[]>({
    cluster,
    items: groups,
    deadline,
    keyOf: nameOf,
    subjectOf: nameOf,
    contextOf: (query) => ({ api: "DescribeShareGroupOffsets", group: nameOf(query) }),
    perRequestMax: GROUPS_PER_REQUEST_MAX,
    async ask(connection, items, settle) {
      const body = {
        groups: items.map((item) => ({
          groupId: nameOf(item),
          topics: topicsOf(queryOf(item).partitions),
        })),
      };
      const bounds = cluster.bounds(deadline);
      const response = await connection.request(describeOffsetsCall, body, bounds);
      const answers = new Map(response.groups.map((answer) => [answer.groupId, answer]));
      for (const item of items) {
        const answer = answers.get(nameOf(item));
        if (answer === undefined) continue;
        settle.answered(item, partitionToRetry(answer) ?? answer, () => offsetsOf(answer));
      }
    },
  });
  return groups.map((query) => ({ name: nameOf(query), ...resultOf(settled, query) }));
}

function topicsOf(partitions: readonly TopicPartition[] | undefined) {
  if (partitions === undefined) return null;
  return withTopicNames(entriesByTopic(partitions, ({ partition }) => partition));
}

/** The requests of share groups have another name for this field. */
function withTopicNames<Entry>(topics: readonly TopicEntries<Entry>[]) {
  return topics.map(({ name: topicName, partitions }) => ({ topicName, partitions }));
}

/** A partition whose share coordinator could not answer yet. Without it, the lag of the group would be too small. */
function partitionToRetry({ topics }: WireGroup): WirePartition | undefined {
  return topics.flatMap(({ partitions }) => partitions).find((one) => isTransient(one.errorCode));
}

function offsetsOf({ topics }: WireGroup): ShareGroupOffset[] {
  return topics.flatMap(({ topicName: topic, partitions }) =>
    partitions
      .filter(({ errorCode }) => errorCode === ErrorCode.NONE)
      .map(({ partitionIndex: partition, startOffset, leaderEpoch, lag }) => ({
        topic,
        partition,
        startOffset: orNull(startOffset),
        leaderEpoch: startOffset < 0 ? null : orNull(leaderEpoch),
        lag: orNull(lag),
      })),
  );
}

/**
 * Sets offsets of a share group without members; one outcome for each partition (KIP-932). All have the error
 * `NON_EMPTY_GROUP` or `GROUP_ID_NOT_FOUND` if that is the case.
 */
export async function alterShareGroupOffsets(
  cluster: Cluster,
  group: string,
  offsets: readonly ShareOffsetAlteration[],
  options: CallOptions = {},
): Promise<readonly PartitionOutcome[]> {
  return changeGroupOffsets(
    cluster,
    { api: "AlterShareGroupOffsets", group },
    offsets,
    options,
    async (connection, items, bounds) => {
      const topics = entriesByTopic(items, ({ partition, startOffset }) => ({
        partitionIndex: partition,
        startOffset,
      }));
      const body = { groupId: group, topics: withTopicNames(topics) };
      const response = await connection.request(alterOffsetsCall, body, bounds);
      throwOnError(response.errorCode, { group }, response.errorMessage);
      return response.responses.map(({ topicName: name, partitions }) => ({ name, partitions }));
    },
  );
}

/**
 * Deletes the offsets of a share group without members in topics; one outcome for each topic (KIP-932). All have the
 * error `NON_EMPTY_GROUP` or `GROUP_ID_NOT_FOUND` if that is the case.
 */
export async function deleteShareGroupOffsets(
  cluster: Cluster,
  group: string,
  topics: readonly string[],
  options: CallOptions = {},
): Promise<readonly Outcome[]> {
  const deadline = cluster.deadline(options);
  const settled = await byCoordinator<string, undefined>({
    cluster,
    items: topics,
    deadline,
    keyOf: () => group,
    contextOf: (topic) => ({ api: "DeleteShareGroupOffsets", group, topic }),
    async ask(connection, items, settle) {
      const body = { groupId: group, topics: items.map((topicName) => ({ topicName })) };
      const response = await connection.request(deleteOffsetsCall, body, cluster.bounds(deadline));
      throwOnError(response.errorCode, { group }, response.errorMessage);
      for (const answer of response.responses)
        settle.answered(answer.topicName, answer, () => undefined);
    },
  });
  return topics.map((topic) => ({ name: topic, ...resultOf(settled, topic) }));
}

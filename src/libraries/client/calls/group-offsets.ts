import { doneNoteOf, type WaitingKey } from "../../../common/records/done-note.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../../common/protocol/messages/offset-commit.ts";
import {
  offsetDeleteRequest,
  offsetDeleteResponse,
} from "../../../common/protocol/messages/offset-delete.ts";
import {
  offsetFetchRequest,
  offsetFetchResponse,
  type OffsetFetchResponse,
} from "../../../common/protocol/messages/offset-fetch.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import type { BrokerConnection, RequestOptions } from "../../../common/wire/connection.ts";
import { throwOnError } from "../errors/errors.ts";
import {
  failureOfCommit,
  marksDeadLetterTopic,
  type FailureNote,
} from "../failures/commit-note.ts";
import { changeGroupOffsets } from "./requests/change-group-offsets.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Kind, Named, TypeOf } from "../options/kind.ts";
import { anyOf, flag, nullable, offset, text, whole } from "../options/kinds.ts";
import { declareData, declareOptions } from "../options/options.ts";
import { partitionFields, topicPartitions } from "../options/topic-partition.ts";
import { type Outcome, type PartitionOutcome } from "./outcome.ts";
import { byCoordinator } from "./requests/routes.ts";
import { resultOf } from "./requests/settle.ts";
import { orNull } from "./names/enumeration.ts";
import { entriesByTopic, indexesByTopic } from "./requests/by-topic.ts";

// Version 10 needs topic ids, which an admin may not know.
const offsetCommitCall = apiCall(offsetCommitRequest, offsetCommitResponse, 9);
const offsetFetchCall = apiCall(offsetFetchRequest, offsetFetchResponse, 9);
const offsetDeleteCall = apiCall(offsetDeleteRequest, offsetDeleteResponse);
/** Since this version the offsets of several groups are in one request (KIP-709). */
const OFFSET_FETCH_GROUPS_VERSION = 8;
/** Groups in one request, which limits the time for decoding a response. */
const GROUPS_PER_REQUEST_MAX = 100;
/** The generation id for commits from outside the group. */
const NO_GENERATION = -1;

/** What a consumer with the options `retry` and `deadLetter` reports in a commit. */
export interface CommitReport {
  /** The record that the group's handler fails on. It stays if the group stops. */
  readonly failure?: FailureNote;
  /** Set if the topic is the group's dead letter topic, in which it only runs letters again. */
  readonly isDeadLetterTopic?: true;
  /** With `order: "key"`, the records before `doneUntil` are done, except those of these keys. */
  readonly waiting?: { readonly doneUntil: number; readonly keys: readonly WaitingKey[] };
}

/** The committed offset of a group in a partition. */
export interface GroupOffset extends TopicPartition, CommitReport {
  /** The offset of the record to be read next. */
  readonly offset: number;
  /** The leader epoch of the record before it, if it is known (KIP-320). */
  readonly leaderEpoch: number | null;
  /** A free-form string that was stored with the offset. */
  readonly metadata: string;
}

/** A group and the offsets to read. */
export type GroupOffsetsQuery =
  | string
  | {
      readonly group: string;
      /** The partitions to read. Default: all with a committed offset. */
      readonly partitions?: readonly TopicPartition[] | undefined;
    };

export const groupQuery: Kind<GroupOffsetsQuery> = anyOf(
  text(),
  declareData({ group: text().required(), partitions: topicPartitions }),
);

export const groupOffsetsOptions = declareOptions({
  ...callFields,
  /** Waits until transactions that commit offsets have ended (KIP-447). Default false. */
  requireStable: flag().or(false),
});

/** Options for reading the offsets of groups. */
export interface GroupOffsetsOptions extends TypeOf<typeof groupOffsetsOptions>, Named {}

export const oneGroupOffsetsOptions = declareOptions({
  ...groupOffsetsOptions.fields,
  /** The partitions to read. Default: all with a committed offset. */
  partitions: topicPartitions,
});

/** Options for reading the offsets of one group. */
export interface OneGroupOffsetsOptions extends TypeOf<typeof oneGroupOffsetsOptions>, Named {}

export const offsetAlteration = declareData({
  ...partitionFields,
  offset: offset().required(),
  leaderEpoch: nullable(whole({ min: -1 })),
  metadata: text(),
});

/** An offset to set for a group. */
export interface OffsetAlteration extends TypeOf<typeof offsetAlteration>, Named {}

type WireTopics =
  | OffsetFetchResponse["topics"]
  | ElementOf<OffsetFetchResponse["groups"]>["topics"];

export function queryOf(query: GroupOffsetsQuery) {
  return typeof query === "string" ? { group: query, partitions: undefined } : query;
}

/**
 * The committed offsets of groups (classic, consumer and streams groups); one outcome for each. Partitions without an
 * offset are left out. A group that does not exist has none.
 */
export async function listGroupOffsets(
  cluster: Cluster,
  groups: readonly GroupOffsetsQuery[],
  options: GroupOffsetsOptions = {},
): Promise<readonly Outcome<readonly GroupOffset[]>[]> {
  const deadline = cluster.deadline(options);
  const requireStable = options.requireStable === true;
  const settled = await byCoordinator<GroupOffsetsQuery, readonly GroupOffset[]>({
    cluster,
    items: groups,
    deadline,
    keyOf: (query) => queryOf(query).group,
    subjectOf: (query) => queryOf(query).group,
    contextOf: (query) => ({ api: "OffsetFetch", group: queryOf(query).group }),
    perRequestMax: GROUPS_PER_REQUEST_MAX,
    async ask(connection, items, settle) {
      const bounds = cluster.bounds(deadline);
      const answers = await fetchGroups(connection, items, requireStable, bounds);
      for (const item of items) {
        const answer = answers.get(queryOf(item).group);
        if (answer === undefined) continue;
        const { errorCode, topics } = answer;
        const wrong = errorCode === ErrorCode.NONE ? firstError(topics) : errorCode;
        settle.answered(item, { errorCode: wrong }, () => offsetsOf(topics));
      }
    },
  });
  return groups.map((query) => ({ name: queryOf(query).group, ...resultOf(settled, query) }));
}

/** The answers by group. Older brokers take one request for each group. */
async function fetchGroups(
  connection: BrokerConnection,
  items: readonly GroupOffsetsQuery[],
  requireStable: boolean,
  bounds: RequestOptions,
): Promise<Map<string, { readonly errorCode: number; readonly topics: WireTopics }>> {
  const groups = items.map(queryOf).map(({ group, partitions }) => ({
    groupId: group,
    topics: partitions === undefined ? null : indexesByTopic(partitions),
  }));
  if ((connection.versionOf(offsetFetchCall) ?? 0) >= OFFSET_FETCH_GROUPS_VERSION) {
    const response = await connection.request(offsetFetchCall, { groups, requireStable }, bounds);
    return new Map(response.groups.map((answer) => [answer.groupId, answer]));
  }
  const asked = groups.map(async (group) => {
    const answer = await connection.request(offsetFetchCall, { ...group, requireStable }, bounds);
    return [group.groupId, answer] as const;
  });
  return new Map(await Promise.all(asked));
}

function firstError(topics: WireTopics): number {
  for (const { partitions } of topics) {
    for (const { errorCode } of partitions) if (errorCode !== ErrorCode.NONE) return errorCode;
  }
  return ErrorCode.NONE;
}

function offsetsOf(topics: WireTopics): GroupOffset[] {
  const offsets: GroupOffset[] = [];
  for (const { name: topic, partitions } of topics) {
    for (const { partitionIndex, committedOffset, committedLeaderEpoch, metadata } of partitions) {
      if (committedOffset < 0) continue;
      const failure = failureOfCommit({ offset: committedOffset, metadata });
      const done = doneNoteOf({ offset: committedOffset, metadata });
      offsets.push({
        topic,
        partition: partitionIndex,
        offset: committedOffset,
        leaderEpoch: orNull(committedLeaderEpoch),
        metadata: metadata ?? "",
        ...(failure !== undefined && { failure }),
        ...(done !== undefined && { waiting: { doneUntil: done.to, keys: done.keys } }),
        ...(marksDeadLetterTopic(metadata) && { isDeadLetterTopic: true }),
      });
    }
  }
  return offsets;
}

/**
 * Sets offsets of a group without members (classic, consumer and streams groups); one outcome for each partition. A
 * group with members has the error `UNKNOWN_MEMBER_ID`. Creates the group if it does not exist.
 */
export async function alterGroupOffsets(
  cluster: Cluster,
  group: string,
  offsets: readonly OffsetAlteration[],
  options: CallOptions = {},
): Promise<readonly PartitionOutcome[]> {
  return changeGroupOffsets(
    cluster,
    { api: "OffsetCommit", group },
    offsets,
    options,
    async (connection, items, bounds) => {
      const body = {
        groupId: group,
        generationIdOrMemberEpoch: NO_GENERATION,
        memberId: "",
        groupInstanceId: null,
        topics: entriesByTopic(items, ({ partition, offset, leaderEpoch, metadata }) => ({
          partitionIndex: partition,
          committedOffset: offset,
          committedLeaderEpoch: leaderEpoch ?? -1,
          committedMetadata: metadata ?? "",
        })),
      };
      return (await connection.request(offsetCommitCall, body, bounds)).topics;
    },
  );
}

/**
 * Deletes offsets of a group (KIP-496); one outcome for each partition. Topics with subscribed members have the error
 * `GROUP_SUBSCRIBED_TO_TOPIC`; all have `GROUP_ID_NOT_FOUND` if the group does not exist.
 */
export async function deleteGroupOffsets(
  cluster: Cluster,
  group: string,
  partitions: readonly TopicPartition[],
  options: CallOptions = {},
): Promise<readonly PartitionOutcome[]> {
  return changeGroupOffsets(
    cluster,
    { api: "OffsetDelete", group },
    partitions,
    options,
    async (connection, items, bounds) => {
      const topics = entriesByTopic(items, ({ partition }) => ({ partitionIndex: partition }));
      const body = { groupId: group, topics };
      const response = await connection.request(offsetDeleteCall, body, bounds);
      throwOnError(response.errorCode, { group });
      return response.topics;
    },
  );
}

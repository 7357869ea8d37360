import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { ZERO_UUID, type Uuid } from "../../../common/core/uuid.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
  type OffsetCommitResponse,
} from "../../../common/protocol/messages/offset-commit.ts";
import {
  offsetFetchRequest,
  offsetFetchResponse,
  type OffsetFetchResponse,
} from "../../../common/protocol/messages/offset-fetch.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { BrokerConnection } from "../../../common/wire/connection.ts";
import type { Deadline } from "../cluster/deadline.ts";
import { brokerError, KafkaError, throwOnError } from "../errors/errors.ts";
import { forgetAfter, forgetCoordinator } from "./coordinator.ts";
import type { OffsetToCommit } from "./membership.ts";
import { namesById, offsetsOfUnknownIds, topicIds, topicsToCommit } from "./topic-ids.ts";
import { findOnBrokers } from "./unknown-partitions.ts";

const offsetCommitCall = apiCall(offsetCommitRequest, offsetCommitResponse);
const offsetFetchCall = apiCall(offsetFetchRequest, offsetFetchResponse);
/** Since this version OffsetCommit and OffsetFetch name topics by id. */
const TOPIC_ID_VERSION = 10;
const commitByNameCall = { ...offsetCommitCall, maxVersion: TOPIC_ID_VERSION - 1 };
const fetchByNameCall = { ...offsetFetchCall, maxVersion: TOPIC_ID_VERSION - 1 };
const FETCH_GROUPS_VERSION = 8;
const FETCH_STABLE_VERSION = 7;
const NO_EPOCH = -1;
/** Attempts for partitions that the coordinator does not know, before the other brokers are asked for them. */
const UNKNOWN_TOPIC_ATTEMPTS_MAX = 3;
/** How long a refused commit waits for other brokers to report its partitions. */
const ANSWER_MS_MAX = 1000;

/** The member that commits. An empty id and generation -1 commit to a group without members. */
export interface Committer {
  readonly memberId: string;
  /** The generation, or the member epoch in the new protocol. */
  readonly generationId: number;
  readonly instanceId?: string | null;
}

/** A partition whose offset was not stored. */
export interface OffsetFailure extends TopicPartition {
  readonly error: KafkaError;
}

/**
 * The offsets of some partitions were not stored. The offsets of the partitions that are not in `failures` were stored.
 */
export class OffsetCommitError extends KafkaError {
  readonly failures: readonly OffsetFailure[];

  constructor(
    group: string,
    failures: readonly [OffsetFailure, ...OffsetFailure[]],
    retriable: boolean,
  ) {
    const [{ error }] = failures;
    const others = failures.length === 1 ? "" : `, and ${failures.length - 1} others`;
    super(`group ${group}: an offset was not committed: ${error.message}${others}`, {
      code: error.code,
      ...(error.errorCode === undefined ? {} : { errorCode: error.errorCode }),
      retriable: retriable && failures.every((failure) => failure.error.retriable),
      context: { group, topic: failures[0].topic, partition: failures[0].partition },
      cause: error,
    });
    this.failures = failures;
  }
}

/**
 * Commits offsets. Retries while the coordinator moves, loads, or lacks partitions that another broker has. Throws the
 * errors of the group, such as ILLEGAL_GENERATION, and {@link OffsetCommitError} for errors of single partitions.
 */
export async function commitOffsets(
  cluster: Cluster,
  group: string,
  offsets: readonly OffsetToCommit[],
  by: Committer,
  deadline: Deadline,
): Promise<void> {
  if (offsets.length === 0) return;
  const ids = topicIds(cluster, offsets);
  const call = ids === undefined ? commitByNameCall : offsetCommitCall;
  let attempts = 0;
  const attempt = async (): Promise<void> => {
    const connection = await cluster.coordinatorOf(group, deadline);
    const isByName = (connection.versionOf(call) ?? 0) < TOPIC_ID_VERSION;
    const refused = new Set(
      isByName ? await offsetsOfUnknownIds(connection, offsets, cluster.bounds(deadline)) : [],
    );
    const accepted = offsets.filter((offset) => !refused.has(offset));
    const response = await connection.request(
      call,
      {
        groupId: group,
        generationIdOrMemberEpoch: by.generationId,
        memberId: by.memberId,
        groupInstanceId: by.instanceId ?? null,
        topics: topicsToCommit(accepted, ids),
      },
      cluster.bounds(deadline),
    );
    const [first, ...others] = [
      ...failuresOf(group, response, ids),
      ...[...refused].map((offset) => failureOf(group, offset, ErrorCode.UNKNOWN_TOPIC_ID)),
    ];
    if (first === undefined) return;
    const failures = [first, ...others] as const;
    const failedIds = ids ?? (refused.size === 0 ? undefined : topicIds(cluster, [...refused]));
    const mayRetry =
      ++attempts < UNKNOWN_TOPIC_ATTEMPTS_MAX ||
      (await isCoordinatorBehind(cluster, group, failures, failedIds, deadline));
    throw new OffsetCommitError(group, failures, mayRetry);
  };
  await deadline.retry(attempt, (thrown) => forgetAfter(cluster, group, thrown));
}

/** Whether it refuses partitions that exist. It may be cut off and replaced, so the next request looks for it again. */
async function isCoordinatorBehind(
  cluster: Cluster,
  group: string,
  failures: readonly OffsetFailure[],
  ids: ReadonlyMap<string, Uuid> | undefined,
  deadline: Deadline,
): Promise<boolean> {
  if (!failures.every(({ error }) => error.retriable)) return false;
  const soon = cluster.deadline({ timeoutMs: ANSWER_MS_MAX });
  const presence = await deadline.within(findOnBrokers(cluster, failures, ids, soon));
  if (presence !== "found") return false;
  forgetCoordinator(cluster, group);
  return true;
}

/** The errors of single partitions. Throws those of the group. */
function failuresOf(
  group: string,
  { topics }: OffsetCommitResponse,
  ids: ReadonlyMap<string, Uuid> | undefined,
): OffsetFailure[] {
  const names = namesById(ids);
  const failures: OffsetFailure[] = [];
  for (const { name, topicId, partitions } of topics) {
    const topic = name === "" ? (names.get(topicId) ?? topicId) : name;
    for (const { partitionIndex: partition, errorCode } of partitions) {
      if (errorCode === ErrorCode.NONE) continue;
      if (!partitionCodes.has(errorCode))
        throw brokerError(errorCode, { api: "OffsetCommit", group });
      failures.push(failureOf(group, { topic, partition }, errorCode));
    }
  }
  return failures;
}

function failureOf(
  group: string,
  { topic, partition }: TopicPartition,
  errorCode: number,
): OffsetFailure {
  return {
    topic,
    partition,
    error: brokerError(errorCode, { api: "OffsetCommit", group, topic, partition }),
  };
}

/** Error codes of single partitions. All others are about the group or the member. */
const partitionCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.OFFSET_METADATA_TOO_LARGE,
  ErrorCode.INVALID_COMMIT_OFFSET_SIZE,
]);

/** The offsets to fetch, and the member that fetches them. */
export interface OffsetQuery {
  readonly group: string;
  /** `null` for all partitions with a committed offset. */
  readonly partitions: readonly TopicPartition[] | null;
  /** For a member of the new protocol: the coordinator checks its epoch. */
  readonly member?: Committer | undefined;
  /** Wait for open transactions that commit offsets, instead of returning the offsets before them (KIP-447). */
  readonly requireStable?: boolean;
  /** In a list of all offsets, keep the -1 with which kafkajs resets a partition. */
  readonly withResets?: boolean;
}

/**
 * Fetches committed offsets; partitions without one are missing in the result. Retries while the coordinator moves or
 * loads, and while offsets are unstable.
 */
export async function fetchOffsets(
  cluster: Cluster,
  query: OffsetQuery,
  deadline: Deadline,
): Promise<readonly OffsetToCommit[]> {
  const { group, partitions } = query;
  if (partitions?.length === 0) return [];
  const attempt = async (): Promise<OffsetToCommit[]> => {
    const topics = partitions?.map(({ topic }) => ({ topic }));
    const ids = topics && topicIds(cluster, topics);
    const connection = await cluster.coordinatorOf(group, deadline);
    const response = await requestOffsets(cluster, connection, query, ids, deadline);
    return committedOf(group, response, ids).filter(
      ({ offset }) => offset >= 0 || query.withResets === true,
    );
  };
  return deadline.retry(attempt, (thrown) => forgetAfter(cluster, group, thrown));
}

function requestOffsets(
  cluster: Cluster,
  connection: BrokerConnection,
  query: OffsetQuery,
  ids: ReadonlyMap<string, Uuid> | undefined,
  deadline: Deadline,
): Promise<OffsetFetchResponse> {
  const call = ids === undefined ? fetchByNameCall : offsetFetchCall;
  const version = connection.versionOf(call) ?? 0;
  const body =
    version >= FETCH_GROUPS_VERSION
      ? { groups: [groupOf(query, ids)] }
      : { groupId: query.group, topics: topicsOf(query.partitions, undefined) };
  const requireStable = query.requireStable === true && version >= FETCH_STABLE_VERSION;
  return connection.request(call, { ...body, requireStable }, cluster.bounds(deadline));
}

function groupOf(query: OffsetQuery, ids: ReadonlyMap<string, Uuid> | undefined) {
  const { group, member, partitions } = query;
  return {
    groupId: group,
    memberId: member?.memberId ?? null,
    memberEpoch: member?.generationId ?? NO_EPOCH,
    topics: topicsOf(partitions, ids),
  };
}

function topicsOf(
  partitions: readonly TopicPartition[] | null,
  ids: ReadonlyMap<string, Uuid> | undefined,
) {
  if (partitions === null) return null;
  return [...Map.groupBy(partitions, ({ topic }) => topic)].map(([name, of]) => ({
    name,
    topicId: ids?.get(name) ?? ZERO_UUID,
    partitionIndexes: of.map(({ partition }) => partition),
  }));
}

function committedOf(
  group: string,
  response: OffsetFetchResponse,
  ids: ReadonlyMap<string, Uuid> | undefined,
): OffsetToCommit[] {
  const names = namesById(ids);
  const own = response.groups.find(({ groupId }) => groupId === group);
  const { errorCode, topics } = own ?? response;
  throwOnError(errorCode, { api: "OffsetFetch", group });
  const offsets: OffsetToCommit[] = [];
  for (const found of topics) {
    const byId = "topicId" in found ? names.get(found.topicId) : undefined;
    const topic = found.name === "" ? (byId ?? "") : found.name;
    for (const answer of found.partitions) {
      const { partitionIndex: partition, committedOffset, metadata } = answer;
      throwOnError(answer.errorCode, { api: "OffsetFetch", group, topic, partition });
      offsets.push({
        topic,
        partition,
        offset: committedOffset,
        leaderEpoch: answer.committedLeaderEpoch,
        metadata: metadata ?? "",
      });
    }
  }
  return offsets;
}

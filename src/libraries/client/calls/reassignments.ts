import {
  numbersByTopic,
  nameOfPartition,
  type TopicPartition,
} from "../../../common/core/topic-partition.ts";
import { ElectionType as ElectionTypeCode } from "../../../common/protocol/constants.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from "../../../common/protocol/messages/alter-partition-reassignments.ts";
import {
  electLeadersRequest,
  electLeadersResponse,
} from "../../../common/protocol/messages/elect-leaders.ts";
import {
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
  type ListPartitionReassignmentsResponse,
} from "../../../common/protocol/messages/list-partition-reassignments.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { BrokerConnection } from "../../../common/wire/connection.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { brokerError, clientError, throwOnError } from "../errors/errors.ts";
import { partitionFields } from "../options/topic-partition.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Kind, Named, TypeOf } from "../options/kind.ts";
import { flag, listOf, nullable, oneOf, whole } from "../options/kinds.ts";
import { declareData, declareOptions } from "../options/options.ts";
import { partitionOutcome, type PartitionOutcome, type Settled } from "./outcome.ts";
import { PartitionIndex } from "./requests/partition-index.ts";
import { askController, brokerTimeoutMs, byController, errorCheck } from "./requests/routes.ts";
import { resultOf } from "./requests/settle.ts";
import { entriesByTopic, indexesByTopic, settlePartitions } from "./requests/by-topic.ts";

const electLeadersCall = apiCall(electLeadersRequest, electLeadersResponse);
export const alterReassignmentsCall = apiCall(
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
);
export const listReassignmentsCall = apiCall(
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
);
const checkAlteration = errorCheck({ api: "AlterPartitionReassignments" });
const checkListing = errorCheck({ api: "ListPartitionReassignments" });

/** Since this version a request can forbid to change the replication factor (KIP-860). */
const FORBID_FACTOR_CHANGE_VERSION = 1;

/**
 * `preferred`: the first replica of the partition becomes leader. `unclean`: a replica that is not in sync becomes
 * leader if there is no other; records may be lost (KIP-460).
 */
export type ElectionType = "preferred" | "unclean";

export const electionType: Kind<ElectionType> = oneOf("preferred", "unclean");

/** The result of an election. */
export interface ElectedLeader {
  /** Whether a new leader was elected; false if the right replica was already the leader. */
  readonly elected: boolean;
}

export const reassignment = declareData({
  ...partitionFields,
  /** Broker ids, the preferred leader first; null cancels the current reassignment. */
  replicas: nullable(listOf(whole())).required(),
});

/** The new replicas of a partition. */
export interface Reassignment extends TypeOf<typeof reassignment>, Named {}

export const reassignOptions = declareOptions({
  ...callFields,
  /** Whether the number of replicas may change (KIP-860). Default true. */
  allowReplicationFactorChange: flag().or(true),
});

/** Options of a reassignment. */
export interface ReassignOptions extends TypeOf<typeof reassignOptions>, Named {}

/** A reassignment in progress. Replicas are broker ids. */
export interface OngoingReassignment extends TopicPartition {
  /** All current replicas, including those that are added and removed. */
  readonly replicas: readonly number[];
  readonly addingReplicas: readonly number[];
  readonly removingReplicas: readonly number[];
  /** The replicas after the reassignment. */
  readonly targetReplicas: readonly number[];
}

export async function electLeaders(
  cluster: Cluster,
  type: ElectionType,
  partitions: readonly TopicPartition[] | null,
  options: CallOptions = {},
): Promise<readonly PartitionOutcome<ElectedLeader>[]> {
  const deadline = cluster.deadline(options);
  const electionType = type === "unclean" ? ElectionTypeCode.UNCLEAN : ElectionTypeCode.PREFERRED;
  const bodyOf = (items: readonly TopicPartition[] | null) => ({
    electionType,
    topicPartitions: items === null ? null : numbersByTopic(items),
    timeoutMs: brokerTimeoutMs(cluster, deadline),
  });
  if (partitions === null) {
    const check = errorCheck({ api: "ElectLeaders" });
    const response = await askController(cluster, electLeadersCall, bodyOf(null), deadline, check);
    return response.replicaElectionResults.flatMap(({ topic, partitionResult }) =>
      partitionResult.map(({ partitionId: partition, errorCode, errorMessage }) =>
        partitionOutcome(
          { topic, partition },
          electionOf(topic, partition, errorCode, errorMessage),
        ),
      ),
    );
  }
  const settled = await byController<TopicPartition, ElectedLeader>({
    cluster,
    items: partitions,
    subjectOf: nameOfPartition,
    deadline,
    contextOf: ({ topic, partition }) => ({ api: "ElectLeaders", topic, partition }),
    async ask(connection, items, settle) {
      const bounds = cluster.bounds(deadline);
      const response = await connection.request(electLeadersCall, bodyOf(items), bounds);
      throwOnError(response.errorCode, { api: "ElectLeaders" });
      const asked = new PartitionIndex(items);
      for (const { topic, partitionResult } of response.replicaElectionResults) {
        for (const { partitionId, errorCode, errorMessage } of partitionResult) {
          const item = asked.get(topic, partitionId);
          if (item === undefined) continue;
          const { value, error } = electionOf(topic, partitionId, errorCode, errorMessage);
          if (error === undefined) settle.done(item, value);
          else settle.failed(item, error);
        }
      }
    },
  });
  return partitions.map((item) => partitionOutcome(item, resultOf(settled, item)));
}

function electionOf(
  topic: string,
  partition: number,
  errorCode: number,
  detail: string | null,
): Settled<ElectedLeader> {
  if (errorCode === ErrorCode.NONE) return { value: { elected: true }, error: undefined };
  if (errorCode === ErrorCode.ELECTION_NOT_NEEDED) {
    return { value: { elected: false }, error: undefined };
  }
  return { value: undefined, error: brokerError(errorCode, { topic, partition }, detail) };
}

export async function alterPartitionReassignments(
  cluster: Cluster,
  reassignments: readonly Reassignment[],
  options: ReassignOptions = {},
): Promise<readonly PartitionOutcome[]> {
  const deadline = cluster.deadline(options);
  const { allowReplicationFactorChange = true } = options;
  const settled = await byController<Reassignment, undefined>({
    cluster,
    items: reassignments,
    subjectOf: nameOfPartition,
    deadline,
    contextOf: ({ topic, partition }) => ({ api: "AlterPartitionReassignments", topic, partition }),
    async ask(connection, items, settle) {
      const version = connection.versionOf(alterReassignmentsCall) ?? FORBID_FACTOR_CHANGE_VERSION;
      if (!allowReplicationFactorChange && version < FORBID_FACTOR_CHANGE_VERSION) {
        const message = `${connection.where} cannot keep the replication factor from changing`;
        throw clientError("UNSUPPORTED_API", message);
      }
      const body = {
        timeoutMs: brokerTimeoutMs(cluster, deadline),
        allowReplicationFactorChange,
        topics: entriesByTopic(items, ({ partition, replicas }) => ({
          partitionIndex: partition,
          replicas,
        })),
      };
      const bounds = cluster.bounds(deadline);
      const response = await connection.request(alterReassignmentsCall, body, bounds);
      checkAlteration(response);
      settlePartitions(settle, items, response.responses, () => undefined);
    },
  });
  return reassignments.map((item) => partitionOutcome(item, resultOf(settled, item)));
}

export async function listPartitionReassignments(
  cluster: Cluster,
  partitions: readonly TopicPartition[] | null = null,
  options: CallOptions = {},
): Promise<readonly OngoingReassignment[]> {
  const deadline = cluster.deadline(options);
  const topics = partitions === null ? null : indexesByTopic(partitions);
  const body = { timeoutMs: brokerTimeoutMs(cluster, deadline), topics };
  return reassignmentsOf(
    await askController(cluster, listReassignmentsCall, body, deadline, checkListing),
  );
}

/** Asks the controller for all reassignments in progress, once and through this connection. */
export async function listReassignmentsAt(
  connection: BrokerConnection,
  bounds: { readonly timeoutMs: number },
): Promise<readonly OngoingReassignment[]> {
  const response = await connection.request(
    listReassignmentsCall,
    { ...bounds, topics: null },
    bounds,
  );
  checkListing(response);
  return reassignmentsOf(response);
}

function reassignmentsOf(response: ListPartitionReassignmentsResponse): OngoingReassignment[] {
  return response.topics.flatMap(({ name: topic, partitions: ongoing }) =>
    ongoing.map(({ partitionIndex: partition, replicas, addingReplicas, removingReplicas }) => ({
      topic,
      partition,
      replicas,
      addingReplicas,
      removingReplicas,
      targetReplicas: replicas.filter((id) => !removingReplicas.includes(id)),
    })),
  );
}

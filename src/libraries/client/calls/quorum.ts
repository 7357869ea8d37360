import { ZERO_UUID } from "../../../common/core/uuid.ts";
import { InternalTopic } from "../../../common/protocol/constants.ts";
import {
  addRaftVoterRequest,
  addRaftVoterResponse,
} from "../../../common/protocol/messages/add-raft-voter.ts";
import type { DescribeQuorumResponse } from "../../../common/protocol/messages/describe-quorum.ts";
import {
  removeRaftVoterRequest,
  removeRaftVoterResponse,
} from "../../../common/protocol/messages/remove-raft-voter.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import {
  quorumWithRecoveryRequest,
  quorumWithRecoveryResponse,
  type RecoveryReport,
} from "../../../common/protocol/recovery-report.ts";
import type { BrokerConnection, RequestOptions } from "../../../common/wire/connection.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { throwOnError } from "../errors/errors.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { listOf, text, whole } from "../options/kinds.ts";
import { declareData, declareOptions, without } from "../options/options.ts";
import { askAny, askController, brokerTimeoutMs, errorCheck } from "./requests/routes.ts";
import { orNull } from "./names/enumeration.ts";

const describeQuorumCall = apiCall(quorumWithRecoveryRequest, quorumWithRecoveryResponse);
const addVoterCall = apiCall(addRaftVoterRequest, addRaftVoterResponse);
const removeVoterCall = apiCall(removeRaftVoterRequest, removeRaftVoterResponse);
const METADATA_PARTITION = 0;

export const quorumEndpoint = declareData({
  /** The name of the listener, such as `CONTROLLER`. */
  name: text().required(),
  host: text().required(),
  port: whole().required(),
});

/** The address of a controller for other nodes. */
export interface QuorumEndpoint extends TypeOf<typeof quorumEndpoint>, Named {}

/** A replica of the metadata log. */
export interface QuorumReplica {
  readonly replicaId: number;
  /** The id of the metadata log directory; null for quorums with static voters (KIP-853). */
  readonly directoryId: string | null;
  readonly logEndOffset: number;
  /** Number of records behind the leader. */
  readonly lag: number;
  /** The time of the replica's last Fetch, in milliseconds since 1970; null before the first one. */
  readonly lastFetchTimestamp: number | null;
  /** When the replica last had the whole log, in milliseconds since 1970. */
  readonly lastCaughtUpTimestamp: number | null;
  /** The addresses of a voter; empty for observers, and if the broker does not send them. */
  readonly endpoints: readonly QuorumEndpoint[];
}

/** The quorum of controllers, which stores the metadata (KIP-595, KIP-836). */
export interface QuorumDescription {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly highWatermark: number;
  /** The voters, sorted by id like the observers. */
  readonly voters: readonly QuorumReplica[];
  readonly observers: readonly QuorumReplica[];
}

export const newVoter = declareData({
  voterId: whole().required(),
  /** The id of its metadata log directory, from `meta.properties`. */
  directoryId: text().required(),
  endpoints: listOf(quorumEndpoint).required(),
});

/** A controller to add to the voters. */
export interface NewVoter extends TypeOf<typeof newVoter>, Named {}

export const voterKey = declareData(without(newVoter.fields, "endpoints"));

/** A voter, identified by its node id and its directory id. */
export interface VoterKey extends TypeOf<typeof voterKey>, Named {}

export const voterOptions = declareOptions({
  ...callFields,
  /** The expected cluster id. A cluster with another id refuses the call with `INCONSISTENT_CLUSTER_ID`. */
  clusterId: text(),
});

/** Options for changing the voters. */
export interface VoterOptions extends TypeOf<typeof voterOptions>, Named {}

type WireReplica = ElementOf<
  ElementOf<ElementOf<DescribeQuorumResponse["topics"]>["partitions"]>["currentVoters"]
>;

const quorumRequest = {
  topics: [
    {
      topicName: InternalTopic.CLUSTER_METADATA,
      partitions: [{ partitionIndex: METADATA_PARTITION }],
    },
  ],
};

export async function describeMetadataQuorum(
  cluster: Cluster,
  options: CallOptions = {},
): Promise<QuorumDescription> {
  const deadline = cluster.deadline(options);
  return quorumOf(await askAny(cluster, describeQuorumCall, quorumRequest, deadline, checkQuorum));
}

/** Asks one node, once, for the quorum and for the state of unclean recoveries. */
export async function describeQuorumAt(
  connection: BrokerConnection,
  bounds: RequestOptions,
): Promise<{ readonly quorum: QuorumDescription; readonly recovery: RecoveryReport }> {
  const request = { ...quorumRequest, includeRecovery: true };
  const response = await connection.request(describeQuorumCall, request, bounds);
  checkQuorum(response);
  return { quorum: quorumOf(response), recovery: response.recovery };
}

function checkQuorum(response: DescribeQuorumResponse): void {
  const context = { api: "DescribeQuorum" };
  throwOnError(response.errorCode, context, response.errorMessage);
  const partition = response.topics[0]?.partitions[0];
  throwOnError(partition?.errorCode ?? -1, context, partition?.errorMessage ?? null);
}

function quorumOf(response: DescribeQuorumResponse): QuorumDescription {
  const endpoints = new Map(response.nodes.map(({ nodeId, listeners }) => [nodeId, listeners]));
  const partition = response.topics[0]?.partitions[0];
  const { leaderId = -1, leaderEpoch = -1, highWatermark = -1 } = partition ?? {};
  const replicas = [...(partition?.currentVoters ?? []), ...(partition?.observers ?? [])];
  const end = replicas.find(({ replicaId }) => replicaId === leaderId)?.logEndOffset ?? 0;
  const replicaOf = (wire: WireReplica): QuorumReplica => ({
    replicaId: wire.replicaId,
    directoryId: wire.replicaDirectoryId === ZERO_UUID ? null : wire.replicaDirectoryId,
    logEndOffset: wire.logEndOffset,
    lag: Math.max(0, end - wire.logEndOffset),
    lastFetchTimestamp: orNull(wire.lastFetchTimestamp),
    lastCaughtUpTimestamp: orNull(wire.lastCaughtUpTimestamp),
    endpoints: endpoints.get(wire.replicaId) ?? [],
  });
  const sorted = (wires: readonly WireReplica[] = []): QuorumReplica[] =>
    wires.map(replicaOf).sort((a, b) => a.replicaId - b.replicaId);
  return {
    leaderId,
    leaderEpoch,
    highWatermark,
    voters: sorted(partition?.currentVoters),
    observers: sorted(partition?.observers),
  };
}

/**
 * The observer that a dynamic voter's node has become with a new disk, if there is one. The leader remembers observers
 * for some minutes, so the one that has fetched last counts.
 */
export function successorOf(
  { observers }: QuorumDescription,
  voter: QuorumReplica,
): QuorumReplica | undefined {
  const latest = latestObserver(observers, voter.replicaId);
  const isLater = (latest?.lastFetchTimestamp ?? -1) > (voter.lastFetchTimestamp ?? -1);
  return isLater && voter.directoryId !== null ? latest : undefined;
}

/**
 * Returns the observer entry of a node that has fetched last. A node has one entry for each directory with which it
 * has followed the log.
 */
export function latestObserver(
  observers: readonly QuorumReplica[],
  nodeId: number,
): QuorumReplica | undefined {
  return observers
    .filter(({ replicaId }) => replicaId === nodeId)
    .sort((a, b) => (b.lastFetchTimestamp ?? -1) - (a.lastFetchTimestamp ?? -1))[0];
}

export async function addRaftVoter(
  cluster: Cluster,
  { voterId, directoryId, endpoints }: NewVoter,
  options: VoterOptions = {},
): Promise<void> {
  const deadline = cluster.deadline(options);
  const body = {
    clusterId: options.clusterId ?? null,
    timeoutMs: brokerTimeoutMs(cluster, deadline),
    voterId,
    voterDirectoryId: directoryId,
    listeners: endpoints,
  };
  const check = errorCheck({ api: "AddRaftVoter" });
  await askController(cluster, addVoterCall, body, deadline, check);
}

export async function removeRaftVoter(
  cluster: Cluster,
  { voterId, directoryId }: VoterKey,
  options: VoterOptions = {},
): Promise<void> {
  const deadline = cluster.deadline(options);
  const body = { clusterId: options.clusterId ?? null, voterId, voterDirectoryId: directoryId };
  const check = errorCheck({ api: "RemoveRaftVoter" });
  await askController(cluster, removeVoterCall, body, deadline, check);
}

import { EndpointType } from "../../../common/protocol/constants.ts";
import {
  unregisterBrokerRequest,
  unregisterBrokerResponse,
} from "../../../common/protocol/messages/unregister-broker.ts";
import {
  unregisterControllerRequest,
  unregisterControllerResponse,
} from "../../../common/protocol/messages/unregister-controller.ts";
import type { BrokerConnection } from "../../../common/wire/connection.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import type { Deadline } from "../cluster/deadline.ts";
import { KafkaError, throwOnError } from "../errors/errors.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { flag } from "../options/kinds.ts";
import { declareOptions } from "../options/options.ts";
import { aclOperationsOf, type AclOperation } from "./names/acl-operations.ts";
import { describeFeatures, type FeatureDescription } from "./features.ts";
import { describeMetadataQuorum, type QuorumEndpoint } from "./quorum.ts";
import { askController, brokerIds, callOptions, errorCheck } from "./requests/routes.ts";
import { orNull } from "./names/enumeration.ts";
import { describeClusterCall } from "../cluster/controller-metadata.ts";

const unregisterBrokerCall = apiCall(unregisterBrokerRequest, unregisterBrokerResponse);
const unregisterControllerCall = apiCall(unregisterControllerRequest, unregisterControllerResponse);
/** Since this version fenced brokers can be listed (KIP-1073). */
const FENCED_BROKERS_VERSION = 2;

/** A broker with its address for clients. */
export interface BrokerDescription {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
  /** Whether the broker is registered but fenced (KIP-1073). */
  readonly isFenced: boolean;
}

/** A controller of the quorum. */
export interface ControllerDescription {
  readonly id: number;
  readonly endpoints: readonly QuorumEndpoint[];
  /** Whether this node is the active controller. */
  readonly isActive: boolean;
}

/** The brokers and controllers of a cluster. */
export interface ClusterDescription {
  /** The id of the cluster; null if the brokers have none. */
  readonly clusterId: string | null;
  /** The broker that forwards requests to the controller; null while there is none. */
  readonly controllerId: number | null;
  /** The brokers, sorted by id. */
  readonly brokers: readonly BrokerDescription[];
  /** The controllers; null if the broker does not list them, or does not list them for this client. */
  readonly controllers: readonly ControllerDescription[] | null;
  readonly features: readonly FeatureDescription[];
  /** The operations that this client may perform on the cluster, if requested (KIP-430). */
  readonly authorizedOperations: readonly AclOperation[] | null;
}

export const describeClusterOptions = declareOptions({
  ...callFields,
  includeAuthorizedOperations: flag(),
  /** Lists fenced brokers as well (KIP-1073). Default false. */
  includeFencedBrokers: flag().or(false),
});

/** Options for describing the cluster. */
export interface DescribeClusterOptions extends TypeOf<typeof describeClusterOptions>, Named {}

export async function describeCluster(
  cluster: Cluster,
  options: DescribeClusterOptions = {},
): Promise<ClusterDescription> {
  const deadline = cluster.deadline(options);
  const [base, controllers, { features }] = await Promise.all([
    describeBrokers(cluster, options),
    controllersOf(cluster, deadline),
    describeFeatures(cluster, callOptions(deadline)),
  ]);
  return { ...base, controllers, features };
}

type BrokersPart = Omit<ClusterDescription, "controllers" | "features">;

/** The part of {@link describeCluster} that a broker answers without a controller. */
export function describeBrokers(
  cluster: Cluster,
  options: DescribeClusterOptions = {},
): Promise<BrokersPart> {
  const deadline = cluster.deadline(options);
  return deadline.retry(async () =>
    describeBrokersAt(cluster, await cluster.anyConnection(deadline), deadline, options),
  );
}

/** The ids of all brokers, also of stopped ones. Controllers and Apache Kafka before 4.0 cannot list them. */
export function registeredBrokerIds(cluster: Cluster): Promise<number[] | undefined> {
  const deadline = cluster.deadline();
  return deadline.retry(async () => {
    const connection = await cluster.anyConnection(deadline);
    const version = connection.versionOf(describeClusterCall) ?? 0;
    if (cluster.isOfControllers || version < FENCED_BROKERS_VERSION) return undefined;
    const options = { includeFencedBrokers: true };
    const { brokers } = await describeBrokersAt(cluster, connection, deadline, options);
    return brokers.map(({ id }) => id);
  });
}

/** Asks one node for the brokers, once. */
export async function describeBrokersAt(
  cluster: Cluster,
  connection: BrokerConnection,
  deadline: Deadline,
  options: DescribeClusterOptions,
): Promise<BrokersPart> {
  const { includeAuthorizedOperations = false, includeFencedBrokers = false } = options;
  const version = connection.versionOf(describeClusterCall);
  if (version === undefined) return brokersByMetadata(cluster, deadline);
  const body = {
    includeClusterAuthorizedOperations: includeAuthorizedOperations,
    endpointType: cluster.isOfControllers ? EndpointType.CONTROLLER : EndpointType.BROKER,
    includeFencedBrokers:
      includeFencedBrokers && !cluster.isOfControllers && version >= FENCED_BROKERS_VERSION,
  };
  const response = await connection.request(describeClusterCall, body, cluster.bounds(deadline));
  throwOnError(response.errorCode, { api: "DescribeCluster" }, response.errorMessage);
  return {
    clusterId: response.clusterId,
    controllerId: orNull(response.controllerId),
    brokers: response.brokers
      .map(({ brokerId: id, host, port, rack, isFenced }) => ({ id, host, port, rack, isFenced }))
      .sort((a, b) => a.id - b.id),
    authorizedOperations: includeAuthorizedOperations
      ? aclOperationsOf(response.clusterAuthorizedOperations)
      : null,
  };
}

/** For brokers older than DescribeCluster (KIP-700). */
async function brokersByMetadata(cluster: Cluster, deadline: Deadline): Promise<BrokersPart> {
  await brokerIds(cluster, deadline);
  return {
    clusterId: cluster.clusterId,
    controllerId: orNull(cluster.controllerId),
    brokers: [...cluster.brokers.values()]
      .map(({ nodeId: id, host, port, rack }) => ({ id, host, port, rack, isFenced: false }))
      .sort((a, b) => a.id - b.id),
    authorizedOperations: null,
  };
}

async function controllersOf(
  cluster: Cluster,
  deadline: Deadline,
): Promise<ClusterDescription["controllers"]> {
  try {
    const { voters, leaderId } = await describeMetadataQuorum(cluster, callOptions(deadline));
    return voters
      .map(({ replicaId: id, endpoints }) => ({ id, endpoints, isActive: id === leaderId }))
      .sort((a, b) => a.id - b.id);
  } catch (thrown) {
    // The result is useful without controllers, for which the client may lack permission.
    if (thrown instanceof KafkaError && notTold.has(thrown.code)) return null;
    throw thrown;
  }
}

const notTold: ReadonlySet<string> = new Set([
  "UNSUPPORTED_API",
  "UNSUPPORTED_VERSION",
  "CLUSTER_AUTHORIZATION_FAILED",
]);

/**
 * Removes the registration of a broker that will not come back. A running broker registers again when it restarts.
 * Throws `BROKER_ID_NOT_REGISTERED`.
 */
export async function unregisterBroker(
  cluster: Cluster,
  brokerId: number,
  options: CallOptions = {},
): Promise<void> {
  const deadline = cluster.deadline(options);
  const check = errorCheck({ api: "UnregisterBroker", broker: `broker ${brokerId}` });
  await askController(cluster, unregisterBrokerCall, { brokerId }, deadline, check);
}

export async function unregisterController(
  cluster: Cluster,
  controllerId: number,
  options: CallOptions = {},
): Promise<void> {
  const deadline = cluster.deadline(options);
  const check = errorCheck({ api: "UnregisterController", broker: `controller ${controllerId}` });
  await askController(cluster, unregisterControllerCall, { controllerId }, deadline, check);
}

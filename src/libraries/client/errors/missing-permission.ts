/** Names the permission whose lack has caused a refusal. Brokers send only the type of the resource, so the rest follows from the request. */
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { grantRemedy, named } from "./permissions.ts";

/** Operations by type of resource, in the words of `moldau acl create`. Several are separated by commas. */
export interface Needs {
  readonly topic?: string;
  readonly group?: string;
  readonly txn?: string;
  readonly cluster?: string;
}

/** What a refused request was about. */
export interface RefusedRequest {
  readonly api?: string | undefined;
  readonly topic?: string | undefined;
  readonly group?: string | undefined;
  readonly transactionalId?: string | undefined;
  /** Replaces the needs of the API, if the request has special options or only prepares another one. */
  readonly needs?: Needs | undefined;
}

const DESCRIBES: Needs = { topic: "describe", group: "describe", txn: "describe" };
/** Reading includes describing, which some of these APIs check instead. */
const READS: Needs = { topic: "read", group: "read" };
const WRITES: Needs = { topic: "write", txn: "write", group: "read" };
const SEES_CLUSTER: Needs = { cluster: "describe" };
const ALTERS_CLUSTER: Needs = { cluster: "alter" };
const SEES_SETTINGS: Needs = onAll("describe-configs");
const ALTERS_SETTINGS: Needs = onAll("alter-configs");

/** The checks of Apache Kafka, which are also those of Moldau. */
const NEEDS_OF_APIS: Readonly<Record<string, Needs>> = {
  AddOffsetsToTxn: WRITES,
  AddPartitionsToTxn: WRITES,
  AddRaftVoter: ALTERS_CLUSTER,
  AlterClientQuotas: ALTERS_SETTINGS,
  AlterPartitionReassignments: ALTERS_CLUSTER,
  AlterReplicaLogDirs: ALTERS_CLUSTER,
  AlterShareGroupOffsets: READS,
  AlterUserScramCredentials: ALTERS_CLUSTER,
  CreateAcls: ALTERS_CLUSTER,
  CreatePartitions: { topic: "alter" },
  // Only a restore needs a permission on the cluster.
  CreateTopics: { topic: "create", cluster: "alter" },
  DeleteAcls: ALTERS_CLUSTER,
  DeleteGroups: { group: "delete" },
  DeleteRecords: { topic: "delete" },
  DeleteShareGroupOffsets: { group: "delete", topic: "read" },
  DeleteTopics: { topic: "delete" },
  DescribeAcls: SEES_CLUSTER,
  DescribeClientQuotas: SEES_SETTINGS,
  // Only controllers refuse it.
  DescribeCluster: ALTERS_CLUSTER,
  DescribeConfigs: SEES_SETTINGS,
  DescribeGroups: DESCRIBES,
  DescribeLogDirs: SEES_CLUSTER,
  DescribeProducers: READS,
  DescribeQuorum: SEES_CLUSTER,
  DescribeShareGroupOffsets: DESCRIBES,
  DescribeTransactions: DESCRIBES,
  DescribeUserScramCredentials: SEES_CLUSTER,
  ElectLeaders: ALTERS_CLUSTER,
  EndTxn: WRITES,
  Fetch: READS,
  FindCoordinator: DESCRIBES,
  IncrementalAlterConfigs: ALTERS_SETTINGS,
  InitProducerId: WRITES,
  LeaveGroup: READS,
  ListConfigResources: SEES_SETTINGS,
  ListOffsets: DESCRIBES,
  ListPartitionReassignments: SEES_CLUSTER,
  Metadata: DESCRIBES,
  OffsetCommit: READS,
  OffsetDelete: { group: "delete", topic: "read" },
  OffsetFetch: DESCRIBES,
  OffsetForLeaderEpoch: DESCRIBES,
  // Brokers before Kafka 3.0 check the cluster for an idempotent producer.
  Produce: { ...WRITES, cluster: "idempotent-write" },
  RemoveRaftVoter: ALTERS_CLUSTER,
  ShareAcknowledge: READS,
  ShareFetch: READS,
  TxnOffsetCommit: { ...WRITES, topic: "read" },
  UnregisterBroker: ALTERS_CLUSTER,
  UnregisterController: ALTERS_CLUSTER,
  UpdateFeatures: ALTERS_CLUSTER,
  WriteTxnMarkers: ALTERS_CLUSTER,
};

/** The needs of a consumer, whichever of its requests is refused first. */
export const CONSUMER_NEEDS = READS;

/** The needs of a producer. A broker refuses a missing topic in the same way if the user may not create it. */
export function producerNeeds(createsTopics: boolean): Needs {
  return createsTopics ? { ...WRITES, topic: "write,create" } : WRITES;
}

const REFUSED_TYPES: ReadonlyMap<number, keyof Needs> = new Map([
  [ErrorCode.TOPIC_AUTHORIZATION_FAILED, "topic"],
  [ErrorCode.GROUP_AUTHORIZATION_FAILED, "group"],
  [ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "txn"],
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "cluster"],
]);

export interface MissingPermission {
  readonly sentence: string;
  readonly remedy: string;
}

/** Returns `undefined` for other errors than refusals, and if the needs of the request are unknown. */
export function missingPermission(
  errorCode: number,
  request: RefusedRequest,
): MissingPermission | undefined {
  const refused = REFUSED_TYPES.get(errorCode);
  if (refused === undefined) return undefined;
  // Every user who may write to some topic gets a producer id.
  const type = refused === "cluster" && request.api === "InitProducerId" ? "topic" : refused;
  const operations = request.needs?.[type] ?? NEEDS_OF_APIS[request.api ?? ""]?.[type];
  if (operations === undefined) return undefined;
  const lacks = `the user lacks the permission "${operations.replaceAll(",", '" or "')}" on`;
  const grant = (resources: string[]): string => grantRemedy([[operations, resources]]);
  if (type === "cluster") return { sentence: `${lacks} the cluster`, remedy: grant([type]) };
  const noun = type === "txn" ? "transactional id" : type;
  const name = type === "txn" ? request.transactionalId : request[type];
  // `acl create` refuses this placeholder, so that nobody grants it by mistake.
  if (name === undefined || name === "")
    return { sentence: `${lacks} a ${noun} that it uses`, remedy: grant([`${type}:<name>`]) };
  return { sentence: `${lacks} the ${noun} ${name}`, remedy: grant(named(type, name)) };
}

function onAll(operation: string): Needs {
  return { topic: operation, group: operation, cluster: operation };
}

import type { TopicPartition } from "../../core/topic-partition.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import type { AnyTopic } from "../topics/topic.ts";
import {
  type AclBinding,
  type AclFilter,
  createAcls,
  deleteAcls,
  describeAcls,
  type NewAcl,
} from "./acls.ts";
import { callArguments, checkCalls } from "./arguments.ts";
import {
  type ClusterDescription,
  describeCluster,
  type DescribeClusterOptions,
  unregisterBroker,
  unregisterController,
} from "./brokers.ts";
import type { ConfigEntry, ConfigResourceType } from "./config-values.ts";
import {
  alterConfigs,
  type ConfigAlteration,
  type ConfigChanges,
  type ConfigResource,
  describeConfigs,
  type DescribeConfigsOptions,
  listConfigResources,
} from "./configs.ts";
import {
  createDelegationToken,
  type CreateDelegationTokenOptions,
  type DelegationToken,
  describeDelegationTokens,
  type DescribeDelegationTokensOptions,
  expireDelegationToken,
  type ExpireDelegationTokenOptions,
  renewDelegationToken,
  type RenewDelegationTokenOptions,
} from "./delegation-tokens.ts";
import {
  type AnyGroupDescription,
  describeGroups,
  type DescribeGroupsOptions,
  type GroupSelector,
} from "./describe-groups.ts";
import {
  describeTopics,
  type DescribeTopicsOptions,
  listTopics,
  type ListTopicsOptions,
  type TopicDescription,
} from "./describe-topics.ts";
import { type EnsuredTopic, type EnsureOptions, ensureTopic } from "./ensure.ts";
import { describeFeatures, type Features, type FeatureUpdate, updateFeatures } from "./features.ts";
import {
  alterGroupOffsets,
  deleteGroupOffsets,
  type GroupOffset,
  type GroupOffsetsOptions,
  type GroupOffsetsQuery,
  listGroupOffsets,
  type OffsetAlteration,
  type OneGroupOffsetsOptions,
} from "./group-offsets.ts";
import {
  deleteGroups,
  type GroupListing,
  listGroups,
  type ListGroupsOptions,
  type MemberSelector,
  removeMembers,
  type RemoveMembersOptions,
} from "./groups.ts";
import { type GroupLag, groupLagOf, type GroupLagOptions } from "./lag.ts";
import {
  alterReplicaLogDirs,
  type BrokerLogDirs,
  describeLogDirs,
  type DescribeLogDirsOptions,
  describeReplicaLogDirs,
  type Replica,
  type ReplicaLogDirs,
  type ReplicaMove,
  type ReplicaOutcome,
  type ReplicaSize,
  replicaSizes,
} from "./log-dirs.ts";
import {
  type DeletedRecords,
  deleteRecords,
  type FoundOffset,
  listOffsets,
  type ListOffsetsOptions,
  type OffsetQuery,
  type PartitionRange,
  type RecordsToDelete,
  topicOffsetsOf,
} from "./offsets.ts";
import { only, type Outcome, type PartitionOutcome } from "./outcome.ts";
import {
  addRaftVoter,
  describeMetadataQuorum,
  type NewVoter,
  type QuorumDescription,
  removeRaftVoter,
  type VoterKey,
  type VoterOptions,
} from "./quorum.ts";
import {
  alterClientQuotas,
  type ClientQuotas,
  describeClientQuotas,
  type DescribeClientQuotasOptions,
  type QuotaAlteration,
  type QuotaFilter,
} from "./quotas.ts";
import {
  alterPartitionReassignments,
  type ElectedLeader,
  type ElectionType,
  electLeaders,
  listPartitionReassignments,
  type OngoingReassignment,
  type Reassignment,
  type ReassignOptions,
} from "./reassignments.ts";
import { unlessRefused } from "./requests/group-refusal.ts";
import {
  resetGroupOffsets,
  type ResetGroupOffsetsOptions,
  type ResetOffset,
  type ResetPlace,
} from "./reset-group-offsets.ts";
import {
  alterUserScramCredentials,
  describeUserScramCredentials,
  type ScramAlteration,
  type ScramCredential,
} from "./scram-users.ts";
import {
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  listShareGroupOffsets,
  type ShareGroupOffset,
  type ShareOffsetAlteration,
} from "./share-offsets.ts";
import { describeStreamProgram } from "./stream-programs/describe-program.ts";
import { findPrograms } from "./stream-programs/find-programs.ts";
import type { StreamProgram } from "./stream-programs/program-types.ts";
import { clientInstanceId } from "./telemetry.ts";
import {
  type CreatedTopic,
  createPartitions,
  type CreatePartitionsOptions,
  createTopics,
  type CreateTopicsOptions,
  deleteTopics,
  type GrowOptions,
  type NewPartitions,
  type NewTopic,
  type TopicSelector,
  type ValidateOption,
} from "./topics.ts";
import {
  abortTransaction,
  type AbortTransactionSpec,
  describeProducers,
  type DescribeProducersOptions,
  describeTransactions,
  type FencedProducer,
  fenceProducers,
  listTransactions,
  type ListTransactionsOptions,
  type ProducerState,
  type TransactionDescription,
  type TransactionListing,
} from "./transactions.ts";

/**
 * Administers a cluster. A method whose name is a plural, or ends in `Of`, takes several items and returns one
 * {@link Outcome} for each. It does not throw if the broker refuses an item, but `valuesOf(outcomes)` does. It throws
 * if the call as a whole fails, for example if all items time out or the call is aborted. A method for a single item
 * returns its value or throws. Requests go to the right broker, and are retried until the deadline of the call if
 * leaders or coordinators change. Calls may run at the same time.
 */
export class Admin implements AsyncDisposable {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  // Topics

  /** Lists all topics, sorted by name, in one request. */
  listTopics(options: ListTopicsOptions = {}): Promise<readonly TopicDescription[]> {
    return listTopics(this.#cluster, options);
  }

  /**
   * Describes topics by name or id; returns one outcome for each. Names are requested in pages if
   * the broker supports it (KIP-966), which adds eligible leader replicas.
   */
  describeTopics(
    topics: readonly TopicSelector[],
    options: DescribeTopicsOptions = {},
  ): Promise<readonly Outcome<TopicDescription>[]> {
    return describeTopics(this.#cluster, topics, options);
  }

  /** Describes a topic. Throws `UNKNOWN_TOPIC_OR_PARTITION`. */
  async describeTopic(
    topic: TopicSelector,
    options: DescribeTopicsOptions = {},
  ): Promise<TopicDescription> {
    return only(await describeTopics(this.#cluster, [topic], options));
  }

  /** Creates topics; returns one outcome for each. Waits until a broker knows their leaders. */
  createTopics(
    topics: readonly NewTopic[],
    options: CreateTopicsOptions = {},
  ): Promise<readonly Outcome<CreatedTopic>[]> {
    return createTopics(this.#cluster, topics, options);
  }

  /** Creates a topic. Throws `TOPIC_ALREADY_EXISTS`, `INVALID_CONFIG`, `POLICY_VIOLATION` … */
  async createTopic(topic: NewTopic, options: CreateTopicsOptions = {}): Promise<CreatedTopic> {
    return only(await createTopics(this.#cluster, [topic], options));
  }

  /** Deletes topics by name or id; returns one outcome for each. */
  deleteTopics(
    topics: readonly TopicSelector[],
    options: CallOptions = {},
  ): Promise<readonly Outcome[]> {
    return deleteTopics(this.#cluster, topics, options);
  }

  /** Deletes a topic. Throws `UNKNOWN_TOPIC_OR_PARTITION`, `TOPIC_DELETION_DISABLED`. */
  async deleteTopic(topic: TopicSelector, options: CallOptions = {}): Promise<void> {
    only(await deleteTopics(this.#cluster, [topic], options));
  }

  /**
   * Increases the number of partitions of a topic to `count`, and waits until a broker knows their leaders.
   * Existing keys may then map to different partitions. Throws `INVALID_PARTITIONS` if the topic already has that
   * many.
   */
  async createPartitions(topic: string, count: number, options: GrowOptions = {}): Promise<void> {
    const wanted = { topic, count, assignments: options.assignments };
    only(await createPartitions(this.#cluster, [wanted], options));
  }

  /** Increases the number of partitions of topics; returns one outcome for each. */
  createPartitionsOf(
    topics: readonly NewPartitions[],
    options: CreatePartitionsOptions = {},
  ): Promise<readonly Outcome[]> {
    return createPartitions(this.#cluster, topics, options);
  }

  /**
   * Creates a topic as declared. If it exists, compares the number of partitions, the replication factor, and the
   * settings in the declaration. Calling it again, or from several programs at once, is safe.
   *
   * @throws TopicMismatch if it differs, unless `grow` and `alter` allow the change
   */
  ensure(topic: AnyTopic, options: EnsureOptions = {}): Promise<EnsuredTopic> {
    return ensureTopic(this.#cluster, topic, options);
  }

  // Records and offsets

  /** Returns the first and the next offset of each partition of a topic. */
  async topicOffsets(
    topic: string,
    options: ListOffsetsOptions = {},
  ): Promise<readonly PartitionRange[]> {
    return only(await topicOffsetsOf(this.#cluster, [topic], options));
  }

  /**
   * Finds the first and the next offset of each partition of several topics; returns one outcome for each topic.
   */
  topicOffsetsOf(
    topics: readonly string[],
    options: ListOffsetsOptions = {},
  ): Promise<readonly Outcome<readonly PartitionRange[]>[]> {
    return topicOffsetsOf(this.#cluster, topics, options);
  }

  /**
   * Finds offsets by position (such as `earliest`) or by timestamp, with one request to each leader; returns one
   * outcome for each query.
   */
  listOffsets(
    queries: readonly OffsetQuery[],
    options: ListOffsetsOptions = {},
  ): Promise<readonly PartitionOutcome<FoundOffset>[]> {
    return listOffsets(this.#cluster, queries, options);
  }

  /** Deletes the records of partitions up to an offset (KIP-107); returns one outcome for each partition. */
  deleteRecords(
    records: readonly RecordsToDelete[],
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome<DeletedRecords>[]> {
    return deleteRecords(this.#cluster, records, options);
  }

  // Settings

  /** Returns the settings of a resource, including defaults. */
  async describeConfigs(
    resource: ConfigResource,
    options: DescribeConfigsOptions = {},
  ): Promise<readonly ConfigEntry[]> {
    return only(await describeConfigs(this.#cluster, [resource], options));
  }

  /** Reads the settings of several resources, with one request to each broker; returns one outcome for each. */
  describeConfigsOf(
    resources: readonly ConfigResource[],
    options: DescribeConfigsOptions = {},
  ): Promise<readonly Outcome<readonly ConfigEntry[]>[]> {
    return describeConfigs(this.#cluster, resources, options);
  }

  /** Changes settings of a resource and keeps the others (KIP-339). Throws `INVALID_CONFIG`. All changes are made, or none. */
  async alterConfigs(
    resource: ConfigResource,
    changes: ConfigChanges,
    options: ValidateOption = {},
  ): Promise<void> {
    only(await alterConfigs(this.#cluster, [{ resource, changes }], options));
  }

  /** Changes settings of resources (KIP-339); returns one outcome for each. */
  alterConfigsOf(
    alterations: readonly ConfigAlteration[],
    options: ValidateOption = {},
  ): Promise<readonly Outcome[]> {
    return alterConfigs(this.#cluster, alterations, options);
  }

  /**
   * Lists all resources with settings of their own (KIP-1142): all topics and brokers, and those groups and metrics
   * subscriptions that have at least one setting. Without `types`, it lists resources of all types.
   */
  listConfigResources(
    types: readonly ConfigResourceType[] = [],
    options: CallOptions = {},
  ): Promise<readonly ConfigResource[]> {
    return listConfigResources(this.#cluster, types, options);
  }

  // Groups

  /** Lists the groups of all coordinators, sorted by name. */
  listGroups(options: ListGroupsOptions = {}): Promise<readonly GroupListing[]> {
    return listGroups(this.#cluster, options);
  }

  /**
   * Describes groups of any type; returns one outcome for each. A group that does not exist has the
   * error `GROUP_ID_NOT_FOUND`.
   */
  describeGroups(
    groups: readonly GroupSelector[],
    options: DescribeGroupsOptions = {},
  ): Promise<readonly Outcome<AnyGroupDescription>[]> {
    return describeGroups(this.#cluster, groups, options);
  }

  /** Describes a group of any type. Throws `GROUP_ID_NOT_FOUND`. */
  async describeGroup(
    group: GroupSelector,
    options: DescribeGroupsOptions = {},
  ): Promise<AnyGroupDescription> {
    return only(await describeGroups(this.#cluster, [group], options));
  }

  /**
   * Removes groups of any type with their offsets; returns one outcome for each. A group that still
   * has members has the error `NON_EMPTY_GROUP`.
   */
  deleteGroups(groups: readonly string[], options: CallOptions = {}): Promise<readonly Outcome[]> {
    return deleteGroups(this.#cluster, groups, options);
  }

  /** Removes a group with its offsets. Throws `NON_EMPTY_GROUP`, `GROUP_ID_NOT_FOUND`. */
  async deleteGroup(group: string, options: CallOptions = {}): Promise<void> {
    only(await deleteGroups(this.#cluster, [group], options));
  }

  /**
   * Removes members from a classic or consumer group (KIP-345), or all with `"all"`; returns one outcome for each.
   * Running members join again, except static ones until their session has expired.
   */
  removeMembers(
    group: string,
    members: readonly MemberSelector[] | "all",
    options: RemoveMembersOptions = {},
  ): Promise<readonly Outcome[]> {
    return removeMembers(this.#cluster, group, members, options);
  }

  /**
   * Sets the offsets of a group without members: to a time, the earliest, the latest or an offset. Returns the new
   * offsets. Throws unless all were set, for example if the group has members: stop them first.
   */
  resetGroupOffsets(
    group: string,
    to: ResetPlace,
    options: ResetGroupOffsetsOptions = {},
  ): Promise<readonly ResetOffset[]> {
    return resetGroupOffsets(this.#cluster, group, to, options);
  }

  /** Returns the committed offsets of a group. Partitions without a committed offset are left out. */
  async groupOffsets(
    group: string,
    options: OneGroupOffsetsOptions = {},
  ): Promise<readonly GroupOffset[]> {
    const query = { group, partitions: options.partitions };
    return only(await listGroupOffsets(this.#cluster, [query], options));
  }

  /**
   * Reads the committed offsets of groups (classic, consumer and streams groups), with one request per hundred
   * groups (KIP-709); returns one outcome for each.
   */
  groupOffsetsOf(
    groups: readonly GroupOffsetsQuery[],
    options: GroupOffsetsOptions = {},
  ): Promise<readonly Outcome<readonly GroupOffset[]>[]> {
    return listGroupOffsets(this.#cluster, groups, options);
  }

  /**
   * Sets offsets of a group; returns one outcome for each partition. Throws
   * `UNKNOWN_MEMBER_ID` if the group has members: stop them first. Creates the group if it does not exist.
   */
  alterGroupOffsets(
    group: string,
    offsets: readonly OffsetAlteration[],
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome[]> {
    const asked = alterGroupOffsets(this.#cluster, group, offsets, options);
    return unlessRefused(group, asked, "GROUP_ID_NOT_FOUND");
  }

  /**
   * Deletes offsets of a group (KIP-496); returns one outcome for each partition.
   * Topics with subscribed members have the error `GROUP_SUBSCRIBED_TO_TOPIC`.
   */
  deleteGroupOffsets(
    group: string,
    partitions: readonly TopicPartition[],
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome[]> {
    return unlessRefused(group, deleteGroupOffsets(this.#cluster, group, partitions, options));
  }

  /** Reads the offsets of share groups (KIP-932); returns one outcome for each. */
  shareGroupOffsetsOf(
    groups: readonly GroupOffsetsQuery[],
    options: CallOptions = {},
  ): Promise<readonly Outcome<readonly ShareGroupOffset[]>[]> {
    return listShareGroupOffsets(this.#cluster, groups, options);
  }

  /**
   * Sets offsets of a share group (KIP-932); returns one outcome for each partition.
   * Throws `NON_EMPTY_GROUP` if the group has members: stop them first.
   */
  alterShareGroupOffsets(
    group: string,
    offsets: readonly ShareOffsetAlteration[],
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome[]> {
    const asked = alterShareGroupOffsets(this.#cluster, group, offsets, options);
    return unlessRefused(group, asked, "GROUP_ID_NOT_FOUND");
  }

  /**
   * Deletes the offsets of a share group in topics (KIP-932); returns one outcome for each topic.
   * Throws `NON_EMPTY_GROUP` if the group has members: stop them first.
   */
  deleteShareGroupOffsets(
    group: string,
    topics: readonly string[],
    options: CallOptions = {},
  ): Promise<readonly Outcome[]> {
    return unlessRefused(group, deleteShareGroupOffsets(this.#cluster, group, topics, options));
  }

  /** Returns the lag of a group of any type, with the member that reads each partition. */
  async groupLag(group: GroupSelector, options: GroupLagOptions = {}): Promise<GroupLag> {
    return only(await groupLagOf(this.#cluster, [group], { withMembers: true, ...options }));
  }

  /**
   * Measures the lag of several groups in batched requests; returns one outcome for each. Share
   * groups need their `type`, which a listing has, unless `withMembers` is set.
   */
  groupLagOf(
    groups: readonly GroupSelector[],
    options: GroupLagOptions = {},
  ): Promise<readonly Outcome<GroupLag>[]> {
    return groupLagOf(this.#cluster, groups, options);
  }

  /** Lists the names of the stream programs whose manifest this user may read, including stopped programs. */
  async listStreamPrograms(options: CallOptions = {}): Promise<readonly string[]> {
    return (await findPrograms(this.#cluster, options)).programs.map(({ name }) => name);
  }

  /** Returns the topology, instances and metrics of a stream program. Throws `GROUP_ID_NOT_FOUND` if there is no such program. */
  describeStreamProgram(name: string, options: CallOptions = {}): Promise<StreamProgram> {
    return describeStreamProgram(this.#cluster, name, options);
  }

  // Transactions

  /** Lists the transactional ids of all coordinators, sorted by id (KIP-664). */
  listTransactions(options: ListTransactionsOptions = {}): Promise<readonly TransactionListing[]> {
    return listTransactions(this.#cluster, options);
  }

  /** Describes transactional ids (KIP-664); returns one outcome for each. */
  describeTransactions(
    transactionalIds: readonly string[],
    options: CallOptions = {},
  ): Promise<readonly Outcome<TransactionDescription>[]> {
    return describeTransactions(this.#cluster, transactionalIds, options);
  }

  /**
   * Describes the producers that the leaders of partitions remember (KIP-664); returns one outcome for each
   * partition.
   */
  describeProducers(
    partitions: readonly TopicPartition[],
    options: DescribeProducersOptions = {},
  ): Promise<readonly PartitionOutcome<readonly ProducerState[]>[]> {
    return describeProducers(this.#cluster, partitions, options);
  }

  /**
   * Aborts a transaction in one partition whose coordinator has forgotten it (KIP-664), so that `read_committed`
   * consumers can continue. For a running transaction use {@link fenceProducers}.
   */
  abortTransaction(spec: AbortTransactionSpec, options: CallOptions = {}): Promise<void> {
    return abortTransaction(this.#cluster, spec, options);
  }

  /**
   * Fences the producers with these transactional ids (KIP-588): aborts their transactions, and refuses their later
   * records. Returns one outcome for each.
   */
  fenceProducers(
    transactionalIds: readonly string[],
    options: CallOptions = {},
  ): Promise<readonly Outcome<FencedProducer>[]> {
    return fenceProducers(this.#cluster, transactionalIds, options);
  }

  /** Aborts the transaction of a transactional id and fences its producer, even in a prepared two-phase commit (KIP-939). */
  async forceTerminateTransaction(
    transactionalId: string,
    options: CallOptions = {},
  ): Promise<FencedProducer> {
    return only(await fenceProducers(this.#cluster, [transactionalId], options));
  }

  // Replicas

  /**
   * Elects leaders (KIP-460); returns one outcome for each partition. `null` means all partitions;
   * the result then lacks those that needed no election.
   */
  electLeaders(
    type: ElectionType,
    partitions: readonly TopicPartition[] | null,
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome<ElectedLeader>[]> {
    return electLeaders(this.#cluster, type, partitions, options);
  }

  /**
   * Moves replicas to other brokers, or cancels such a move (KIP-455); returns one outcome for each partition.
   * Does not wait for the moves to finish.
   */
  alterPartitionReassignments(
    reassignments: readonly Reassignment[],
    options: ReassignOptions = {},
  ): Promise<readonly PartitionOutcome[]> {
    return alterPartitionReassignments(this.#cluster, reassignments, options);
  }

  /** Lists the reassignments in progress, of all partitions or of the given ones (KIP-455). */
  listPartitionReassignments(
    partitions: readonly TopicPartition[] | null = null,
    options: CallOptions = {},
  ): Promise<readonly OngoingReassignment[]> {
    return listPartitionReassignments(this.#cluster, partitions, options);
  }

  /**
   * Describes the log directories of brokers (by default of all brokers) with their volumes and replicas (KIP-113,
   * KIP-827); returns one outcome for each broker.
   */
  describeLogDirs(
    brokers: readonly number[] | null = null,
    options: DescribeLogDirsOptions = {},
  ): Promise<readonly Outcome<BrokerLogDirs>[]> {
    return describeLogDirs(this.#cluster, brokers, options);
  }

  /** Returns the sizes of the replicas on all brokers. Replicas that are being moved count twice. */
  replicaSizes(options: DescribeLogDirsOptions = {}): Promise<readonly ReplicaSize[]> {
    return replicaSizes(this.#cluster, options);
  }

  /** Finds the directories of replicas (KIP-113); returns one outcome for each. */
  describeReplicaLogDirs(
    replicas: readonly Replica[],
    options: CallOptions = {},
  ): Promise<readonly ReplicaOutcome<ReplicaLogDirs>[]> {
    return describeReplicaLogDirs(this.#cluster, replicas, options);
  }

  /** Moves replicas to other directories of their brokers (KIP-113); returns one outcome for each. */
  alterReplicaLogDirs(
    moves: readonly ReplicaMove[],
    options: CallOptions = {},
  ): Promise<readonly ReplicaOutcome[]> {
    return alterReplicaLogDirs(this.#cluster, moves, options);
  }

  // The cluster

  /** Describes the cluster: brokers, controllers and features. */
  describeCluster(options: DescribeClusterOptions = {}): Promise<ClusterDescription> {
    return describeCluster(this.#cluster, options);
  }

  /** Returns the features of the cluster, such as `metadata.version`, and their levels (KIP-584). */
  describeFeatures(options: CallOptions = {}): Promise<Features> {
    return describeFeatures(this.#cluster, options);
  }

  /**
   * Changes the levels of features, all or none of them; returns one outcome for each. Newer
   * brokers report a single result for all features.
   */
  updateFeatures(
    updates: readonly FeatureUpdate[],
    options: ValidateOption = {},
  ): Promise<readonly Outcome[]> {
    return updateFeatures(this.#cluster, updates, options);
  }

  /** Describes the quorum of controllers: its leader, voters and observers, and how far they are behind (KIP-836). */
  describeMetadataQuorum(options: CallOptions = {}): Promise<QuorumDescription> {
    return describeMetadataQuorum(this.#cluster, options);
  }

  /**
   * Makes a controller that follows the metadata log a voter (KIP-853). Throws `DUPLICATE_VOTER`, and
   * `UNSUPPORTED_VERSION` for quorums with static voters.
   */
  addRaftVoter(voter: NewVoter, options: VoterOptions = {}): Promise<void> {
    return addRaftVoter(this.#cluster, voter, options);
  }

  /** Removes a controller from the voters (KIP-853). Throws `VOTER_NOT_FOUND`. */
  removeRaftVoter(voter: VoterKey, options: VoterOptions = {}): Promise<void> {
    return removeRaftVoter(this.#cluster, voter, options);
  }

  /** Removes the registration of a broker that will not come back. Throws `BROKER_ID_NOT_REGISTERED`. */
  unregisterBroker(brokerId: number, options: CallOptions = {}): Promise<void> {
    return unregisterBroker(this.#cluster, brokerId, options);
  }

  /** Removes the registration of a controller that will not come back. */
  unregisterController(controllerId: number, options: CallOptions = {}): Promise<void> {
    return unregisterController(this.#cluster, controllerId, options);
  }

  /**
   * Returns the id of this client in the metrics that brokers collect (KIP-714). A client without one gets a new
   * id. Throws `UNSUPPORTED_API` if no broker collects metrics.
   */
  clientInstanceId(options: CallOptions = {}): Promise<string> {
    return clientInstanceId(this.#cluster, options);
  }

  // Security

  /** Lists the ACLs that match a filter, or all ACLs without a filter. Throws `SECURITY_DISABLED` without an authorizer. */
  describeAcls(filter: AclFilter = {}, options: CallOptions = {}): Promise<readonly AclBinding[]> {
    return describeAcls(this.#cluster, filter, options);
  }

  /** Creates ACLs; returns one outcome for each. Creating an existing ACL succeeds. */
  createAcls(acls: readonly NewAcl[], options: CallOptions = {}): Promise<readonly Outcome[]> {
    return createAcls(this.#cluster, acls, options);
  }

  /**
   * Deletes the ACLs that match filters; returns one outcome for each filter, with the result for each ACL.
   */
  deleteAcls(
    filters: readonly AclFilter[],
    options: CallOptions = {},
  ): Promise<readonly Outcome<readonly Outcome<AclBinding>[]>[]> {
    return deleteAcls(this.#cluster, filters, options);
  }

  /**
   * Describes the SCRAM credentials of users (KIP-554), by default of all users; returns one outcome for each.
   */
  describeUserScramCredentials(
    users: readonly string[] | null = null,
    options: CallOptions = {},
  ): Promise<readonly Outcome<readonly ScramCredential[]>[]> {
    return describeUserScramCredentials(this.#cluster, users, options);
  }

  /**
   * Sets and deletes SCRAM credentials (KIP-554); returns one outcome for each. Passwords are salted
   * and hashed in this process, which does not send them.
   */
  alterUserScramCredentials(
    alterations: readonly ScramAlteration[],
    options: CallOptions = {},
  ): Promise<readonly Outcome[]> {
    return alterUserScramCredentials(this.#cluster, alterations, options);
  }

  /**
   * Creates a token with which another client can act as its owner (KIP-48). Throws `DELEGATION_TOKEN_AUTH_DISABLED`,
   * or `DELEGATION_TOKEN_REQUEST_NOT_ALLOWED` on a connection that is not authenticated, or is authenticated by a
   * token.
   */
  createDelegationToken(options: CreateDelegationTokenOptions = {}): Promise<DelegationToken> {
    return createDelegationToken(this.#cluster, options);
  }

  /** Extends the lifetime of a token. Returns its expiry time in milliseconds since 1970. */
  renewDelegationToken(hmac: Buffer, options: RenewDelegationTokenOptions = {}): Promise<number> {
    return renewDelegationToken(this.#cluster, hmac, options);
  }

  /** Expires a token, by default at once. Returns its expiry time in milliseconds since 1970. */
  expireDelegationToken(hmac: Buffer, options: ExpireDelegationTokenOptions = {}): Promise<number> {
    return expireDelegationToken(this.#cluster, hmac, options);
  }

  /** Lists the delegation tokens that this client may see. */
  describeDelegationTokens(
    options: DescribeDelegationTokensOptions = {},
  ): Promise<readonly DelegationToken[]> {
    return describeDelegationTokens(this.#cluster, options);
  }

  /** Lists the quotas that match a filter, or all quotas without a filter (KIP-546). */
  describeClientQuotas(
    filter: QuotaFilter = {},
    options: DescribeClientQuotasOptions = {},
  ): Promise<readonly ClientQuotas[]> {
    return describeClientQuotas(this.#cluster, filter, options);
  }

  /** Sets and deletes quotas (KIP-546); returns one outcome for each entity. */
  alterClientQuotas(
    alterations: readonly QuotaAlteration[],
    options: ValidateOption = {},
  ): Promise<readonly Outcome[]> {
    return alterClientQuotas(this.#cluster, alterations, options);
  }

  /** Does nothing: the connections belong to the client. */
  async close(): Promise<void> {}

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

checkCalls(Admin.prototype, callArguments);

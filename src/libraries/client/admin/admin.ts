import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { callOptions } from "../cluster/cluster-options.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { listOf, nullable, text, whole } from "../options/kinds.ts";
import { topicPartitions } from "../options/topic-partition.ts";
import type { AnyTopic } from "../topics/topic.ts";
import * as Acls from "../calls/acls.ts";
import { check, listAsIn, topicToCreate, typedTopic } from "./arguments.ts";
import * as Brokers from "../calls/brokers.ts";
import type { ConfigEntry, ConfigResourceType } from "../calls/config-values.ts";
import * as Configs from "../calls/configs.ts";
import { actOnDeadLetters } from "./dead-letters/act-on-letters.ts";
import type { RerunOptions, RerunResult } from "./dead-letters/act-on-letters.ts";
import { deleteGroupsWithReruns } from "./dead-letters/delete-with-reruns.ts";
import * as Letters from "./dead-letters/list-letters.ts";
import * as Tokens from "../calls/delegation-tokens.ts";
import * as GroupInfo from "../calls/describe-groups.ts";
import * as TopicInfo from "../calls/describe-topics.ts";
import { ensureOptions, ensureTopic, ensureTopics } from "../calls/ensure.ts";
import type { EnsuredTopic, EnsureOptions } from "../calls/ensure.ts";
import * as Features from "../calls/features.ts";
import * as GroupOffsets from "../calls/group-offsets.ts";
import * as Groups from "../calls/groups.ts";
import { groupLagOf, groupLagOptions, type GroupLag, type GroupLagOptions } from "../calls/lag.ts";
import * as LogDirs from "../calls/log-dirs.ts";
import * as Offsets from "../calls/offsets.ts";
import { only, type Outcome, type PartitionOutcome } from "../calls/outcome.ts";
import * as Quorum from "../calls/quorum.ts";
import * as Quotas from "../calls/quotas.ts";
import * as Moves from "../calls/reassignments.ts";
import { unlessRefused } from "../calls/requests/group-refusal.ts";
import * as Reset from "../calls/reset-group-offsets.ts";
import * as Scram from "../calls/scram-users.ts";
import * as ShareOffsets from "../calls/share-offsets.ts";
import { describeStreamProgram } from "./stream-programs/describe-program.ts";
import { findPrograms } from "./stream-programs/find-programs.ts";
import type { StreamProgram } from "./stream-programs/program-types.ts";
import { clientInstanceId } from "../calls/telemetry.ts";
import * as Topics from "../calls/topics.ts";
import * as Transactions from "../calls/transactions.ts";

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
  async listTopics(
    options: TopicInfo.ListTopicsOptions = {},
  ): Promise<readonly TopicInfo.TopicDescription[]> {
    check({ options }, TopicInfo.listTopicsOptions);
    return await TopicInfo.listTopics(this.#cluster, options);
  }

  /**
   * Describes topics by name or id; returns one outcome for each. Names are requested in pages if
   * the broker supports it (KIP-966), which adds eligible leader replicas.
   */
  async describeTopics(
    topics: readonly Topics.TopicSelector[],
    options: TopicInfo.DescribeTopicsOptions = {},
  ): Promise<readonly Outcome<TopicInfo.TopicDescription>[]> {
    check({ topics, options }, listOf(Topics.topicSelector), TopicInfo.describeTopicsOptions);
    return await TopicInfo.describeTopics(this.#cluster, topics, options);
  }

  /** Describes a topic. Throws `UNKNOWN_TOPIC_OR_PARTITION`. */
  async describeTopic(
    topic: Topics.TopicSelector,
    options: TopicInfo.DescribeTopicsOptions = {},
  ): Promise<TopicInfo.TopicDescription> {
    check({ topic, options }, Topics.topicSelector, TopicInfo.describeTopicsOptions);
    return only(await TopicInfo.describeTopics(this.#cluster, [topic], options));
  }

  /** Creates topics; returns one outcome for each. Waits until a broker knows their leaders. */
  async createTopics(
    topics: readonly Topics.NewTopic[],
    options: Topics.CreateTopicsOptions = {},
  ): Promise<readonly Outcome<Topics.CreatedTopic>[]> {
    const list = listAsIn('createTopics([{ name: "orders", partitions: 3 }])', topicToCreate);
    check({ topics, options }, list, Topics.createTopicsOptions);
    return await Topics.createTopics(this.#cluster, topics, options);
  }

  /** Creates a topic. Throws `TOPIC_ALREADY_EXISTS`, `INVALID_CONFIG`, `POLICY_VIOLATION` … */
  async createTopic(
    topic: Topics.NewTopic,
    options: Topics.CreateTopicsOptions = {},
  ): Promise<Topics.CreatedTopic> {
    check({ topic, options }, topicToCreate, Topics.createTopicsOptions);
    return only(await Topics.createTopics(this.#cluster, [topic], options));
  }

  /** Deletes topics by name or id; returns one outcome for each. */
  async deleteTopics(
    topics: readonly Topics.TopicSelector[],
    options: CallOptions = {},
  ): Promise<readonly Outcome[]> {
    const list = listAsIn('deleteTopics(["orders"])', Topics.topicSelector);
    check({ topics, options }, list, callOptions);
    return await Topics.deleteTopics(this.#cluster, topics, options);
  }

  /** Deletes a topic. Throws `UNKNOWN_TOPIC_OR_PARTITION`, `TOPIC_DELETION_DISABLED`. */
  async deleteTopic(topic: Topics.TopicSelector, options: CallOptions = {}): Promise<void> {
    check({ topic, options }, Topics.topicSelector, callOptions);
    only(await Topics.deleteTopics(this.#cluster, [topic], options));
  }

  /**
   * Increases the number of partitions of a topic to `count`, and waits until a broker knows their leaders.
   * Existing keys may then map to different partitions. Throws `INVALID_PARTITIONS` if the topic already has that
   * many.
   */
  async createPartitions(
    topic: string,
    count: number,
    options: Topics.GrowOptions = {},
  ): Promise<void> {
    check({ topic, count, options }, text(), Topics.partitionCount, Topics.growOptions);
    const wanted = { topic, count, assignments: options.assignments };
    only(await Topics.createPartitions(this.#cluster, [wanted], options));
  }

  /** Increases the number of partitions of topics; returns one outcome for each. */
  async createPartitionsOf(
    topics: readonly Topics.NewPartitions[],
    options: Topics.CreatePartitionsOptions = {},
  ): Promise<readonly Outcome[]> {
    check({ topics, options }, listOf(Topics.newPartitions), Topics.createPartitionsOptions);
    return await Topics.createPartitions(this.#cluster, topics, options);
  }

  /**
   * Creates a topic as declared. If it exists, compares the number of partitions, the replication factor, and the
   * settings in the declaration. Calling it again, or from several programs at once, is safe.
   *
   * @throws TopicMismatch if it differs, unless `grow` and `alter` allow the change
   */
  ensure(topic: AnyTopic, options?: EnsureOptions): Promise<EnsuredTopic>;
  /** Ensures several topics, with results in the same order. If some fail, it ensures the others and rejects with the first error. */
  ensure(topic: readonly AnyTopic[], options?: EnsureOptions): Promise<readonly EnsuredTopic[]>;
  async ensure(
    topic: AnyTopic | readonly AnyTopic[],
    options: EnsureOptions = {},
  ): Promise<EnsuredTopic | readonly EnsuredTopic[]> {
    if (isList(topic)) {
      check({ topic, options }, listOf(typedTopic), ensureOptions);
      return await ensureTopics(this.#cluster, topic, options);
    }
    check({ topic, options }, typedTopic, ensureOptions);
    return await ensureTopic(this.#cluster, topic, options);
  }

  // Records and offsets

  /** Returns the first and the next offset of each partition of a topic. */
  async topicOffsets(
    topic: string,
    options: Offsets.ListOffsetsOptions = {},
  ): Promise<readonly Offsets.PartitionRange[]> {
    check({ topic, options }, text(), Offsets.listOffsetsOptions);
    return only(await Offsets.topicOffsetsOf(this.#cluster, [topic], options));
  }

  /** Finds the first and the next offset of each partition of several topics; returns one outcome for each topic. */
  async topicOffsetsOf(
    topics: readonly string[],
    options: Offsets.ListOffsetsOptions = {},
  ): Promise<readonly Outcome<readonly Offsets.PartitionRange[]>[]> {
    check({ topics, options }, listOf(text()), Offsets.listOffsetsOptions);
    return await Offsets.topicOffsetsOf(this.#cluster, topics, options);
  }

  /**
   * Finds offsets by position (such as `earliest`) or by timestamp, with one request to each leader; returns one
   * outcome for each query.
   */
  async listOffsets(
    queries: readonly Offsets.OffsetQuery[],
    options: Offsets.ListOffsetsOptions = {},
  ): Promise<readonly PartitionOutcome<Offsets.FoundOffset>[]> {
    check({ queries, options }, listOf(Offsets.offsetQuery), Offsets.listOffsetsOptions);
    return await Offsets.listOffsets(this.#cluster, queries, options);
  }

  /** Deletes the records of partitions up to an offset (KIP-107); returns one outcome for each partition. */
  async deleteRecords(
    records: readonly Offsets.RecordsToDelete[],
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome<Offsets.DeletedRecords>[]> {
    check({ records, options }, listOf(Offsets.recordsToDelete), callOptions);
    return await Offsets.deleteRecords(this.#cluster, records, options);
  }

  // Settings

  /** Returns the settings of a resource, including defaults. */
  async describeConfigs(
    resource: Configs.ConfigResource,
    options: Configs.DescribeConfigsOptions = {},
  ): Promise<readonly ConfigEntry[]> {
    check({ resource, options }, Configs.configResource, Configs.describeConfigsOptions);
    return only(await Configs.describeConfigs(this.#cluster, [resource], options));
  }

  /** Reads the settings of several resources, with one request to each broker; returns one outcome for each. */
  async describeConfigsOf(
    resources: readonly Configs.ConfigResource[],
    options: Configs.DescribeConfigsOptions = {},
  ): Promise<readonly Outcome<readonly ConfigEntry[]>[]> {
    check({ resources, options }, listOf(Configs.configResource), Configs.describeConfigsOptions);
    return await Configs.describeConfigs(this.#cluster, resources, options);
  }

  /** Changes settings of a resource and keeps the others (KIP-339). Throws `INVALID_CONFIG`. All changes are made, or none. */
  async alterConfigs(
    resource: Configs.ConfigResource,
    changes: Configs.ConfigChanges,
    options: Topics.ValidateOption = {},
  ): Promise<void> {
    check(
      { resource, changes, options },
      Configs.configResource,
      Configs.configChanges,
      Topics.validateOptions,
    );
    only(await Configs.alterConfigs(this.#cluster, [{ resource, changes }], options));
  }

  /** Changes settings of resources (KIP-339); returns one outcome for each. */
  async alterConfigsOf(
    alterations: readonly Configs.ConfigAlteration[],
    options: Topics.ValidateOption = {},
  ): Promise<readonly Outcome[]> {
    check({ alterations, options }, listOf(Configs.configAlteration), Topics.validateOptions);
    return await Configs.alterConfigs(this.#cluster, alterations, options);
  }

  /**
   * Lists all resources with settings of their own (KIP-1142): all topics and brokers, and those groups and metrics
   * subscriptions that have at least one setting. Without `types`, it lists resources of all types.
   */
  async listConfigResources(
    types: readonly ConfigResourceType[] = [],
    options: CallOptions = {},
  ): Promise<readonly Configs.ConfigResource[]> {
    check({ types, options }, listOf(Configs.resourceType), callOptions);
    return await Configs.listConfigResources(this.#cluster, types, options);
  }

  // Groups

  /** Lists the groups of all coordinators, sorted by name. */
  async listGroups(
    options: Groups.ListGroupsOptions = {},
  ): Promise<readonly Groups.GroupListing[]> {
    check({ options }, Groups.listGroupsOptions);
    return await Groups.listGroups(this.#cluster, options);
  }

  /** Describes groups of any type; returns one outcome for each. A group that does not exist has the error `GROUP_ID_NOT_FOUND`. */
  async describeGroups(
    groups: readonly GroupInfo.GroupSelector[],
    options: GroupInfo.DescribeGroupsOptions = {},
  ): Promise<readonly Outcome<GroupInfo.AnyGroupDescription>[]> {
    const list = listAsIn('describeGroups(["billing"])', GroupInfo.groupSelector);
    check({ groups, options }, list, GroupInfo.describeGroupsOptions);
    return await GroupInfo.describeGroups(this.#cluster, groups, options);
  }

  /** Describes a group of any type. Throws `GROUP_ID_NOT_FOUND`. */
  async describeGroup(
    group: GroupInfo.GroupSelector,
    options: GroupInfo.DescribeGroupsOptions = {},
  ): Promise<GroupInfo.AnyGroupDescription> {
    check({ group, options }, GroupInfo.groupSelector, GroupInfo.describeGroupsOptions);
    return only(await GroupInfo.describeGroups(this.#cluster, [group], options));
  }

  /** Removes groups of any type with their offsets; returns one outcome for each. A group that has members fails with `NON_EMPTY_GROUP`. */
  async deleteGroups(
    groups: readonly string[],
    options: CallOptions = {},
  ): Promise<readonly Outcome[]> {
    check({ groups, options }, listOf(text()), callOptions);
    return await deleteGroupsWithReruns(this.#cluster, groups, options);
  }

  /** Removes a group with its offsets. Throws `NON_EMPTY_GROUP`, `GROUP_ID_NOT_FOUND`. */
  async deleteGroup(group: string, options: CallOptions = {}): Promise<void> {
    check({ group, options }, text(), callOptions);
    only(await deleteGroupsWithReruns(this.#cluster, [group], options));
  }

  /**
   * Removes members from a classic or consumer group (KIP-345), or all with `"all"`; returns one outcome for each.
   * Running members join again, except static ones until their session has expired.
   */
  async removeMembers(
    group: string,
    members: readonly Groups.MemberSelector[] | "all",
    options: Groups.RemoveMembersOptions = {},
  ): Promise<readonly Outcome[]> {
    check({ group, members, options }, text(), Groups.members, Groups.removeMembersOptions);
    return await Groups.removeMembers(this.#cluster, group, members, options);
  }

  /**
   * Sets the offsets of a group without members: to a time, the earliest, the latest or an offset. Returns the new
   * offsets. Throws unless all were set, for example if the group has members: stop them first.
   */
  async resetGroupOffsets(
    group: string,
    to: Reset.ResetPlace,
    options: Reset.ResetGroupOffsetsOptions = {},
  ): Promise<readonly Reset.ResetOffset[]> {
    check({ group, to, options }, text(), Reset.resetPlace, Reset.resetGroupOffsetsOptions);
    return await Reset.resetGroupOffsets(this.#cluster, group, to, options);
  }

  /** Returns the committed offsets of a group. Partitions without a committed offset are left out. */
  async groupOffsets(
    group: string,
    options: GroupOffsets.OneGroupOffsetsOptions = {},
  ): Promise<readonly GroupOffsets.GroupOffset[]> {
    check({ group, options }, text(), GroupOffsets.oneGroupOffsetsOptions);
    const query = { group, partitions: options.partitions };
    return only(await GroupOffsets.listGroupOffsets(this.#cluster, [query], options));
  }

  /**
   * Reads the committed offsets of groups (classic, consumer and streams groups), with one request per hundred
   * groups (KIP-709); returns one outcome for each.
   */
  async groupOffsetsOf(
    groups: readonly GroupOffsets.GroupOffsetsQuery[],
    options: GroupOffsets.GroupOffsetsOptions = {},
  ): Promise<readonly Outcome<readonly GroupOffsets.GroupOffset[]>[]> {
    check({ groups, options }, listOf(GroupOffsets.groupQuery), GroupOffsets.groupOffsetsOptions);
    return await GroupOffsets.listGroupOffsets(this.#cluster, groups, options);
  }

  /**
   * Sets offsets of a group; returns one outcome for each partition. Throws
   * `UNKNOWN_MEMBER_ID` if the group has members: stop them first. Creates the group if it does not exist.
   */
  async alterGroupOffsets(
    group: string,
    offsets: readonly GroupOffsets.OffsetAlteration[],
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome[]> {
    check({ group, offsets, options }, text(), listOf(GroupOffsets.offsetAlteration), callOptions);
    const asked = GroupOffsets.alterGroupOffsets(this.#cluster, group, offsets, options);
    return await unlessRefused(group, asked, "GROUP_ID_NOT_FOUND");
  }

  /**
   * Deletes offsets of a group (KIP-496); returns one outcome for each partition.
   * Topics with subscribed members have the error `GROUP_SUBSCRIBED_TO_TOPIC`.
   */
  async deleteGroupOffsets(
    group: string,
    partitions: readonly TopicPartition[],
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome[]> {
    check({ group, partitions, options }, text(), topicPartitions, callOptions);
    return await unlessRefused(
      group,
      GroupOffsets.deleteGroupOffsets(this.#cluster, group, partitions, options),
    );
  }

  /** Reads the offsets of share groups (KIP-932); returns one outcome for each. */
  async shareGroupOffsetsOf(
    groups: readonly GroupOffsets.GroupOffsetsQuery[],
    options: CallOptions = {},
  ): Promise<readonly Outcome<readonly ShareOffsets.ShareGroupOffset[]>[]> {
    check({ groups, options }, listOf(GroupOffsets.groupQuery), callOptions);
    return await ShareOffsets.listShareGroupOffsets(this.#cluster, groups, options);
  }

  /**
   * Sets offsets of a share group (KIP-932); returns one outcome for each partition.
   * Throws `NON_EMPTY_GROUP` if the group has members: stop them first.
   */
  async alterShareGroupOffsets(
    group: string,
    offsets: readonly ShareOffsets.ShareOffsetAlteration[],
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome[]> {
    check({ group, offsets, options }, text(), listOf(ShareOffsets.offsetAlteration), callOptions);
    const asked = ShareOffsets.alterShareGroupOffsets(this.#cluster, group, offsets, options);
    return await unlessRefused(group, asked, "GROUP_ID_NOT_FOUND");
  }

  /**
   * Deletes the offsets of a share group in topics (KIP-932); returns one outcome for each topic.
   * Throws `NON_EMPTY_GROUP` if the group has members: stop them first.
   */
  async deleteShareGroupOffsets(
    group: string,
    topics: readonly string[],
    options: CallOptions = {},
  ): Promise<readonly Outcome[]> {
    check({ group, topics, options }, text(), listOf(text()), callOptions);
    return await unlessRefused(
      group,
      ShareOffsets.deleteShareGroupOffsets(this.#cluster, group, topics, options),
    );
  }

  /** Returns the lag of a group of any type, with the member that reads each partition. */
  async groupLag(group: GroupInfo.GroupSelector, options: GroupLagOptions = {}): Promise<GroupLag> {
    check({ group, options }, GroupInfo.groupSelector, groupLagOptions);
    return only(await groupLagOf(this.#cluster, [group], options));
  }

  /**
   * Measures the lag of several groups in batched requests; returns one outcome for each. With
   * `withMembers: false`, share groups need their `type`, which a listing has.
   */
  async groupLagOf(
    groups: readonly GroupInfo.GroupSelector[],
    options: GroupLagOptions = {},
  ): Promise<readonly Outcome<GroupLag>[]> {
    check({ groups, options }, listOf(GroupInfo.groupSelector), groupLagOptions);
    return await groupLagOf(this.#cluster, groups, options);
  }

  /** Lists the records that a group retries, and its dead letters by cause. Reads the whole dead letter topic. */
  deadLetters(options: Letters.DeadLettersOptions): Promise<Letters.DeadLetterList> {
    return Letters.listDeadLetters(this.#cluster, options);
  }

  /** Queues dead letters to run again in the group that failed, and in no other. You can repeat a call that failed. */
  rerunDeadLetters(group: string, options: RerunOptions): Promise<RerunResult> {
    return actOnDeadLetters(this.#cluster, { action: "rerun", group }, options);
  }

  /** Takes dead letters off a group's list for good. Queued letters still run. You can repeat a call that failed. */
  discardDeadLetters(group: string, options: RerunOptions): Promise<RerunResult> {
    return actOnDeadLetters(this.#cluster, { action: "discard", group }, options);
  }

  /** Lists the names of the stream programs whose manifest this user may read, including stopped programs. */
  async listStreamPrograms(options: CallOptions = {}): Promise<readonly string[]> {
    check({ options }, callOptions);
    return (await findPrograms(this.#cluster, options)).programs.map(({ name }) => name);
  }

  /** Returns the topology, instances and metrics of a stream program. Throws `GROUP_ID_NOT_FOUND` if there is no such program. */
  async describeStreamProgram(name: string, options: CallOptions = {}): Promise<StreamProgram> {
    check({ name, options }, text(), callOptions);
    return await describeStreamProgram(this.#cluster, name, options);
  }

  // Transactions

  /** Lists the transactional ids of all coordinators, sorted by id (KIP-664). */
  async listTransactions(
    options: Transactions.ListTransactionsOptions = {},
  ): Promise<readonly Transactions.TransactionListing[]> {
    check({ options }, Transactions.listTransactionsOptions);
    return await Transactions.listTransactions(this.#cluster, options);
  }

  /** Describes transactional ids (KIP-664); returns one outcome for each. */
  async describeTransactions(
    transactionalIds: readonly string[],
    options: CallOptions = {},
  ): Promise<readonly Outcome<Transactions.TransactionDescription>[]> {
    check({ transactionalIds, options }, listOf(text()), callOptions);
    return await Transactions.describeTransactions(this.#cluster, transactionalIds, options);
  }

  /** Describes the producers that the leaders of partitions remember (KIP-664); returns one outcome for each partition. */
  async describeProducers(
    partitions: readonly TopicPartition[],
    options: Transactions.DescribeProducersOptions = {},
  ): Promise<readonly PartitionOutcome<readonly Transactions.ProducerState[]>[]> {
    check({ partitions, options }, topicPartitions, Transactions.describeProducersOptions);
    return await Transactions.describeProducers(this.#cluster, partitions, options);
  }

  /**
   * Aborts a transaction in one partition whose coordinator has forgotten it (KIP-664), so that `read_committed`
   * consumers can continue. For a running transaction use {@link fenceProducers}.
   */
  async abortTransaction(
    spec: Transactions.AbortTransactionSpec,
    options: CallOptions = {},
  ): Promise<void> {
    check({ spec, options }, Transactions.abortTransactionSpec, callOptions);
    return await Transactions.abortTransaction(this.#cluster, spec, options);
  }

  /**
   * Fences the producers with these transactional ids (KIP-588): aborts their transactions, and refuses their later
   * records. Returns one outcome for each.
   */
  async fenceProducers(
    transactionalIds: readonly string[],
    options: CallOptions = {},
  ): Promise<readonly Outcome<Transactions.FencedProducer>[]> {
    check({ transactionalIds, options }, listOf(text()), callOptions);
    return await Transactions.fenceProducers(this.#cluster, transactionalIds, options);
  }

  /** Aborts the transaction of a transactional id and fences its producer, even in a prepared two-phase commit (KIP-939). */
  async forceTerminateTransaction(
    transactionalId: string,
    options: CallOptions = {},
  ): Promise<Transactions.FencedProducer> {
    check({ transactionalId, options }, text(), callOptions);
    return only(await Transactions.fenceProducers(this.#cluster, [transactionalId], options));
  }

  // Replicas

  /**
   * Elects leaders (KIP-460); returns one outcome for each partition. `null` means all partitions;
   * the result then lacks those that needed no election.
   */
  async electLeaders(
    type: Moves.ElectionType,
    partitions: readonly TopicPartition[] | null,
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome<Moves.ElectedLeader>[]> {
    check(
      { type, partitions, options },
      Moves.electionType,
      nullable(topicPartitions),
      callOptions,
    );
    return await Moves.electLeaders(this.#cluster, type, partitions, options);
  }

  /**
   * Moves replicas to other brokers, or cancels such a move (KIP-455); returns one outcome for each partition.
   * Does not wait for the moves to finish.
   */
  async alterPartitionReassignments(
    reassignments: readonly Moves.Reassignment[],
    options: Moves.ReassignOptions = {},
  ): Promise<readonly PartitionOutcome[]> {
    check({ reassignments, options }, listOf(Moves.reassignment), Moves.reassignOptions);
    return await Moves.alterPartitionReassignments(this.#cluster, reassignments, options);
  }

  /** Lists the reassignments in progress, of all partitions or of the given ones (KIP-455). */
  async listPartitionReassignments(
    partitions: readonly TopicPartition[] | null = null,
    options: CallOptions = {},
  ): Promise<readonly Moves.OngoingReassignment[]> {
    check({ partitions, options }, nullable(topicPartitions), callOptions);
    return await Moves.listPartitionReassignments(this.#cluster, partitions, options);
  }

  /**
   * Describes the log directories of brokers (by default of all brokers) with their volumes and replicas (KIP-113,
   * KIP-827); returns one outcome for each broker.
   */
  async describeLogDirs(
    brokers: readonly number[] | null = null,
    options: LogDirs.DescribeLogDirsOptions = {},
  ): Promise<readonly Outcome<LogDirs.BrokerLogDirs>[]> {
    check({ brokers, options }, nullable(listOf(whole())), LogDirs.describeLogDirsOptions);
    return await LogDirs.describeLogDirs(this.#cluster, brokers, options);
  }

  /** Returns the sizes of the replicas on all brokers. Replicas that are being moved count twice. */
  async replicaSizes(
    options: LogDirs.DescribeLogDirsOptions = {},
  ): Promise<readonly LogDirs.ReplicaSize[]> {
    check({ options }, LogDirs.describeLogDirsOptions);
    return await LogDirs.replicaSizes(this.#cluster, options);
  }

  /** Finds the directories of replicas (KIP-113); returns one outcome for each. */
  async describeReplicaLogDirs(
    replicas: readonly LogDirs.Replica[],
    options: CallOptions = {},
  ): Promise<readonly LogDirs.ReplicaOutcome<LogDirs.ReplicaLogDirs>[]> {
    check({ replicas, options }, listOf(LogDirs.replica), callOptions);
    return await LogDirs.describeReplicaLogDirs(this.#cluster, replicas, options);
  }

  /** Moves replicas to other directories of their brokers (KIP-113); returns one outcome for each. */
  async alterReplicaLogDirs(
    moves: readonly LogDirs.ReplicaMove[],
    options: CallOptions = {},
  ): Promise<readonly LogDirs.ReplicaOutcome[]> {
    check({ moves, options }, listOf(LogDirs.replicaMove), callOptions);
    return await LogDirs.alterReplicaLogDirs(this.#cluster, moves, options);
  }

  // The cluster

  /** Describes the cluster: brokers, controllers and features. */
  async describeCluster(
    options: Brokers.DescribeClusterOptions = {},
  ): Promise<Brokers.ClusterDescription> {
    check({ options }, Brokers.describeClusterOptions);
    return await Brokers.describeCluster(this.#cluster, options);
  }

  /** Returns the features of the cluster, such as `metadata.version`, and their levels (KIP-584). */
  async describeFeatures(options: CallOptions = {}): Promise<Features.Features> {
    check({ options }, callOptions);
    return await Features.describeFeatures(this.#cluster, options);
  }

  /**
   * Changes the levels of features, all or none of them; returns one outcome for each. Newer
   * brokers report a single result for all features.
   */
  async updateFeatures(
    updates: readonly Features.FeatureUpdate[],
    options: Topics.ValidateOption = {},
  ): Promise<readonly Outcome[]> {
    check({ updates, options }, listOf(Features.featureUpdate), Topics.validateOptions);
    return await Features.updateFeatures(this.#cluster, updates, options);
  }

  /** Describes the quorum of controllers: its leader, voters and observers, and how far they are behind (KIP-836). */
  async describeMetadataQuorum(options: CallOptions = {}): Promise<Quorum.QuorumDescription> {
    check({ options }, callOptions);
    return await Quorum.describeMetadataQuorum(this.#cluster, options);
  }

  /**
   * Makes a controller that follows the metadata log a voter (KIP-853). Throws `DUPLICATE_VOTER`, and
   * `UNSUPPORTED_VERSION` for quorums with static voters.
   */
  async addRaftVoter(voter: Quorum.NewVoter, options: Quorum.VoterOptions = {}): Promise<void> {
    check({ voter, options }, Quorum.newVoter, Quorum.voterOptions);
    return await Quorum.addRaftVoter(this.#cluster, voter, options);
  }

  /** Removes a controller from the voters (KIP-853). Throws `VOTER_NOT_FOUND`. */
  async removeRaftVoter(voter: Quorum.VoterKey, options: Quorum.VoterOptions = {}): Promise<void> {
    check({ voter, options }, Quorum.voterKey, Quorum.voterOptions);
    return await Quorum.removeRaftVoter(this.#cluster, voter, options);
  }

  /** Removes the registration of a broker that will not come back. Throws `BROKER_ID_NOT_REGISTERED`. */
  async unregisterBroker(brokerId: number, options: CallOptions = {}): Promise<void> {
    check({ brokerId, options }, whole(), callOptions);
    return await Brokers.unregisterBroker(this.#cluster, brokerId, options);
  }

  /** Removes the registration of a controller that will not come back. */
  async unregisterController(controllerId: number, options: CallOptions = {}): Promise<void> {
    check({ controllerId, options }, whole(), callOptions);
    return await Brokers.unregisterController(this.#cluster, controllerId, options);
  }

  /**
   * Returns the id of this client in the metrics that brokers collect (KIP-714). A client without one gets a new
   * id. Throws `UNSUPPORTED_API` if no broker collects metrics.
   */
  async clientInstanceId(options: CallOptions = {}): Promise<string> {
    check({ options }, callOptions);
    return await clientInstanceId(this.#cluster, options);
  }

  // Security

  /** Lists the ACLs that match a filter, or all ACLs without a filter. Throws `SECURITY_DISABLED` without an authorizer. */
  async describeAcls(
    filter: Acls.AclFilter = {},
    options: CallOptions = {},
  ): Promise<readonly Acls.AclBinding[]> {
    check({ filter, options }, Acls.aclFilter, callOptions);
    return await Acls.describeAcls(this.#cluster, filter, options);
  }

  /** Creates ACLs; returns one outcome for each. Creating an existing ACL succeeds. */
  async createAcls(
    acls: readonly Acls.NewAcl[],
    options: CallOptions = {},
  ): Promise<readonly Outcome[]> {
    check({ acls, options }, listAsIn("createAcls([{ … }])", Acls.newAcl), callOptions);
    return await Acls.createAcls(this.#cluster, acls, options);
  }

  /** Deletes the ACLs that match filters; returns one outcome for each filter, with the result for each ACL. */
  async deleteAcls(
    filters: readonly Acls.AclFilter[],
    options: CallOptions = {},
  ): Promise<readonly Outcome<readonly Outcome<Acls.AclBinding>[]>[]> {
    check({ filters, options }, listOf(Acls.aclFilter), callOptions);
    return await Acls.deleteAcls(this.#cluster, filters, options);
  }

  /** Describes the SCRAM credentials of users (KIP-554), by default of all users; returns one outcome for each. */
  async describeUserScramCredentials(
    users: readonly string[] | null = null,
    options: CallOptions = {},
  ): Promise<readonly Outcome<readonly Scram.ScramCredential[]>[]> {
    check({ users, options }, nullable(listOf(text())), callOptions);
    return await Scram.describeUserScramCredentials(this.#cluster, users, options);
  }

  /**
   * Sets and deletes SCRAM credentials (KIP-554); returns one outcome for each. Passwords are salted
   * and hashed in this process, which does not send them.
   */
  async alterUserScramCredentials(
    alterations: readonly Scram.ScramAlteration[],
    options: CallOptions = {},
  ): Promise<readonly Outcome[]> {
    check({ alterations, options }, listOf(Scram.scramAlteration), callOptions);
    return await Scram.alterUserScramCredentials(this.#cluster, alterations, options);
  }

  /**
   * Creates a token with which another client can act as its owner (KIP-48). Throws `DELEGATION_TOKEN_AUTH_DISABLED`,
   * or `DELEGATION_TOKEN_REQUEST_NOT_ALLOWED` on a connection that is not authenticated, or is authenticated by a
   * token.
   */
  async createDelegationToken(
    options: Tokens.CreateDelegationTokenOptions = {},
  ): Promise<Tokens.DelegationToken> {
    check({ options }, Tokens.createDelegationTokenOptions);
    return await Tokens.createDelegationToken(this.#cluster, options);
  }

  /** Extends the lifetime of a token. Returns its expiry time in milliseconds since 1970. */
  async renewDelegationToken(
    hmac: Buffer,
    options: Tokens.RenewDelegationTokenOptions = {},
  ): Promise<number> {
    check({ hmac, options }, Tokens.hmac, Tokens.renewDelegationTokenOptions);
    return await Tokens.renewDelegationToken(this.#cluster, hmac, options);
  }

  /** Expires a token, by default at once. Returns its expiry time in milliseconds since 1970. */
  async expireDelegationToken(
    hmac: Buffer,
    options: Tokens.ExpireDelegationTokenOptions = {},
  ): Promise<number> {
    check({ hmac, options }, Tokens.hmac, Tokens.expireDelegationTokenOptions);
    return await Tokens.expireDelegationToken(this.#cluster, hmac, options);
  }

  /** Lists the delegation tokens that this client may see. */
  async describeDelegationTokens(
    options: Tokens.DescribeDelegationTokensOptions = {},
  ): Promise<readonly Tokens.DelegationToken[]> {
    check({ options }, Tokens.describeDelegationTokensOptions);
    return await Tokens.describeDelegationTokens(this.#cluster, options);
  }

  /** Lists the quotas that match a filter, or all quotas without a filter (KIP-546). */
  async describeClientQuotas(
    filter: Quotas.QuotaFilter = {},
    options: Quotas.DescribeClientQuotasOptions = {},
  ): Promise<readonly Quotas.ClientQuotas[]> {
    check({ filter, options }, Quotas.quotaFilter, Quotas.describeClientQuotasOptions);
    return await Quotas.describeClientQuotas(this.#cluster, filter, options);
  }

  /** Sets and deletes quotas (KIP-546); returns one outcome for each entity. */
  async alterClientQuotas(
    alterations: readonly Quotas.QuotaAlteration[],
    options: Topics.ValidateOption = {},
  ): Promise<readonly Outcome[]> {
    check({ alterations, options }, listOf(Quotas.quotaAlteration), Topics.validateOptions);
    return await Quotas.alterClientQuotas(this.#cluster, alterations, options);
  }

  /** Does nothing: the connections belong to the client. */
  async close(): Promise<void> {}

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function isList(topics: AnyTopic | readonly AnyTopic[]): topics is readonly AnyTopic[] {
  return Array.isArray(topics);
}

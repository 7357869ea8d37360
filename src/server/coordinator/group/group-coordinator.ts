import type { MetadataDelta } from "../../metadata/delta.ts";
import { GROUP_VERSION, SHARE_VERSION, STREAMS_VERSION } from "../../metadata/features.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import type { Random } from "../../../common/platform/random.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type {
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponseInput,
} from "../../../common/protocol/messages/alter-share-group-offsets.ts";
import type {
  DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsResponseInput,
} from "../../../common/protocol/messages/delete-share-group-offsets.ts";
import type {
  ConsumerGroupDescribeRequest,
  ConsumerGroupDescribeResponseInput,
} from "../../../common/protocol/messages/consumer-group-describe.ts";
import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponseInput,
} from "../../../common/protocol/messages/consumer-group-heartbeat.ts";
import type {
  DeleteGroupsRequest,
  DeleteGroupsResponseInput,
} from "../../../common/protocol/messages/delete-groups.ts";
import type {
  DescribeGroupsRequest,
  DescribeGroupsResponseInput,
} from "../../../common/protocol/messages/describe-groups.ts";
import type {
  HeartbeatRequest,
  HeartbeatResponseInput,
} from "../../../common/protocol/messages/heartbeat.ts";
import type {
  JoinGroupRequest,
  JoinGroupResponseInput,
} from "../../../common/protocol/messages/join-group.ts";
import type {
  LeaveGroupRequest,
  LeaveGroupResponseInput,
} from "../../../common/protocol/messages/leave-group.ts";
import type {
  ListGroupsRequest,
  ListGroupsResponseInput,
} from "../../../common/protocol/messages/list-groups.ts";
import type {
  OffsetCommitRequest,
  OffsetCommitResponseInput,
} from "../../../common/protocol/messages/offset-commit.ts";
import type {
  OffsetDeleteRequest,
  OffsetDeleteResponseInput,
} from "../../../common/protocol/messages/offset-delete.ts";
import type {
  OffsetFetchRequest,
  OffsetFetchResponseInput,
} from "../../../common/protocol/messages/offset-fetch.ts";
import type {
  ShareGroupDescribeRequest,
  ShareGroupDescribeResponseInput,
} from "../../../common/protocol/messages/share-group-describe.ts";
import type {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponseInput,
} from "../../../common/protocol/messages/share-group-heartbeat.ts";
import type {
  StreamsGroupDescribeRequest,
  StreamsGroupDescribeResponseInput,
} from "../../../common/protocol/messages/streams-group-describe.ts";
import type { StreamsGroupHeartbeatRequest } from "../../../common/protocol/messages/streams-group-heartbeat.ts";
import type {
  StreamsGroupTopologyDescriptionUpdateRequest,
  StreamsGroupTopologyDescriptionUpdateResponseInput,
} from "../../../common/protocol/messages/streams-group-topology-description-update.ts";
import type {
  SyncGroupRequest,
  SyncGroupResponseInput,
} from "../../../common/protocol/messages/sync-group.ts";
import type {
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponseInput,
} from "../../../common/protocol/messages/txn-offset-commit.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import {
  describeConsumerGroup,
  undescribedEpochGroup,
} from "./consumer/consumer-group-describe.ts";
import {
  decideConsumerGroupHeartbeat,
  failedHeartbeat,
} from "./consumer/consumer-group-heartbeat.ts";
import { checkHeartbeat } from "./consumer/heartbeat-request.ts";
import { TopicPatterns } from "./consumer/topic-patterns.ts";
import { failedJoin, failedSync } from "./classic/classic-rebalance.ts";
import { ENDLESS_LEASE, type CoordinatorLease } from "./coordinator-lease.ts";
import { decideDeleteGroups, type DeletedGroup } from "./delete-groups.ts";
import { describeGroup, undescribedGroup, type DescribedGroup } from "./describe-groups.ts";
import { MemberConnections, type MemberName } from "./member-connections.ts";
import { decideDisconnected } from "./remove-member.ts";
import { membersWaitedFor } from "./members-waited-for.ts";
import { groupLifecycle } from "./group-lifecycle.ts";
import { GroupMachine, type GroupInputs, type ShareStateWriter } from "./group-machine.ts";
import type { GroupRecord } from "./group-records.ts";
import { decideHeartbeat } from "./classic/heartbeat.ts";
import { decideJoinGroup } from "./classic/join-group.ts";
import { decideLeaveGroup } from "./classic/leave-group.ts";
import { groupFilters, listGroups, type ListedGroup } from "./list-groups.ts";
import { describeShareGroup } from "./share/share-group-describe.ts";
import {
  checkShareHeartbeat,
  decideShareGroupHeartbeat,
  failedShareHeartbeat,
} from "./share/share-group-heartbeat.ts";
import { alterShareOffsets, deleteShareOffsets, deleteShareState } from "./share/share-offsets.ts";
import type { StatePartitions } from "./share/share-group-records.ts";
import { checkStreamsHeartbeat } from "./streams/check-heartbeat.ts";
import { describeStreamsGroup, undescribedStreamsGroup } from "./streams/streams-group-describe.ts";
import {
  decideStreamsGroupHeartbeat,
  failedStreamsHeartbeat,
  type StreamsHeartbeatReply,
} from "./streams/streams-group-heartbeat.ts";
import { checkDescriptionUpdate, updateDescription } from "./streams/topology-description.ts";
import { decideSyncGroup } from "./classic/sync-group.ts";
import type { GroupCoordinatorSettings } from "./group-coordinator-settings.ts";
import type { GroupRequestContext, GroupRuntime, Respond } from "./group-request.ts";
import { newUuid } from "../../../common/platform/uuid-v4.ts";
import type { CoordinatorLog } from "../runtime/coordinator-log.ts";
import type { EndTransactionOperation, WriteOperation } from "../runtime/coordinator-machine.ts";
import {
  commitOffsets,
  commitTransactionalOffsets,
  deleteOffsets,
  fetchOffsets,
} from "./offsets/offset-requests.ts";
import { Reply } from "../runtime/reply.ts";
import { CoordinatorRuntime, type CoordinatorLoads } from "../runtime/coordinator-runtime.ts";

export interface GroupCoordinatorOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The partitions of `__consumer_offsets`. */
  readonly log: CoordinatorLog;
  /** Default: an endless one. */
  readonly lease?: CoordinatorLease;
  readonly settings: GroupCoordinatorSettings;
  readonly shareState: ShareStateWriter;
  /** Removes a member soon after its connections close, instead of when its session ends. */
  readonly removesDisconnected?: boolean | undefined;
}

/** The first version in which SyncGroup names the expected protocol (KIP-559). */
const SYNC_PROTOCOL_VERSION = 5;
/** Earlier versions have an empty protocol name instead of null. */
const NULL_PROTOCOL_NAME_VERSION = 7;
/** The first version in which LeaveGroup names several members, each with its own error. */
const LEAVE_SEVERAL_VERSION = 3;
/** The first version that has a rebalance timeout. */
const REBALANCE_TIMEOUT_VERSION = 1;

/**
 * The group coordinator of a broker: serves decoded requests about groups and offsets. Requests of one
 * group run in the order of their arrival.
 */
export class GroupCoordinator {
  readonly #settings: GroupCoordinatorSettings;
  readonly #runtime: GroupRuntime;
  readonly #patterns: TopicPatterns;
  readonly #shareState: ShareStateWriter;
  readonly #lease: CoordinatorLease;
  readonly #connections: MemberConnections | undefined;

  constructor(options: GroupCoordinatorOptions) {
    const { clock, random, logger, log, settings, shareState, lease = ENDLESS_LEASE } = options;
    this.#lease = lease;
    this.#shareState = shareState;
    this.#settings = settings;
    this.#patterns = new TopicPatterns(clock);
    const inputs: GroupInputs = {
      nowMs: () => clock.nowMs(),
      newUuid: () => newUuid(random),
      settings: settings.groups,
      logger,
      lease,
      shareState,
    };
    this.#runtime = new CoordinatorRuntime<GroupMachine, GroupRecord>({
      clock,
      log,
      logger,
      settings: settings.shards,
      createMachine: (context) => new GroupMachine(context, inputs, groupLifecycle),
    });
    if (options.removesDisconnected === true) {
      this.#connections = new MemberConnections(clock, (member) =>
        this.#removeDisconnected(member),
      );
    }
  }

  get loads(): CoordinatorLoads {
    return this.#runtime;
  }

  /** If the write fails, the member is removed when its session ends. */
  #removeDisconnected(member: MemberName): void {
    const partition = this.partitionFor(member.groupId);
    if (partition === undefined) return;
    this.#runtime.write(partition, {
      decide: (machine) => decideDisconnected(machine, member),
      succeed: () => undefined,
      fail: () => undefined,
    });
  }

  /**
   * Starts to serve. `partitionCount` is that of `__consumer_offsets`, or the one that it will be created
   * with. Later calls change nothing, because the count decides which partition a group belongs to.
   */
  start(partitionCount: number): void {
    this.#runtime.start(partitionCount);
  }

  /** Closes all shards. Waiting requests are answered NOT_COORDINATOR. */
  close(): void {
    this.#runtime.close();
    this.#connections?.forgetGroups(() => true);
  }

  /** The partition of `__consumer_offsets` that a group belongs to; `undefined` before {@link start}. */
  partitionFor(groupId: string): number | undefined {
    return this.#runtime.partitionFor(groupId);
  }

  /** This broker became the leader of a partition of `__consumer_offsets`, and loads it. */
  onElected(partition: number, leaderEpoch: number): void {
    this.#runtime.onElected(partition, leaderEpoch);
  }

  /**
   * This broker no longer leads the partition. `leaderEpoch` is that of the new leader; `undefined` when
   * the partition was deleted.
   */
  onResigned(partition: number, leaderEpoch: number | undefined): void {
    this.#runtime.onResigned(partition, leaderEpoch);
    this.#connections?.forgetGroups((groupId) => this.partitionFor(groupId) === partition);
  }

  /** The metadata of the cluster changed. Called in order, after the leadership changes of `delta`. */
  onMetadata(image: MetadataImage, delta: MetadataDelta): void {
    this.#patterns.onMetadata(image, delta);
    this.#runtime.onMetadata(image, delta);
  }

  /** Why requests about a group cannot be served here now, or NONE. */
  availability(groupId: string): ErrorCode {
    const partition = this.partitionFor(groupId);
    return partition === undefined
      ? ErrorCode.COORDINATOR_NOT_AVAILABLE
      : this.#runtime.availability(partition);
  }

  /** ConsumerGroupHeartbeat. A new regular expression is looked up first, which can take several turns. */
  consumerGroupHeartbeat(
    context: GroupRequestContext,
    request: ConsumerGroupHeartbeatRequest,
    respond: Respond<ConsumerGroupHeartbeatResponseInput>,
  ): void {
    const { groupId } = request;
    const { consumer } = this.#settings.groups;
    const fail = (errorCode: ErrorCode, message: string | null = null): void =>
      respond(failedHeartbeat(errorCode, message));
    const partition = this.partitionFor(groupId);
    if (!this.#servesConsumerGroups) {
      fail(ErrorCode.UNSUPPORTED_VERSION);
      return;
    }
    const refusal = checkHeartbeat(request, context.apiVersion, consumer.assignors);
    if (refusal !== undefined) {
      fail(refusal.errorCode, refusal.errorMessage);
      return;
    }
    if (partition === undefined) {
      fail(ErrorCode.COORDINATOR_NOT_AVAILABLE);
      return;
    }
    const noteResponse = this.#connections?.watch(context, request);
    this.#patterns.resolve(this.#patternsOf(partition, request), (topics) => {
      if ("errorCode" in topics) {
        fail(topics.errorCode, topics.errorMessage);
        return;
      }
      this.#writeHeartbeat(partition, {
        decide: (machine) => decideConsumerGroupHeartbeat(machine, context, request, topics),
        succeed: (response) => {
          noteResponse?.(response);
          respond(response);
        },
        fail: (error) => fail(error),
      });
    });
  }

  /**
   * Without a valid lease the response is NOT_COORDINATOR. The heartbeat still extends the session of the member,
   * because the lease may be renewed.
   */
  #writeHeartbeat<T>(
    partition: number,
    { decide, succeed, fail }: WriteOperation<GroupMachine, GroupRecord, T>,
  ): void {
    const isValid = (): boolean => this.#lease.isValid(partition);
    this.#runtime.write(partition, {
      decide,
      succeed: (reply) => (isValid() ? succeed(reply) : fail(ErrorCode.NOT_COORDINATOR)),
      fail: (error) => fail(isValid() ? error : ErrorCode.NOT_COORDINATOR),
    });
  }

  /** Whether the cluster and this broker have the consumer protocol. */
  get #servesConsumerGroups(): boolean {
    return (
      this.#settings.groups.consumer.isEnabled &&
      this.#runtime.image.featureLevel(GROUP_VERSION) > 0
    );
  }

  /** The regular expressions of a group and of a request to it. */
  #patternsOf(partition: number, request: ConsumerGroupHeartbeatRequest): string[] {
    const machine = this.#runtime.read(partition);
    const group =
      machine instanceof GroupMachine ? machine.consumerGroup(request.groupId) : undefined;
    const patterns = new Set([...(group?.regexes() ?? [])].map(([source]) => source));
    const { subscribedTopicRegex } = request;
    if (subscribedTopicRegex !== null && subscribedTopicRegex !== "") {
      patterns.add(subscribedTopicRegex);
    }
    return [...patterns];
  }

  joinGroup(
    context: GroupRequestContext,
    request: JoinGroupRequest,
    respond: Respond<JoinGroupResponseInput>,
  ): void {
    const { apiVersion } = context;
    const noteResponse = this.#connections?.watch(context, request);
    const reply = new Reply<JoinGroupResponseInput>((response) => {
      noteResponse?.(response);
      respond(
        apiVersion < NULL_PROTOCOL_NAME_VERSION && response.protocolName === null
          ? { ...response, protocolName: "" }
          : response,
      );
    });
    const { groupId, memberId, sessionTimeoutMs } = request;
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = this.#settings.groups;
    const partition = this.partitionFor(groupId);
    if (partition === undefined) {
      reply.give(failedJoin(ErrorCode.COORDINATOR_NOT_AVAILABLE, memberId));
    } else if (groupId === "") {
      reply.give(failedJoin(ErrorCode.INVALID_GROUP_ID, memberId));
    } else if (sessionTimeoutMs < minSessionTimeoutMs || sessionTimeoutMs > maxSessionTimeoutMs) {
      reply.give(failedJoin(ErrorCode.INVALID_SESSION_TIMEOUT, memberId));
    } else {
      const join =
        apiVersion < REBALANCE_TIMEOUT_VERSION
          ? { ...request, rebalanceTimeoutMs: sessionTimeoutMs }
          : request;
      this.#runtime.write(partition, {
        decide: (machine) => decideJoinGroup(machine, context, join, reply),
        succeed: () => undefined,
        fail: (error) => reply.give(failedJoin(error, "")),
      });
    }
  }

  syncGroup(
    context: GroupRequestContext,
    request: SyncGroupRequest,
    respond: Respond<SyncGroupResponseInput>,
  ): void {
    this.#connections?.watch(context, request);
    const reply = new Reply<SyncGroupResponseInput>(respond);
    const saysProtocol = request.protocolType !== null && request.protocolName !== null;
    const partition = this.partitionFor(request.groupId);
    if (context.apiVersion >= SYNC_PROTOCOL_VERSION && !saysProtocol) {
      reply.give(failedSync(ErrorCode.INCONSISTENT_GROUP_PROTOCOL));
    } else if (partition === undefined) {
      reply.give(failedSync(ErrorCode.COORDINATOR_NOT_AVAILABLE));
    } else if (request.groupId === "") {
      reply.give(failedSync(ErrorCode.INVALID_GROUP_ID));
    } else {
      this.#runtime.write(partition, {
        decide: (machine) => decideSyncGroup(machine, request, reply),
        succeed: () => undefined,
        fail: (error) => reply.give(failedSync(error)),
      });
    }
  }

  heartbeat(
    context: GroupRequestContext,
    request: HeartbeatRequest,
    respond: Respond<HeartbeatResponseInput>,
  ): void {
    this.#connections?.watch(context, request);
    const partition = this.partitionFor(request.groupId);
    if (partition === undefined) {
      respond({ errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE });
    } else if (request.groupId === "") {
      respond({ errorCode: ErrorCode.INVALID_GROUP_ID });
    } else {
      this.#writeHeartbeat(partition, {
        decide: (machine) => decideHeartbeat(machine, request),
        succeed: (errorCode) => respond({ errorCode }),
        // Sessions start after loading, so the member has nothing to do.
        fail: (error) =>
          respond({
            errorCode: error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? ErrorCode.NONE : error,
          }),
      });
    }
  }

  leaveGroup(
    context: GroupRequestContext,
    request: LeaveGroupRequest,
    respond: Respond<LeaveGroupResponseInput>,
  ): void {
    const { groupId } = request;
    const partition = this.partitionFor(groupId);
    const fail = (errorCode: ErrorCode): void => respond({ errorCode, members: [] });
    if (partition === undefined) {
      fail(ErrorCode.COORDINATOR_NOT_AVAILABLE);
      return;
    }
    if (groupId === "") {
      fail(ErrorCode.INVALID_GROUP_ID);
      return;
    }
    const severalMembers = context.apiVersion >= LEAVE_SEVERAL_VERSION;
    const members = severalMembers
      ? request.members
      : [{ memberId: request.memberId, groupInstanceId: null }];
    this.#runtime.write(partition, {
      decide: (machine) => decideLeaveGroup(machine, groupId, members),
      succeed: (left) =>
        severalMembers
          ? respond({ errorCode: ErrorCode.NONE, members: left })
          : fail(left[0]?.errorCode ?? ErrorCode.NONE),
      fail,
    });
  }

  offsetCommit(
    context: GroupRequestContext,
    request: OffsetCommitRequest,
    respond: Respond<OffsetCommitResponseInput>,
  ): void {
    commitOffsets(this.#runtime, context, request, respond);
  }

  txnOffsetCommit(
    context: GroupRequestContext,
    request: TxnOffsetCommitRequest,
    respond: Respond<TxnOffsetCommitResponseInput>,
  ): void {
    commitTransactionalOffsets(this.#runtime, context, request, respond);
  }

  /** Ends a transaction on a partition of `__consumer_offsets`: its offsets take effect, or are dropped. */
  endTransaction(partition: number, end: EndTransactionOperation): void {
    this.#runtime.endTransaction(partition, end);
  }

  offsetFetch(
    context: GroupRequestContext,
    request: OffsetFetchRequest,
    respond: Respond<OffsetFetchResponseInput>,
  ): void {
    fetchOffsets(this.#runtime, context, request, respond);
  }

  offsetDelete(
    _context: GroupRequestContext,
    request: OffsetDeleteRequest,
    respond: Respond<OffsetDeleteResponseInput>,
  ): void {
    deleteOffsets(this.#runtime, request, respond);
  }

  describeGroups(
    context: GroupRequestContext,
    request: DescribeGroupsRequest,
  ): DescribeGroupsResponseInput {
    return {
      groups: request.groups.map((groupId) => this.#describe(groupId, context.apiVersion)),
    };
  }

  consumerGroupDescribe(request: ConsumerGroupDescribeRequest): ConsumerGroupDescribeResponseInput {
    return {
      groups: request.groupIds.map((groupId) => {
        if (!this.#servesConsumerGroups) {
          return undescribedEpochGroup(groupId, ErrorCode.UNSUPPORTED_VERSION);
        }
        if (groupId === "") return undescribedEpochGroup(groupId, ErrorCode.INVALID_GROUP_ID);
        const machine = this.#machineOf(groupId);
        return machine instanceof GroupMachine
          ? describeConsumerGroup(machine, groupId)
          : undescribedEpochGroup(groupId, machine);
      }),
    };
  }

  shareGroupHeartbeat(
    context: GroupRequestContext,
    request: ShareGroupHeartbeatRequest,
    respond: Respond<ShareGroupHeartbeatResponseInput>,
  ): void {
    const fail = (errorCode: ErrorCode, message: string | null = null): void =>
      respond(failedShareHeartbeat(errorCode, message));
    const refusal = checkShareHeartbeat(request);
    const partition = this.partitionFor(request.groupId);
    if (!this.#servesShareGroups) fail(ErrorCode.UNSUPPORTED_VERSION);
    else if (refusal !== undefined) fail(refusal.errorCode, refusal.errorMessage);
    else if (partition === undefined) fail(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    else {
      const noteResponse = this.#connections?.watch(context, request);
      this.#writeHeartbeat(partition, {
        decide: (machine) => decideShareGroupHeartbeat(machine, context, request),
        succeed: (response) => {
          noteResponse?.(response);
          respond(response);
        },
        fail: (error) => fail(error),
      });
    }
  }

  async alterShareGroupOffsets(
    request: AlterShareGroupOffsetsRequest,
  ): Promise<AlterShareGroupOffsetsResponseInput> {
    return this.#servesShareGroups
      ? alterShareOffsets(this.#runtime, this.#shareState, request)
      : { errorCode: ErrorCode.UNSUPPORTED_VERSION, responses: [] };
  }

  async deleteShareGroupOffsets(
    request: DeleteShareGroupOffsetsRequest,
  ): Promise<DeleteShareGroupOffsetsResponseInput> {
    return this.#servesShareGroups
      ? deleteShareOffsets(this.#runtime, this.#shareState, request)
      : { errorCode: ErrorCode.UNSUPPORTED_VERSION, responses: [] };
  }

  get #servesShareGroups(): boolean {
    return this.#runtime.image.featureLevel(SHARE_VERSION) > 0;
  }

  shareGroupDescribe({ groupIds }: ShareGroupDescribeRequest): ShareGroupDescribeResponseInput {
    return {
      groups: groupIds.map((groupId) => {
        const machine = this.#machineOf(groupId);
        if (!this.#servesShareGroups) {
          return undescribedEpochGroup(groupId, ErrorCode.UNSUPPORTED_VERSION);
        }
        return machine instanceof GroupMachine
          ? describeShareGroup(machine, groupId)
          : undescribedEpochGroup(groupId, machine);
      }),
    };
  }

  /** StreamsGroupHeartbeat. The reply names the topics that the broker has to create. */
  streamsGroupHeartbeat(
    context: GroupRequestContext,
    request: StreamsGroupHeartbeatRequest,
    respond: Respond<StreamsHeartbeatReply>,
  ): void {
    const fail = (errorCode: ErrorCode, message: string | null = null): void =>
      respond(failedStreamsHeartbeat(errorCode, message));
    const refusal = checkStreamsHeartbeat(request);
    const partition = this.partitionFor(request.groupId);
    if (!this.#servesStreamsGroups) fail(ErrorCode.UNSUPPORTED_VERSION);
    else if (refusal !== undefined) fail(refusal.errorCode, refusal.errorMessage);
    else if (partition === undefined) fail(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    else {
      const noteResponse = this.#connections?.watch(context, request);
      this.#writeHeartbeat(partition, {
        decide: (machine) => decideStreamsGroupHeartbeat(machine, context, request),
        succeed: (reply) => {
          noteResponse?.(reply.response);
          respond(reply);
        },
        fail: (error) => fail(error),
      });
    }
  }

  streamsGroupTopologyDescriptionUpdate(
    request: StreamsGroupTopologyDescriptionUpdateRequest,
  ): StreamsGroupTopologyDescriptionUpdateResponseInput {
    if (!this.#servesStreamsGroups) return { errorCode: ErrorCode.UNSUPPORTED_VERSION };
    const refusal = checkDescriptionUpdate(request);
    if (refusal !== undefined) return refusal;
    const machine = this.#machineOf(request.groupId);
    if (!(machine instanceof GroupMachine)) return { errorCode: machine };
    return updateDescription(machine, request) ?? { errorCode: ErrorCode.NONE };
  }

  streamsGroupDescribe({
    groupIds,
    includeTopologyDescription,
  }: StreamsGroupDescribeRequest): StreamsGroupDescribeResponseInput {
    return {
      groups: groupIds.map((groupId) => {
        const machine = this.#machineOf(groupId);
        if (!this.#servesStreamsGroups) {
          return undescribedStreamsGroup(groupId, ErrorCode.UNSUPPORTED_VERSION);
        }
        return machine instanceof GroupMachine
          ? describeStreamsGroup(machine, groupId, includeTopologyDescription)
          : undescribedStreamsGroup(groupId, machine);
      }),
    };
  }

  /** Whether the cluster and this broker have the streams protocol. */
  get #servesStreamsGroups(): boolean {
    return (
      this.#settings.groups.streams.isEnabled &&
      this.#runtime.image.featureLevel(STREAMS_VERSION) > 0
    );
  }

  /** The partitions that a share group has state for, or why they are not known here. */
  sharedPartitions(groupId: string): StatePartitions["initializedTopics"] | ErrorCode {
    const machine = this.#machineOf(groupId);
    if (!(machine instanceof GroupMachine)) return machine;
    const group = machine.committedGroup(groupId);
    return group?.type === "share"
      ? group.committedStatePartitions.initializedTopics
      : ErrorCode.GROUP_ID_NOT_FOUND;
  }

  #machineOf(groupId: string): GroupMachine | ErrorCode {
    const partition = this.partitionFor(groupId);
    return partition === undefined
      ? ErrorCode.COORDINATOR_NOT_AVAILABLE
      : this.#runtime.read(partition);
  }

  /** The members that the rebalance of a classic group waits for, by id. */
  waitedFor(groupId: string): readonly string[] {
    const machine = this.#machineOf(groupId);
    const group = machine instanceof GroupMachine ? machine.classicGroup(groupId) : undefined;
    return group === undefined ? [] : membersWaitedFor(group);
  }

  /** The groups of all partitions that this broker leads, or an error when one is still loading. */
  listGroups(_context: GroupRequestContext, request: ListGroupsRequest): ListGroupsResponseInput {
    if (!this.#runtime.isStarted) {
      return { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, groups: [] };
    }
    const filters = groupFilters(request.statesFilter, request.typesFilter);
    const groups: ListedGroup[] = [];
    for (const partition of this.#runtime.partitions) {
      const machine = this.#runtime.read(partition);
      if (machine instanceof GroupMachine) {
        for (const group of listGroups(machine, filters)) groups.push(group);
      } else if (machine !== ErrorCode.NOT_COORDINATOR) {
        return { errorCode: machine, groups: [] };
      }
    }
    return { errorCode: ErrorCode.NONE, groups };
  }

  /** A group that is named twice has one result. */
  deleteGroups(
    _context: GroupRequestContext,
    request: DeleteGroupsRequest,
    respond: Respond<DeleteGroupsResponseInput>,
  ): void {
    const results = new Map<string, DeletedGroup>();
    const byPartition = new Map<number, string[]>();
    for (const groupId of new Set(request.groupsNames)) {
      const errorCode = ErrorCode.COORDINATOR_NOT_AVAILABLE;
      results.set(groupId, { groupId, errorCode, errorMessage: null });
      const partition = this.partitionFor(groupId);
      if (partition === undefined) continue;
      byPartition.getOrInsert(partition, []).push(groupId);
    }
    let waiting = byPartition.size;
    const done = (deleted: readonly DeletedGroup[]): void => {
      for (const result of deleted) results.set(result.groupId, result);
      waiting--;
      if (waiting === 0) respond({ throttleTimeMs: 0, results: [...results.values()] });
    };
    if (waiting === 0) respond({ throttleTimeMs: 0, results: [...results.values()] });
    for (const [partition, groupIds] of byPartition) {
      const write = (states: readonly DeletedGroup[]): void => {
        const failed = states.filter(({ errorCode }) => errorCode !== ErrorCode.NONE);
        const kept = new Set(failed.map(({ groupId }) => groupId));
        const others = groupIds.filter((groupId) => !kept.has(groupId));
        this.#runtime.write(partition, {
          decide: (machine) => decideDeleteGroups(machine, others),
          succeed: (deleted) => done([...failed, ...deleted]),
          fail: (errorCode) =>
            done(groupIds.map((groupId) => ({ groupId, errorCode, errorMessage: null }))),
        });
      };
      const deleting = groupIds.flatMap((groupId) => this.#deleteShareState(groupId) ?? []);
      if (deleting.length === 0) write([]);
      else void Promise.all(deleting).then(write);
    }
  }

  /** Deletes the state of an empty share group, which is in another topic. */
  #deleteShareState(groupId: string): Promise<DeletedGroup> | undefined {
    const machine = this.#machineOf(groupId);
    const group = machine instanceof GroupMachine ? machine.shareGroup(groupId) : undefined;
    if (group === undefined || !group.isEmpty) return undefined;
    const topics = group.state.initializedTopics;
    if (topics.length === 0) return undefined;
    const deleting = deleteShareState(this.#runtime, this.#shareState, groupId, topics);
    return deleting.then((errorCode) => ({ groupId, errorCode, errorMessage: null }));
  }

  #describe(groupId: string, apiVersion: number): DescribedGroup {
    const machine = this.#machineOf(groupId);
    return machine instanceof GroupMachine
      ? describeGroup(machine, groupId, apiVersion)
      : undescribedGroup(groupId, machine);
  }
}

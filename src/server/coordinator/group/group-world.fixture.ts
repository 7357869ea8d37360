/** A group coordinator for tests, with virtual time and a log in memory. */

import assert from "node:assert/strict";
import { ZERO_UUID, type Uuid } from "../../../common/core/uuid.ts";
import type { ClusterRecord } from "../../metadata/cluster-record.ts";
import { MetadataDelta } from "../../metadata/delta.ts";
import { GROUP_VERSION } from "../../metadata/features.ts";
import { MetadataImage } from "../../metadata/image.ts";
import type { Random } from "../../../common/platform/random.ts";
import { decodeMessage, encodeMessage } from "../../../common/protocol/codec.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { consumerGroupDescribeResponse } from "../../../common/protocol/messages/consumer-group-describe.ts";
import {
  consumerGroupHeartbeatResponse,
  type ConsumerGroupHeartbeatRequest,
} from "../../../common/protocol/messages/consumer-group-heartbeat.ts";
import { deleteGroupsResponse } from "../../../common/protocol/messages/delete-groups.ts";
import { describeGroupsResponse } from "../../../common/protocol/messages/describe-groups.ts";
import { heartbeatResponse } from "../../../common/protocol/messages/heartbeat.ts";
import {
  joinGroupResponse,
  type JoinGroupRequest,
} from "../../../common/protocol/messages/join-group.ts";
import {
  leaveGroupResponse,
  type LeaveGroupRequest,
} from "../../../common/protocol/messages/leave-group.ts";
import { listGroupsResponse } from "../../../common/protocol/messages/list-groups.ts";
import {
  offsetCommitResponse,
  type OffsetCommitRequest,
} from "../../../common/protocol/messages/offset-commit.ts";
import { offsetDeleteResponse } from "../../../common/protocol/messages/offset-delete.ts";
import {
  offsetFetchResponse,
  type OffsetFetchRequest,
} from "../../../common/protocol/messages/offset-fetch.ts";
import { syncGroupResponse } from "../../../common/protocol/messages/sync-group.ts";
import { consumerProtocolSubscription } from "../../../common/protocol/records/common/consumer-protocol-subscription.ts";
import { BatchBuilder } from "../../../common/records/build.ts";
import type { AnyMessage, InputOf, ValueOf } from "../../../common/protocol/schema.ts";
import { silentLogger } from "../../../common/logging/logger.ts";
import { defaultGroupCoordinatorSettings } from "./default-settings.fixture.ts";
import { GroupCoordinator } from "./group-coordinator.ts";
import { type GroupCoordinatorSettings } from "./group-coordinator-settings.ts";
import type { ShareStateWriter } from "./group-machine.ts";
import type { GroupRequestContext } from "./group-request.ts";
import { decodeGroupRecord, type GroupRecord } from "./group-records.ts";
import { MemoryLog } from "../runtime/memory-log.fixture.ts";
import { START_MS, TestClock } from "../runtime/test-clock.fixture.ts";

/** Every record of a log, decoded. */
export function* groupRecordsOf(log: MemoryLog): Generator<{
  partition: number;
  offset: number;
  leaderEpoch: number;
  record: GroupRecord;
}> {
  for (const { partition, batch } of log.batches()) {
    if (batch.isControl) continue;
    for (const { key, value, offset } of batch.records()) {
      const record = decodeGroupRecord(key!, value);
      if (record === undefined) continue;
      yield { partition, offset, leaderEpoch: batch.partitionLeaderEpoch, record };
    }
  }
}

/** Share coordinators that accept everything. */
export const noShareState: ShareStateWriter = {
  initialize: () => Promise.resolve(ErrorCode.NONE),
  delete: () => Promise.resolve(ErrorCode.NONE),
  summary: () => Promise.resolve({ errorCode: ErrorCode.NONE, stateEpoch: 1, startOffset: 0 }),
};

/** Random numbers from a seed. */
export class TestRandom implements Random {
  #state: number;

  constructor(seed = 1) {
    this.#state = seed >>> 0;
  }

  #next(): number {
    this.#state = (Math.imul(this.#state, 1_664_525) + 1_013_904_223) >>> 0;
    return this.#state;
  }

  bytes(size: number): Buffer {
    const bytes = Buffer.alloc(size);
    for (let i = 0; i < size; i++) bytes[i] = this.#next() >>> 24;
    return bytes;
  }

  below(bound: number): number {
    return Math.floor((this.#next() / 2 ** 32) * bound);
  }
}

/** Topics of the world: `orders` and `payments` with 4 partitions each. */
export const ORDERS = "orders";
export const PAYMENTS = "payments";
export const ORDERS_ID: Uuid = "OOOOOOOOOOOOOOOOOOOOOA";
export const PAYMENTS_ID: Uuid = "PPPPPPPPPPPPPPPPPPPPPA";
const PARTITIONS = 4;

/** The change that creates these topics in empty metadata. */
export function topicsCreated(): MetadataDelta {
  const delta = new MetadataDelta(MetadataImage.empty);
  delta.applyRecord({
    kind: "FeatureLevelRecord",
    version: 0,
    value: { name: GROUP_VERSION, featureLevel: 1 },
  });
  for (const [name, topicId] of [
    [ORDERS, ORDERS_ID],
    [PAYMENTS, PAYMENTS_ID],
  ] as const) {
    delta.applyRecord({ kind: "TopicRecord", version: 0, value: { name, topicId } });
    for (let partitionId = 0; partitionId < PARTITIONS; partitionId++) {
      delta.applyRecord(partitionRecord(topicId, partitionId));
    }
  }
  return delta;
}

export function partitionRecord(topicId: Uuid, partitionId: number): ClusterRecord {
  return {
    kind: "PartitionRecord",
    version: 0,
    value: {
      partitionId,
      topicId,
      replicas: [1],
      isr: [1],
      removingReplicas: [],
      addingReplicas: [],
      leader: 1,
      leaderRecoveryState: 0,
      leaderEpoch: 0,
      partitionEpoch: 0,
      directories: [],
      eligibleLeaderReplicas: null,
      lastKnownElr: null,
    },
  };
}

/** The response to a request, once it has come: encoded and decoded, as a client reads it. */
export class Call<M extends AnyMessage> {
  readonly #schema: M;
  readonly #version: number;
  #response: InputOf<M> | undefined;
  #count = 0;

  constructor(schema: M, version: number) {
    this.#schema = schema;
    this.#version = version;
  }

  readonly respond = (response: InputOf<M>): void => {
    this.#count++;
    assert.equal(this.#count, 1, "a request was answered twice");
    this.#response = response;
  };

  get isAnswered(): boolean {
    return this.#count > 0;
  }

  get response(): ValueOf<M> {
    assert.ok(this.#response !== undefined, "the request is not answered");
    const bytes = encodeMessage(this.#schema, this.#version, this.#response);
    return decodeMessage(this.#schema, this.#version, bytes);
  }
}

export interface WorldOptions {
  readonly log?: MemoryLog;
  readonly settings?: Partial<GroupCoordinatorSettings["groups"]>;
  readonly shards?: Partial<GroupCoordinatorSettings["shards"]>;
  readonly partitionCount?: number;
  readonly clock?: TestClock;
  readonly seed?: number;
  readonly removesDisconnected?: boolean;
  /** By default the coordinator leads all partitions and has loaded them. */
  readonly electNone?: boolean;
}

/** The subscription of a consumer, version 0. */
export function subscription(...subscribed: string[]): Buffer {
  const body = encodeMessage(consumerProtocolSubscription, 0, {
    topics: subscribed,
    userData: null,
  });
  return Buffer.concat([Buffer.from([0, 0]), body]);
}

export const SESSION_MS = 10_000;
export const REBALANCE_MS = 60_000;
/** A generation that no test reaches. */
export const OTHER_GENERATION = 99;

export interface JoinOptions {
  readonly groupId?: string;
  readonly memberId?: string;
  readonly instanceId?: string | null;
  readonly version?: number;
  readonly protocolType?: string;
  readonly protocols?: readonly { readonly name: string; readonly metadata: Buffer }[];
  readonly sessionTimeoutMs?: number;
  readonly rebalanceTimeoutMs?: number;
  readonly clientId?: string;
}

export interface CommitOptions {
  readonly groupId?: string;
  readonly memberId?: string;
  readonly instanceId?: string | null;
  readonly generation?: number;
  readonly version?: number;
  readonly topic?: string;
  readonly topicId?: Uuid;
  readonly partition?: number;
  readonly offset?: number;
  readonly metadata?: string | null;
  readonly retentionTimeMs?: number;
}

export class World {
  readonly clock: TestClock;
  readonly log: MemoryLog;
  readonly coordinator: GroupCoordinator;
  readonly partitionCount: number;
  image = MetadataImage.empty;
  /** Rights of the clients to topics. */
  mayDescribe: GroupRequestContext["mayDescribe"];
  /** The connection that the next requests arrive on. */
  connection: GroupRequestContext["connection"];

  constructor(options: WorldOptions = {}) {
    this.clock = options.clock ?? new TestClock();
    this.log = options.log ?? new MemoryLog();
    this.partitionCount = options.partitionCount ?? 1;
    this.coordinator = new GroupCoordinator({
      clock: this.clock,
      random: new TestRandom(options.seed),
      logger: silentLogger,
      log: this.log,
      shareState: noShareState,
      removesDisconnected: options.removesDisconnected,
      settings: {
        groups: { ...defaultGroupCoordinatorSettings.groups, ...options.settings },
        shards: { ...defaultGroupCoordinatorSettings.shards, ...options.shards },
      },
    });
    this.changeMetadata(topicsCreated());
    if (options.electNone === true) return;
    this.coordinator.start(this.partitionCount);
    for (let i = 0; i < this.partitionCount; i++) this.coordinator.onElected(i, 1);
    this.clock.advance();
  }

  /** Applies a change of metadata. */
  changeMetadata(delta: MetadataDelta): void {
    this.image = delta.apply({ offset: 0, epoch: 0, timestampMs: 0 });
    this.coordinator.onMetadata(this.image, delta);
  }

  context(version: number, clientId = "client"): GroupRequestContext {
    const { mayDescribe, connection } = this;
    return { apiVersion: version, clientId, clientHost: "127.0.0.1", mayDescribe, connection };
  }

  join(options: JoinOptions = {}): Call<typeof joinGroupResponse> {
    const call = new Call(joinGroupResponse, options.version ?? 9);
    const request: JoinGroupRequest = {
      groupId: options.groupId ?? "g",
      sessionTimeoutMs: options.sessionTimeoutMs ?? SESSION_MS,
      rebalanceTimeoutMs: options.rebalanceTimeoutMs ?? REBALANCE_MS,
      memberId: options.memberId ?? "",
      groupInstanceId: options.instanceId ?? null,
      protocolType: options.protocolType ?? "consumer",
      protocols: options.protocols ?? [{ name: "range", metadata: subscription(ORDERS) }],
      reason: null,
    };
    const context = this.context(options.version ?? 9, options.clientId);
    this.coordinator.joinGroup(context, request, call.respond);
    return call;
  }

  sync(
    memberId: string,
    generationId: number,
    assignments: Readonly<Record<string, string>> = {},
    options: {
      readonly groupId?: string;
      readonly instanceId?: string | null;
      readonly version?: number;
      readonly protocolType?: string | null;
      readonly protocolName?: string | null;
    } = {},
  ): Call<typeof syncGroupResponse> {
    const call = new Call(syncGroupResponse, options.version ?? 5);
    this.coordinator.syncGroup(
      this.context(options.version ?? 5),
      {
        groupId: options.groupId ?? "g",
        generationId,
        memberId,
        groupInstanceId: options.instanceId ?? null,
        protocolType: options.protocolType === undefined ? "consumer" : options.protocolType,
        protocolName: options.protocolName === undefined ? "range" : options.protocolName,
        assignments: Object.entries(assignments).map(([id, text]) => ({
          memberId: id,
          assignment: Buffer.from(text),
        })),
      },
      call.respond,
    );
    return call;
  }

  heartbeat(
    memberId: string,
    generationId: number,
    options: { readonly groupId?: string; readonly instanceId?: string | null } = {},
  ): Call<typeof heartbeatResponse> {
    const call = new Call(heartbeatResponse, 4);
    this.coordinator.heartbeat(
      this.context(4),
      {
        groupId: options.groupId ?? "g",
        generationId,
        memberId,
        groupInstanceId: options.instanceId ?? null,
      },
      call.respond,
    );
    return call;
  }

  leave(
    members: readonly { readonly memberId: string; readonly instanceId?: string | null }[],
    options: { readonly groupId?: string; readonly version?: number } = {},
  ): Call<typeof leaveGroupResponse> {
    const call = new Call(leaveGroupResponse, options.version ?? 5);
    const version = options.version ?? 5;
    const request: LeaveGroupRequest = {
      groupId: options.groupId ?? "g",
      memberId: version < 3 ? (members[0]?.memberId ?? "") : "",
      members:
        version < 3
          ? []
          : members.map(({ memberId, instanceId }) => ({
              memberId,
              groupInstanceId: instanceId ?? null,
              reason: null,
            })),
    };
    this.coordinator.leaveGroup(this.context(version), request, call.respond);
    return call;
  }

  commit(options: CommitOptions = {}): Call<typeof offsetCommitResponse> {
    const call = new Call(offsetCommitResponse, options.version ?? 9);
    const request: OffsetCommitRequest = {
      groupId: options.groupId ?? "g",
      generationIdOrMemberEpoch: options.generation ?? -1,
      memberId: options.memberId ?? "",
      groupInstanceId: options.instanceId ?? null,
      retentionTimeMs: options.retentionTimeMs ?? -1,
      topics: [
        {
          name: options.topic ?? ORDERS,
          topicId: options.topicId ?? ZERO_UUID,
          partitions: [
            {
              partitionIndex: options.partition ?? 0,
              committedOffset: options.offset ?? 1,
              committedLeaderEpoch: -1,
              committedMetadata: options.metadata ?? null,
            },
          ],
        },
      ],
    };
    this.coordinator.offsetCommit(this.context(options.version ?? 9), request, call.respond);
    return call;
  }

  /** The error of a commit of one partition. */
  commitError(options: CommitOptions = {}): ErrorCode | number {
    const call = this.commit(options);
    this.clock.advance();
    return call.response.topics[0]!.partitions[0]!.errorCode;
  }

  fetch(
    groupId: string,
    options: {
      readonly version?: number;
      readonly requireStable?: boolean;
      readonly memberId?: string | null;
      readonly memberEpoch?: number;
      /** `null` stands for all. */
      readonly partitions?: Readonly<Record<string, readonly number[]>> | null;
    } = {},
  ): Call<typeof offsetFetchResponse> {
    const call = new Call(offsetFetchResponse, options.version ?? 9);
    const version = options.version ?? 9;
    const wanted =
      options.partitions === null || options.partitions === undefined
        ? null
        : Object.entries(options.partitions).map(([key, partitionIndexes]) => ({
            name: version < 10 ? key : "",
            topicId: version < 10 ? ZERO_UUID : key,
            partitionIndexes,
          }));
    const request: OffsetFetchRequest = {
      groupId: version < 8 ? groupId : "",
      topics: version < 8 ? wanted : [],
      groups:
        version < 8
          ? []
          : [
              {
                groupId,
                memberId: options.memberId ?? null,
                memberEpoch: options.memberEpoch ?? -1,
                topics: wanted,
              },
            ],
      requireStable: options.requireStable ?? false,
    };
    this.coordinator.offsetFetch(this.context(version), request, call.respond);
    return call;
  }

  /** All offsets of a group as `topic-partition` → offset. */
  offsets(groupId: string): Record<string, number> {
    const call = this.fetch(groupId);
    this.clock.advance();
    const found: Record<string, number> = {};
    for (const topic of call.response.groups[0]!.topics) {
      for (const partition of topic.partitions) {
        found[`${topic.name}-${partition.partitionIndex}`] = partition.committedOffset;
      }
    }
    return found;
  }

  deleteOffsets(
    groupId: string,
    partitions: Readonly<Record<string, readonly number[]>>,
  ): Call<typeof offsetDeleteResponse> {
    const call = new Call(offsetDeleteResponse, 0);
    this.coordinator.offsetDelete(
      this.context(0),
      {
        groupId,
        topics: Object.entries(partitions).map(([name, indexes]) => ({
          name,
          partitions: indexes.map((partitionIndex) => ({ partitionIndex })),
        })),
      },
      call.respond,
    );
    return call;
  }

  deleteGroups(...groupIds: string[]): Call<typeof deleteGroupsResponse> {
    const call = new Call(deleteGroupsResponse, 3);
    this.coordinator.deleteGroups(this.context(3), { groupsNames: groupIds }, call.respond);
    return call;
  }

  /** A heartbeat of the consumer protocol. By default it joins with a subscription to `orders`. */
  beat(
    options: Partial<ConsumerGroupHeartbeatRequest> = {},
    version = 1,
  ): Call<typeof consumerGroupHeartbeatResponse> {
    const call = new Call(consumerGroupHeartbeatResponse, version);
    const isJoin = (options.memberEpoch ?? 0) === 0;
    const request: ConsumerGroupHeartbeatRequest = {
      groupId: "g",
      memberId: "a",
      memberEpoch: 0,
      instanceId: null,
      rackId: null,
      rebalanceTimeoutMs: isJoin ? REBALANCE_MS : -1,
      subscribedTopicNames: isJoin ? [ORDERS] : null,
      subscribedTopicRegex: null,
      serverAssignor: null,
      topicPartitions: isJoin ? [] : null,
      ...options,
    };
    this.coordinator.consumerGroupHeartbeat(this.context(version), request, call.respond);
    return call;
  }

  describeConsumers(groupId = "g") {
    const call = new Call(consumerGroupDescribeResponse, 1);
    const request = { groupIds: [groupId], includeAuthorizedOperations: false };
    call.respond(this.coordinator.consumerGroupDescribe(request));
    return call.response.groups[0]!;
  }

  describe(groupId: string, version = 6) {
    const call = new Call(describeGroupsResponse, version);
    const request = { groups: [groupId], includeAuthorizedOperations: false };
    call.respond(this.coordinator.describeGroups(this.context(version), request));
    return call.response.groups[0]!;
  }

  list(states: string[] = [], types: string[] = []) {
    const call = new Call(listGroupsResponse, 5);
    const request = { statesFilter: states, typesFilter: types };
    call.respond(this.coordinator.listGroups(this.context(5), request));
    return call.response;
  }

  /** The state of a group in DescribeGroups. */
  state(groupId = "g"): string {
    return this.describe(groupId).groupState;
  }

  /** Joins twice, as a new member does: for an id, then with it. Returns the second request. */
  joinTwice(options: JoinOptions = {}): { memberId: string; call: Call<typeof joinGroupResponse> } {
    const first = this.join(options);
    this.clock.advance();
    assert.equal(first.response.errorCode, ErrorCode.MEMBER_ID_REQUIRED);
    const { memberId } = first.response;
    return { memberId, call: this.join({ ...options, memberId }) };
  }

  /** A stable group of `count` members, the leader first. Their assignments are "part 0" and so on. */
  stableGroup(count: number, options: JoinOptions = {}): { ids: string[]; generation: number } {
    const members = Array.from({ length: count }, () => this.joinTwice(options));
    this.clock.advance(10_000);
    const { generationId, leader } = members[0]!.call.response;
    const ids = members.map(({ memberId }) => memberId);
    ids.sort((a, b) => Number(b === leader) - Number(a === leader));
    const assignments = Object.fromEntries(ids.map((id, i) => [id, `part ${i}`]));
    const groupId = options.groupId ?? "g";
    const syncs = ids.map((id) =>
      this.sync(id, generationId, id === leader ? assignments : {}, { groupId }),
    );
    this.clock.advance();
    for (const sync of syncs) assert.equal(sync.response.errorCode, ErrorCode.NONE);
    assert.equal(this.state(groupId), "Stable");
    return { ids, generation: generationId };
  }

  /** A new coordinator that loads a copy of the log. */
  reloaded(options: WorldOptions = {}): World {
    return new World({ partitionCount: this.partitionCount, ...options, log: this.log.copy() });
  }
}

/** A batch of another broker. */
export function storedBatch(
  records: readonly { readonly key: Buffer; readonly value: Buffer | null }[],
  options: { readonly producerId?: number } = {},
): Buffer {
  const builder = new BatchBuilder(
    options.producerId === undefined
      ? {}
      : {
          producerId: options.producerId,
          producerEpoch: 0,
          baseSequence: 0,
          isTransactional: true,
        },
  );
  for (const { key, value } of records) builder.append({ timestamp: START_MS, key, value });
  return builder.finish();
}

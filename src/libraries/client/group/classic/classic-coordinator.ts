import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { Fields, InputOf, Message, ValueOf } from "../../../../common/protocol/schema.ts";
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from "../../../../common/protocol/messages/describe-groups.ts";
import {
  heartbeatRequest,
  heartbeatResponse,
} from "../../../../common/protocol/messages/heartbeat.ts";
import {
  joinGroupRequest,
  joinGroupResponse,
  type JoinGroupResponse,
} from "../../../../common/protocol/messages/join-group.ts";
import {
  leaveGroupRequest,
  leaveGroupResponse,
} from "../../../../common/protocol/messages/leave-group.ts";
import {
  syncGroupRequest,
  syncGroupResponse,
  type SyncGroupResponse,
} from "../../../../common/protocol/messages/sync-group.ts";
import { apiCall, type ApiCall } from "../../../../common/wire/api-call.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { BrokerConnection } from "../../../../common/wire/connection.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { clientError, throwOnError } from "../../errors/errors.ts";
import type { GroupMetadata } from "../membership.ts";
import type { EncodedAssignment } from "./lead.ts";
import { CONSUMER_PROTOCOL_TYPE, decodeAssignment } from "./member-bytes.ts";

const joinGroupCall = apiCall(joinGroupRequest, joinGroupResponse);
const syncGroupCall = apiCall(syncGroupRequest, syncGroupResponse);
const heartbeatCall = apiCall(heartbeatRequest, heartbeatResponse);
const describeGroupsCall = apiCall(describeGroupsRequest, describeGroupsResponse);
const leaveGroupCall = apiCall(leaveGroupRequest, leaveGroupResponse);

/** Since these versions members can be static (KIP-345). */
const JOIN_STATIC_VERSION = 5;
const SYNC_STATIC_VERSION = 3;
const HEARTBEAT_STATIC_VERSION = 3;
/** Since this version several members can leave with one request. */
const LEAVE_LIST_VERSION = 3;
/** The longest reason for joining or leaving that brokers accept (KIP-800). */
const REASON_CHARACTERS_MAX = 255;

export interface ClassicCoordinatorOptions {
  readonly group: string;
  readonly instanceId: string | null;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
}

/**
 * Sends a member's requests to the coordinator of a classic group. JoinGroup and SyncGroup wait for other members, so
 * they have a connection of their own: heartbeats and commits are not held up.
 */
export class ClassicCoordinator {
  readonly #cluster: Cluster;
  readonly #options: ClassicCoordinatorOptions;
  readonly #channel: string;
  /** The connection for JoinGroup and SyncGroup, and whether one of them is under way. */
  #connection: BrokerConnection | undefined;
  #isWaiting = false;
  /** Counts calls of {@link abandon}. */
  #turn = 0;

  constructor(cluster: Cluster, options: ClassicCoordinatorOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#channel = cluster.newChannel("group");
  }

  /** Sends JoinGroup. The response comes when all members have joined. */
  join(
    request: {
      readonly memberId: string;
      readonly protocols: readonly { readonly name: string; readonly metadata: Buffer }[];
      readonly reason: string;
    },
    deadline: Deadline,
  ): Promise<JoinGroupResponse> {
    const { group, instanceId, sessionTimeoutMs, rebalanceTimeoutMs } = this.#options;
    return this.#wait(
      this.#fit(joinGroupCall, JOIN_STATIC_VERSION),
      {
        groupId: group,
        sessionTimeoutMs,
        rebalanceTimeoutMs,
        memberId: request.memberId,
        groupInstanceId: instanceId,
        protocolType: CONSUMER_PROTOCOL_TYPE,
        protocols: [...request.protocols],
        reason: request.reason.slice(0, REASON_CHARACTERS_MAX),
      },
      deadline,
    );
  }

  /** Sends SyncGroup. The response comes when the leader has sent the assignments. */
  sync(
    member: GroupMetadata,
    request: {
      readonly protocolName: string | null;
      readonly assignments: readonly EncodedAssignment[];
    },
    deadline: Deadline,
  ): Promise<SyncGroupResponse> {
    return this.#wait(
      this.#fit(syncGroupCall, SYNC_STATIC_VERSION),
      {
        ...this.#identity(member),
        protocolType: CONSUMER_PROTOCOL_TYPE,
        protocolName: request.protocolName,
        assignments: [...request.assignments],
      },
      deadline,
    );
  }

  /** Sends DescribeGroups. Returns the partitions that the members own. */
  async assigned(deadline: Deadline): Promise<readonly TopicPartition[]> {
    const { group } = this.#options;
    const connection = await this.#cluster.coordinatorOf(group, deadline);
    const body = { groups: [group] };
    const bounds = this.#cluster.bounds(deadline);
    const [described] = (await connection.request(describeGroupsCall, body, bounds)).groups;
    throwOnError(described?.errorCode ?? 0, { group, api: "DescribeGroups" });
    const members = described?.members ?? [];
    return members.flatMap(({ memberAssignment }) => decodeAssignment(memberAssignment));
  }

  /** Sends Heartbeat. Resolves with the error code. */
  async heartbeat(member: GroupMetadata, deadline: Deadline): Promise<number> {
    const connection = await this.#cluster.coordinatorOf(this.#options.group, deadline);
    const call = this.#fit(heartbeatCall, HEARTBEAT_STATIC_VERSION);
    const bounds = this.#cluster.bounds(deadline);
    const { errorCode } = await connection.request(call, this.#identity(member), bounds);
    return errorCode;
  }

  /** Sends LeaveGroup. Resolves with the error code. */
  async leave(memberId: string, reason: string, deadline: Deadline): Promise<number> {
    const { group } = this.#options;
    const connection = await this.#cluster.coordinatorOf(group, deadline);
    const inList = (connection.versionOf(leaveGroupCall) ?? 0) >= LEAVE_LIST_VERSION;
    const { errorCode, members } = await connection.request(
      leaveGroupCall,
      {
        groupId: group,
        memberId: inList ? "" : memberId,
        members: inList ? [{ memberId, reason: reason.slice(0, REASON_CHARACTERS_MAX) }] : [],
      },
      this.#cluster.bounds(deadline),
    );
    return errorCode !== 0 ? errorCode : (members[0]?.errorCode ?? 0);
  }

  /**
   * Gives up a JoinGroup or SyncGroup in flight. Closes its connection, because the broker would answer nothing else on
   * it before.
   */
  abandon(): void {
    this.#turn++;
    if (this.#isWaiting) this.close();
    this.#isWaiting = false;
  }

  /** Returns a function that throws `CLOSED` if {@link abandon} has been called since. */
  wanted(what: string): () => void {
    const turn = this.#turn;
    return () => {
      if (turn !== this.#turn) throw clientError("CLOSED", `${what} is not wanted any more`);
    };
  }

  /** Closes the connection for JoinGroup and SyncGroup. */
  close(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  async #wait<Req extends Fields, Res extends Fields>(
    call: ApiCall<Req, Res>,
    body: InputOf<Message<Req>>,
    deadline: Deadline,
  ): Promise<ValueOf<Message<Res>>> {
    const { group } = this.#options;
    const turn = this.#turn;
    const checkWanted = this.wanted(call.api.name);
    const connection = await this.#cluster.coordinatorOf(group, deadline, {
      channel: this.#channel,
    });
    checkWanted();
    // The connection to a former coordinator is not needed any more.
    if (this.#connection !== connection) this.#connection?.close();
    this.#connection = connection;
    this.#isWaiting = true;
    // This connection is idle between rebalances. If a NAT has forgotten it, the request would wait for minutes.
    connection.probeIfIdle();
    const timeoutMs = Math.max(1, deadline.remainingMs());
    const { signal } = deadline;
    const response = await connection.request(call, body, { timeoutMs, signal });
    if (turn === this.#turn) this.#isWaiting = false;
    return response;
  }

  #identity({ group, memberId, generationId, instanceId }: GroupMetadata) {
    return { groupId: group, generationId, memberId, groupInstanceId: instanceId };
  }

  /** For a static member: the call, in the versions that support static members. */
  #fit<Req extends Fields, Res extends Fields>(
    call: ApiCall<Req, Res>,
    staticVersion: number,
  ): ApiCall<Req, Res> {
    return this.#options.instanceId === null ? call : { ...call, minVersion: staticVersion };
  }
}

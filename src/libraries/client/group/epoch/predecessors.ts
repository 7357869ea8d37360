import { messageOf } from "../../../../common/core/errors.ts";
import { randomUuid } from "../../../../common/platform/random.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import {
  consumerGroupDescribeRequest,
  consumerGroupDescribeResponse,
  type ConsumerGroupDescribeResponse,
} from "../../../../common/protocol/messages/consumer-group-describe.ts";
import type { ConsumerGroupHeartbeatRequestInput } from "../../../../common/protocol/messages/consumer-group-heartbeat.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { throwOnError } from "../../errors/errors.ts";
import { forgetAfter } from "../coordinator.ts";
import { consumerGroupHeartbeatCall } from "./epoch-heartbeats.ts";
import { JOIN_EPOCH, LEAVE_EPOCH } from "./epoch-state.ts";
import type { InstanceLock } from "./instance-lock.ts";

/** How long a join waits for the removal, which then continues beside it. */
const JOIN_WAIT_MS = 1_000;
/** A later removal would gain little over the end of the session. */
const REMOVAL_MS = 30_000;

const describeCall = apiCall(consumerGroupDescribeRequest, consumerGroupDescribeResponse);

type Member = ConsumerGroupDescribeResponse["groups"][number]["members"][number];

/**
 * Leaves a group on behalf of the members whose instance has ended on this machine, so that their partitions need not wait for
 * the end of their sessions. After any failure, the sessions decide.
 */
export class Predecessors {
  readonly #cluster: Cluster;
  readonly #group: string;
  readonly #lock: InstanceLock;
  /** On a connection of its own, a missing response holds up no heartbeat. */
  readonly #channel: string;
  readonly #nodes = new Set<number>();

  constructor(cluster: Cluster, group: string, lock: InstanceLock) {
    this.#cluster = cluster;
    this.#group = group;
    this.#lock = lock;
    this.#channel = cluster.newChannel("predecessors");
  }

  /** Resolves when the member should join. Never rejects. */
  async remove(signal: AbortSignal | undefined): Promise<void> {
    const cluster = this.#cluster;
    const removal = this.#keepTrying(cluster.deadline({ timeoutMs: REMOVAL_MS, signal }));
    const wait = cluster.deadline({ timeoutMs: JOIN_WAIT_MS, signal });
    await wait.within(removal).catch(() => undefined);
  }

  async #keepTrying(deadline: Deadline): Promise<void> {
    const [cluster, group] = [this.#cluster, this.#group];
    try {
      await deadline.retry(
        () => this.#attempt(deadline),
        (thrown) => forgetAfter(cluster, group, thrown),
      );
    } catch (thrown) {
      const fields = { group, reason: messageOf(thrown) };
      cluster.logger.debug("the group was not checked for crashed members of this machine", fields);
    }
    for (const nodeId of this.#nodes) cluster.closeConnectionTo(nodeId, this.#channel);
  }

  /**
   * **Clones of a memory snapshot share the scope but not the locks**, so a member is removed only if it also has this client's
   * address. Only the coordinator knows that address, and shows it only for members. So a probe joins without topics, which changes
   * no assignment. It has its own id, because a late request with the real id would replace the subscription.
   */
  async #attempt(deadline: Deadline): Promise<void> {
    if (!(await this.#members(deadline)).some((member) => this.#hasEnded(member))) return;
    const probeId = this.#lock.memberIdFrom(randomUuid(this.#cluster.platform.random));
    try {
      const empty = {
        rebalanceTimeoutMs: REMOVAL_MS,
        subscribedTopicNames: [],
        topicPartitions: [],
      };
      const request = { memberId: probeId, memberEpoch: JOIN_EPOCH, ...empty };
      throwOnError(await this.#heartbeat(request, deadline), { group: this.#group });
      const members = await this.#members(deadline);
      const address = members.find(({ memberId }) => memberId === probeId)?.clientHost;
      const ended = members.filter((one) => one.clientHost === address && this.#hasEnded(one));
      await Promise.all(ended.map(({ memberId }) => this.#removeMember(memberId, deadline)));
    } finally {
      // If this fails, the probe stays for a session, in which it gets no partitions.
      const leave = { memberId: probeId, memberEpoch: LEAVE_EPOCH };
      const soon = this.#cluster.deadline({ timeoutMs: JOIN_WAIT_MS });
      await this.#heartbeat(leave, soon).catch(() => undefined);
    }
  }

  /** A static member keeps its place on purpose. */
  #hasEnded({ memberId, instanceId }: Member): boolean {
    return instanceId === null && this.#lock.hasEnded(memberId);
  }

  async #removeMember(memberId: string, deadline: Deadline): Promise<void> {
    const group = this.#group;
    const errorCode = await this.#heartbeat({ memberId, memberEpoch: LEAVE_EPOCH }, deadline);
    // Another successor was faster.
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) return;
    throwOnError(errorCode, { group });
    const message = "a member whose process has ended on this machine was removed from its group";
    this.#cluster.logger.info(message, { group, memberId });
  }

  async #members(deadline: Deadline): Promise<readonly Member[]> {
    const group = this.#group;
    const connection = await this.#connect(deadline);
    const bounds = this.#cluster.bounds(deadline);
    const [found] = (await connection.request(describeCall, { groupIds: [group] }, bounds)).groups;
    if (found === undefined || found.errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return [];
    throwOnError(found.errorCode, { group }, found.errorMessage);
    return found.members;
  }

  async #heartbeat(
    fields: ConsumerGroupHeartbeatRequestInput,
    deadline: Deadline,
  ): Promise<number> {
    const connection = await this.#connect(deadline);
    const request = { groupId: this.#group, ...fields };
    const bounds = this.#cluster.bounds(deadline);
    return (await connection.request(consumerGroupHeartbeatCall, request, bounds)).errorCode;
  }

  async #connect(deadline: Deadline): ReturnType<Cluster["connectionTo"]> {
    const nodeId = await this.#cluster.coordinatorNodeOf(this.#group, deadline, "group");
    this.#nodes.add(nodeId);
    return this.#cluster.connectionTo(nodeId, deadline, this.#channel);
  }
}

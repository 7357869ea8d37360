import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from "../../../common/protocol/messages/describe-groups.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Deadline } from "../cluster/deadline.ts";
import {
  asKafkaError,
  clientError,
  type KafkaError,
  type KafkaErrorCode,
} from "../errors/errors.ts";
import { ClassicMember } from "./classic/classic-member.ts";
import { forgetAfter } from "./coordinator.ts";
import { consumerGroupHeartbeatCall } from "./epoch/epoch-heartbeats.ts";
import { EpochMember } from "./epoch/epoch-member.ts";
import type {
  GroupMetadata,
  Membership,
  MembershipListener,
  MembershipOptions,
  OffsetToCommit,
  Subscription,
} from "./membership.ts";
import { leftError } from "./member/group-member.ts";

const describeGroupsCall = apiCall(describeGroupsRequest, describeGroupsResponse);
/** The most changes of protocol without a successful join: one there, one back. */
const SWITCHES_MAX = 2;
/** States of a classic group without members. A group that does not exist is `Dead`. */
const memberlessStates: ReadonlySet<string> = new Set(["", "Dead", "Empty"]);

/** The group protocols of a consumer. */
type ConsumerProtocol = "classic" | "consumer";

/** Error codes that mean: this group uses the other protocol. */
const otherProtocolCodes: Readonly<Record<ConsumerProtocol, ReadonlySet<KafkaErrorCode>>> = {
  consumer: new Set<KafkaErrorCode>([
    // The group is a classic one and cannot be converted, or `group.consumer.migration.policy` forbids it.
    "GROUP_ID_NOT_FOUND",
    "INCONSISTENT_GROUP_PROTOCOL",
    // `group.coordinator.rebalance.protocols` lacks the protocol, or group.version is 0.
    "UNSUPPORTED_VERSION",
    "UNSUPPORTED_API",
  ]),
  classic: new Set<KafkaErrorCode>(["INCONSISTENT_GROUP_PROTOCOL"]),
};

/**
 * A member that uses the protocol of its group: the new one if the broker serves it, the classic one if the group is a
 * classic group with members, so that it is not converted unasked. If the group turns out to use the other protocol,
 * the member joins again with that one.
 */
export class AutoMember implements Membership {
  readonly #cluster: Cluster;
  readonly #listener: MembershipListener;
  #options: MembershipOptions;
  #member: Membership | undefined;
  /** The protocol of `#member`, or the one to try first. */
  #protocol: ConsumerProtocol = "consumer";
  #switches = 0;
  #isLeft = false;

  constructor(cluster: Cluster, options: MembershipOptions, listener: MembershipListener) {
    this.#cluster = cluster;
    this.#options = options;
    this.#listener = listener;
  }

  get protocol(): ConsumerProtocol {
    return this.#protocol;
  }

  get metadata(): GroupMetadata {
    const { group, instanceId = null } = this.#options;
    return this.#member?.metadata ?? { group, memberId: "", generationId: -1, instanceId };
  }

  get assignment(): readonly TopicPartition[] {
    return this.#member?.assignment ?? [];
  }

  async join(deadline: Deadline): Promise<void> {
    for (;;) {
      if (this.#isLeft) throw leftError(this.#options.group);
      const member = this.#member ?? (await this.#choose(deadline));
      if (this.#isLeft) throw leftError(this.#options.group);
      this.#member = member;
      try {
        await member.join(deadline);
        this.#switches = 0;
        return;
      } catch (thrown) {
        const error = asKafkaError(thrown);
        if (this.#member !== member || !this.#mustSwitch(error)) throw error;
        this.#switch(error);
      }
    }
  }

  subscribe(subscription: Subscription): void {
    this.#options = { ...this.#options, subscription };
    this.#member?.subscribe(subscription);
  }

  rejoin(reason: string): void {
    this.#member?.rejoin(reason);
  }

  polled(): void {
    this.#member?.polled();
  }

  loseIfExpired(nowMs: number): boolean {
    return this.#member?.loseIfExpired(nowMs) === true;
  }

  commit(offsets: readonly OffsetToCommit[], deadline: Deadline): Promise<void> {
    return this.#joined().commit(offsets, deadline);
  }

  fetchCommitted(
    partitions: readonly TopicPartition[],
    deadline: Deadline,
  ): Promise<readonly OffsetToCommit[]> {
    return this.#joined().fetchCommitted(partitions, deadline);
  }

  listCommitted(deadline: Deadline): Promise<readonly OffsetToCommit[]> {
    return this.#joined().listCommitted(deadline);
  }

  async leave(deadline: Deadline): Promise<void> {
    this.#isLeft = true;
    await this.#member?.leave(deadline);
  }

  #joined(): Membership {
    if (this.#member !== undefined) return this.#member;
    throw clientError("CLOSED", `group ${this.#options.group}: the member has not joined`, {
      remedy: "Call join first.",
    });
  }

  /** Makes a member for the protocol that broker and group use. */
  async #choose(deadline: Deadline): Promise<Membership> {
    const { group } = this.#options;
    const isClassic = await deadline.retry(
      () => this.#isClassic(deadline),
      (thrown) => forgetAfter(this.#cluster, group, thrown),
    );
    return this.#make(isClassic ? "classic" : "consumer");
  }

  async #isClassic(deadline: Deadline): Promise<boolean> {
    const { group } = this.#options;
    const connection = await this.#cluster.coordinatorOf(group, deadline);
    if (connection.versionOf(consumerGroupHeartbeatCall) === undefined) return true;
    // Without this request the group may have classic members, and must not be converted.
    if (connection.versionOf(describeGroupsCall) === undefined) return true;
    const { groups } = await connection.request(
      describeGroupsCall,
      { groups: [group], includeAuthorizedOperations: false },
      this.#cluster.bounds(deadline),
    );
    const [found] = groups;
    // Other errors show again when the member joins.
    if (found === undefined || found.errorCode !== ErrorCode.NONE) return false;
    return !memberlessStates.has(found.groupState);
  }

  #make(protocol: ConsumerProtocol): Membership {
    const listener: MembershipListener = {
      onAssigned: (partitions) => this.#listener.onAssigned(partitions),
      onRevoked: (partitions, reason, signal) =>
        this.#listener.onRevoked(partitions, reason, signal),
      onFailed: (error) => this.#failed(error),
    };
    this.#protocol = protocol;
    return protocol === "classic"
      ? new ClassicMember(this.#cluster, this.#options, listener)
      : new EpochMember(this.#cluster, this.#options, listener);
  }

  #mustSwitch(error: KafkaError): boolean {
    return this.#switches < SWITCHES_MAX && otherProtocolCodes[this.#protocol].has(error.code);
  }

  #switch(error: KafkaError): void {
    const { group } = this.#options;
    this.#switches++;
    // The old member has failed: it owns nothing and is in no group.
    void this.#member?.leave(this.#cluster.deadline());
    this.#member = this.#make(this.#protocol === "classic" ? "consumer" : "classic");
    this.#cluster.logger.info("the group uses the other protocol", {
      group,
      protocol: this.#protocol,
      reason: error.message,
    });
  }

  /** A member failed after it had joined. The group may have been created again with the other protocol. */
  #failed(error: KafkaError): void {
    if (this.#isLeft || !this.#mustSwitch(error)) {
      this.#listener.onFailed(error);
      return;
    }
    this.#switch(error);
    this.join(this.#cluster.deadline({ timeoutMs: Infinity })).catch((thrown: unknown) => {
      if (!this.#isLeft) this.#listener.onFailed(asKafkaError(thrown));
    });
  }
}

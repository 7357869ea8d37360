import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from "../../../common/protocol/messages/share-group-heartbeat.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Deadline } from "../cluster/deadline.ts";
import { sameWords } from "../group/partition-set.ts";
import {
  heartbeatAnswer,
  heartbeatDeadline,
  type HeartbeatAnswer,
  type MemberHeartbeats,
  type ReportedState,
} from "../group/epoch/epoch-heartbeats.ts";
import type { EpochGroupKind } from "../group/epoch/epoch-member.ts";
import { JOIN_EPOCH, type EpochConfig } from "../group/epoch/epoch-state.ts";
import type { MembershipOptions, Subscription } from "../group/membership.ts";

const shareGroupHeartbeatCall = apiCall(shareGroupHeartbeatRequest, shareGroupHeartbeatResponse);

/**
 * Sends ShareGroupHeartbeat: with the topics when the member joins, after a failed heartbeat, and when they changed.
 * Partitions are shared, so members do not report the ones that they own.
 */
class ShareHeartbeats implements MemberHeartbeats {
  readonly #cluster: Cluster;
  readonly #config: EpochConfig;
  readonly #options: MembershipOptions;
  /** The topics of the last accepted heartbeat. */
  #reported: readonly string[] | undefined;

  constructor(cluster: Cluster, config: EpochConfig, options: MembershipOptions) {
    this.#cluster = cluster;
    this.#config = config;
    this.#options = options;
  }

  sendAllFields(): void {
    this.#reported = undefined;
  }

  async send(epoch: number, { subscription }: ReportedState): Promise<HeartbeatAnswer> {
    const topics = topicsOf(subscription);
    const isReported =
      epoch !== JOIN_EPOCH && this.#reported !== undefined && sameWords(this.#reported, topics);
    const about = isReported
      ? {}
      : { subscribedTopicNames: topics, rackId: this.#options.rack ?? null };
    const answer = await this.#request(
      epoch,
      about,
      heartbeatDeadline(this.#cluster, this.#config),
    );
    this.#reported = answer.errorCode === 0 ? topics : undefined;
    return heartbeatAnswer(answer);
  }

  async leave(epoch: number, deadline: Deadline): Promise<number> {
    const { errorCode } = await this.#request(epoch, {}, deadline);
    return errorCode;
  }

  async #request(
    epoch: number,
    about: { readonly subscribedTopicNames?: string[]; readonly rackId?: string | null },
    deadline: Deadline,
  ) {
    const { group, memberId } = this.#config;
    const connection = await this.#cluster.coordinatorOf(group, deadline);
    return connection.request(
      shareGroupHeartbeatCall,
      { groupId: group, memberId, memberEpoch: epoch, ...about },
      this.#cluster.bounds(deadline),
    );
  }
}

function topicsOf(subscription: Subscription): string[] {
  return subscription.kind === "topics" ? [...new Set(subscription.topics)].sort() : [];
}

/** Share groups (KIP-932). */
export const shareGroups: EpochGroupKind = {
  protocol: "share",
  heartbeats: (cluster, config, options) => new ShareHeartbeats(cluster, config, options),
};

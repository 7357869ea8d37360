import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { messageOf } from "../../../../common/core/errors.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { rebalanceChannel, type RebalanceEvent } from "../../diagnostics/channels.ts";
import { asKafkaError, type KafkaError } from "../../errors/errors.ts";
import type {
  GivenPartition,
  GroupMetadata,
  Membership,
  MembershipListener,
  RevocationReason,
} from "../membership.ts";

/** Calls the listener of a member, logs the calls and publishes them to the diagnostics channel. */
export class MemberListener {
  readonly #cluster: Cluster;
  readonly #listener: MembershipListener;
  readonly #member: Pick<Membership, "metadata" | "protocol">;
  /** Aborts the revocation under way. */
  #lost = new AbortController();

  constructor(
    cluster: Cluster,
    listener: MembershipListener,
    member: Pick<Membership, "metadata" | "protocol">,
  ) {
    this.#cluster = cluster;
    this.#listener = listener;
    this.#member = member;
  }

  /** The group revokes partitions. They are gone afterwards, even if the listener fails. */
  async revoked(partitions: readonly TopicPartition[], reason: RevocationReason): Promise<void> {
    const kind = reason === "lost" ? "lost" : "revoked";
    const { metadata } = this.#member;
    const { clock } = this.#cluster.platform;
    const beganAtMs = clock.monotonicMs();
    let error: unknown;
    try {
      this.#lost = new AbortController();
      await this.#listener.onRevoked(partitions, reason, this.#lost.signal);
    } catch (thrown) {
      error = thrown;
      this.#cluster.logger.error("the consumer failed to revoke partitions", {
        group: metadata.group,
        reason: messageOf(thrown),
      });
    }
    this.#publish(
      { kind, partitions, durationMs: clock.monotonicMs() - beganAtMs, error },
      metadata,
    );
  }

  /** The partitions of the revocation under way are lost: nothing of them can be committed. */
  abortRevocation(): void {
    this.#lost.abort();
  }

  /** The group assigns partitions. Resolves with the error of the listener. */
  async assigned(partitions: readonly GivenPartition[]): Promise<KafkaError | null> {
    const { metadata } = this.#member;
    const { clock } = this.#cluster.platform;
    const beganAtMs = clock.monotonicMs();
    let error: KafkaError | null = null;
    try {
      await this.#listener.onAssigned(partitions);
    } catch (thrown) {
      error = asKafkaError(thrown);
    }
    const durationMs = clock.monotonicMs() - beganAtMs;
    this.#publish(
      { kind: "assigned", partitions, durationMs, ...(error === null ? {} : { error }) },
      metadata,
    );
    return error;
  }

  failed(error: KafkaError): void {
    this.#publish({ kind: "failed", partitions: [], durationMs: 0, error }, this.#member.metadata);
    this.#listener.onFailed(error);
  }

  #publish(
    event: Pick<RebalanceEvent, "kind" | "partitions" | "durationMs" | "error">,
    metadata: GroupMetadata,
  ): void {
    const { group, memberId, generationId } = metadata;
    const { protocol } = this.#member;
    this.#cluster.logger.debug(`partitions ${event.kind}`, {
      group,
      memberId,
      generationId,
      partitions: event.partitions.length,
    });
    if (!rebalanceChannel.hasSubscribers) return;
    const { clientId } = this.#cluster;
    rebalanceChannel.publish({ ...event, group, protocol, memberId, generationId, clientId });
  }
}

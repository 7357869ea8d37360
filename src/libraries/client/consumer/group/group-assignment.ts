import { messageOf } from "../../../../common/core/errors.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { KafkaError } from "../../errors/errors.ts";
import type { MembershipListener, RevocationReason } from "../../group/membership.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { Committer } from "./committer.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import type { RebalanceEvents } from "./rebalance-events.ts";

/** Share of the rebalance timeout for records in process. The rest is for the commit. */
const WORK_SHARE = 0.8;

/** Adds and removes partitions as the group assigns and revokes them. */
export class GroupAssignment implements MembershipListener {
  readonly #core: ConsumerCore;
  readonly #committer: Committer;
  readonly #events: RebalanceEvents;
  readonly onFailed: (error: KafkaError) => void;
  /** Start of a rebalance that has not ended. */
  #beganMs: number | undefined;

  constructor(
    core: ConsumerCore,
    committer: Committer,
    events: RebalanceEvents,
    onFailed: (error: KafkaError) => void,
  ) {
    this.#core = core;
    this.#committer = committer;
    this.#events = events;
    this.onFailed = onFailed;
  }

  /** The member joins: measures the time until partitions are assigned. */
  onJoining(): void {
    this.#beganMs ??= this.#core.cluster.platform.clock.monotonicMs();
  }

  onAssigned(partitions: readonly TopicPartition[]): Promise<void> {
    const { metrics, membership, cluster } = this.#core;
    if (this.#beganMs !== undefined) {
      metrics.rebalanceLatencyMs.add(cluster.platform.clock.monotonicMs() - this.#beganMs);
      this.#beganMs = undefined;
    }
    metrics.memberId = membership?.metadata.memberId ?? "";
    this.#core.add(partitions);
    for (const { topic } of partitions) this.#core.lookUpLeaders(topic);
    this.#events.publish({ kind: "assigned", partitions });
    return Promise.resolve();
  }

  async onRevoked(
    partitions: readonly TopicPartition[],
    reason: RevocationReason,
    signal?: AbortSignal,
  ): Promise<void> {
    if (reason !== "closing") this.onJoining();
    const going: AssignedPartition[] = [];
    for (const { topic, partition } of partitions) {
      const found = this.#core.find(topic, partition);
      if (found === undefined) continue;
      going.push(found);
      // Records that were not taken belong to the next owner.
      found.isRevoked = true;
      this.#core.buffer.release(found);
      this.#core.loop?.cancelWaits?.(found);
    }
    if (reason === "rebalance") await this.#workDone(going, signal);
    const isLost = reason === "lost" || signal?.aborted === true;
    if (!isLost) await this.#commit(going);
    this.#core.remove(going);
    this.#events.publish({ kind: isLost ? "lost" : "revoked", partitions });
  }

  /** Waits until the program has processed its records of these partitions, as long as the rebalance allows. */
  #workDone(going: readonly AssignedPartition[], signal: AbortSignal | undefined): Promise<void> {
    const core = this.#core;
    const isDone = (): boolean => {
      const { loop } = core;
      if (loop?.isAtWork !== true || core.isDrained || core.closing.aborted) return true;
      return !going.some((one) => loop.isAtWorkOn?.(one) ?? loop.firstUndone(one) !== undefined);
    };
    return core.untilProgress(isDone, core.options.rebalanceTimeoutMs * WORK_SHARE, signal);
  }

  async #commit(going: readonly AssignedPartition[]): Promise<void> {
    try {
      await this.#committer.handOver(going);
    } catch (thrown) {
      const reason = messageOf(thrown);
      this.#core.cluster.logger.warn(
        "offsets could not be committed before partitions were revoked",
        { reason },
      );
    }
  }
}

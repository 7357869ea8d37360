import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { retryLimitsOf } from "../../cluster/connection-hooks.ts";
import { Patience, type RetryLimits } from "../../cluster/patience.ts";
import { brokerError } from "../../errors/errors.ts";
import type { PartitionQueue, QueuedBatch } from "../batches/producer-topic.ts";
import type { ResolvedOptions } from "../producer-options.ts";
import { deliveryTimedOut } from "../records/producer-error.ts";
import type { TopicLookup } from "./topic-lookup.ts";

/** Expired batches are looked for this often within their timeout, within these bounds. */
const EXPIRY_CHECKS = 10;
const EXPIRY_CHECK_MS_MIN = 5;
const EXPIRY_CHECK_MS_MAX = 1_000;

/** Decides when a batch has waited too long for its acknowledgement. */
export class DeliveryTimeout {
  /** How often {@link isLate} must be called for each batch. */
  readonly checkMs: number;
  readonly #cluster: Cluster;
  readonly #lookup: TopicLookup;
  readonly #timeoutMs: number;
  readonly #limits: RetryLimits | undefined;
  readonly #patience = new WeakMap<QueuedBatch, Patience>();

  constructor(cluster: Cluster, options: ResolvedOptions, lookup: TopicLookup) {
    this.#cluster = cluster;
    this.#lookup = lookup;
    this.#timeoutMs = options.deliveryTimeoutMs;
    this.#limits = retryLimitsOf(cluster.platform, this.#timeoutMs);
    const shortestMs = this.#limits?.failingMs ?? Math.min(this.#timeoutMs, options.blockTimeoutMs);
    this.checkMs = Math.min(
      Math.max(shortestMs / EXPIRY_CHECKS, EXPIRY_CHECK_MS_MIN),
      EXPIRY_CHECK_MS_MAX,
    );
  }

  isLate(batch: QueuedBatch, nowMs: number): boolean {
    const { createdMs, hasSets, queue } = batch;
    const sinceMs = hasSets ? Math.max(createdMs, queue.progressMs) : createdMs;
    if (this.#limits === undefined) return sinceMs + this.#timeoutMs <= nowMs;
    let patience = this.#patience.get(batch);
    if (patience?.beganMs !== sinceMs) {
      patience = new Patience(this.#limits, sinceMs);
      this.#patience.set(batch, patience);
    }
    return patience.isUsedUp(nowMs, this.#obstacleOf(queue), 2 * this.checkMs);
  }

  /** The error for a batch that is late. */
  errorOf({ queue, createdMs, lastError, mayBeWritten }: QueuedBatch): Error {
    const { topic, partition } = queue;
    const isPatient = this.#limits !== undefined;
    const waitedMs = Math.round(this.#cluster.platform.clock.monotonicMs() - createdMs);
    const cause = isPatient
      ? (this.#obstacleOf(queue) ?? lastError)
      : (lastError ?? this.#lookup.errorOf(topic));
    const timeoutMs = isPatient ? waitedMs : this.#timeoutMs;
    return deliveryTimedOut(topic.name, partition, { timeoutMs, mayBeWritten, cause });
  }

  /** The error that holds up a partition; `undefined` while it waits for a response. */
  #obstacleOf({ topic, partition, inFlight, pending, isAvailable }: PartitionQueue): unknown {
    if (inFlight.length > 0) return undefined;
    const ofMetadata = this.#cluster.metadataError ?? this.#lookup.errorOf(topic);
    if (ofMetadata !== undefined || isAvailable) return ofMetadata ?? pending[0]?.lastError;
    return brokerError(ErrorCode.LEADER_NOT_AVAILABLE, { topic: topic.name, partition });
  }
}

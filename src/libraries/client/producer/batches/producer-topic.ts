import type { MoldauError } from "../../../../common/core/errors.ts";
import { assert } from "../../../../common/core/assert.ts";
import type { Random } from "../../../../common/platform/random.ts";
import type { TopicMetadata } from "../../cluster/cluster.ts";
import type { AnyTopic } from "../../topics/topic.ts";
import { Fifo } from "./fifo.ts";
import type { ProducerIdentity } from "./identity.ts";
import type { ParkedBarrier, ParkedRecord } from "./parked-record.ts";
import type { ProducerBatch } from "./producer-batch.ts";
import { StickyPartitioner, type PartitionLoad } from "./sticky-partitioner.ts";

/** A batch in the queue of its partition. */
export type QueuedBatch = ProducerBatch<PartitionQueue>;

/** Brokers remember idle producers for a day by default. */
const FORGOTTEN_AFTER_MS = 10 * 60 * 1000;

/** The identity and sequence with which a batch is sent. */
export interface BatchStamp {
  readonly identity: ProducerIdentity;
  readonly baseSequence: number;
}

/**
 * The batches of one partition in order, with its sequence.
 *
 * Invariants of an idempotent producer: Batches with a place in the sequence come before those without. Under one
 * identity the sequences have no gap. A batch that may be in the log keeps its place until a broker has confirmed it,
 * or a broker that knows the sequence has refused it. So a batch that is sent again under another identity is in the
 * log only once.
 */
export class PartitionQueue implements PartitionLoad {
  readonly topic: ProducerTopic;
  readonly partition: number;
  /** Node id of the leader, -1 if it is not known. */
  leaderId = -1;
  isAvailable = true;
  /** Batches to send, the oldest first. */
  readonly pending: QueuedBatch[] = [];
  /** Batches that were sent and are not answered, the oldest first. */
  readonly inFlight: QueuedBatch[] = [];
  /** The node id that batches in flight were sent to. */
  inFlightNodeId = -1;
  /**
   * Whether only one batch is sent at a time until one is acknowledged: after an error, to keep the order; and under a
   * new identity, because a partition that does not know it accepts any sequence as the first one.
   */
  isCareful = true;
  /** No request before this time of the monotonic clock. */
  notBeforeMs = 0;
  /** When the last batch was sent, by the monotonic clock. */
  #launchedMs = 0;
  /** When the batches last moved up, because an earlier batch of the partition or of its broker was acknowledged. */
  progressMs = -Infinity;
  /** The remedy of the last warning about damage, until a request succeeds. */
  damageRemedy: string | undefined = undefined;
  /** Failures in a row. */
  failures = 0;
  /** Bytes of the last batch, as a guess for the next one. */
  expectedBytes = 0;
  #identity: ProducerIdentity | undefined;
  /** Whether a part of the sequence will never be written, so that the next batch needs another identity. */
  #hasGap = false;
  #nextSequence = 0;
  #nextOrder = 0;

  constructor(topic: ProducerTopic, partition: number) {
    this.topic = topic;
    this.partition = partition;
  }

  get queuedBatches(): number {
    return this.pending.length;
  }

  /** Whether the partition no longer exists. */
  get isGone(): boolean {
    return this.topic.queues[this.partition] !== this;
  }

  get isEmpty(): boolean {
    return this.pending.length === 0 && this.inFlight.length === 0;
  }

  /** The batch that takes records. */
  get open(): QueuedBatch | undefined {
    const last = this.pending.at(-1);
    return last === undefined || last.isClosed ? undefined : last;
  }

  /** Whether a batch with a place in the sequence has failed. */
  get hasGap(): boolean {
    return this.#hasGap;
  }

  /** The identity that has lost sequences, if the next batch needs another one. */
  get exhaustedIdentity(): ProducerIdentity | undefined {
    if (!this.#hasGap) return undefined;
    const next = this.pending[0];
    return next === undefined || next.mayBeWritten ? undefined : this.#identity;
  }

  isIdleSince(sinceMs: number): boolean {
    return this.isEmpty && this.#launchedMs < sinceMs;
  }

  /** Whether the partition has used sequences of the producer's identity, or that is not known. */
  mayContinueUnder(current: ProducerIdentity | undefined): boolean {
    return this.#identity !== undefined && (current === undefined || current === this.#identity);
  }

  /** Adds a new batch. */
  add(batch: QueuedBatch): void {
    this.pending.push(batch);
  }

  nextOrder(): number {
    return this.#nextOrder++;
  }

  /**
   * The stamp for the oldest pending batch; `current` is the identity of the producer. Between transactions
   * (`switchesOver`) partitions always change to a new identity. With `beginsAtZero` partitions refuse any other first
   * sequence.
   */
  stampFor(
    batch: QueuedBatch,
    current: ProducerIdentity,
    {
      switchesOver,
      beginsAtZero,
    }: { readonly switchesOver: boolean; readonly beginsAtZero: boolean },
  ): BatchStamp {
    const { identity, baseSequence } = batch;
    if (identity !== undefined && (batch.mayBeWritten || !this.#hasGap)) {
      return { identity, baseSequence };
    }
    const isNew = this.#identity === undefined || this.#hasGap;
    if (isNew || (switchesOver && this.#identity !== current)) {
      this.#adopt(current);
      if (beginsAtZero) this.isCareful = false;
    }
    assert(
      this.#identity !== undefined,
      "a partition must have a producer id before it numbers a batch",
    );
    return { identity: this.#identity, baseSequence: this.#nextSequence };
  }

  #adopt(identity: ProducerIdentity): void {
    assert(
      this.inFlight.length === 0,
      "batches must not be in flight when the producer id or epoch changes",
    );
    this.#identity = identity;
    this.#nextSequence = 0;
    this.#hasGap = false;
    this.isCareful = true;
    for (const batch of this.pending) {
      // Earlier batches are missing in the log, so this one cannot be there.
      batch.mayBeWritten = false;
      batch.identity = undefined;
      batch.baseSequence = -1;
    }
  }

  /** The oldest pending batch was sealed and is sent. */
  launch(batch: QueuedBatch, nodeId: number, nowMs: number): void {
    // After a long pause brokers may have forgotten the producer (`producer.id.expiration.ms`).
    if (nowMs - this.#launchedMs > FORGOTTEN_AFTER_MS) this.isCareful = true;
    this.#launchedMs = nowMs;
    // `shift` leaves the compiled code, which is noticeable when records are sent one at a time.
    const first = this.pending.length === 1 ? this.pending.pop() : this.pending.shift();
    assert(first === batch, "the oldest batch must be sent first");
    this.inFlight.push(batch);
    this.inFlightNodeId = nodeId;
    this.expectedBytes = batch.uncompressedBytes;
    // A batch that is sent again has an earlier sequence.
    const isNew = batch.identity !== undefined && batch.baseSequence === this.#nextSequence;
    if (isNew) this.#nextSequence = batch.nextSequence;
  }

  /** A batch in flight was answered, or its connection ended. */
  removeInFlight(batch: QueuedBatch): void {
    remove(this.inFlight, batch);
  }

  /** A batch was acknowledged. */
  acknowledged(): void {
    this.failures = 0;
    // While a batch has to be sent again, no new one may be written: brokers remember only a few batches and would not
    // recognize the earlier one.
    if (this.pending[0]?.identity === undefined) this.isCareful = false;
  }

  /** Puts an answered batch back to its place, to be sent again. */
  putBack(batch: QueuedBatch): void {
    const { pending } = this;
    let at = 0;
    while (at < pending.length && pending[at]!.order < batch.order) at++;
    pending.splice(at, 0, batch);
    this.isCareful = true;
  }

  /** Removes a pending batch. */
  drop(batch: QueuedBatch): void {
    remove(this.pending, batch);
  }

  /** Whether all earlier batches are acknowledged or have failed. */
  isFirst(batch: QueuedBatch): boolean {
    const isBefore = ({ order, identity }: QueuedBatch): boolean =>
      order < batch.order && identity !== undefined;
    return !this.pending.some(isBefore) && !this.inFlight.some(isBefore);
  }

  /** The broker has another sequence, so all batches that are not acknowledged need another identity. */
  loseSequence(): void {
    this.#hasGap = true;
    this.isCareful = true;
  }

  /** Continues the sequence of the same partition in a closed producer. */
  takeOver(former: PartitionQueue): void {
    this.#identity = former.#identity;
    this.#nextSequence = former.#nextSequence;
    this.#hasGap = former.#hasGap;
  }

  /** A removed batch will not be sent again, so its place in the sequence stays empty. */
  giveUp(batch: QueuedBatch): void {
    if (batch.identity === undefined || batch.identity !== this.#identity) return;
    if (!batch.mayBeWritten && batch.nextSequence === this.#nextSequence) {
      // No batch follows it, so the next one can take its place.
      this.#nextSequence = batch.baseSequence;
      return;
    }
    this.loseSequence();
  }
}

/** A topic that a producer writes to. */
export class ProducerTopic {
  readonly name: string;
  /** The last metadata, kept while the client refreshes it. */
  metadata: TopicMetadata | undefined;
  /** By partition; empty until the topic is known. */
  readonly queues: PartitionQueue[] = [];
  /**
   * Records that cannot be put into a batch yet, in order. While there are some, all new records of the topic wait
   * here.
   */
  readonly parked = new Fifo<ParkedRecord | ParkedBarrier>();
  readonly sticky: StickyPartitioner;
  /** The declaration with which the program has last sent, for the remedy if the topic is missing. */
  declared: AnyTopic | undefined = undefined;
  isLookingUp = false;
  /** No lookup before this time of the monotonic clock. */
  lookUpAfterMs = 0;
  /** Whether parked records are being put into batches. */
  isUnparking = false;
  /** The last error of the schema registry that parked records wait for. */
  registryOutage: MoldauError | undefined;
  /** Since when brokers report that the topic does not exist, by the monotonic clock. */
  missingSinceMs: number | undefined;

  constructor(
    name: string,
    random: Random,
    options: { readonly batchBytes: number; readonly adaptive: boolean },
  ) {
    this.name = name;
    this.sticky = new StickyPartitioner(random, options);
  }

  isIdleSince(sinceMs: number): boolean {
    if (this.parked.length > 0 || this.isLookingUp) return false;
    return this.queues.every((queue) => queue.isIdleSince(sinceMs));
  }

  /** Takes new metadata, with new partitions and leaders. */
  update(metadata: TopicMetadata): void {
    if (metadata === this.metadata) return;
    const wasMadeAnew = this.metadata !== undefined && this.metadata.topicId !== metadata.topicId;
    this.metadata = metadata;
    // A topic that was created again may have fewer partitions.
    if (wasMadeAnew) this.queues.splice(metadata.partitions.length);
    for (const { partitionIndex, leaderId } of metadata.partitions) {
      while (this.queues.length <= partitionIndex) {
        this.queues.push(new PartitionQueue(this, this.queues.length));
      }
      const queue = this.queues[partitionIndex]!;
      if (queue.leaderId !== leaderId) queue.notBeforeMs = 0;
      queue.leaderId = leaderId;
      queue.isAvailable = leaderId >= 0;
      // The new topic does not know this producer and would accept any first sequence.
      if (wasMadeAnew) queue.isCareful = true;
    }
  }
}

function remove(batches: QueuedBatch[], batch: QueuedBatch): void {
  const at = batches.indexOf(batch);
  assert(at >= 0, "a batch must be in the queue from which it is removed");
  if (at === batches.length - 1) batches.pop();
  else batches.splice(at, 1);
}

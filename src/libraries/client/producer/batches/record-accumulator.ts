import type { Clock } from "../../../../common/platform/clock.ts";
import type { Random } from "../../../../common/platform/random.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { NewField, NewHeader } from "../../../../common/records/build.ts";
import { BATCH_HEADER_BYTES } from "../../../../common/records/record-batch.ts";
import { brokerError } from "../../errors/errors.ts";
import { BufferPool } from "./buffer-pool.ts";
import type { Delivery } from "../records/delivery.ts";
import { bytesOf, FailedParkedRecord, type FailedRecords } from "./failed-records.ts";
import type { ResolvedOptions } from "../producer-options.ts";
import { partitionOfKey } from "./partitioner.ts";
import { ProducerBatch, type BatchFormat } from "./producer-batch.ts";
import {
  errorOf,
  invalidOption,
  notAccepted,
  notEncoded,
  recordTooLarge,
} from "../records/producer-error.ts";
import type { ParkedRecord } from "./parked-record.ts";
import { ProducerTopic, PartitionQueue, type QueuedBatch } from "./producer-topic.ts";
import { recordBound } from "../records/record-size.ts";
import { estimateBytes, type RecordSet } from "./record-set.ts";

/** Results of {@link RecordAccumulator.append}. */
export const Append = { done: 0, noMetadata: 1, noPartition: 2, noSpace: 3 } as const;
export type Append = (typeof Append)[keyof typeof Append];

/** Called by the accumulator. */
export interface AccumulatorListener {
  /** There is something to send. `isUrgent` is set if a batch is full. */
  onRecords(isUrgent: boolean): void;
  /** Metadata of the topic is missing or outdated. */
  onUnknown(topic: ProducerTopic): void;
  /** Posted records have failed. */
  onFailed(error: Error, records: FailedRecords): void;
  /** A record failed before it was in a batch. */
  onParkedFailed(error: Error): void;
}

/** The record has neither partition nor key. */
const STICKY = -1;
/** The used share of the buffer beyond which {@link RecordAccumulator.hasSpace} is false. */
const READY_SHARE = 1 / 4;
/** How far the metadata of a broker may lag behind, usually at most. */
const METADATA_LAG_MS = 1000;
/** A set joins no older batch, because the delivery timeout counts from the first record of a batch. */
const JOINED_AGE_MS_MAX = 1000;

/**
 * The records of a producer that are not acknowledged: batches by partition, and records that wait for their topic, for
 * space or for their codec. Memory is counted by batch, not by record.
 */
export class RecordAccumulator {
  readonly pool: BufferPool;
  /** Partitions with batches. */
  readonly busy = new Set<PartitionQueue>();
  readonly topics = new Map<string, ProducerTopic>();
  /** Topics with parked records. */
  readonly parkedTopics = new Set<ProducerTopic>();
  readonly #options: ResolvedOptions;
  readonly #format: BatchFormat;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #listener: AccumulatorListener;
  readonly #waitingForSpace = new Set<ProducerTopic>();
  readonly #flushes = new WeakMap<QueuedBatch, Flush[]>();
  readonly #roomWaiters: (() => void)[] = [];
  readonly #idleWaiters: (() => void)[] = [];
  readonly #metrics: { bufferedBytes: number };

  constructor(
    options: ResolvedOptions,
    format: BatchFormat,
    platform: { readonly clock: Clock; readonly random: Random },
    listener: AccumulatorListener,
    metrics: { bufferedBytes: number },
  ) {
    this.#metrics = metrics;
    this.#options = options;
    this.#format = format;
    this.#clock = platform.clock;
    this.#random = platform.random;
    this.#listener = listener;
    this.pool = new BufferPool(options.batchBytes);
  }

  /** Bytes of the buffer that are in use. */
  get bufferedBytes(): number {
    return this.#metrics.bufferedBytes;
  }

  /** Whether all records are acknowledged or have failed. */
  get isEmpty(): boolean {
    return this.busy.size === 0 && this.parkedTopics.size === 0;
  }

  /** Whether records wait for space, so that batches are sent without lingering. */
  get isExhausted(): boolean {
    return this.#waitingForSpace.size > 0 || this.#roomWaiters.length > 0;
  }

  /** Whether the program may send more records. If not, there is still space for some. */
  get hasSpace(): boolean {
    const { bufferBytes, requestBytesMax } = this.#options;
    const welcomeBytes = Math.min(bufferBytes * READY_SHARE, bufferBytes - requestBytesMax);
    return this.#waitingForSpace.size === 0 && this.#metrics.bufferedBytes <= welcomeBytes;
  }

  /** Resolves when {@link hasSpace} is true. */
  space(): Promise<void> {
    return new Promise((resolve) => {
      this.#roomWaiters.push(resolve);
      this.#listener.onRecords(true);
    });
  }

  topicOf(name: string): ProducerTopic {
    let topic = this.topics.get(name);
    if (topic === undefined) {
      const { batchBytes, adaptivePartitioning } = this.#options;
      const options = { batchBytes, adaptive: adaptivePartitioning };
      topic = new ProducerTopic(name, this.#random, options);
      this.topics.set(name, topic);
    }
    return topic;
  }

  /**
   * The partition of a record, or {@link STICKY}. Throws errors of the program's partitioner, and `INVALID_ARGUMENT`
   * for an invalid partition.
   */
  choosePartition(
    topic: ProducerTopic,
    partition: number | undefined,
    key: NewField,
    value: NewField,
    headers: readonly NewHeader[],
  ): number {
    const partitionCount = topic.queues.length;
    if (partition !== undefined) return validPartition(partition);
    const { partitioner } = this.#options;
    if (partitioner !== undefined) {
      const fields = { key: bytesOf(key), value: bytesOf(value), headers };
      return validPartition(partitioner({ topic: topic.name, ...fields, partitionCount }));
    }
    return key === null ? STICKY : partitionOfKey(key, partitionCount);
  }

  /**
   * Puts a record into a batch, if its topic is known and there is space. Throws `MESSAGE_TOO_LARGE`, and the errors of
   * {@link choosePartition}.
   */
  append(
    topic: ProducerTopic,
    chosen: number | undefined,
    timestamp: number,
    key: NewField,
    value: NewField,
    headers: readonly NewHeader[],
    delivery: Delivery | undefined,
  ): Append {
    if (topic.queues.length === 0) return Append.noMetadata;
    const bytesMax = recordBound(key, value, headers);
    if (bytesMax + BATCH_HEADER_BYTES > this.#options.requestBytesMax) {
      this.#checkSize(topic, key, value, headers);
    }
    const partition = this.choosePartition(topic, chosen, key, value, headers);
    const isSticky = partition === STICKY;
    const queue = isSticky ? this.#stickyQueue(topic, bytesMax) : topic.queues[partition];
    if (queue === undefined) return Append.noPartition;
    const batch = this.#batchFor(queue, bytesMax);
    if (batch === undefined) return Append.noSpace;
    const { sizeBytes, memoryBytes } = batch;
    batch.append(timestamp, key, value, headers, delivery);
    if (batch.memoryBytes !== memoryBytes)
      this.#metrics.bufferedBytes += batch.memoryBytes - memoryBytes;
    if (isSticky) topic.sticky.took(batch.sizeBytes - sizeBytes);
    return Append.done;
  }

  /** Puts a set into one batch, even if the buffer is full: its caller holds the records in memory anyway. */
  appendSet(queue: PartitionQueue, set: RecordSet): void {
    const { encode, compression } = set.settings;
    if (encode !== undefined) {
      const { open } = queue;
      if (open !== undefined) open.isClosed = true;
      const { isTransactional } = this.#format;
      void this.#newBatch(queue, BATCH_HEADER_BYTES, { ...this.#format, ...set.settings })
        .encodeSet(set, encode(set.records, { compression, isTransactional }))
        .then(() => this.#listener.onRecords(true));
      return;
    }
    const batch = this.#batchForSet(queue, set);
    const { memoryBytes } = batch;
    batch.appendSet(set);
    this.#metrics.bufferedBytes += batch.memoryBytes - memoryBytes;
  }

  /** Continues the sequences of a closed producer. Call it before the first record. */
  takeOver(former: RecordAccumulator): void {
    for (const { name, metadata, queues } of former.topics.values()) {
      if (metadata === undefined) continue;
      const topic = this.topicOf(name);
      topic.update(metadata);
      for (const queue of queues)
        (topic.queues[queue.partition] ??= new PartitionQueue(topic, queue.partition)).takeOver(
          queue,
        );
    }
  }

  #batchForSet(queue: PartitionQueue, { records, settings }: RecordSet): QueuedBatch {
    const bytes = estimateBytes(records);
    const { open } = queue;
    if (open !== undefined) {
      const fits =
        open.format.compression === settings.compression &&
        open.format.replicationTimeoutMs === settings.replicationTimeoutMs &&
        open.sizeBytes + bytes <= this.#options.batchBytes &&
        this.#clock.monotonicMs() - open.createdMs <= JOINED_AGE_MS_MAX;
      if (fits) return open;
      open.isClosed = true;
      this.#listener.onRecords(true);
    }
    const expectedBytes = Math.min(queue.expectedBytes, this.#options.batchBytes);
    const memoryBytes = Math.max(expectedBytes, BATCH_HEADER_BYTES + bytes);
    return this.#newBatch(queue, memoryBytes, { ...this.#format, ...settings });
  }

  #checkSize(
    topic: ProducerTopic,
    key: NewField,
    value: NewField,
    headers: readonly NewHeader[],
  ): void {
    const { requestBytesMax } = this.#options;
    const bytes = recordBound(bytesOf(key), bytesOf(value), headers) + BATCH_HEADER_BYTES;
    if (bytes > requestBytesMax) throw recordTooLarge(topic.name, bytes, requestBytesMax);
  }

  #stickyQueue(topic: ProducerTopic, bytesMax: number): PartitionQueue {
    const { sticky, queues } = topic;
    const queue = queues[sticky.partition];
    if (queue === undefined) return queues[sticky.moveOn(queues)]!;
    if (!sticky.isDone) return queue;
    const { open } = queue;
    // The sticky partition changes with a new batch only, so that batches are full.
    if (open !== undefined && open.sizeBytes + bytesMax <= this.#options.batchBytes) return queue;
    return queues[sticky.moveOn(queues)]!;
  }

  /** The open batch if the record fits into it, or a new one; `undefined` if the buffer is full. */
  #batchFor(queue: PartitionQueue, bytesMax: number): QueuedBatch | undefined {
    const { batchBytes, bufferBytes } = this.#options;
    const { open } = queue;
    if (open !== undefined) {
      const sizeBytes = open.sizeBytes + bytesMax;
      if (sizeBytes <= batchBytes) {
        if (sizeBytes <= open.memoryBytes) return open;
        // The batch doubles its memory.
        return this.#metrics.bufferedBytes + open.memoryBytes <= bufferBytes ? open : undefined;
      }
    }
    const wantedBytes = BATCH_HEADER_BYTES + bytesMax;
    const expectedBytes = Math.min(Math.max(queue.expectedBytes, wantedBytes), batchBytes);
    const memoryBytes = Math.max(expectedBytes, wantedBytes);
    if (this.#metrics.bufferedBytes + memoryBytes > bufferBytes) return undefined;
    if (open !== undefined) {
      open.isClosed = true;
      this.#listener.onRecords(true);
    }
    return this.#newBatch(queue, memoryBytes);
  }

  #newBatch(queue: PartitionQueue, memoryBytes: number, format = this.#format): QueuedBatch {
    const memory = this.pool.take(memoryBytes);
    const place = { order: queue.nextOrder(), createdMs: this.#clock.monotonicMs() };
    const batch = new ProducerBatch(queue, format, memory, place);
    queue.add(batch);
    this.#metrics.bufferedBytes += batch.memoryBytes;
    this.busy.add(queue);
    this.#listener.onRecords(false);
    return batch;
  }

  /** Whether the buffer has space for this many bytes. */
  hasSpaceFor(bytes: number): boolean {
    return (
      this.#waitingForSpace.size === 0 &&
      this.#metrics.bufferedBytes + bytes <= this.#options.bufferBytes
    );
  }

  /** Parks a record after those of its topic. */
  park(topic: ProducerTopic, record: ParkedRecord): void {
    const bytes = recordBound(record.key, record.value, record.headers);
    if (this.hasSpaceFor(bytes)) {
      record.countedBytes = bytes;
      this.#metrics.bufferedBytes += bytes;
    }
    topic.parked.push(record);
    this.parkedTopics.add(topic);
    this.#listener.onRecords(false);
    this.unpark(topic);
  }

  /**
   * Puts parked records into batches, as far as possible. `askedMs` is the time of the request whose response has just
   * updated the topic.
   */
  unpark(topic: ProducerTopic, askedMs = -Infinity): void {
    // A partitioner of the program may send records itself.
    if (topic.isUnparking) return;
    topic.isUnparking = true;
    if (this.#unparkAll(topic, askedMs)) this.#waitingForSpace.delete(topic);
    else this.#waitingForSpace.add(topic);
    if (topic.parked.length === 0) this.parkedTopics.delete(topic);
    topic.isUnparking = false;
  }

  /** Returns false if the buffer is full. */
  #unparkAll(topic: ProducerTopic, askedMs: number): boolean {
    const { parked } = topic;
    for (let entry = parked.first; entry !== undefined; entry = parked.first) {
      if (entry.kind === "barrier") {
        parked.shift();
        entry.reached();
        continue;
      }
      if (!entry.isGone) {
        if (entry.isEncoding) return true;
        const outcome = this.#appendParked(topic, entry);
        if (outcome === Append.noSpace) return false;
        // The partition may have been added just now, and the broker that was asked may not know it yet.
        const sentMs = entry.deadlineMs - this.#options.blockTimeoutMs;
        const isFresh = sentMs + METADATA_LAG_MS < askedMs;
        if (outcome === Append.noMetadata || (outcome === Append.noPartition && !isFresh)) {
          this.#listener.onUnknown(topic);
          return true;
        }
        if (outcome === Append.noPartition) {
          this.#failParked(topic, entry, noSuchPartition(topic, entry));
        }
      }
      parked.shift();
      this.#uncount(entry);
    }
    return true;
  }

  #appendParked(topic: ProducerTopic, record: ParkedRecord): Append {
    const { key, value, headers, timestamp, delivery } = record;
    // The record counts with the bytes that it takes now.
    const counted = record.countedBytes;
    this.#uncount(record);
    try {
      const outcome = this.append(
        topic,
        record.partition,
        timestamp,
        key,
        value,
        headers,
        delivery,
      );
      if (outcome === Append.done) return outcome;
      record.countedBytes = counted;
      this.#metrics.bufferedBytes += counted;
      return outcome;
    } catch (thrown) {
      this.#failParked(topic, record, errorOf(thrown));
      return Append.done;
    }
  }

  #uncount(record: ParkedRecord): void {
    this.#metrics.bufferedBytes -= record.countedBytes;
    record.countedBytes = 0;
  }

  #failParked(topic: ProducerTopic, record: ParkedRecord, error: Error): void {
    if (record.isGone) return;
    record.isGone = true;
    this.#listener.onParkedFailed(error);
    if (record.delivery !== undefined) record.delivery.failed(error);
    else this.#listener.onFailed(error, new FailedParkedRecord(topic.name, record));
  }

  /** Fails all parked records of a topic. */
  failAllParked(topic: ProducerTopic, error: Error): void {
    const { parked } = topic;
    for (let entry = parked.shift(); entry !== undefined; entry = parked.shift()) {
      if (entry.kind === "barrier") {
        entry.reached();
        continue;
      }
      this.#failParked(topic, entry, error);
      this.#uncount(entry);
    }
    this.#waitingForSpace.delete(topic);
    this.parkedTopics.delete(topic);
    this.#roomMayBeThere();
  }

  /** Fails a parked record: its codec threw, or its signal was aborted. */
  failParked(topic: ProducerTopic, record: ParkedRecord, error: Error): void {
    this.#failParked(topic, record, error);
    this.unpark(topic);
    this.#roomMayBeThere();
  }

  /** Fails parked records after their deadline. */
  expireParked(topic: ProducerTopic, nowMs: number, cause: unknown): void {
    let hasExpired = false;
    for (let entry = topic.parked.first; entry !== undefined; entry = topic.parked.first) {
      if (entry.kind === "record" && !entry.isGone) {
        if (entry.deadlineMs > nowMs) break;
        const { blockTimeoutMs } = this.#options;
        const error = entry.isEncoding
          ? notEncoded(topic.name, blockTimeoutMs, topic.registryOutage)
          : notAccepted(topic.name, blockTimeoutMs, cause);
        this.#failParked(topic, entry, error);
      }
      topic.parked.shift();
      if (entry.kind === "barrier") entry.reached();
      else this.#uncount(entry);
      hasExpired = true;
    }
    if (hasExpired) this.unpark(topic);
  }

  /** The memory of a batch has changed from `memoryBytes`. */
  recount(batch: QueuedBatch, memoryBytes: number): void {
    this.#metrics.bufferedBytes += batch.memoryBytes - memoryBytes;
    this.#roomMayBeThere();
  }

  /** Replaces a batch by its parts. */
  replace(batch: QueuedBatch, halves: readonly QueuedBatch[]): void {
    const flushes = this.#flushes.get(batch);
    for (const half of halves) {
      batch.queue.putBack(half);
      this.#metrics.bufferedBytes += half.memoryBytes;
      if (flushes === undefined) continue;
      // With one list for both halves, a later flush would end with the first, and `close` would drop the second.
      this.#flushes.set(half, [...flushes]);
      for (const flush of flushes) flush.add();
    }
    this.complete(batch);
    this.busy.add(batch.queue);
  }

  /** The records of a batch are settled. */
  settled(batch: QueuedBatch): void {
    const flushes = this.#flushes.get(batch);
    if (flushes === undefined) return;
    this.#flushes.delete(batch);
    for (const flush of flushes) flush.done();
  }

  /** A batch is acknowledged or has failed, and nothing reads it any more. */
  complete(batch: QueuedBatch): void {
    this.settled(batch);
    this.#metrics.bufferedBytes -= batch.memoryBytes;
    batch.release(this.pool);
    if (batch.queue.isEmpty) this.busy.delete(batch.queue);
    this.#roomMayBeThere();
    if (this.#idleWaiters.length > 0 && this.isEmpty) {
      for (const resolve of this.#idleWaiters.splice(0)) resolve();
    }
  }

  /** Resolves when there are no batches, not even failed ones in flight. */
  idle(): Promise<void> {
    if (this.isEmpty) return Promise.resolve();
    return new Promise((resolve) => this.#idleWaiters.push(resolve));
  }

  /** Resolves when all current records are acknowledged or have failed. Batches are sent without lingering. */
  async flush(): Promise<void> {
    await Promise.all([...this.parkedTopics].map((topic) => barrier(topic)));
    const flush = new Flush();
    for (const queue of this.busy) {
      for (const batch of [...queue.pending, ...queue.inFlight]) {
        batch.isClosed = true;
        flush.add();
        const others = this.#flushes.get(batch);
        if (others === undefined) this.#flushes.set(batch, [flush]);
        else others.push(flush);
      }
    }
    flush.done();
    this.#listener.onRecords(true);
    await flush.promise;
  }

  #roomMayBeThere(): void {
    for (const topic of this.#waitingForSpace) {
      this.#waitingForSpace.delete(topic);
      this.unpark(topic);
      // A topic that has to wait again goes to the end of the queue.
      if (this.#waitingForSpace.has(topic)) return;
    }
    if (this.#roomWaiters.length === 0 || !this.hasSpace) return;
    for (const resolve of this.#roomWaiters.splice(0)) resolve();
  }
}

/** Resolves when the parked records of the topic are in batches. */
function barrier(topic: ProducerTopic): Promise<void> {
  return new Promise((reached) => topic.parked.push({ kind: "barrier", reached }));
}

function validPartition(partition: number): number {
  if (Number.isInteger(partition) && partition >= 0) return partition;
  throw invalidOption(`there is no partition ${partition}`, "Partitions are counted from 0.");
}

function noSuchPartition(topic: ProducerTopic, record: ParkedRecord): Error {
  const { partition } = record;
  const count = topic.queues.length;
  const detail = `the topic has ${count} ${count === 1 ? "partition" : "partitions"}`;
  const context = { topic: topic.name, partition };
  return brokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, context, detail, { retriable: false });
}

/** A call of `flush`, which ends once all its batches are acknowledged or have failed. */
class Flush {
  readonly #done = Promise.withResolvers<void>();
  readonly promise = this.#done.promise;
  #left = 1;

  /** Adds something to wait for. */
  add(): void {
    this.#left++;
  }

  /** Call this once for everything that was added, and once when all is added. */
  done(): void {
    this.#left--;
    if (this.#left === 0) this.#done.resolve();
  }
}

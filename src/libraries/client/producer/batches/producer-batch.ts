import { assert } from "../../../../common/core/assert.ts";
import { BatchBuilder, type NewField, type NewHeader } from "../../../../common/records/build.ts";
import type { CompressionCodec } from "../../../../common/records/compression.ts";
import {
  addSequence,
  RecordBatchView,
  stampProducer,
} from "../../../../common/records/record-batch.ts";
import type { RecordView } from "../../../../common/records/record-cursor.ts";
import type { BufferPool } from "./buffer-pool.ts";
import type { Delivery } from "../records/delivery.ts";
import { errorOf } from "../records/producer-error.ts";
import type { ProducerIdentity } from "./identity.ts";
import type { RecordSet, SetDelivery } from "./record-set.ts";

/** The format of a producer's batches. */
export interface BatchFormat {
  readonly compression: CompressionCodec;
  readonly compressionLevel: number | undefined;
  readonly isTransactional: boolean;
  /** How long the leader waits for its followers. Default: the request timeout. */
  readonly replicationTimeoutMs?: number;
}

/** The place of a {@link RecordSet} in its batch. */
interface PlacedSet {
  readonly first: number;
  readonly count: number;
  readonly delivery: SetDelivery;
}

/** The parts of a split batch begin with half of its memory and this much more. */
const PART_SLACK_BYTES = 256;

/** The partition of a batch. */
export interface BatchOwner {
  readonly topic: { readonly name: string };
  readonly partition: number;
}

/**
 * Records of one partition that are sent together. They are encoded into the memory of the batch when they are
 * appended. Nothing else is kept of a record, except the delivery if a caller waits for it.
 */
export class ProducerBatch<Q extends BatchOwner = BatchOwner> {
  readonly queue: Q;
  /** Position among the batches of the partition. The second half of a split batch gets a position in between. */
  readonly order: number;
  /** The time of its first record, by the monotonic clock. */
  readonly createdMs: number;
  /** Callers that wait for records, in the order of the records. */
  readonly deliveries: Delivery[] = [];
  /** The indexes of those records in the batch. */
  readonly awaited: number[] = [];
  readonly #timestamps: number[] = [];
  /** A batch has either sets or single records. */
  #sets: PlacedSet[] | undefined;
  /** Takes no more records, because it is full, flushed or was sent. */
  isClosed = false;
  /** The bytes that it takes of the buffer. */
  memoryBytes: number;
  /** How often it was sent. */
  attempts = 0;
  /** The time of the last attempt, by the monotonic clock. */
  sentMs = 0;
  /** Whether it may be in the log: no broker has refused the last attempt. */
  mayBeWritten = false;
  /** The same before the last attempt. */
  mightBeWrittenBefore = false;
  /** Whether others may read its memory: the socket of a lost connection, or the program after an error. */
  isShared = false;
  /** Whether its records have failed already, and only its place in the sequence waits for the response. */
  isAbandoned = false;
  /** Whether it waits for the bytes of {@link encodeSet}. */
  isEncoding = false;
  #encodingError: Error | undefined;
  /** The last error. */
  lastError: unknown;
  identity: ProducerIdentity | undefined;
  baseSequence = -1;
  #builder: BatchBuilder | undefined;
  #bytes: Buffer | undefined;
  /** The memory of the records, while it is needed. */
  #memory: Buffer | undefined;
  #count = 0;
  #uncompressedBytes = 0;
  readonly format: BatchFormat;
  readonly #span: number;

  constructor(
    queue: Q,
    format: BatchFormat,
    memory: Buffer,
    place: { readonly order: number; readonly span?: number; readonly createdMs: number },
  ) {
    this.queue = queue;
    this.order = place.order;
    this.createdMs = place.createdMs;
    this.memoryBytes = memory.length;
    this.format = format;
    this.#span = place.span ?? 1;
    const { compression, compressionLevel, isTransactional } = format;
    this.#builder = new BatchBuilder({
      compression,
      isTransactional,
      memory,
      ...(compressionLevel === undefined ? {} : { compressionLevel }),
    });
  }

  /** The number of records. */
  get count(): number {
    return this.#count;
  }

  /** The number of posted records, for which no caller waits. */
  get postedCount(): number {
    return this.#sets === undefined ? this.#count - this.deliveries.length : 0;
  }

  /** Whether the batch has several records that need not stay together. */
  get canSplit(): boolean {
    return (this.#sets?.length ?? this.#count) > 1;
  }

  /** Bytes with the header: before {@link seal} uncompressed, afterwards as sent. */
  get sizeBytes(): number {
    return this.#bytes?.length ?? this.#builder?.sizeBytes ?? 0;
  }

  /** Bytes with the header, before compression. */
  get uncompressedBytes(): number {
    return this.#builder?.sizeBytes ?? this.#uncompressedBytes;
  }

  /** The encoded batch, after {@link seal}. */
  get bytes(): Buffer {
    assert(this.#bytes !== undefined, "a batch must be sealed before it is sent");
    return this.#bytes;
  }

  /** Appends a record. This may increase {@link memoryBytes}. */
  append(
    timestamp: number,
    key: NewField,
    value: NewField,
    headers: readonly NewHeader[],
    delivery: Delivery | undefined,
  ): void {
    const builder = this.#builder;
    assert(builder !== undefined && !this.isClosed, "a batch must be open when it gets a record");
    const index = this.#count;
    builder.appendAt(index, timestamp, key, value, headers);
    this.#count = index + 1;
    this.memoryBytes = builder.memory.length;
    if (delivery === undefined) return;
    this.deliveries.push(delivery);
    this.awaited.push(index);
    this.#timestamps.push(timestamp);
  }

  /** Appends records that stay together. This may increase {@link memoryBytes}. */
  appendSet({ records, delivery }: RecordSet): void {
    assert(this.#sets !== undefined || this.#count === 0, "a set must not follow single records");
    (this.#sets ??= []).push({ first: this.#count, count: records.length, delivery });
    for (const { timestamp, key, value, headers } of records) {
      this.append(Number(timestamp), key, value, headers, undefined);
    }
  }

  /** Fills an empty batch with a set that its caller encodes. If that fails, {@link seal} throws the error. */
  async encodeSet({ records, delivery }: RecordSet, encoded: Promise<Buffer>): Promise<void> {
    this.#takeBuilder();
    this.#count = records.length;
    this.#sets = [{ first: 0, count: records.length, delivery }];
    this.isEncoding = true;
    try {
      this.#bytes = await encoded;
    } catch (thrown) {
      this.#encodingError = errorOf(thrown);
    }
    this.isEncoding = false;
  }

  /**
   * Encodes the batch with an identity and its first sequence; -1 without. Compresses it, and returns memory that is no
   * longer needed.
   */
  seal(identity: ProducerIdentity | undefined, baseSequence: number, pool: BufferPool): void {
    if (this.#encodingError !== undefined) throw this.#encodingError;
    this.isClosed = true;
    const changed = identity !== this.identity || baseSequence !== this.baseSequence;
    this.identity = identity;
    this.baseSequence = baseSequence;
    const producerId = identity?.producerId ?? -1;
    const producerEpoch = identity?.producerEpoch ?? -1;
    if (this.#bytes !== undefined) {
      if (changed) stampProducer(this.#bytes, 0, { producerId, producerEpoch, baseSequence });
      return;
    }
    this.#bytes = this.#takeBuilder().finish({ producerId, producerEpoch, baseSequence });
    if (this.format.compression === "none") return;
    this.release(pool);
    this.memoryBytes = this.#bytes.length;
  }

  /** The sequence after the last record. */
  get nextSequence(): number {
    return addSequence(this.baseSequence, this.#count);
  }

  /** The appended records, as views of the batch's memory. */
  records(): IterableIterator<RecordView> {
    this.#bytes ??= this.#takeBuilder().finish();
    return new RecordBatchView(this.#bytes).records();
  }

  /** Returns the memory of the records. Nothing may read it any more. */
  release(pool: BufferPool): void {
    const memory = this.#memory ?? this.#builder?.memory;
    this.#memory = undefined;
    if (memory !== undefined && !this.isShared) pool.give(memory);
  }

  /**
   * Splits the records into two batches that keep the places in the sequence. The batch itself must not be used
   * afterwards.
   */
  split(): readonly [ProducerBatch<Q>, ProducerBatch<Q>] {
    const sets = this.#sets;
    const middle = sets?.[Math.ceil(sets.length / 2)]?.first ?? Math.ceil(this.#count / 2);
    const halves = this.divide((index) => index < middle);
    halves[0].#inherit(this, this.baseSequence);
    halves[1].#inherit(this, addSequence(this.baseSequence, middle));
    return halves;
  }

  /**
   * Divides the records into two batches: those with the given indexes, and the others. A set goes to the first batch
   * if one of its records does. Neither keeps its place in the sequence. The batch itself must not be used afterwards.
   */
  divide(
    isMeant: (index: number) => boolean,
  ): readonly [meant: ProducerBatch<Q>, others: ProducerBatch<Q>] {
    const span = this.#span / 2;
    const { createdMs, order } = this;
    const part = (at: number): ProducerBatch<Q> => {
      const memory = Buffer.allocUnsafe(Math.ceil(this.#uncompressedBytes / 2) + PART_SLACK_BYTES);
      return new ProducerBatch<Q>(this.queue, this.format, memory, { order: at, span, createdMs });
    };
    const meant = part(order);
    const others = part(order + span);
    const goesFirst = this.#divideSets(isMeant, meant, others) ?? isMeant;
    let next = 0;
    let index = 0;
    for (const { timestamp, key, value, headers } of this.records()) {
      const delivery = this.awaited[next] === index ? this.deliveries[next++] : undefined;
      (goesFirst(index) ? meant : others).append(timestamp, key, value, headers, delivery);
      index++;
    }
    meant.isClosed = true;
    others.isClosed = true;
    return [meant, others];
  }

  /** Gives each set to one of two empty batches. Returns which records the first one must get. */
  #divideSets(
    isMeant: (index: number) => boolean,
    meant: ProducerBatch<Q>,
    others: ProducerBatch<Q>,
  ): ((index: number) => boolean) | undefined {
    if (this.#sets === undefined) return undefined;
    const goesFirst = new Uint8Array(this.#count);
    for (const { first, count, delivery } of this.#sets) {
      const isHit = goesFirst.subarray(first, first + count).some((_, at) => isMeant(first + at));
      if (isHit) goesFirst.fill(1, first, first + count);
      const sets = ((isHit ? meant : others).#sets ??= []);
      const last = sets.at(-1);
      sets.push({ first: last === undefined ? 0 : last.first + last.count, count, delivery });
    }
    return (index) => goesFirst[index] === 1;
  }

  /** Takes over a part of another batch's sequences. */
  #inherit(from: ProducerBatch, baseSequence: number): void {
    this.identity = from.identity;
    this.baseSequence = baseSequence;
    this.lastError = from.lastError;
    this.mayBeWritten = from.mayBeWritten;
  }

  /** Settles all records as written. `baseOffset` is the offset of the first, -1 if it is not known. */
  succeed(baseOffset: number, logAppendTimeMs: number, logStartOffset = -1): void {
    for (const { first, delivery } of this.#sets ?? []) {
      const offset = baseOffset < 0 ? -1 : baseOffset + first;
      delivery.written({ baseOffset: offset, logAppendTimeMs, logStartOffset });
    }
    const topic = this.queue.topic.name;
    const { partition } = this.queue;
    const { deliveries, awaited } = this;
    for (let i = 0; i < deliveries.length; i++) {
      const offset = baseOffset < 0 ? -1 : baseOffset + awaited[i]!;
      const timestamp = logAppendTimeMs >= 0 ? logAppendTimeMs : this.#timestamps[i]!;
      deliveries[i]!.delivered({ topic, partition, offset, timestamp });
    }
  }

  /** Whether the records came as {@link RecordSet}s. */
  get hasSets(): boolean {
    return this.#sets !== undefined;
  }

  /** Settles all records as failed. */
  fail(error: Error): void {
    for (const delivery of this.deliveries) delivery.failed(error);
    for (const { delivery } of this.#sets ?? []) delivery.failed(error);
  }

  #takeBuilder(): BatchBuilder {
    const builder = this.#builder;
    assert(builder !== undefined, "a batch must be sealed only once");
    this.#uncompressedBytes = builder.sizeBytes;
    this.#memory = builder.memory;
    this.#builder = undefined;
    this.isClosed = true;
    return builder;
  }
}

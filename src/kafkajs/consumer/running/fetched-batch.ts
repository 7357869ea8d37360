import type { ConsumerCore } from "../../../client/consumer/core/consumer-core.ts";
import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import type { ConsumerRecord } from "../../../client/reading/consumer-record.ts";
import type { RecordBatchView } from "../../../records/record-batch.ts";
import type { BatchSummary } from "../events.ts";
import type { Batch, KafkaMessage } from "../types.ts";

/** A batch ends at this decompressed size, or at `maxBytesPerPartition` if that is more. The rest is the next batch. */
const BATCH_BYTES_MAX = 16 * 1024 * 1024;
/** The memory of a record apart from its key, value and headers. */
const RECORD_OVERHEAD_BYTES = 100;

type BatchContext = ReturnType<typeof contextOf>;

/** The records of one partition that a handler gets. They become messages only when they are needed. */
export class FetchedBatch {
  readonly partition: AssignedPartition;
  readonly records: ConsumerRecord[] = [];
  /** The position before the batch. */
  readonly from: number;
  /** The position after the batch and the transaction markers behind it. */
  readonly end: number;
  readonly #firstOffset: number;
  readonly #highWatermark: number;
  /** The header of each record's batch in the log; `undefined` in the formats before 2. */
  readonly #contexts: (BatchContext | undefined)[] = [];

  /** Takes the records of the partition's oldest response out of the buffer. */
  constructor({ buffer, options }: ConsumerCore, partition: AssignedPartition) {
    this.partition = partition;
    this.from = partition.position;
    this.#highWatermark = partition.highWatermark;
    const chunk = partition.chunks[0]!;
    chunk.firstSkipped = Infinity;
    let header: RecordBatchView | undefined;
    let context: BatchContext | undefined;
    let freeBytes = Math.max(BATCH_BYTES_MAX, options.fetchPartitionMaxBytes * 16);
    while (freeBytes > 0) {
      const record = buffer.takeFrom(partition, false);
      if (record === undefined) break;
      if (chunk.batch !== header) {
        header = chunk.batch;
        context = header === undefined ? undefined : contextOf(header);
        freeBytes -= chunk.batchBytes;
      }
      this.records.push(record);
      this.#contexts.push(context);
      freeBytes -= RECORD_OVERHEAD_BYTES + (header === undefined ? record.sizeBytes : 0);
    }
    this.end = partition.position;
    this.#firstOffset = Math.min(chunk.firstSkipped, this.records[0]?.offset ?? this.end - 1);
  }

  /** The offset to read after this one. The last record also stands for the transaction markers behind it. */
  offsetAfter(offset: number): number {
    return offset === this.records.at(-1)?.offset ? this.end : offset + 1;
  }

  /** A plain object with own properties, because libraries copy messages by spreading. */
  message(index: number): KafkaMessage {
    const record = this.records[index]!;
    const batchContext = this.#contexts[index];
    if (batchContext === undefined) return legacyMessage(record);
    const message = {
      magicByte: 2,
      attributes: 0,
      timestamp: String(record.timestamp),
      offset: String(record.offset),
      key: record.keyBytes,
      value: record.valueBytes,
      headers: headersOf(record),
      isControlRecord: false,
      batchContext,
    };
    return message;
  }

  summary(): BatchSummary {
    const { topic, partition } = this.partition;
    return {
      topic,
      partition,
      highWatermark: String(this.#highWatermark),
      offsetLag: String(this.#highWatermark - this.end),
      offsetLagLow: String(this.#highWatermark - 1 - this.#firstOffset),
      batchSize: this.records.length,
      firstOffset: String(this.#firstOffset),
      lastOffset: String(this.end - 1),
    };
  }

  /** The `batch` of `eachBatch`. */
  forProgram(): Batch {
    const messages = this.records.map((_, index) => this.message(index));
    return new ProgramBatch(this.summary(), messages, this.from);
  }
}

class ProgramBatch implements Batch {
  readonly fetchedOffset: string;
  readonly topic: string;
  readonly partition: number;
  readonly highWatermark: string;
  readonly messages: KafkaMessage[];
  readonly #summary: BatchSummary;

  constructor(summary: BatchSummary, messages: KafkaMessage[], from: number) {
    this.fetchedOffset = String(from);
    this.topic = summary.topic;
    this.partition = summary.partition;
    this.highWatermark = summary.highWatermark;
    this.messages = messages;
    this.#summary = summary;
  }

  isEmpty(): boolean {
    return this.messages.length === 0;
  }

  firstOffset(): string {
    return this.#summary.firstOffset;
  }

  lastOffset(): string {
    return this.#summary.lastOffset;
  }

  offsetLag(): string {
    return this.#summary.offsetLag;
  }

  offsetLagLow(): string {
    return this.#summary.offsetLagLow;
  }
}

function contextOf(header: RecordBatchView) {
  return {
    firstOffset: String(header.baseOffset),
    firstTimestamp: String(header.baseTimestamp),
    partitionLeaderEpoch: header.partitionLeaderEpoch,
    inTransaction: header.isTransactional,
    isControlBatch: false,
    lastOffsetDelta: header.lastOffsetDelta,
    producerId: String(header.producerId),
    producerEpoch: header.producerEpoch,
    firstSequence: header.baseSequence,
    maxTimestamp: String(header.maxTimestamp),
    timestampType: header.timestampType === "LogAppendTime" ? 1 : 0,
    magicByte: 2,
  };
}

/** A repeated header is an array. A value may be null, which kafkajs also delivers despite its types. */
function headersOf({ headers }: ConsumerRecord): Record<string, Buffer | Buffer[]> {
  if (headers.size === 0) return {};
  const byName = new Map<string, Buffer | Buffer[]>();
  for (const { key, value } of headers) {
    const known = byName.get(key);
    if (Array.isArray(known)) known.push(value!);
    else byName.set(key, known === undefined ? value! : [known, value!]);
  }
  // This also makes `__proto__` an ordinary header.
  return Object.fromEntries(byName);
}

/** The bytes of a message in format 0 apart from its key and value. Format 1 adds a timestamp. */
const LEGACY_FIELDS_BYTES = 14;
const TIMESTAMP_BYTES = 8;

function legacyMessage(record: ConsumerRecord): KafkaMessage {
  const hasTimestamp = record.timestamp >= 0;
  const message = {
    offset: String(record.offset),
    size: record.sizeBytes + LEGACY_FIELDS_BYTES + (hasTimestamp ? TIMESTAMP_BYTES : 0),
    magicByte: hasTimestamp ? 1 : 0,
    attributes: 0,
    timestamp: String(record.timestamp),
    key: record.keyBytes,
    value: record.valueBytes,
  };
  return message;
}

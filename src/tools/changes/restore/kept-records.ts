/**
 * Appends removed records to their topic, each at most once. A header names the origin of each copy, so the topic itself says
 * how far an interrupted command has come.
 */
import { logBounds } from "../../../libraries/client/calls/log-positions.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { kafkaError } from "../../../libraries/client/errors/errors.ts";
import { partitionOfKey } from "../../../libraries/client/producer/batches/partitioner.ts";
import { copyOfRecord, type SourceRecord } from "../copies/record-copy.ts";
import type { RawRecord } from "../../../libraries/client/producer/records/producer-record.ts";
import type { TransactionalProducer } from "../../../libraries/client/producer/transactional-producer.ts";
import type { ConsumerRecord } from "../../../libraries/client/reading/consumer-record.ts";
import type { RecordView } from "../../../common/records/record-cursor.ts";
import { presentRecords } from "./present-topic.ts";
import type { SavedRange } from "./saved-records.ts";
import { refusal, type Removed, type RemovedLog } from "./removed-logs.ts";
import { epochAt } from "./shared-offsets.ts";

/** The value is `TOPIC_ID:PARTITION:OFFSET:LEADER_EPOCH`. */
const ORIGIN_HEADER = "moldau.kept";
const ORIGIN = /^([\w-]{22}:\d+):(\d+):(-?\d+)$/;
const ATTEMPTS_MAX = 20;

/** Only a `missing` record is appended. A compacted topic has a later value of an `outdated` one, and refuses a `keyless` one. */
export type RecordState = "missing" | "kept" | "duplicate" | "outdated" | "keyless";

export interface Target {
  readonly topic: string;
  readonly isCompacted: boolean;
}

export class KeptRecords {
  readonly #cluster: Cluster;
  readonly #target: Target;
  readonly #logs: ReadonlyMap<string, RemovedLog[]>;
  readonly #retained: ReadonlyMap<string, SavedRange[]>;
  /** All removed offsets are numbered in their order. This is the number of each log's first offset. */
  readonly #bases = new Map<RemovedLog, number>();
  /** One bit for each number. */
  readonly #kept: Uint8Array;
  /** For each key of a compacted topic, the number of its last kept record, or Infinity if a producer has written it. */
  readonly #lastWrites = new Map<string, number>();
  /** For each partition, the offset up to which the topic was read. */
  #positions: readonly number[];
  #readCount = 0;

  constructor(cluster: Cluster, target: Target, { logs, retained, restoredEnds }: Removed) {
    this.#cluster = cluster;
    this.#target = target;
    this.#positions = restoredEnds;
    this.#logs = Map.groupBy(logs, logName);
    this.#retained = Map.groupBy(retained, logName);
    let count = 0;
    for (const log of logs) {
      this.#bases.set(log, count);
      count += log.end - log.first;
    }
    this.#kept = new Uint8Array(Math.ceil(count / 8));
  }

  /** Reads what the topic has received, up to its first open transaction. */
  async readCommitted(): Promise<void> {
    const ends = await this.#ends({ readCommitted: true });
    for await (const record of this.#read("read_committed", ends)) {
      this.#readCount++;
      const number = this.#originOf(record);
      if (number !== undefined) this.#kept[Math.floor(number / 8)]! |= 1 << (number % 8);
      if (this.#target.isCompacted) this.#lastWrites.set(keyName(record), number ?? Infinity);
    }
    this.#positions = ends.map((end, partition) => Math.max(end, this.#positions[partition]!));
  }

  /** Reads to the present end. An open transaction of another producer may hide records that were kept after its start. */
  async catchUp(): Promise<void> {
    const ends = await this.#ends({ readCommitted: false });
    await this.#cluster.deadline().retry(async () => {
      await this.readCommitted();
      if (ends.every((end, partition) => end <= this.#positions[partition]!)) return;
      throw kafkaError(`${this.#target.topic} has an open transaction`, {
        code: "CONCURRENT_TRANSACTIONS",
        retriable: true,
      });
    });
  }

  /** The most records that the topic can have received since its restore. Markers of transactions count only where it was not read. */
  receivedUpTo(ends: readonly number[]): number {
    return ends.reduce(
      (sum, end, partition) => sum + Math.max(0, end - this.#positions[partition]!),
      this.#readCount,
    );
  }

  stateOf(log: RemovedLog, record: RecordView): RecordState {
    const { offset, key } = record;
    const isInherited = log.inherited.some(({ first, end }) => first <= offset && offset < end);
    if (isInherited || this.#originOf(record) !== undefined) return "duplicate";
    if (findOrigin(record, this.#retained) !== undefined) return "duplicate";
    const number = this.#numberOf(log, offset);
    if (this.#kept[Math.floor(number / 8)]! & (1 << (number % 8))) return "kept";
    if (!this.#target.isCompacted) return "missing";
    if (key === null) return "keyless";
    const lastWrite = this.#lastWrites.get(
      keyName({ key, partition: this.#partitionOf(log, record) }),
    );
    return (lastWrite ?? -1) > number ? "outdated" : "missing";
  }

  /** Appends the missing ones of these records in one transaction, and returns their number. */
  async append(
    producer: TransactionalProducer,
    log: RemovedLog,
    records: readonly RecordView[],
  ): Promise<number> {
    const { topic, isCompacted } = this.#target;
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      if (isCompacted) await this.catchUp();
      const missing = records.filter((record) => this.stateOf(log, record) === "missing");
      if (missing.length === 0) return 0;
      const transaction = await producer.begin();
      await transaction.sendAll(
        topic,
        missing.map((record) => this.#copyOf(log, record)),
      );
      if (isCompacted && (await this.#overwritesNewValue())) await transaction.abort();
      else return transaction.commit().then(() => missing.length);
    }
    throw refusal(
      `producers keep writing the same keys of ${topic}`,
      "Repeat the command, or stop the producers first.",
    );
  }

  /** A producer may write a key between the last read and the copy. Compaction would then keep the older value. */
  async #overwritesNewValue(): Promise<boolean> {
    const written = new Set<string>();
    for await (const record of this.#read(
      "read_uncommitted",
      await this.#ends({ readCommitted: false }),
    )) {
      if (this.#originOf(record) === undefined) written.add(keyName(record));
      else if (written.has(keyName(record))) return true;
    }
    return false;
  }

  #copyOf(log: RemovedLog, record: RecordView): RawRecord {
    const { offset, key, value, timestamp } = record;
    const origin = `${logName(log)}:${offset}:${epochOf(log, offset)}`;
    const headers = [
      ...record.headers.filter((header) => header.key !== ORIGIN_HEADER),
      { key: ORIGIN_HEADER, value: Buffer.from(origin) },
    ];
    const partition = this.#partitionOf(log, record);
    return copyOfRecord({ partition, key, value, timestamp, headers }, { keepPartition: true });
  }

  #partitionOf({ saved, partition }: RemovedLog, { key }: RecordView): number {
    const count = this.#positions.length;
    return saved.logs.length === count || key === null
      ? partition % count
      : partitionOfKey(key, count);
  }

  /** The number of the removed record of which this record is a copy. */
  #originOf(record: Pick<SourceRecord, "headers">): number | undefined {
    const origin = findOrigin(record, this.#logs);
    return origin && this.#numberOf(origin.range, origin.offset);
  }

  #numberOf(log: RemovedLog, offset: number): number {
    return this.#bases.get(log)! + offset - log.first;
  }

  async #ends(options: { readonly readCommitted: boolean }): Promise<number[]> {
    const partitions = this.#positions.map((_, partition) => ({
      topic: this.#target.topic,
      partition,
    }));
    return (await logBounds(this.#cluster, partitions, options)).map(({ end }) => end);
  }

  #read(
    isolation: "read_committed" | "read_uncommitted",
    ends: readonly number[],
  ): AsyncGenerator<ConsumerRecord> {
    const { topic } = this.#target;
    const starts = this.#positions.map((offset, partition) => ({ topic, partition, offset }));
    return presentRecords(this.#cluster, starts, ends, isolation);
  }
}

/** Finds the original of a kept record among ranges that are grouped by `logName`. */
function findOrigin<Range extends SavedRange>(
  { headers }: Pick<SourceRecord, "headers">,
  ranges: ReadonlyMap<string, readonly Range[]>,
): { range: Range; offset: number } | undefined {
  for (const { key, value } of headers) {
    if (key !== ORIGIN_HEADER || value === null) continue;
    const [, name = "", digits, epoch] = ORIGIN.exec(Buffer.from(value).toString()) ?? [];
    const offset = Number(digits);
    const range = ranges.get(name)?.find(({ first, end }) => first <= offset && offset < end);
    if (range !== undefined && Number(epoch) === epochOf(range, offset)) return { range, offset };
  }
  return undefined;
}

function logName({ saved, partition }: SavedRange): string {
  return `${saved.topicId}:${partition}`;
}

function epochOf({ saved, partition }: SavedRange, offset: number): number {
  return epochAt(saved.logs[partition]!, offset);
}

function keyName({ partition, key }: Pick<SourceRecord, "partition" | "key">): string {
  return `${partition} ${key?.toString("latin1")}`;
}

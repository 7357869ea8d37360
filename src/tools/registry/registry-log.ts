import type { TopicDescription } from "../../libraries/client/calls/describe-topics.ts";
import { listOffsets, OffsetSpec } from "../../libraries/client/consumer/positions/list-offsets.ts";
import { KafkaError, kafkaError } from "../../libraries/client/errors/errors.ts";
import type { Kafka } from "../../libraries/client/kafka.ts";
import { WRITE_LARGE_RECORDS } from "../../libraries/client/options/topic-limits.ts";
import type { TransactionalProducer } from "../../libraries/client/producer/transactional-producer.ts";
import type { Logger } from "../../common/logging/logger.ts";
import { sleep } from "../../common/platform/waiting.ts";
import type { IdGuard } from "./id-guard.ts";
import { notPermitted, RegistryError } from "./registry-error.ts";
import {
  encodeRecord,
  isRecordOf,
  SCHEMAS_TOPIC,
  type RegistryRecord,
} from "./registry-records.ts";
import { raise, RegistryState } from "./registry-state.ts";
import { describeOrCreate, faultOfTopic, isForbidden } from "./schemas-topic.ts";
import { contextOf } from "./subjects.ts";
import { refuseIfDamaged } from "./topic-damage.ts";
import { PARTITION, TopicReader } from "./topic-reader.ts";

/** All registries of a cluster write with this id, so that the broker accepts changes of one of them at a time. */
const TRANSACTIONAL_ID = "moldau-schema-registry";
const ATTEMPTS_MAX = 20;
/** The longest pause before another attempt, for each attempt so far. */
const PAUSE_MS = 20;

const RIGHTS_TO_READ = `The user needs an ACL for read on the topic ${SCHEMAS_TOPIC}, and for create while that topic is missing`;
const RIGHTS_TO_WRITE = `For a change, such as a new schema, the user needs ACLs for write on the topic ${SCHEMAS_TOPIC} and on the transactional id ${TRANSACTIONAL_ID}`;

/** A change: records to write, and the result for the caller. */
export interface Change<T> {
  readonly records: readonly RegistryRecord[];
  readonly result: T;
}

/** What was read of one topic. A topic that is deleted and created again is another one. */
class Reading {
  topic: TopicDescription;
  readonly state = new RegistryState();
  /**
   * The highest id of each context in any record. The id of an aborted record is not given again: Confluent's registry
   * reads such records too, and would keep their schema for the id.
   */
  readonly attemptedIds = new Map<string, number>();
  readonly committed: TopicReader;
  /** Only changes use it. */
  readonly attempts: TopicReader;

  constructor(kafka: Kafka, topic: TopicDescription) {
    this.topic = topic;
    this.committed = new TopicReader(kafka, "read_committed", (record) => this.state.apply(record));
    this.attempts = new TopicReader(kafka, "read_uncommitted", (record) => {
      if (!isRecordOf("SCHEMA", record) || record.value === null) return;
      raise(this.attemptedIds, contextOf(record.key.subject), record.value.id);
    });
  }

  /** After a truncation the readers would skip the new records at the offsets that they have read, and give their ids again. */
  async continuesIn(
    { topicId, partitions: [first] }: TopicDescription,
    end: number,
  ): Promise<boolean> {
    if (topicId !== this.topic.topicId || end < this.committed.position) return false;
    return first === undefined || !(await this.committed.isTruncated(first));
  }
}

/**
 * The state of the registry, read from its topic. Every node reads the same topic, and sees each change that was
 * accepted before a request began.
 */
export class RegistryLog {
  readonly #kafka: Kafka;
  readonly #ids: IdGuard;
  readonly #logger: Logger;
  #read: Reading | undefined;
  #writer: TransactionalProducer | undefined;
  #reading: Promise<Reading> | undefined;
  #writing: Promise<unknown> = Promise.resolve();
  /** The offset that a change waits to read, though transactions before it are still open. */
  #awaited = 0;

  constructor(kafka: Kafka, ids: IdGuard, logger: Logger) {
    this.#kafka = kafka;
    this.#ids = ids;
    this.#logger = logger;
  }

  /** The state as of the last read. */
  get known(): RegistryState {
    return this.#read?.state ?? new RegistryState();
  }

  /** The state with all changes up to now. */
  async current(): Promise<RegistryState> {
    return (await this.#current()).state;
  }

  /** The id for a new schema in the subject. It is final only within {@link change}. */
  nextId(subject: string): number {
    return this.#ids.nextId(this.known, subject, this.#read?.attemptedIds ?? new Map());
  }

  /**
   * Decides on the newest state and writes the records. If another node writes at the same time, it decides again: the
   * broker refuses records of the node that was first, and no client has seen them.
   */
  change<T>(decide: (state: RegistryState) => Promise<Change<T>> | Change<T>): Promise<T> {
    const done = this.#writing.then(() => this.#write(decide));
    this.#writing = done.catch(() => undefined);
    return done.catch((thrown: unknown) => {
      if (!(thrown instanceof KafkaError) || !TOO_LARGE.has(thrown.code))
        throw denied(thrown, RIGHTS_TO_WRITE);
      throw new RegistryError(
        422,
        42209,
        `The schema is too large for the topic ${SCHEMAS_TOPIC}: ${thrown.message}`,
      );
    });
  }

  async #current(): Promise<Reading> {
    try {
      // A read that has begun may have missed the last change.
      await this.#reading;
      this.#reading ??= this.#catchUp().finally(() => {
        this.#reading = undefined;
      });
      return await this.#reading;
    } catch (thrown) {
      throw denied(thrown, RIGHTS_TO_READ);
    }
  }

  async #write<T>(decide: (state: RegistryState) => Promise<Change<T>> | Change<T>): Promise<T> {
    const { clock, random } = this.#kafka.cluster.platform;
    for (let attempt = 1; ; attempt++) {
      const isNew = this.#writer === undefined;
      this.#writer ??= this.#kafka.transactionalProducer(TRANSACTIONAL_ID, WRITE_LARGE_RECORDS);
      const writer = this.#writer;
      try {
        const transaction = await writer.begin();
        let result: T;
        try {
          const state = await this.#stateToChange(isNew);
          const change = await decide(state);
          const records = [...this.#ids.marksFor(state, change.records), ...change.records];
          await transaction.sendAll(SCHEMAS_TOPIC, records.map(encodeRecord));
          ({ result } = change);
        } catch (thrown) {
          await transaction.abort().catch(() => undefined);
          throw thrown;
        }
        await transaction.commit();
        // Coordinators answer a commit before consumers can read the records, so the next request could miss the change.
        await this.#readTo(await this.#offset(OffsetSpec.latest));
        await this.#ids.saved();
        return result;
      } catch (thrown) {
        if (writer.fatalError === undefined && !isOvertaken(thrown)) throw thrown;
        this.#writer = undefined;
        await writer.close().catch(() => undefined);
        if (!isOvertaken(thrown) || attempt >= ATTEMPTS_MAX) throw thrown;
        const pauseMs = random.below(PAUSE_MS * attempt);
        await sleep(clock, pauseMs);
      }
    }
  }

  /**
   * A change is decided on the whole topic. Behind an open transaction may be committed versions, which it would
   * otherwise replace.
   */
  async #stateToChange(isNewWriter: boolean): Promise<RegistryState> {
    let read = await this.#current();
    const [start, end, fault] = await Promise.all([
      this.#offset(OffsetSpec.earliest),
      this.#offset(OffsetSpec.latest),
      faultOfTopic(this.#kafka.admin, read.topic),
    ]);
    if (fault !== undefined) throw notPermitted(fault);
    // A log that has lost its end accepts no records.
    if (end > start) await refuseIfDamaged(this.#kafka.cluster, end - 1, false);
    if (read.committed.position < end) {
      // A new writer ends the open transaction of a node that has stopped.
      if (!isNewWriter)
        throw kafkaError("another node writes schemas", { code: "PRODUCER_FENCED" });
      read = await this.#readTo(end);
    }
    await read.attempts.readTo(end);
    this.#ids.checkStart(read.state, start);
    return read.state;
  }

  async #readTo(offset: number): Promise<Reading> {
    this.#awaited = offset;
    try {
      return await this.#current();
    } finally {
      this.#awaited = 0;
    }
  }

  async #offset(spec: number, readCommitted = false): Promise<number> {
    const [found] = await listOffsets(this.#kafka.cluster, [PARTITION], spec, { readCommitted });
    return found?.offset ?? 0;
  }

  async #catchUp(): Promise<Reading> {
    const seen = this.#ids.highest;
    const topic = await this.#describe();
    const end = await this.#offset(OffsetSpec.latest, true);
    const read = await this.#readingOf(topic, end);
    await read.committed.readTo(Math.max(end, this.#awaited));
    this.#ids.checkEpoch(read.state, topic.partitions[0]?.leaderEpoch ?? 0);
    this.#ids.check(read.state, seen);
    return read;
  }

  async #describe(): Promise<TopicDescription> {
    const { clock } = this.#kafka.cluster.platform;
    for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
      const topic = await describeOrCreate(this.#kafka.admin);
      if (topic !== undefined) return topic;
      await sleep(clock, PAUSE_MS * attempt);
    }
    throw new RegistryError(500, 50002, `The brokers do not know the topic ${SCHEMAS_TOPIC} yet`);
  }

  async #readingOf(topic: TopicDescription, end: number): Promise<Reading> {
    const before = this.#read;
    if (before !== undefined && (await before.continuesIn(topic, end))) {
      before.topic = topic;
      return before;
    }
    const fault = await faultOfTopic(this.#kafka.admin, topic);
    if (fault !== undefined)
      this.#logger.error("the schema registry accepts no changes", { reason: fault });
    const read = new Reading(this.#kafka, topic);
    this.#read = read;
    await Promise.all([before?.committed.close(), before?.attempts.close()]);
    return read;
  }
}

/** The error 40301 with the rights that are needed, if the broker has denied one. */
function denied(thrown: unknown, rights: string): unknown {
  if (!isForbidden(thrown)) return thrown;
  return new RegistryError(403, 40301, `User is denied: ${thrown.message}. ${rights}.`);
}

const TOO_LARGE: ReadonlySet<string> = new Set([
  "MESSAGE_TOO_LARGE",
  "RECORD_TOO_LARGE",
  "RECORD_LIST_TOO_LARGE",
]);

/** Errors of a writer whose transaction another node has ended, or whose id the broker has forgotten. */
const OVERTAKEN: ReadonlySet<string> = new Set([
  "PRODUCER_FENCED",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_TXN_STATE",
  "INVALID_PRODUCER_ID_MAPPING",
  "UNKNOWN_PRODUCER_ID",
  "TRANSACTION_ABORTABLE",
  "CONCURRENT_TRANSACTIONS",
  // Apache Kafka 4.4 answers so to a commit that arrives while it fences the writer.
  "UNKNOWN_SERVER_ERROR",
]);

function isOvertaken(thrown: unknown): boolean {
  return thrown instanceof KafkaError && OVERTAKEN.has(thrown.code);
}

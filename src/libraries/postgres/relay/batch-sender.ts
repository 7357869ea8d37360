import { checkRetention } from "../../client/calls/declared-retention.ts";
import { readRetentions } from "../../client/calls/topic-retention.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import { isKafkaError } from "../../client/errors/errors.ts";
import type { Kafka } from "../../client/kafka.ts";
import { writeAbortedCopies } from "../../client/producer/copying/aborted-copies.ts";
import { isWorthAnotherTry } from "../../client/producer/transactional-producer.ts";
import { RECENT_MS } from "../../client/producer/copying/old-copies.ts";
import type { Transaction } from "../../client/producer/transactions/transaction.ts";
import type { AnyTopic } from "../../client/topics/topic.ts";
import { causeOfAbort } from "../notes/failure-log.ts";
import { NotedProducer, STEP_TIMEOUT_MS } from "../notes/noted-producer.ts";
import type { OutboxSettings } from "../outbox-options.ts";
import { batchNote, batchNoteReader } from "./batch-note.ts";
import { recordOf, type Batch } from "./batch.ts";
import type { TakenLease } from "./lease.ts";

/** The batch in the note of an outbox that has sent nothing. */
export const NO_BATCH = "none";

/** A batch has failed because of one of its topics. */
export interface TopicFailure {
  readonly topic: string;
  readonly error: unknown;
}

/** Sends batches under one initialization of the transactional id. After any failure it must be replaced. */
export class BatchSender {
  readonly #cluster: Cluster;
  readonly #database: TakenLease;
  readonly #producer: NotedProducer<string>;
  readonly #declared: ReadonlyMap<string, AnyTopic>;
  /** The id of each declared topic whose retention is checked. A re-created topic is checked again. */
  readonly #checkedIds = new Map<string, string>();

  constructor(kafka: Kafka, { name, compression, topics }: OutboxSettings, database: TakenLease) {
    this.#cluster = kafka.cluster;
    this.#database = database;
    this.#declared = new Map(topics?.map((topic) => [topic.name, topic]));
    const readNote = batchNoteReader(name, database);
    this.#producer = new NotedProducer(kafka, name, readNote, { compression });
  }

  /** Fences all earlier relays, and resolves with the id of the last batch that they committed. */
  async recover(signal: AbortSignal): Promise<string> {
    const sentId = await this.#producer.recover(signal);
    if (sentId === undefined) await this.#commit(NO_BATCH, signal);
    return sentId ?? NO_BATCH;
  }

  /** Commits the events together with their note. Resolves with the failure if a topic is to blame, or with "again" if the batch needs a new sender. */
  async send(
    { id, events }: Batch,
    signal: AbortSignal,
  ): Promise<TopicFailure | "again" | undefined> {
    const { transaction } = this.#producer;
    const topics = new Set(events.map((event) => event.topic));
    let topic: string | undefined;
    try {
      for (topic of topics) await this.#checkTopic(topic, signal);
      topic = undefined;
      if (await this.#keepOldEvents(transaction, events)) return "again";
      for (const event of events) transaction.post((topic = event.topic), recordOf(event));
      topic = undefined;
      await this.#commit(id, signal);
      return undefined;
    } catch (thrown) {
      const error = causeOfAbort(thrown);
      if (isKafkaError(error)) topic = error.context.topic ?? topic;
      if (topic === undefined || !topics.has(topic) || signal.aborted || isOfTransaction(error))
        throw error;
      return { topic, error };
    }
  }

  /** The producer would write the other events, and then wait for a missing topic. */
  async #checkTopic(name: string, signal: AbortSignal): Promise<void> {
    const call = { signal, timeoutMs: STEP_TIMEOUT_MS };
    const { topicId } = await this.#cluster.topic(name, call);
    const declared = this.#declared.get(name);
    if (declared === undefined || this.#checkedIds.get(name) === topicId) return;
    await checkRetention(this.#cluster, declared, call);
    this.#checkedIds.set(name, topicId);
  }

  /** Events may have waited for longer than their topic keeps records. Returns whether it has used the transaction up. */
  async #keepOldEvents(transaction: Transaction, events: Batch["events"]): Promise<boolean> {
    const nowMs = this.#cluster.platform.clock.nowMs();
    const old = events.filter(({ timestamp }) => Number(timestamp) < nowMs - RECENT_MS);
    if (old.length === 0) return false;
    const names = old.map(({ topic }) => topic);
    const retentions = await readRetentions(this.#cluster, names, { timeoutMs: STEP_TIMEOUT_MS });
    const expired = old.filter(
      ({ topic, timestamp }) =>
        Number(timestamp) < nowMs - (retentions.get(topic)?.ageMsMax ?? Infinity),
    );
    const records = [...Map.groupBy(expired, ({ topic }) => topic)].map(
      ([topic, ofTopic]) => [topic, ofTopic.map(recordOf)] as const,
    );
    return writeAbortedCopies(this.#cluster, transaction, records);
  }

  #commit(batchId: string, signal: AbortSignal): Promise<void> {
    return this.#producer.commit(batchNote(batchId, this.#database), signal);
  }

  close(): Promise<void> {
    return this.#producer.close();
  }
}

/** Whether the transaction was fenced or has timed out, which a broker reports for whichever topic comes first. */
function isOfTransaction(error: unknown): boolean {
  return isKafkaError(error) && (error.fatal || (!error.retriable && isWorthAnotherTry(error)));
}

import { checkRetention } from "../../client/admin/declared-retention.ts";
import { readRetentions } from "../../client/admin/topic-retention.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import { isKafkaError } from "../../client/errors.ts";
import { WRITE_LARGE_RECORDS } from "../../client/options/topic-limits.ts";
import { writeAbortedCopies } from "../../client/producer/copying/aborted-copies.ts";
import {
  engineOf,
  isWorthAnotherTry,
  TransactionalProducer,
} from "../../client/producer/transactional-producer.ts";
import { RECENT_MS } from "../../client/producer/copying/old-copies.ts";
import type { Transaction } from "../../client/producer/transactions/transaction.ts";
import type { AnyTopic } from "../../client/topics/topic.ts";
import { assert } from "../../../common/core/assert.ts";
import { untilAborted } from "../../../common/platform/waiting.ts";
import type { OutboxSettings } from "../outbox-options.ts";
import type { BatchNote } from "./batch-note.ts";
import { recordOf, type Batch } from "./batch.ts";

/** Long enough for the election of a leader. For this time, a partition without one delays all topics. */
const STEP_TIMEOUT_MS = 15_000;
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
  readonly #note: BatchNote;
  readonly #producer: TransactionalProducer;
  readonly #declared: ReadonlyMap<string, AnyTopic>;
  /** The id of each declared topic whose retention is checked. A re-created topic is checked again. */
  readonly #checkedIds = new Map<string, string>();
  /** Each transaction begins before its batch is stored, so that a relay cannot get a new epoch for a batch of a lost lease. */
  #transaction: Transaction | undefined;

  constructor(cluster: Cluster, { name, compression, topics }: OutboxSettings, note: BatchNote) {
    this.#cluster = cluster;
    this.#note = note;
    this.#declared = new Map(topics?.map((topic) => [topic.name, topic]));
    this.#producer = new TransactionalProducer(cluster, name, {
      ...WRITE_LARGE_RECORDS,
      compression,
      checkRetention: false,
      blockTimeoutMs: STEP_TIMEOUT_MS,
      deliveryTimeoutMs: STEP_TIMEOUT_MS,
    });
    // The events have the trace context of the call that stored them.
    engineOf(this.#producer).createsSpans = false;
  }

  /** Fences all earlier relays, and resolves with the id of the last batch that they committed. The order of the steps is essential. */
  async recover(signal: AbortSignal): Promise<string> {
    // The relay of another database must be refused before it fences the right one.
    await this.#note.read({ signal, requireStable: false });
    this.#transaction = await this.#producer.begin({ signal });
    const sentId = await this.#note.read({ signal, requireStable: true });
    if (sentId === undefined) await this.#commit(this.#transaction, NO_BATCH, signal);
    return sentId ?? NO_BATCH;
  }

  /** Commits the events together with their note. Resolves with the failure if a topic is to blame, or with "again" if the batch needs a new sender. */
  async send(
    { id, events }: Batch,
    signal: AbortSignal,
  ): Promise<TopicFailure | "again" | undefined> {
    const transaction = this.#transaction;
    assert(transaction !== undefined, "the recovery must precede the first batch");
    const topics = new Set(events.map((event) => event.topic));
    let topic: string | undefined;
    try {
      for (topic of topics) await this.#checkTopic(topic, signal);
      topic = undefined;
      if (await this.#keepOldEvents(transaction, events)) return "again";
      for (const event of events) transaction.post((topic = event.topic), recordOf(event));
      topic = undefined;
      await untilAborted(engineOf(this.#producer).drain(), signal);
      await this.#commit(transaction, id, signal);
      return undefined;
    } catch (thrown) {
      const error =
        isKafkaError(thrown) && thrown.code === "TRANSACTION_ABORTED"
          ? (thrown.cause ?? thrown)
          : thrown;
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

  async #commit(transaction: Transaction, batchId: string, signal: AbortSignal): Promise<void> {
    await transaction.commitOffsets(this.#note.offsetsFor(batchId), { signal });
    await transaction.commit({ signal });
    this.#transaction = await this.#producer.begin({ signal });
  }

  /** Does not wait for the brokers. The next recovery aborts an open transaction. */
  async close(): Promise<void> {
    await engineOf(this.#producer)
      .close({ drainMs: 0 })
      .catch(() => undefined);
  }
}

/** Whether the transaction was fenced or has timed out, which a broker reports for whichever topic comes first. */
function isOfTransaction(error: unknown): boolean {
  return isKafkaError(error) && (error.fatal || (!error.retriable && isWorthAnotherTry(error)));
}

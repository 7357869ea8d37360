import type { CallOptions } from "../../client/cluster/cluster.ts";
import type { Kafka } from "../../client/kafka.ts";
import { WRITE_LARGE_RECORDS } from "../../client/options/topic-limits.ts";
import {
  engineOf,
  TransactionalProducer,
  type TransactionalProducerOptions,
} from "../../client/producer/transactional-producer.ts";
import type { Transaction } from "../../client/producer/transactions/transaction.ts";
import { assert } from "../../../common/core/assert.ts";
import { untilAborted } from "../../../common/platform/waiting.ts";

/** Long enough for the election of a leader. For this time, a partition without one delays all topics. */
export const STEP_TIMEOUT_MS = 15_000;

/** Reads the text of a note. It returns `undefined` if there is none, and throws if the name belongs to another program. */
export type NoteReader<Note> = (text: string, committedOffset: number) => Note | undefined;

/**
 * Commits records together with a note that says how far they go. The note is the metadata of a group's offset in an empty topic, and
 * the group, the topic and the transactional id have one name. After any failure the producer must be replaced.
 */
export class NotedProducer<Note> {
  readonly #kafka: Kafka;
  readonly #name: string;
  readonly #readNote: NoteReader<Note>;
  readonly #producer: TransactionalProducer;
  /** Each transaction begins when the last one ends, so that a fenced producer cannot get a new epoch for its next records. */
  #transaction: Transaction | undefined;

  constructor(
    kafka: Kafka,
    name: string,
    readNote: NoteReader<Note>,
    options: Pick<TransactionalProducerOptions, "compression" | "lingerMs">,
  ) {
    this.#kafka = kafka;
    this.#name = name;
    this.#readNote = readNote;
    this.#producer = new TransactionalProducer(kafka.cluster, name, {
      ...WRITE_LARGE_RECORDS,
      ...options,
      checkRetention: false,
      blockTimeoutMs: STEP_TIMEOUT_MS,
      deliveryTimeoutMs: STEP_TIMEOUT_MS,
    });
    // The records belong to the database's writers, and not to a trace of this process.
    engineOf(this.#producer).createsSpans = false;
  }

  get transaction(): Transaction {
    assert(this.#transaction !== undefined, "the recovery must precede the first record");
    return this.#transaction;
  }

  async read(
    options: CallOptions & { readonly requireStable: boolean },
  ): Promise<Note | undefined> {
    const partitions = [{ topic: this.#name, partition: 0 }];
    const [stored] = await this.#kafka.admin.groupOffsets(this.#name, { ...options, partitions });
    return this.#readNote(stored?.metadata ?? "", stored?.offset ?? 0);
  }

  /** Fences all earlier producers, and resolves with the last note that they committed. The order of the steps is essential. */
  async recover(signal: AbortSignal): Promise<Note | undefined> {
    // The producer of another database must be refused before it fences the right one.
    await this.read({ signal, requireStable: false });
    this.#transaction = await this.#producer.begin({ signal });
    return await this.read({ signal, requireStable: true });
  }

  /** Commits the posted records and the note, and begins the next transaction. */
  async commit(note: string, signal: AbortSignal): Promise<void> {
    const { transaction } = this;
    await untilAborted(engineOf(this.#producer).drain(), signal);
    const metadata = { group: this.#name, memberId: "", generationId: -1, instanceId: null };
    const offset = { topic: this.#name, partition: 0, offset: 0, leaderEpoch: -1, metadata: note };
    await transaction.commitOffsets({ metadata, offsets: [offset] }, { signal });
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

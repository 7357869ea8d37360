import { sendOptions, type ProducerEngine, type SendOptions } from "../engine/engine.ts";
import type { GroupMetadata, OffsetToCommit } from "../../group/membership.ts";
import { kind, type Kind, type Named, type TypeOf } from "../../options/kind.ts";
import { duration, abortSignal, isObject, listOf, wrongType } from "../../options/kinds.ts";
import type { AnyRecord } from "../../reading/topic-decoder.ts";
import { declareOptions } from "../../options/options.ts";
import { errorOf } from "../records/producer-error.ts";
import type {
  RecordFor,
  RecordMetadata,
  TopicLike,
  UntypedRecord,
} from "../records/producer-record.ts";
import type { TransactionManager } from "./transaction-manager.ts";

/** The source of offsets to commit with a transaction: a consumer, or offsets chosen by the program. */
export type OffsetSource =
  | {
      groupMetadata(): GroupMetadata;
      /** The offsets after the records that the transaction names, by partition. */
      positionsToCommit(records?: readonly AnyRecord[]): readonly OffsetToCommit[];
      /** Called after the transaction was committed. */
      committed?(offsets: readonly OffsetToCommit[]): void;
    }
  | { readonly metadata: GroupMetadata; readonly offsets: readonly OffsetToCommit[] };

export const endOptions = declareOptions({
  /** A signal that cancels the wait. */
  signal: abortSignal(),
  /** How long to wait, in milliseconds. Default: the producer's `blockTimeoutMs`. */
  timeoutMs: duration(),
});

/** The timeout and abort signal for ending a transaction. */
export interface EndOptions extends TypeOf<typeof endOptions>, Named {}

const consumedRecord: Kind<AnyRecord> = kind("a consumed record", (value, path) =>
  isObject(value) && "valueBytes" in value
    ? undefined
    : wrongType(path, value, "a consumed record"),
);

export const commitOffsetsOptions = declareOptions({
  /**
   * The consumer's records that this transaction finishes, including those that it skips. Default: those that the transaction's
   * function has read, or else the single current record of a loop.
   */
  records: listOf(consumedRecord),
  ...endOptions.fields,
});

/** The records whose offsets a transaction commits, and the bounds of the wait. */
export interface CommitOffsetsOptions extends TypeOf<typeof commitOffsetsOptions>, Named {}

/** The producer, as its transactions see it. */
export interface TransactionOwner {
  readonly engine: ProducerEngine;
  readonly manager: TransactionManager;
  commitOffsets(
    source: OffsetSource,
    records: readonly AnyRecord[] | undefined,
    options: EndOptions,
  ): Promise<void>;
  commit(options: EndOptions): Promise<void>;
  abort(options: EndOptions): Promise<void>;
}

/**
 * Records and offsets that become visible together, or not at all. It ends with {@link commit}, with {@link abort}, or
 * with the function that it was created for.
 */
export class Transaction {
  /** The number of this run of the function, starting at 1. */
  readonly attempt: number;
  readonly #owner: TransactionOwner;
  #isOver = false;

  constructor(owner: TransactionOwner, attempt: number) {
    this.#owner = owner;
    this.attempt = attempt;
  }

  /** Whether the transaction is committed or aborted, or is being committed or aborted. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /**
   * Sends a record as part of the transaction. Resolves when it is written, though not visible yet. Rejects like
   * `Producer.send`; then the transaction can only be aborted.
   */
  send<T extends TopicLike>(
    topic: T,
    record: RecordFor<T>,
    options?: SendOptions,
  ): Promise<RecordMetadata>;
  async send(
    topic: TopicLike,
    record: UntypedRecord,
    options?: SendOptions,
  ): Promise<RecordMetadata> {
    this.#checkOpen();
    const { signal } = sendOptions.read(options);
    try {
      return await this.#owner.engine.send(topic, record, signal);
    } catch (thrown) {
      throw this.#brokenBy(thrown);
    }
  }

  /** Sends records in order. Rejects with the first error once all are settled. */
  sendAll<T extends TopicLike>(
    topic: T,
    records: Iterable<RecordFor<T>>,
    options?: SendOptions,
  ): Promise<RecordMetadata[]>;
  async sendAll(
    topic: TopicLike,
    records: Iterable<UntypedRecord>,
    options?: SendOptions,
  ): Promise<RecordMetadata[]> {
    this.#checkOpen();
    const { signal } = sendOptions.read(options);
    try {
      return await this.#owner.engine.sendAll(topic, records, signal);
    } catch (thrown) {
      throw this.#brokenBy(thrown);
    }
  }

  /** The transaction lacks a record, even if the program ignores the error. */
  #brokenBy(thrown: unknown): Error {
    const error = errorOf(thrown);
    if (!this.#isOver) this.#owner.manager.refused(error);
    return error;
  }

  /**
   * Sends a record without waiting for its acknowledgement; the commit waits for it. Throws `BUFFER_FULL` if the buffer
   * is full: wait for {@link ready} when this returns false.
   *
   * @returns whether the program may send more records
   */
  post<T extends TopicLike>(topic: T, record: RecordFor<T>): boolean;
  post(topic: TopicLike, record: UntypedRecord): boolean {
    this.#checkOpen();
    return this.#owner.engine.post(topic, record);
  }

  /** Resolves when the program may send more records. */
  ready(): Promise<void> {
    return this.#owner.engine.ready();
  }

  /**
   * Commits the offsets of a group with the transaction (KIP-447). The consumer must not commit them itself. Rejects if
   * the group has moved on without the consumer; then the transaction can only be aborted. Rejects with `INVALID_ARGUMENT` if the
   * consumer has delivered an earlier record that is neither committed nor among the `records`.
   */
  async commitOffsets(source: OffsetSource, options?: CommitOffsetsOptions): Promise<void> {
    const { records, ...bounds } = commitOffsetsOptions.read(options);
    this.#checkOpen();
    await this.#owner.commitOffsets(source, records, bounds);
  }

  /** Sends remaining records and makes everything visible. Rejects if any of it failed; then abort. */
  async commit(options?: EndOptions): Promise<void> {
    const bounds = endOptions.read(options);
    this.#checkOpen();
    await this.#owner.commit(bounds);
    this.#isOver = true;
  }

  /** Discards all records and offsets. */
  async abort(options?: EndOptions): Promise<void> {
    const bounds = endOptions.read(options);
    if (this.#isOver) throw this.#owner.manager.brokenError();
    this.#isOver = true;
    await this.#owner.abort(bounds);
  }

  /** The owner of the transaction calls this when the transaction has ended. */
  end(): void {
    this.#isOver = true;
  }

  #checkOpen(): void {
    const { manager } = this.#owner;
    if (this.#isOver || manager.state !== "open") throw manager.brokenError();
  }
}

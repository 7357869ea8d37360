import { AsyncLocalStorage } from "node:async_hooks";
import { sharedByCopies } from "../../../common/core/package-copies.ts";
import type { GroupMetadata, OffsetToCommit } from "../group/membership.ts";

/** A consumer that can read records again. */
export interface Rereader<P> {
  /**
   * Continues at this offset. If it is not known whether the transaction was committed, continues at the committed
   * offset of the group instead.
   */
  readAgain(partition: P, offset: number, isOutcomeKnown: boolean): void;
}

const running = sharedByCopies("transaction-reads", new AsyncLocalStorage<TransactionReads>());

/**
 * The records that the function of a transaction takes from consumers. If the transaction fails, its results are lost,
 * so the consumers read these records again.
 */
export class TransactionReads {
  readonly #undo = new Map<unknown, { offset: number; undo: (isOutcomeKnown: boolean) => void }>();

  /** Whether the function has left a loop, which puts a record back that the function may or may not have processed. */
  hasLeftLoop = false;

  /** The reads of the calling transaction function; `undefined` outside of transactions. */
  static get current(): TransactionReads | undefined {
    return running.getStore();
  }

  during<T>(run: () => T): T {
    return running.run(this, run);
  }

  /** The program gets a record of this partition. */
  add<P>(consumer: Rereader<P>, partition: P, offset: number): void {
    // After a truncation, the function may get a lower offset than its first one.
    if ((this.#undo.get(partition)?.offset ?? Infinity) <= offset) return;
    const undo = (isOutcomeKnown: boolean): void =>
      consumer.readAgain(partition, offset, isOutcomeKnown);
    this.#undo.set(partition, { offset, undo });
  }

  /** A loop was left at a record of this partition. */
  left(partition: unknown): void {
    this.hasLeftLoop ||= this.has(partition);
  }

  /** Whether the function got records of this partition. */
  has(partition: unknown): boolean {
    return this.#undo.has(partition);
  }

  /** The lowest offset that the function got of this partition. */
  firstOf(partition: unknown): number | undefined {
    return this.#undo.get(partition)?.offset;
  }

  /** The transaction has failed. */
  undo(isOutcomeKnown: boolean): void {
    for (const { undo } of this.#undo.values()) undo(isOutcomeKnown);
    this.#undo.clear();
  }
}

/** Tells the consumer that has given out this metadata of offsets that the program has chosen, and a transaction has committed. */
export const chosenOffsetListeners = sharedByCopies(
  "chosen-offset-listeners",
  new WeakMap<GroupMetadata, (offsets: readonly OffsetToCommit[]) => void>(),
);

import { causeOf } from "./cause.ts";
import type { CommitNote, FailureNote } from "./commit-note.ts";
import type { RetryPolicy } from "./retry-policy.ts";

/** The part of a commit's note that describes failures. */
export type FailureReport = Pick<CommitNote, "givenUp" | "failure">;

/** Counts the failures of a handler in one partition. The counts pass to the partition's next owner in the note of a commit. */
export class PartitionFailures {
  /** Whether there is nothing to report. Loops read this for each record. */
  isClean = true;
  readonly #policy: RetryPolicy;
  /** The records that have failed and are not done, by offset. */
  readonly #failures = new Map<number, FailureNote>();
  #givenUp = 0;
  #hasInherited = false;

  constructor(policy: RetryPolicy) {
    this.#policy = policy;
  }

  /** Continues the counts of the former owner. Only the first call does something. */
  inherit({ givenUp = 0, failure }: FailureReport = {}): void {
    if (this.#hasInherited) return;
    this.#hasInherited = true;
    this.#givenUp = givenUp;
    if (failure !== undefined) {
      const message = this.#policy.reportMessage ? failure.message : undefined;
      this.#failures.set(failure.offset, { ...failure, message });
    }
    this.#changed();
  }

  /** How often the record has failed so far. */
  attemptsOf(offset: number): number {
    return this.#failures.get(offset)?.attempts ?? 0;
  }

  /** Counts a failed attempt, and returns the number of all. */
  failed(offset: number, thrown: unknown, nowMs: number): number {
    const before = this.#failures.get(offset);
    const { name, message } = causeOf(thrown);
    const attempts = (before?.attempts ?? 0) + 1;
    this.#failures.set(offset, {
      offset,
      attempts,
      sinceMs: before?.sinceMs ?? Math.floor(nowMs),
      name,
      message: this.#policy.reportMessage ? message : undefined,
    });
    this.#changed();
    return attempts;
  }

  /** Notes why a record whose attempts are used up is no dead letter. */
  hold(offset: number, heldBy: FailureNote["heldBy"]): void {
    const failure = this.#failures.get(offset);
    if (failure !== undefined) this.#failures.set(offset, { ...failure, heldBy });
  }

  /**
   * **An outage does not flood the dead letter topic.** Counts a letter, unless the partition has reached `giveUpMax`. A letter
   * counts before it is written, because other records of the partition may fail meanwhile.
   */
  tryToGiveUp(): boolean {
    if (this.#givenUp >= this.#policy.giveUpMax) return false;
    this.#givenUp++;
    this.#changed();
    return true;
  }

  /** A letter that {@link tryToGiveUp} has counted was not written. */
  undoGiveUp(): void {
    this.#givenUp = Math.max(0, this.#givenUp - 1);
    this.#changed();
  }

  succeeded(offset: number): void {
    this.#givenUp = 0;
    this.forget(offset);
  }

  /** The record is done without a success. */
  forget(offset: number): void {
    this.#failures.delete(offset);
    this.#changed();
  }

  /** The records before this offset were skipped, or the log no longer has them. */
  forgetBefore(offset: number): void {
    if (this.isClean) return;
    for (const known of this.#failures.keys()) if (known < offset) this.#failures.delete(known);
    this.#changed();
  }

  /** The report for a commit of this offset. */
  report(committedOffset: number): FailureReport {
    let failure: FailureNote | undefined;
    for (const one of this.#failures.values()) {
      if (one.offset >= committedOffset && one.offset < (failure?.offset ?? Infinity))
        failure = one;
    }
    return { givenUp: this.#givenUp, failure };
  }

  #changed(): void {
    this.isClean = this.#givenUp === 0 && this.#failures.size === 0;
  }
}

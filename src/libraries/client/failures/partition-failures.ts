import { identifyCause } from "./cause-id.ts";
import { causeOf, type Cause } from "../diagnostics/cause.ts";
import type { CommitNote, CrashNote, FailureNote } from "./commit-note.ts";
import { ProcessCrash, retryLaterIn } from "./handler-errors.ts";
import type { RetryPolicy } from "./retry-policy.ts";

/** The part of a commit's note that describes failures. */
export type FailureReport = Pick<CommitNote, "givenUp" | "failure" | "crashes">;

/**
 * Counts the failures of a handler in one partition. The counts pass to the partition's next owner in the note of a commit.
 *
 * **An outage does not flood the dead letter topic, and scattered bad records do not stop the partition.** A failed record may be a
 * sign of an outage until a later record has succeeded, and some record has succeeded since its first call began. Of such suspects,
 * only the first `giveUpMax` in the order of offsets become letters. The order of time would not do, because with concurrency the
 * bad records reach their last attempts together, long after the good ones between them.
 */
export class PartitionFailures {
  /** Whether these are the failures of one job. A queue holds reruns too, and no reset gets it past a job. */
  readonly isOfJob: boolean = false;
  /** The worker's `CrashWatch` keeps this up to date. */
  crashes: CrashNote | undefined;
  readonly #policy: RetryPolicy;
  /** The records that have failed and are not done, by offset. */
  readonly #failures = new Map<number, FailureNote>();
  /** The offsets of the suspects, and whether each has a letter. */
  readonly #suspects = new Map<number, boolean>();
  /** The number of suspects with a letter that a commit has passed, or that the former owner has reported. */
  #earlierLetters = 0;
  #successes = 0;
  #succeededEnd = -1;
  #hasInherited = false;

  constructor(policy: RetryPolicy) {
    this.#policy = policy;
  }

  /** Whether there is nothing to report. */
  get isClean(): boolean {
    return this.#earlierLetters + this.#failures.size + this.#suspects.size === 0;
  }

  /** The number of successful calls so far. */
  get successes(): number {
    return this.#successes;
  }

  /** Continues the counts of the former owner. Only the first call does something. */
  inherit({ givenUp = 0, failure, crashes }: FailureReport = {}): void {
    if (this.#hasInherited) return;
    this.#hasInherited = true;
    this.#earlierLetters = givenUp;
    this.crashes = crashes;
    if (failure === undefined) return;
    this.#failures.set(failure.offset, failure);
    this.#suspects.set(failure.offset, false);
  }

  /** How many attempts the record has used up. */
  attemptsOf(offset: number): number {
    return this.#failures.get(offset)?.attempts ?? 0;
  }

  /** Notes an error of the handler. `successesBefore` is the value of {@link successes} when the call began. */
  failed(
    offset: number,
    thrown: unknown,
    nowMs: number,
    successesBefore = this.#successes,
  ): FailureNote {
    const attempts = this.attemptsOf(offset);
    const isPassed = offset < this.#succeededEnd && successesBefore < this.#successes;
    if (attempts === 0 && !isPassed) this.#suspects.set(offset, false);
    const cause = causeOf(thrown);
    if (thrown instanceof ProcessCrash) return this.#note(offset, thrown.crashes, cause, nowMs);
    if (retryLaterIn(thrown) === undefined) return this.#note(offset, attempts + 1, cause, nowMs);
    // Tools know a postponed record by this name, which a subclass may have changed.
    return this.#note(offset, attempts, { ...cause, name: "RetryLater" }, nowMs);
  }

  /** Notes a call that has not returned in time. It uses up no attempt, because it may still succeed. */
  stuck(offset: number, cause: Cause, sinceMs: number): void {
    this.#note(offset, this.attemptsOf(offset), cause, sinceMs);
  }

  /** Notes why a record whose attempts are used up is no dead letter. */
  hold(failure: FailureNote, heldBy: FailureNote["heldBy"]): FailureNote {
    const held = { ...failure, heldBy };
    if (this.#failures.has(failure.offset)) this.#failures.set(failure.offset, held);
    return held;
  }

  /** Whether `giveUpMax` allows a letter for the record. */
  mayGiveUp(offset: number): boolean {
    let room = this.#policy.giveUpMax - this.#earlierLetters;
    if (!this.#suspects.has(offset) || this.#suspects.size <= room) return true;
    for (const other of this.#suspects.keys()) if (other < offset) room--;
    return room > 0;
  }

  /** The record has a letter that counts for `giveUpMax`. */
  gaveUp(offset: number): void {
    this.#failures.delete(offset);
    if (this.#suspects.has(offset)) this.#suspects.set(offset, true);
  }

  /** `succeededEnd` is the offset after the last record of the partition that has succeeded. */
  succeeded(offset: number, succeededEnd = offset + 1): void {
    this.#successes++;
    this.#succeededEnd = succeededEnd;
    if (this.isClean) return;
    this.#earlierLetters = 0;
    this.#failures.delete(offset);
    for (const other of this.#suspects.keys())
      if (other < succeededEnd) this.#suspects.delete(other);
  }

  /** The record is done, and says nothing about an outage. */
  forget(offset: number): void {
    this.#failures.delete(offset);
    this.#suspects.delete(offset);
  }

  /** The records before this offset are committed or skipped, or the log no longer has them. */
  forgetBefore(offset: number): void {
    if (this.isClean) return;
    for (const known of this.#failures.keys()) if (known < offset) this.#failures.delete(known);
    for (const [known, hasLetter] of this.#suspects) {
      if (known >= offset) continue;
      this.#suspects.delete(known);
      if (hasLetter) this.#earlierLetters++;
    }
  }

  /** The report for a commit of this offset. */
  report(committedOffset: number): FailureReport {
    let failure: FailureNote | undefined;
    for (const one of this.#failures.values()) {
      if (one.offset >= committedOffset && one.offset < (failure?.offset ?? Infinity))
        failure = one;
    }
    const givenUp = this.#earlierLetters + [...this.#suspects.values()].filter(Boolean).length;
    const count = this.crashes?.count ?? 0;
    const suspects = this.crashes?.suspects.filter(([offset]) => offset >= committedOffset) ?? [];
    return {
      givenUp,
      failure,
      ...(count + suspects.length > 0 && { crashes: { count, suspects } }),
    };
  }

  #note(offset: number, attempts: number, { name, message }: Cause, nowMs: number): FailureNote {
    const note = {
      offset,
      attempts,
      sinceMs: this.#failures.get(offset)?.sinceMs ?? Math.floor(nowMs),
      name,
      message,
      cause: identifyCause({ name, message }).id,
    };
    this.#failures.set(offset, note);
    return note;
  }
}

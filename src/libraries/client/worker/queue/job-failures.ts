import { PartitionFailures } from "../../failures/partition-failures.ts";
import type { RetryPolicy } from "../../failures/retry-policy.ts";

/**
 * **An outage does not flood the dead letter topic, and scattered bad jobs do not wait.** A failed job may be a sign of an outage until a
 * job that was taken later has succeeded. Of such jobs, only `giveUpMax` become letters between two successes of the instance.
 */
export class OutageGuard {
  readonly policy: RetryPolicy;
  #taken = 0;
  #newestSuccess = 0;
  #letters = 0;

  constructor(policy: RetryPolicy) {
    this.policy = policy;
  }

  /** Numbers a job that was just taken. */
  next(): number {
    return ++this.#taken;
  }

  succeeded(job: number): void {
    this.#newestSuccess = Math.max(this.#newestSuccess, job);
    this.#letters = 0;
  }

  /** Counts the letter at once, because many jobs reach their last attempt together. */
  takeLetter(job: number): boolean {
    return job < this.#newestSuccess || ++this.#letters <= this.policy.giveUpMax;
  }
}

/** The attempts of one delivery of a job. */
export class JobFailures extends PartitionFailures {
  override readonly isOfJob = true;
  readonly #guard: OutageGuard;
  readonly #number: number;
  readonly #wasLetter: boolean;

  /** A job that was a letter before adds none to the list, so it is never held. */
  constructor(guard: OutageGuard, wasLetter: boolean) {
    super(guard.policy);
    this.#guard = guard;
    this.#number = guard.next();
    this.#wasLetter = wasLetter;
  }

  override mayGiveUp(): boolean {
    return this.#wasLetter || this.#guard.takeLetter(this.#number);
  }

  override succeeded(): void {
    this.#guard.succeeded(this.#number);
  }
}

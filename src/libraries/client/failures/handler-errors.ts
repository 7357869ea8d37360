import { pushAll } from "../../../common/core/lists.ts";
import { shareClasses } from "../../../common/core/package-copies.ts";
import { isKafkaError } from "../errors/errors.ts";

/** A date in place of a duration would otherwise stop a service for decades. */
const AFTER_MS_MAX = 3_600_000;
/** How many wrapped errors are searched, because causes can form a cycle. */
const SEARCHED_MAX = 1_000;

/** Options of {@link RetryLater}. */
export interface RetryLaterOptions {
  /**
   * How long the worker starts no call, at most an hour. With `order: "key"` or `"none"`, only the key or the job waits. If it is not a
   * positive number, the record waits with the delays of `retry`.
   */
  readonly afterMs?: number | undefined;
  /** Whether `afterMs` holds for all keys or jobs of the instance, as for a rate limit that they share. Default false. */
  readonly pauseAll?: boolean | undefined;
  /** The error behind this one. */
  readonly cause?: unknown;
}

/** Throw this for an outage or a rate limit. The record runs again, and this does not count as an attempt. */
export class RetryLater extends Error {
  override readonly name: string = "RetryLater";
  /** How long the worker, the key or the job waits. */
  readonly afterMs: number | undefined;
  /** Whether `afterMs` holds for all keys or jobs. */
  readonly pauseAll: boolean;

  constructor(message?: string, options: RetryLaterOptions = {}) {
    super(message, options);
    const { afterMs = 0 } = options;
    this.afterMs = afterMs > 0 ? Math.min(afterMs, AFTER_MS_MAX) : undefined;
    this.pauseAll = options.pauseAll === true;
  }
}

/** Throw this for a record that no retry can help. It becomes a dead letter at once, and does not count for `retry.giveUpMax`. */
export class Unprocessable extends Error {
  override readonly name: string =
    this.constructor === Unprocessable ? "Unprocessable" : this.constructor.name;
}

/** Stands for the calls of a record during which the process has ended. */
export class ProcessCrash extends Error {
  readonly crashes: number;
  /** The delay before the last attempt. */
  readonly calmMs: number;

  constructor(crashes: number, calmMs: number) {
    super("the process has ended while only this record's call was running");
    this.name = "ProcessCrash";
    this.crashes = crashes;
    this.calmMs = calmMs;
  }
}

/** The outermost of the two errors, also if a library has wrapped it as a `cause` or in an `AggregateError`. Never throws. */
export function handlerErrorIn(thrown: unknown): RetryLater | Unprocessable | undefined {
  const errors = [thrown];
  let unprocessable: Unprocessable | undefined;
  try {
    for (const error of errors) {
      // If one part of a call has met an outage and another has refused the record, the first part must still run.
      if (error instanceof RetryLater) return error;
      // The record is valid, and waits until an operator has raised the retention.
      if (isKafkaError(error) && error.code === "RETENTION_TOO_SHORT")
        return new RetryLater(error.message, { cause: error });
      if (error instanceof Unprocessable) unprocessable ??= error;
      else if (error instanceof Error && errors.length < SEARCHED_MAX) {
        errors.push(error.cause);
        if (error instanceof AggregateError) pushAll<unknown>(errors, error.errors);
      }
    }
  } catch {
    // A getter of the program's error has thrown, so the search ends here.
  }
  return unprocessable;
}

/** The result of {@link handlerErrorIn} if it is a `RetryLater`. */
export function retryLaterIn(thrown: unknown): RetryLater | undefined {
  const error = handlerErrorIn(thrown);
  return error instanceof RetryLater ? error : undefined;
}

shareClasses({ RetryLater, Unprocessable });

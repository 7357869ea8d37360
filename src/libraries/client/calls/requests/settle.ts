import { assert } from "../../../../common/core/assert.ts";
import { MoldauError } from "../../../../common/core/errors.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import {
  asKafkaError,
  brokerError,
  clientError,
  refusalOf,
  type KafkaError,
  type RequestContext,
} from "../../errors/errors.ts";
import type { Settled } from "../outcome.ts";
import { withoutRepeats } from "./repeats.ts";

/** Errors of a request that went to the wrong broker or came too early: a retry helps. */
const transient: ReadonlySet<number> = new Set<number>([
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.OFFSET_NOT_AVAILABLE,
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.NOT_CONTROLLER,
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.UNSTABLE_OFFSET_COMMIT,
  ErrorCode.THROTTLING_QUOTA_EXCEEDED,
]);

/** Whether a retry helps with an error of a broker. */
export function isTransient(errorCode: number): boolean {
  return transient.has(errorCode);
}

/** The part of a response that has the result of one item, or of the whole request. */
export interface Answer {
  readonly errorCode: number;
  readonly errorMessage?: string | null;
}

/** An attempt calls these with the result of each item. */
export interface Settle<Item, Value> {
  done(item: Item, value: Value): void;
  /** Settles the item, unless another attempt may help. Throws unless this is a `MoldauError`. */
  failed(item: Item, thrown: unknown): void;
  /** Settles the item with any error. */
  refused(item: Item, error: KafkaError): void;
  /** Calls {@link failed} or {@link done}, depending on the error code. Does nothing without an answer. */
  answered<Found extends Answer>(
    item: Item,
    answer: Found | undefined,
    value: (answer: Found) => Value,
  ): void;
}

/** Options of {@link settleEach}. */
export interface SettlePlan<Item, Value> {
  /** Objects, or values without duplicates. */
  readonly items: readonly Item[];
  readonly deadline: Deadline;
  /** The context of an item's errors. */
  readonly contextOf: (item: Item) => ErrorContext;
  /**
   * The key by which a response names the result of an item. Items with the same key are sent one
   * after the other, in the order of the list, so that none gets the result of another. It is not
   * needed if such items must have the same result, for example because brokers refuse them all.
   */
  readonly subjectOf?: (item: Item) => string;
  /** Sends requests for the remaining items. An error that it throws concerns all of them. */
  readonly attempt: (pending: readonly Item[], settle: Settle<Item, Value>) => Promise<void>;
  /** Further error codes that a retry helps with. */
  readonly alsoTransient?: ReadonlySet<number>;
  /** Called for an item that needs another attempt. */
  readonly onTransient?: (item: Item) => void;
  /** Called before the next attempt, for example to refresh metadata. */
  readonly onRetry?: (thrown: unknown) => Promise<void>;
}

/** The API decides which permission the error of a refusal names. */
export type ErrorContext = RequestContext & { readonly api: string | undefined };

/**
 * Settles items with as many attempts as the deadline allows. Each attempt gets the remaining ones. An error of one
 * item is its result; an error of all is thrown, as long as no item is settled. An aborted signal always throws.
 */
export async function settleEach<Item, Value>(
  plan: SettlePlan<Item, Value>,
): Promise<ReadonlyMap<Item, Settled<Value>>> {
  const { deadline, attempt, onRetry, subjectOf = (item: Item) => item } = plan;
  const ledger = new Ledger(plan);
  const round = async (): Promise<void> => {
    ledger.begin();
    await attempt(ledger.pending, ledger);
    if (deadline.signal?.aborted === true) deadline.check();
    ledger.end();
  };
  for (const items of withoutRepeats(plan.items, subjectOf)) {
    ledger.pending = items;
    try {
      await deadline.retry(round, onRetry);
    } catch (thrown) {
      if (deadline.signal?.aborted === true) throw thrown;
      ledger.giveUp(thrown);
    }
  }
  throwSharedError([...ledger.results.values()]);
  return ledger.results;
}

/** An error that all items share, and that no broker sent, is an error of the whole call. */
function throwSharedError(results: readonly Settled<unknown>[]): void {
  const first = results[0]?.error;
  if (first === undefined || first.errorCode !== undefined) return;
  if (results.every(({ error }) => error?.code === first.code)) throw first;
}

/** The result of an item. */
export function resultOf<Item, Value>(
  settled: ReadonlyMap<Item, Settled<Value>>,
  item: Item,
): Settled<Value> {
  const result = settled.get(item);
  assert(result !== undefined, "every item of a call must have an outcome");
  return result;
}

class Ledger<Item, Value> implements Settle<Item, Value> {
  readonly results = new Map<Item, Settled<Value>>();
  pending: readonly Item[] = [];
  readonly #plan: SettlePlan<Item, Value>;
  readonly #retried = new Map<Item, KafkaError>();

  constructor(plan: SettlePlan<Item, Value>) {
    this.#plan = plan;
  }

  done(item: Item, value: Value): void {
    this.results.set(item, { value, error: undefined });
    this.#retried.delete(item);
  }

  failed(item: Item, thrown: unknown): void {
    if (this.results.has(item)) return;
    const error = expectedError(thrown);
    if (!this.#isTransient(error)) {
      this.refused(item, error);
      return;
    }
    this.#retried.set(item, error);
    this.#plan.onTransient?.(item);
  }

  refused(item: Item, error: KafkaError): void {
    this.results.set(item, { value: undefined, error: this.#explained(item, error) });
  }

  answered<Found extends Answer>(
    item: Item,
    answer: Found | undefined,
    value: (answer: Found) => Value,
  ): void {
    if (answer === undefined) return;
    const { errorCode, errorMessage } = answer;
    if (errorCode === ErrorCode.NONE) this.done(item, value(answer));
    else this.failed(item, brokerError(errorCode, this.#plan.contextOf(item), errorMessage));
  }

  begin(): void {
    this.#retried.clear();
  }

  /** Throws the error of an item that needs another attempt, if there is one. */
  end(): void {
    for (const item of this.pending) {
      if (this.results.has(item) || this.#retried.has(item)) continue;
      const context = this.#plan.contextOf(item);
      const detail = "it is missing in the broker's response";
      this.failed(item, brokerError(ErrorCode.UNKNOWN_SERVER_ERROR, context, detail));
    }
    this.pending = [...this.#retried.keys()];
    for (const error of this.#retried.values()) throw error;
  }

  /** Settles the remaining items with their last errors, or with this one. */
  giveUp(thrown: unknown): void {
    if (this.results.size === 0 && this.#retried.size === 0) throw thrown;
    for (const item of this.pending) {
      if (this.results.has(item)) continue;
      const cause = this.#retried.get(item);
      this.refused(item, cause === undefined ? expectedError(thrown) : overdue(cause, thrown));
    }
  }

  /** The lookup of a leader or coordinator is refused before the request of the item is sent. */
  #explained(item: Item, error: KafkaError): KafkaError {
    const { api } = error.context;
    const isOfLookup = api === undefined || api === "Metadata" || api === "FindCoordinator";
    return isOfLookup ? refusalOf(this.#plan.contextOf(item), error) : error;
  }

  #isTransient({ errorCode, retriable }: KafkaError): boolean {
    if (errorCode === undefined) return retriable;
    return transient.has(errorCode) || this.#plan.alsoTransient?.has(errorCode) === true;
  }
}

/** An expected error as a {@link KafkaError}. Throws others: they are bugs. */
export function expectedError(thrown: unknown): KafkaError {
  if (!(thrown instanceof MoldauError)) throw thrown;
  return asKafkaError(thrown);
}

/** The timeout error of one item, after the timeout of all. */
function overdue(cause: KafkaError, thrown: unknown): KafkaError {
  const { code } = expectedError(thrown);
  if (code !== "TIMED_OUT") return cause;
  const message = `not finished in time: ${cause.message}`;
  return clientError("TIMED_OUT", message, { cause, context: cause.context });
}

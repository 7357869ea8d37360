import { invalidOption } from "../../client/producer/records/producer-error.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { OutboxError } from "../outbox-error.ts";
import type { OutboxTransaction } from "../outbox-options.ts";
import { hasSqlState, type Database } from "../tables/database.ts";
import { guardHandle } from "./handle-guard.ts";

export const TRANSACTION_ID = "SELECT pg_current_xact_id()::text AS id";
export const ASSIGNED_ID = "SELECT pg_current_xact_id_if_assigned()::text AS id";
/** The SQLSTATE of each statement that follows a failed one. */
export const ABORTED = ["25P02"];

export type IdRows = readonly { readonly id: string | null }[];

/** `aborted` follows a failed statement, and a transaction that is `lost` does not answer. */
export type TransactionState = "open" | "aborted" | "lost";

interface Failure {
  readonly thrown: unknown;
}

/** A pool gives the same handle to later transactions, so an entry ends before the commit. */
const byHandle = new WeakMap<object, OpenTransaction>();

/** A transaction that the outbox has begun for a function of the program. It commits only if all of the function's work is in it. */
export class OpenTransaction {
  readonly tx: object;
  readonly database: Database;
  /** The ids that a worker has claimed for its function, by group. For these, `isNew` is true once. */
  readonly claimed = new Map<string, Set<string>>();
  /** Gets the error of a call that came after the function had returned. */
  onLateCall: (error: Error) => void = () => undefined;
  /** These functions are called once the transaction has committed. They must not throw. */
  readonly afterCommit = new Set<() => void>();
  readonly #calls: Promise<unknown>[] = [];
  #id: Promise<IdRows> | undefined;
  #state: "running" | "returned" | "failed" = "running";
  #failedCall: Failure | undefined;

  private constructor(tx: object, database: Database) {
    this.tx = tx;
    this.database = database;
  }

  static of(handle: object): OpenTransaction | undefined {
    return byHandle.get(handle);
  }

  /** Settles only after `work` has, and with its error, whatever the program's option `transaction` does. */
  static async run<T>(
    database: Database,
    transaction: OutboxTransaction<unknown>,
    work: (open: OpenTransaction) => Promise<T>,
  ): Promise<T> {
    let working: Promise<T> | undefined;
    let hasEnded = false;
    let afterCommit: Iterable<() => void> = [];
    const begin = async (tx: unknown): Promise<T> => {
      if (Object(tx) !== tx || tx === database.pool) throw noTransaction();
      const guarded = guardHandle(tx as object, database.pool);
      const open = new OpenTransaction(guarded.tx, database);
      byHandle.set(open.tx, open);
      ({ afterCommit } = open);
      try {
        const result = await work(open);
        guarded.end(false);
        return result;
      } catch (thrown) {
        guarded.end(true);
        throw thrown;
      } finally {
        byHandle.delete(open.tx);
        hasEnded = true;
      }
    };
    try {
      await transaction((tx) => (working = begin(tx)));
    } catch (thrown) {
      await working;
      throw thrown;
    }
    const wasAwaited = hasEnded;
    const result = await working;
    if (!wasAwaited) throw noTransaction();
    for (const call of afterCommit) call();
    return result as T;
  }

  /** Asks only when it is needed, so that the function can begin with `SET TRANSACTION`. */
  id(): Promise<IdRows> {
    return (this.#id ??= this.database.runIn(this.tx, TRANSACTION_ID));
  }

  setId(id: string): void {
    this.#id = Promise.resolve([{ id }]);
  }

  get isRunning(): boolean {
    return this.#state === "running";
  }

  /** Starts a call of the outbox. The commit waits for it and fails with it, even if the function does not await it. */
  track<T>(call: () => Promise<T>): Promise<T> {
    const calling = this.isRunning ? call() : Promise.reject(this.#lateCall());
    this.#calls.push(calling.catch((thrown: unknown) => (this.#failedCall ??= { thrown })));
    return calling;
  }

  /** Runs the program's function, and resolves only if the transaction may commit. */
  async complete<T>(work: () => T, signal?: AbortSignal): Promise<Awaited<T>> {
    let result: Awaited<T>;
    try {
      result = await work();
    } catch (thrown) {
      this.#state = "failed";
      await Promise.all(this.#calls);
      throw hasSqlState(thrown, ABORTED) ? (this.#failedCall ?? { thrown }).thrown : thrown;
    }
    this.#state = "returned";
    await Promise.all(this.#calls);
    // The function may have returned early because of its signal.
    signal?.throwIfAborted();
    if (this.#failedCall === undefined) await this.#checkHealth();
    if (this.#failedCall !== undefined) throw this.#failedCall.thrown;
    return result;
  }

  askState(): Promise<TransactionState> {
    return this.database.runIn(this.tx, ASSIGNED_ID).then(
      () => "open",
      (thrown: unknown) => (hasSqlState(thrown, ABORTED) ? "aborted" : "lost"),
    );
  }

  /** PostgreSQL answers the `COMMIT` of an aborted transaction with a rollback, which most drivers report as a success. */
  async #checkHealth(): Promise<void> {
    let current: IdRows;
    try {
      current = await this.database.runIn(this.tx, ASSIGNED_ID);
    } catch (cause) {
      if (!hasSqlState(cause, ABORTED)) throw cause;
      throw new MoldauError(
        "a statement has failed and aborted the transaction, but the function did not throw",
        {
          code: "TRANSACTION_ABORTED",
          remedy:
            "Await each statement, and let its error through. For an expected error, use ON CONFLICT or a savepoint.",
          cause,
        },
      );
    }
    if (this.#id !== undefined && (await this.#id)[0]?.id !== current[0]?.id) throw noTransaction();
  }

  #lateCall(): Error {
    const error = invalidOption(
      "the outbox was called after the transaction's function had ended, and has stored nothing",
      "Await all work that leads to send, schedule or cancel; forEach(async …) does not.",
    );
    if (this.#state === "returned") this.onLateCall(error);
    return error;
  }
}

function noTransaction(): OutboxError {
  return new OutboxError("NO_TRANSACTION", "the function did not run in one transaction", {
    remedy:
      "Run no COMMIT or ROLLBACK in the function. An option transaction of your own must begin one on a single connection, pass it on, and await the function.",
  });
}

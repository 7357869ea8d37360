import { invalidOption } from "../../client/producer/records/producer-error.ts";
import { enclosingTransactions } from "../../client/worker/worker-extension.ts";
import { MoldauError } from "../../core/errors.ts";
import { OutboxError } from "../outbox-error.ts";
import type { OutboxTransaction } from "../outbox-options.ts";
import { hasSqlState, type Database } from "../tables/database.ts";

export const TRANSACTION_ID = "SELECT pg_current_xact_id()::text AS id";
export const ASSIGNED_ID = "SELECT pg_current_xact_id_if_assigned()::text AS id";
/** The SQLSTATE of each statement that follows a failed one. */
const ABORTED = ["25P02"];
const SAVEPOINT = "SAVEPOINT moldau_nested";

export type IdRows = readonly { readonly id: string | null }[];

interface Failure {
  readonly thrown: unknown;
}

/** A pool gives the same handle to later transactions, so an entry ends before the commit. */
const byHandle = new WeakMap<object, OpenTransaction>();

/**
 * A transaction that the outbox has begun for a function of the program, or a savepoint in it for a nested function. It commits only if
 * all of the function's work is in it.
 */
export class OpenTransaction {
  readonly tx: object;
  readonly database: Database;
  /** Gets the error of a call that came after the function had returned. */
  onLateCall: (error: Error) => void = () => undefined;
  readonly #calls: Promise<unknown>[] = [];
  readonly #parent: OpenTransaction | undefined;
  readonly #root: OpenTransaction;
  /** The ids that a worker has claimed for its function, each with its group. For these, `isNew` is true once. */
  readonly #claimed = new Set<string>();
  /** The claims that `isNew` has used, in order, so that a savepoint can give them back. */
  readonly #used: string[] = [];
  /** Savepoints form a stack, so nested functions run one after another. */
  #lastNested: Promise<unknown> = Promise.resolve();
  /** The calls that have started, without those of nested functions. */
  readonly #writes: Promise<unknown>[] = [];
  #id: Promise<IdRows> | undefined;
  #state: "running" | "returned" | "failed" = "running";
  #failedCall: Failure | undefined;

  private constructor(tx: object, database: Database, parent?: OpenTransaction) {
    this.#parent = parent;
    this.#root = parent === undefined ? this : parent.#root;
    this.tx = tx;
    this.database = database;
  }

  static of(handle: object): OpenTransaction | undefined {
    const root = byHandle.get(handle);
    const enclosing = root && OpenTransaction.enclosing(root.database);
    return enclosing !== undefined && enclosing.#root === root ? enclosing : root;
  }

  /** The innermost one whose function has led to the running code, even if that function has ended. */
  static enclosing(database: Database): OpenTransaction | undefined {
    return enclosingTransactions.getStore()?.get(database) as OpenTransaction | undefined;
  }

  /** Settles only after `work` has, and with its error, whatever the program's option `transaction` does. */
  static async run<T>(
    database: Database,
    transaction: OutboxTransaction<unknown>,
    work: (open: OpenTransaction) => Promise<T>,
  ): Promise<T> {
    let working: Promise<T> | undefined;
    let hasEnded = false;
    const begin = async (tx: unknown): Promise<T> => {
      if (Object(tx) !== tx || tx === database.pool) throw noTransaction();
      const open = new OpenTransaction(tx as object, database);
      byHandle.set(open.tx, open);
      try {
        return await work(open);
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
    return result as T;
  }

  /** Asks only when it is needed, so that the function can begin with `SET TRANSACTION`. */
  id(): Promise<IdRows> {
    return (this.#root.#id ??= this.database.runIn(this.tx, TRANSACTION_ID));
  }

  setId(id: string): void {
    this.#id = Promise.resolve([{ id }]);
  }

  addClaim(group: string, id: string): void {
    this.#claimed.add(`${id} ${group}`);
  }

  useClaim(group: string, id: string): boolean {
    const isClaimed = this.#root.#claimed.delete(`${id} ${group}`);
    if (isClaimed) this.#root.#used.push(`${id} ${group}`);
    return isClaimed;
  }

  get isRunning(): boolean {
    return this.#state === "running";
  }

  /** Starts a call of the outbox. The commit waits for it and fails with it, even if the function does not await it. */
  track<T>(call: () => Promise<T>): Promise<T> {
    const calling = this.isRunning ? call() : Promise.reject(this.#lateCall());
    const settled = calling.catch((thrown: unknown) => (this.#failedCall ??= { thrown }));
    this.#calls.push(settled);
    this.#writes.push(settled);
    return calling;
  }

  /** Runs `work` in a savepoint. Its error undoes only its own work, unless the enclosing function has not waited for it. */
  nest<T>(work: (inner: OpenTransaction) => Promise<T>): Promise<T> {
    if (!this.isRunning) return Promise.reject(this.#lateCall());
    const nested = this.#lastNested.then(() => this.#inSavepoint(work));
    this.#lastNested = nested.catch((thrown: unknown) => {
      if (!this.isRunning) this.#failedCall ??= { thrown };
    });
    this.#calls.push(this.#lastNested);
    return nested;
  }

  async #inSavepoint<T>(work: (inner: OpenTransaction) => Promise<T>): Promise<T> {
    const root = this.#root;
    const run = (statement: string): Promise<unknown> =>
      this.database.runIn(this.tx, statement).catch((thrown: unknown) => {
        this.#failedCall ??= { thrown };
        throw thrown;
      });
    // Neither an earlier event nor the question for the id may fail or be undone with the savepoint.
    await this.id();
    while (this.#writes.length > 0) await Promise.all(this.#writes.splice(0));
    const usedCount = root.#used.length;
    await run(SAVEPOINT);
    try {
      return await work(new OpenTransaction(this.tx, this.database, this));
    } catch (thrown) {
      // The function's error says more than that of a lost connection.
      await run(`ROLLBACK TO ${SAVEPOINT}`).catch(() => undefined);
      for (const claim of root.#used.splice(usedCount)) root.#claimed.add(claim);
      // The rollback may have undone an event that the enclosing function has sent meanwhile.
      if (this.#writes.length > 0) this.#failedCall ??= { thrown };
      throw thrown;
    } finally {
      await run(`RELEASE ${SAVEPOINT}`).catch(() => undefined);
    }
  }

  /** Runs the program's function, and resolves only if the transaction may commit. */
  async complete<T>(work: () => T, signal?: AbortSignal): Promise<Awaited<T>> {
    let result: Awaited<T>;
    try {
      const enclosing = new Map(enclosingTransactions.getStore()).set(this.database, this);
      // A query builder may start its work only when it is awaited.
      result = await enclosingTransactions.run(enclosing, async () => await work());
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

  /** Whether the database still answers in this transaction, if only to say that it is aborted. */
  answers(): Promise<boolean> {
    return this.database.runIn(this.tx, ASSIGNED_ID).then(
      () => true,
      (thrown: unknown) => hasSqlState(thrown, ABORTED),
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
    const id = this.#root.#id;
    if (id !== undefined && (await id)[0]?.id !== current[0]?.id) throw noTransaction();
  }

  #lateCall(): Error {
    const error = invalidOption(
      "the outbox was called after the transaction's function had ended, and has stored nothing",
      "Await all work that leads to send, schedule, cancel or outbox.transaction; forEach(async …) and timers do not. For later work, schedule an event.",
    );
    if (this.#hasReturned()) this.#root.onLateCall(error);
    return error;
  }

  /** After an error, the work is undone, so a late call loses nothing. */
  #hasReturned(): boolean {
    for (let outer = this.#parent; outer !== undefined; outer = outer.#parent)
      if (outer.#state === "failed") return false;
    return this.#state === "returned";
  }
}

function noTransaction(): OutboxError {
  return new OutboxError("NO_TRANSACTION", "the function did not run in one transaction", {
    remedy:
      "Run no COMMIT or ROLLBACK in the function. An option transaction of your own must begin one on a single connection, pass it on, and await the function.",
  });
}

/** Asks the database why a call has failed. **A failure that repeats while it answers is an attempt, and an outage or a migration is none.** */
import { MoldauError } from "../../../common/core/errors.ts";
import { errorMessageOf } from "../../client/diagnostics/cause.ts";
import { RetryLater } from "../../client/failures/handler-errors.ts";
import { POOL_LIMIT_REMEDY, transactionHasBegun } from "../tables/database-fault.ts";
import { hasSqlState, LOCK_NOT_AVAILABLE, sqlStatesOf } from "../tables/database.ts";
import type { SchemaWatch } from "../tables/schema-watch.ts";
import { hasLockedTable, hasSession } from "../tables/sessions.ts";
import { ABORTED, type TransactionState } from "../writing/open-transaction.ts";
import type { WorkerContext } from "./worker-context.ts";

/** With these two classes, PostgreSQL blames another transaction or the statement itself, and so not the record. */
const NOT_OF_THE_DATA = /^4[02]/;
const NEEDS_OWN_TRANSACTION = ["25001"];
/** With the default delays, these take five minutes. */
const FREE_RETRIES = 10;
/** The rows are larger than a page, so that they need new space on the disk. */
const WRITE = `
  WITH written AS (INSERT INTO moldau_outbox.processed (group_name, id)
    SELECT '', decode(repeat(md5(random()::text), 110), 'hex') FROM generate_series(1, 5))
  SELECT pg_xact_status($1::text::xid8) AS status`;

/** The earlier failures of a record that were no attempts. */
export interface History {
  readonly offset: number;
  wasLost: boolean;
  freeRetries: number;
}

/** What is known about a call that has reached its function. */
export interface Evidence {
  readonly transactionId: string;
  readonly isBatch: boolean;
  /** If the record has lost a transaction before, another session from the start of this call. An outage ends both. */
  readonly witness: Promise<string | undefined> | undefined;
  state: TransactionState | "committing";
  isBlocked?: Promise<boolean>;
  /** Set if the call was overdue, which explains a lost transaction. */
  timeout?: unknown;
}

export function later(reason: string, cause: unknown): RetryLater {
  return new RetryLater(`${reason}: ${errorMessageOf(cause)}`, { cause });
}

/** Resolves with an error that splits a batch or counts as an attempt, or with `RetryLater`. Rejects if the database cannot write. */
export async function verdictOn(
  context: WorkerContext,
  cause: unknown,
  { transactionId, isBatch, witness, state, isBlocked, timeout }: Evidence,
  history: History,
  schema: SchemaWatch,
): Promise<unknown> {
  const { database } = context;
  const isHidden = state === "aborted" && sqlStatesOf(cause).every((one) => ABORTED.includes(one));
  const isLocked = hasSqlState(cause, LOCK_NOT_AVAILABLE) || (await isBlocked) === true;
  if (isLocked || (isHidden && (await hasLockedTable(database))))
    return later("another session holds a lock that the call may need", cause);
  if (hasSqlState(cause, NEEDS_OWN_TRANSACTION)) return transactionHasBegun(cause);
  // If the transaction is still open, no statement has failed, and a code may be that of a gateway.
  const isRefused = state === "aborted" || state === "committing";
  const isOfOthers = sqlStatesOf(cause).some((one) => NOT_OF_THE_DATA.test(one));
  if (isRefused && !isBatch && (isOfOthers || (await schema.hasChanged()))) {
    if (history.freeRetries++ < FREE_RETRIES)
      return later("another transaction or a migration may be the cause", cause);
    await schema.accept();
  }
  const status = state === "open" ? undefined : await writeAndAsk(context, transactionId);
  if (state === "committing" && status !== "aborted")
    return later("the commit may have succeeded, so the next claim decides", cause);
  if (state === "lost" || state === "committing") {
    history.wasLost = true;
    const pid = await witness;
    if (pid === undefined || !(await hasSession(database, pid)))
      return later("the transaction has failed, which an outage may have caused", cause);
  }
  // After its `query_timeout`, pg keeps the connection.
  if (state !== "lost" && errorMessageOf(cause) !== "Query read timeout") return cause;
  if (timeout !== undefined) return timeout;
  const message = `the connection has failed the call, although the database answers: ${errorMessageOf(cause)}`;
  return new MoldauError(message, { code: "TRANSACTION_LOST", remedy: POOL_LIMIT_REMEDY, cause });
}

/** Shows that the database accepts writes, and rolls them back. Resolves with the status of the failed transaction. */
async function writeAndAsk({ transact }: WorkerContext, id: string): Promise<string | undefined> {
  const rollback = new Error("the test of the database has ended");
  let status: string | undefined;
  await transact(async ({ database, tx }) => {
    status = (await database.runIn<{ status: string }>(tx, WRITE, [id]))[0]?.status;
    throw rollback;
  }).catch((thrown: unknown) => (thrown === rollback ? undefined : Promise.reject(thrown)));
  return status;
}

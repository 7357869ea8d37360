/** Asks the database why a call has failed. **A failure that repeats while it answers is an attempt, and an outage or a migration is none.** */
import { MoldauError } from "../../../common/core/errors.ts";
import { errorMessageOf } from "../../client/failures/cause.ts";
import { RetryLater } from "../../client/failures/handler-errors.ts";
import { POOL_LIMIT_REMEDY, transactionHasBegun } from "../tables/database-fault.ts";
import { hasSqlState } from "../tables/database.ts";
import { hasSession } from "../tables/sessions.ts";
import type { TransactionState } from "../writing/open-transaction.ts";
import type { WorkerContext } from "./worker-context.ts";

const LOCK_NOT_AVAILABLE = ["55P03"];
/** A conflict with another transaction, or what a migration causes: a missing object or permission, a changed type, an outdated plan. */
const OF_OTHER_SESSIONS =
  "40001 40P01 3F000 42P01 42703 42883 42704 42P10 42501 42804 42725 55000 0A000".split(" ");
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
): Promise<unknown> {
  if ((await isBlocked) === true || hasSqlState(cause, LOCK_NOT_AVAILABLE))
    return later("another session holds a lock that the call needs", cause);
  if (hasSqlState(cause, NEEDS_OWN_TRANSACTION)) return transactionHasBegun(cause);
  // If the transaction is still open, the code may be that of a gateway.
  const isOfOthers = state !== "open" && hasSqlState(cause, OF_OTHER_SESSIONS);
  if (isOfOthers && (isBatch || history.freeRetries++ < FREE_RETRIES))
    return isBatch ? cause : later("another transaction or a migration may be the cause", cause);
  const status = state === "open" ? undefined : await writeAndAsk(context, transactionId);
  if (state === "committing" && status !== "aborted")
    return later("the commit may have succeeded, so the next claim decides", cause);
  if (state === "lost" || state === "committing") {
    history.wasLost = true;
    const pid = await witness;
    if (pid === undefined || !(await hasSession(context.database, pid)))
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

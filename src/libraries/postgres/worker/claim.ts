import { assert } from "../../../common/core/assert.ts";
import type { OpenTransaction } from "../writing/open-transaction.ts";
import type { RecordId } from "./record-id.ts";

/** How much longer than the worker's timeout a transaction may be idle, so that a live instance rolls back by itself. */
const IDLE_GRACE_MS = 5_000;
/** A wait for a lock ends after this part of a worker's timeout, so that the error names the lock. */
const LOCK_SHARE = 0.9;
const SETTING_MS_MAX = 2 ** 31 - 1;

/**
 * The insert waits for a transaction that has claimed the same id, so its outcome decides. The worker's timeout replaces the
 * database's limits, and ends the transaction of a frozen instance. The commit is synchronous, because a crash must not undo it after the offset has passed.
 */
function claiming(ids: string): string {
  return `
  WITH claimed AS (INSERT INTO moldau_outbox.processed (group_name, id) ${ids} ON CONFLICT DO NOTHING RETURNING id)
  SELECT pg_current_xact_id()::text AS id, string_agg(encode(id, 'hex'), ',') AS claimed, date_part('epoch', now())::text AS now,
    set_config('statement_timeout', $3::text, true) AS statement, set_config('lock_timeout', $4::text, true) AS locks,
    set_config('idle_in_transaction_session_timeout', $5::text, true) AS idle, pg_backend_pid()::text AS pid,
    CASE WHEN current_setting('transaction_timeout', true) <> '0' THEN set_config('transaction_timeout', '0', true) END AS whole,
    CASE WHEN current_setting('synchronous_commit') IN ('off', 'local') THEN set_config('synchronous_commit', 'on', true) END AS sync
  FROM claimed`;
}

const CLAIM_ONE = claiming("VALUES ($1::text, decode($2::text, 'hex'))");
/** All instances insert in the same order, so that two batches cannot deadlock. */
const CLAIM_LIST = claiming(`
  SELECT $1::text, decode(given.id, 'hex') FROM unnest(string_to_array($2::text, ','), string_to_array($6::text, ',', '')) AS given (id, former)
  WHERE given.former IS NULL
    OR (SELECT true FROM moldau_outbox.processed WHERE group_name = $1::text AND id = decode(given.former, 'hex')) IS NULL
  ORDER BY 2`);

export interface Claim {
  /** The ids that the group had not processed. */
  readonly ids: Set<string>;
  /** The time by the database's clock. */
  readonly nowMs: number;
  readonly transactionId: string;
  readonly pid: string;
}

/** Marks records as processed, in the first statement of their transaction. */
export async function claim(
  open: OpenTransaction,
  ids: readonly RecordId[],
  { group, timeoutMs }: { readonly group: string; readonly timeoutMs: number },
): Promise<Claim> {
  const limits = [timeoutMs, timeoutMs * LOCK_SHARE, timeoutMs + IDLE_GRACE_MS].map(
    (ms) => `${Math.min(Math.ceil(ms), SETTING_MS_MAX)}`,
  );
  const values = [group, ids.map(({ id }) => id).join(), ...limits];
  const formers = ids.map(({ former }) => former).join();
  const [row] = await open.database.runIn<
    Record<"id" | "now" | "pid", string> & { claimed: string | null }
  >(
    open.tx,
    formers === "" ? CLAIM_ONE : CLAIM_LIST,
    formers === "" ? values : [...values, formers],
  );
  assert(row !== undefined, "a claim must have a row");
  open.setId(row.id);
  const claimed = row.claimed?.split(",") ?? [];
  open.claimed.set(group, new Set(claimed));
  return {
    ids: new Set(claimed),
    nowMs: Number(row.now) * 1_000,
    transactionId: row.id,
    pid: row.pid,
  };
}

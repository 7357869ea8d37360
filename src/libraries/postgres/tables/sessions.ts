/** What PostgreSQL's list of sessions says about the relays and workers of all instances. It has details only for the sessions of the same role. */
import { setDeadline, type Clock } from "../../../common/platform/clock.ts";
import { lockedBy, missingStandby, type DatabaseFault } from "./database-fault.ts";
import { hasSqlState, type Database, type Values } from "./database.ts";

/** Precedes the statements that the outbox runs on the pool, so that they can be told from those of the service. */
export const MARK = "/* moldau_outbox */";
/** The SQLSTATE of a missing permission. */
const DENIED = ["42501"];
/** A wait for a lock ends after this part of a worker's timeout, so that the error names the lock. */
export const LOCK_SHARE = 0.9;
const EARLY_SHARE = 0.75;
/** A shorter wait for a lock ends only with an error that names the lock. */
const BLOCKED_MS_MIN = 1_000;

/** Relays of version 0.5.0 mark no statement. */
const IS_OUTBOX = `datname = current_database()
  AND (strpos(query, '${MARK}') > 0 OR strpos(query, 'FROM moldau_outbox.next_batch(') > 0)`;
const HAS_LOST_CLIENT = `${IS_OUTBOX}
  AND state = 'active' AND wait_event IN ('ClientRead', 'ClientWrite') AND query_start < now() - interval '5 seconds'`;

/** This reads no table and writes nothing, so it cannot be blocked itself. */
const FIND_WAIT = `
  SELECT wait_event AS event, (pg_blocking_pids(pid))[1]::text AS pid, current_setting('transaction_read_only') AS readonly
  FROM (SELECT) AS always LEFT JOIN pg_stat_activity
    ON ${IS_OUTBOX} AND (wait_event_type = 'Lock' OR wait_event = 'SyncRep') AND query_start < now() - interval '2 seconds'
  ORDER BY wait_event <> 'relation', query_start LIMIT 1`;

const FIND_LOCKER = `
  SELECT wait_event AS event, pid::text FROM pg_stat_activity, moldau_outbox.relay
  WHERE backend_xid = relay.xmax AND coalesce(xact_start < now() - interval '2 seconds' AND NOT (${HAS_LOST_CLIENT}), true)`;

const END_LOST = `
  SELECT count(pg_terminate_backend(pid))::text AS count FROM pg_stat_activity WHERE usename = session_user AND ${HAS_LOST_CLIENT}`;

const IS_BLOCKED = `
  SELECT '' AS found WHERE cardinality(pg_blocking_pids($1::text::integer)) > 0 OR $2::text::boolean AND EXISTS (
    SELECT FROM pg_locks JOIN pg_class ON pg_class.oid = relation JOIN pg_database ON pg_database.oid = database
    WHERE datname = current_database() AND relpersistence <> 't' AND pid <> $1::text::integer
      AND mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock'))`;
const COUNT_SESSIONS =
  "SELECT count(*)::text AS count FROM pg_stat_activity WHERE pid = $1::text::integer";

type Runner = Pick<Database, "run">;

interface Session {
  readonly event: string | null;
  readonly pid: string | null;
}

export interface LockWatch {
  isBlocked(): Promise<boolean>;
  end(): void;
}

export interface Wait {
  /** Why a statement of the outbox has been waiting in the server. Another one would wait too. */
  readonly fault: DatabaseFault | undefined;
  readonly blocksReads: boolean;
  readonly isReadOnly: boolean;
}

export async function findWait(database: Runner): Promise<Wait> {
  const row = await ask<Session & { readonly: string }>(database, FIND_WAIT);
  return {
    fault: faultOf(row),
    blocksReads: row?.event === "relation",
    isReadOnly: row?.readonly === "on",
  };
}

/** Names the session that keeps the row of the lease locked. */
export async function findLocker(database: Runner): Promise<DatabaseFault | undefined> {
  return faultOf(await ask<Session>(database, FIND_LOCKER));
}

/**
 * Ends the sessions whose relay has vanished in the middle of a statement. Such a session keeps its locks and its snapshot until TCP
 * gives up. It has not committed, so its relay cannot have sent its batch.
 */
export async function endLostSessions(database: Runner): Promise<void> {
  await ask(database, END_LOST);
}

/**
 * Watches whether a call waits for another session's lock. `isBlocked` is for a call that has failed, and never rejects. Each lock of a
 * statement gets the whole `lock_timeout`, so `statement_timeout` can end a wait first. Therefore this also looks shortly before both.
 */
export function watchLocks(
  database: Runner,
  clock: Clock,
  { pid, timeoutMs }: { readonly pid: string; readonly timeoutMs: number },
): LockWatch {
  const beganMs = clock.monotonicMs();
  const look = (atAnyTable: boolean): Promise<boolean> =>
    ask(database, IS_BLOCKED, [pid, `${atAnyTable}`]).then(Boolean, () => false);
  let early: Promise<boolean> | undefined;
  const lookEarly = (): void => void (early = look(false));
  const timer =
    timeoutMs < Infinity ? setDeadline(clock, timeoutMs * EARLY_SHARE, lookEarly) : undefined;
  return {
    end: () => timer?.cancel(),
    async isBlocked() {
      const tookMs = clock.monotonicMs() - beganMs;
      // A program can replace the error of `lock_timeout`, so after that time any table that is locked against writes counts.
      const mayHaveGivenUp = tookMs >= timeoutMs * LOCK_SHARE;
      // A statement still waits after a timeout of the driver, until the rollback.
      const late = (mayHaveGivenUp || tookMs >= BLOCKED_MS_MIN) && look(mayHaveGivenUp);
      return (await early) === true || (await late);
    },
  };
}

/** The process id of a session of the pool, or undefined if none answers. */
export function anySession(database: Runner): Promise<string | undefined> {
  return ask<Session>(database, "SELECT pg_backend_pid()::text AS pid").then(
    (session) => session?.pid ?? undefined,
    () => undefined,
  );
}

/** True also if the database hides its sessions. */
export async function hasSession(database: Runner, pid: string): Promise<boolean> {
  return (await ask<{ count: string }>(database, COUNT_SESSIONS, [pid]))?.count !== "0";
}

function faultOf(session: Session | undefined): DatabaseFault | undefined {
  if (session?.event === "SyncRep") return missingStandby();
  return typeof session?.pid === "string" ? lockedBy(session.pid) : undefined;
}

/** Some databases hide the list of sessions, and the outbox must work there too. */
async function ask<Row>(
  database: Runner,
  statement: string,
  values?: Values,
): Promise<Row | undefined> {
  try {
    return (await database.run<Row>(statement, values))[0];
  } catch (error) {
    if (hasSqlState(error, DENIED)) return undefined;
    throw error;
  }
}

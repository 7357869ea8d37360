/** What PostgreSQL's list of sessions says about the relays and workers of all instances. It has details only for the sessions of the same role. */
import { setDeadline, type Clock, type Timer } from "../../../common/platform/clock.ts";
import { lockedBy, missingStandby, type DatabaseFault } from "./database-fault.ts";
import { hasSqlState, PERMISSION_DENIED, type Database, type Values } from "./database.ts";
import { keepSockets } from "./silent-socket.ts";

/** Precedes the statements that the outbox runs on the pool, so that they can be told from those of the service. */
export const MARK = "/* moldau_outbox */";
/** The SQLSTATE of a missing permission. */
const LOOK_MS = 1_000;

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

const IS_BLOCKED = "SELECT '' AS found WHERE cardinality(pg_blocking_pids($1::text::integer)) > 0";
const HAS_LOCKED_TABLE = `
  SELECT '' AS found FROM pg_locks JOIN pg_class ON pg_class.oid = relation JOIN pg_database ON pg_database.oid = database
  WHERE datname = current_database() AND relpersistence <> 't'
    AND mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock') LIMIT 1`;
const COUNT_SESSIONS =
  "SELECT count(*)::text AS count FROM pg_stat_activity WHERE pid = $1::text::integer";

type Runner = Pick<Database, "run">;

interface Session {
  readonly event: string | null;
  readonly pid: string | null;
}

export interface CallWatch {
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
 * Keeps the socket of a worker's call open, and looks every second whether the call waits for another session's lock. Its error may not
 * say so, because another timeout can end the wait, and the program can replace the error. `isBlocked` is for a call that has failed, and never rejects.
 */
export function watchCall(
  database: Runner,
  clock: Clock,
  { pid, timeoutMs }: { readonly pid: string; readonly timeoutMs: number },
): CallWatch {
  const releaseSockets = keepSockets(clock, timeoutMs);
  const look = (): Promise<boolean> => ask(database, IS_BLOCKED, [pid]).then(Boolean, () => false);
  let last: Promise<boolean> | undefined;
  let hasEnded = false;
  const lookLater = (): Timer =>
    setDeadline(clock, Math.min(LOOK_MS, timeoutMs / 2), () => {
      last = look().then((isFound) => {
        if (!isFound && !hasEnded) timer = lookLater();
        return isFound;
      });
    });
  let timer = lookLater();
  return {
    end() {
      hasEnded = true;
      timer.cancel();
      releaseSockets();
    },
    // A statement still waits after a timeout of the driver, until the rollback.
    isBlocked: async () => last !== undefined && (await Promise.all([last, look()])).includes(true),
  };
}

/** Whether a session keeps others from writing to a table, or waits to do so. */
export async function hasLockedTable(database: Runner): Promise<boolean> {
  return (await ask(database, HAS_LOCKED_TABLE)) !== undefined;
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

/** Some databases hide their sessions or catalogs, and the outbox must work there too. */
export async function ask<Row>(
  database: Runner,
  statement: string,
  values?: Values,
): Promise<Row | undefined> {
  try {
    return (await database.run<Row>(statement, values))[0];
  } catch (error) {
    if (hasSqlState(error, PERMISSION_DENIED)) return undefined;
    throw error;
  }
}

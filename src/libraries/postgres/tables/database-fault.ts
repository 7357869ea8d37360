import { MoldauError } from "../../../common/core/errors.ts";

/** The database keeps the outbox from its work. Unlike an `OutboxError`, this can end while the program runs. */
export class DatabaseFault extends MoldauError {
  override readonly name: string = "DatabaseFault";

  constructor(code: string, message: string, remedy: string) {
    super(message, { code, remedy, retriable: true });
  }
}

export const READ_ONLY_REMEDY =
  "Check that the database's address leads to the primary. Open connections stay on the old server after a switch of roles, " +
  "so restart the service, or limit the lifetime of the pool's connections.";

export const TIMEOUTS_REMEDY =
  "So that the pool closes dead connections by itself, give it the timeouts that docs/develop/outbox-drivers.md shows for your driver.";

export const POOL_LIMIT_REMEDY =
  "Let only timeoutMs limit a worker's transaction. Give the pool its sockets with closeWhenSilent, as docs/develop/outbox-drivers.md shows, " +
  "and remove its query_timeout. If the pool has no other limit, check the timeouts of each proxy, and PostgreSQL's log.";

export function noAnswer(timeoutMs: number, holdsAllConnections: boolean): DatabaseFault {
  const held = holdsAllConnections
    ? ", and both connections of the outbox hang or wait for the pool"
    : "";
  return new DatabaseFault(
    "TIMED_OUT",
    `the database or its pool did not answer within ${timeoutMs / 1_000} s${held}`,
    "Check the database, the network, and whether the pool has a free connection. If they work, restart the service. " +
      TIMEOUTS_REMEDY,
  );
}

export function missingStandby(): DatabaseFault {
  return new DatabaseFault(
    "STANDBY_MISSING",
    "the relay's commit waits for a synchronous standby, because a failover must not undo a batch that the brokers have",
    "Start the standby, or remove it from synchronous_standby_names and run: SELECT pg_reload_conf()",
  );
}

export function lockedBy(pid: string): DatabaseFault {
  return new DatabaseFault(
    "LOCKED",
    `the database session ${pid} holds a lock that the relay needs`,
    `Look for it in pg_stat_activity, and let its transaction end. To end it by force, run: SELECT pg_terminate_backend(${pid})`,
  );
}

export function transactionHasBegun(cause: unknown): MoldauError {
  return new MoldauError("a statement cannot run in the transaction that the worker has begun", {
    code: "TRANSACTION_ABORTED",
    remedy:
      "For another isolation level, give the outbox an option transaction that begins with it, or set default_transaction_isolation. Run statements such as VACUUM on the pool.",
    cause,
  });
}

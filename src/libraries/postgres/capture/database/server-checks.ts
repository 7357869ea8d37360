import { hasSqlState, PERMISSION_DENIED } from "../../tables/database.ts";
import type { Attempt } from "../attempt.ts";
import type { Obstacle } from "../capture-error.ts";
import { Connection } from "./connection.ts";

interface Server {
  readonly walLevel: string;
  readonly walLimit: string;
  readonly standbys: string;
  readonly role: string;
  readonly isRds: boolean;
  readonly hasReplication: boolean;
}

const SERVER = `
  SELECT current_setting('wal_level') AS "walLevel", current_setting('max_slot_wal_keep_size') AS "walLimit",
    current_setting('synchronous_standby_names') AS standbys, quote_ident(rolname) AS role,
    to_regrole('rds_replication') IS NOT NULL AS "isRds", rolsuper OR rolreplication AS "hasReplication"
  FROM pg_roles WHERE rolname = session_user`;

/** The settings and the permissions that a capture lacks, whichever tables it has. */
export async function serverObstacles(
  attempt: Attempt,
  database: Connection,
): Promise<(Obstacle | false)[]> {
  const server = await database.one<Server>(SERVER);
  const { walLevel, walLimit, standbys, role } = server;
  const hasNoLimit = walLimit === "-1" && !attempt.settings.unlimitedWal;
  return [
    walLevel !== "logical" && {
      message: `wal_level is ${walLevel}, and not logical`,
      advice:
        "Restart the server after the statements. On Amazon RDS set rds.logical_replication instead of wal_level, and on Cloud SQL cloudsql.logical_decoding.",
      sql: "ALTER SYSTEM SET wal_level = logical",
    },
    hasNoLimit && {
      message: "max_slot_wal_keep_size has no limit, so a stopped capture could fill the disk",
      advice: "If the provider removes stalled slots itself, pass unlimitedWal: true.",
      sql: "ALTER SYSTEM SET max_slot_wal_keep_size = '10GB';\nSELECT pg_reload_conf()",
    },
    standbys.includes("*") && {
      message: "synchronous_standby_names has *, so commits could wait for the capture",
      advice: "List the standbys by name in synchronous_standby_names.",
    },
    !(server.hasReplication || (await mayReplicate(attempt))) && {
      message: `the role ${role} may not read the log`,
      sql: server.isRds ? `GRANT rds_replication TO ${role}` : `ALTER ROLE ${role} REPLICATION`,
    },
  ];
}

/** Providers grant this permission through roles of their own, so only a connection can tell. */
async function mayReplicate(attempt: Attempt): Promise<boolean> {
  try {
    await (await Connection.open(attempt, "replication")).client.end();
    return true;
  } catch (error) {
    if (hasSqlState(error, PERMISSION_DENIED)) return false;
    throw error;
  }
}

/** Names the transaction for which a new slot or a copy waits. */
export async function oldestTransaction(database: Connection): Promise<string> {
  const [oldest] = await database.select<{ name: string; sql: string }>(`
    SELECT format('the transaction of process %s (role %s, database %s)', pid, usename, datname) AS name,
      format('SELECT pg_terminate_backend(%s)', pid) AS sql, age(backend_xid)
    FROM pg_stat_activity WHERE backend_xid IS NOT NULL
    UNION ALL SELECT format('the prepared transaction %s', gid), format('ROLLBACK PREPARED %L', gid), age(transaction)
    FROM pg_prepared_xacts ORDER BY age DESC LIMIT 1`);
  if (oldest === undefined) return "the capture waits for the end of older transactions";
  return `the capture waits for the end of ${oldest.name}\nTo roll it back, run:\n${oldest.sql};`;
}

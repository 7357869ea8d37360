import type { Cluster } from "../client/cluster/cluster.ts";
import type { Gauge } from "../client/diagnostics/gauges.ts";
import { assert } from "../core/assert.ts";
import type { Database } from "./tables/database.ts";

/** All metrics of the program wait for this one, and Prometheus gives up a scrape after ten seconds. */
const METRIC_TIMEOUT_MS = 3_000;
/** Without a value, OpenTelemetry's SDK would repeat the last one, and an outage of the database would look healthy. */
const UNKNOWN_AGE = -1;

/** The state of an outbox. It comes from the database, so all instances report the same. */
export interface OutboxStatus {
  /** How long the oldest event has been waiting, or 0 if none waits. A scheduled event counts once it is due. */
  readonly oldestAgeMs: number;
  /** Whether the relay of some instance holds the lease. */
  readonly hasRelay: boolean;
  /** Why the relay cannot send some or all events, with the remedy; `undefined` once it can again. */
  readonly lastError: string | undefined;
}

const READ_STATUS = `
  SELECT last_error AS error, (lease_until > now())::text AS leased,
    (1000 * extract(epoch FROM now() - least(
      now(),
      (SELECT created_at FROM moldau_outbox.events ORDER BY number LIMIT 1),
      (SELECT min(due_at) FROM moldau_outbox.scheduled)
    )))::text AS age
  FROM (SELECT) AS always LEFT JOIN moldau_outbox.relay ON true`;

export async function readStatus(database: Database): Promise<OutboxStatus> {
  const [row] = await database.run<{ error: string | null; leased: string | null; age: string }>(
    READ_STATUS,
  );
  assert(row !== undefined, "the status must have a row");
  return {
    oldestAgeMs: Math.ceil(Number(row.age)),
    hasRelay: row.leased === "true",
    lastError: row.error ?? undefined,
  };
}

/** Resolves with `undefined` if the database does not answer in time. */
export function readStatusForMetric(
  cluster: Cluster,
  database: Database,
): Promise<OutboxStatus | undefined> {
  return cluster
    .deadline({ timeoutMs: METRIC_TIMEOUT_MS })
    .within(readStatus(database))
    .catch(() => undefined);
}

export const outboxGauges: readonly Gauge<OutboxStatus | undefined>[] = [
  {
    name: "moldau.outbox.oldest.age",
    description:
      "How long the oldest event has been waiting in the outbox, or -1 if that is unknown",
    unit: "s",
    valueOf: (status) => (status === undefined ? UNKNOWN_AGE : status.oldestAgeMs / 1_000),
  },
];

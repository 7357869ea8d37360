import type { Gauge } from "../client/diagnostics/gauges.ts";
import { assert } from "../core/assert.ts";
import { READ_ONLY_REMEDY } from "./tables/database-fault.ts";
import type { PoolShare, Turn } from "./tables/pool-share.ts";
import { findLocker, findWait } from "./tables/sessions.ts";

/** Long enough to get the second connection while a statement of the relay hangs. */
const STATUS_TIMEOUT_MS = 15_000;
/** A relay that stops leaves events for a moment, which is no error. */
const UNATTENDED_MS = 5_000;
const NO_RELAY =
  "events are waiting, and no relay holds the lease\nCall outbox.relay() in the service. " +
  "If a relay runs, its log has the cause, such as a lost connection or one to a read-only server.";
const READ_ONLY = `no relay holds the lease, and this connection to the database is read-only\n${READ_ONLY_REMEDY}`;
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

export function readStatus(share: PoolShare, timeoutMs = STATUS_TIMEOUT_MS): Promise<OutboxStatus> {
  return share.inTurn({ timeoutMs }, statusOf);
}

/** Resolves with `undefined` if the database does not answer in time. */
export function readStatusForMetric(share: PoolShare): Promise<OutboxStatus | undefined> {
  return readStatus(share, METRIC_TIMEOUT_MS).catch(() => undefined);
}

/** A relay that the database blocks cannot store its error, so the status looks for such a cause itself. */
async function statusOf(turn: Turn): Promise<OutboxStatus> {
  const wait = await findWait(turn);
  if (wait.fault !== undefined && wait.blocksReads) throw wait.fault;
  const [row] = await turn.run<{ error: string | null; leased: string | null; age: string }>(
    READ_STATUS,
  );
  assert(row !== undefined, "the status must have a row");
  const oldestAgeMs = Math.ceil(Number(row.age));
  const hasRelay = row.leased === "true";
  const fault = wait.fault ?? (hasRelay ? undefined : await findLocker(turn));
  const errors = [
    fault && `${fault.message}\n${fault.remedy}`,
    !hasRelay && wait.isReadOnly && READ_ONLY,
    row.error,
  ].filter(Boolean);
  if (errors.length === 0 && !hasRelay && oldestAgeMs > UNATTENDED_MS) errors.push(NO_RELAY);
  return { oldestAgeMs, hasRelay, lastError: errors.join("\n") || undefined };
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

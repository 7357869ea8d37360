import type { Cluster } from "../../client/cluster/cluster.ts";
import { isKafkaError, isRetriableError, withGrant } from "../../client/errors/errors.ts";
import { messageWithCausesOf } from "../../client/diagnostics/cause.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { FailureLog, kafkaRemedyOf } from "../notes/failure-log.ts";
import type { OutboxError } from "../outbox-error.ts";
import type { OutboxSettings } from "../outbox-options.ts";
import { DatabaseFault, READ_ONLY_REMEDY, TIMEOUTS_REMEDY } from "../tables/database-fault.ts";
import {
  hasSqlState,
  LOCK_NOT_AVAILABLE,
  PERMISSION_DENIED,
  reportable,
} from "../tables/database.ts";
import type { EventRow } from "./batch.ts";
import { relayPermissions } from "../notes/permissions.ts";

const LAST_ERROR_LENGTH_MAX = 2_000;
const CHECK_DATABASE = "Check the database, and the network between it and this service.";
const DRIVER_TIMED_OUT = `The cause can be a lock, a missing standby, or a slow or dead connection. ${TIMEOUTS_REMEDY}`;

/** Logs what keeps a relay from its work, and remembers it for `status()`. */
export class RelayProblems {
  readonly #log: FailureLog;
  readonly #settings: OutboxSettings;
  /** By the held topic, or `null` for a problem of all topics. */
  readonly #current = new Map<string | null, string>();

  constructor(cluster: Cluster, settings: OutboxSettings) {
    this.#log = new FailureLog(cluster, { outbox: settings.name });
    this.#settings = settings;
  }

  /** The text for the database. */
  get lastError(): string | null {
    const text = this.#current.get(null) ?? [...this.#current.values()].join("\n");
    return text === ""
      ? null
      : text.slice(0, LAST_ERROR_LENGTH_MAX).replaceAll("\0", "").toWellFormed();
  }

  /** The error of an earlier relay holds until this one has succeeded. */
  inherit(lastError: string | null): void {
    if (lastError !== null && this.#current.size === 0) this.#current.set(null, lastError);
  }

  solved(topic: string | undefined): void {
    this.#current.delete(null);
    if (topic !== undefined) this.#current.delete(topic);
  }

  failed(error: unknown): void {
    const explained = withGrant(error, relayPermissions(this.#settings));
    this.#report(
      null,
      "the outbox cannot send its events, and keeps trying",
      error,
      kafkaRemedyOf(explained) ?? this.#databaseRemedyOf(error),
    );
  }

  /** The relay rejects with this error, so it is not logged. */
  stopped({ message, remedy }: OutboxError): void {
    this.#current.set(null, `the relay has stopped: ${message}\n${remedy}`);
  }

  held({ id, topic }: EventRow, error: unknown): void {
    const removal = `To give up this event, run: DELETE FROM ${this.#settings.schema}.events WHERE id = '${id}'`;
    const isOfEvent =
      !isRetriableError(error) && !(isKafkaError(error) && error.code === "TOPIC_MISMATCH");
    const explained = withGrant(error, relayPermissions(this.#settings, [topic]));
    const remedy = [kafkaRemedyOf(explained), isOfEvent ? removal : undefined]
      .filter(Boolean)
      .join("\n");
    this.#report(
      topic,
      `the outbox holds the events of the topic ${topic}, because it cannot send the event ${id}`,
      error,
      remedy,
    );
  }

  disagreed(): void {
    this.#log.warn("the database and the cluster disagree on the outbox's last batch", {
      remedy:
        "After a restore or failover of the database, events can repeat with their ids. After a restore of the cluster, events can be missing. " +
        "If neither happened, a copy of this database may be using the same outbox name; stop its relays.",
    });
  }

  slowPolls(tookMs: number): void {
    this.#log.warn("the outbox reads its table slowly, so events are delayed", {
      tookMs: Math.round(tookMs),
      remedy:
        "Look in pg_stat_activity for an old transaction, which keeps deleted rows. Other causes are a held topic and an exhausted pool.",
    });
  }

  #databaseRemedyOf(error: unknown): string | undefined {
    if (error instanceof DatabaseFault) return error.remedy;
    if (error instanceof MoldauError) return undefined;
    if (hasSqlState(error, ["25006"])) return READ_ONLY_REMEDY;
    const { schema } = this.#settings;
    if (hasSqlState(error, LOCK_NOT_AVAILABLE))
      return (
        "Another session locks the outbox's tables or rows, so let its transaction end. To find it, run: SELECT pid, mode FROM pg_locks " +
        `JOIN pg_class ON oid = relation WHERE granted AND relnamespace = '${schema}'::regnamespace`
      );
    if (!hasSqlState(error, PERMISSION_DENIED))
      return /timeout/i.test(messageWithCausesOf(reportable(error)))
        ? DRIVER_TIMED_OUT
        : CHECK_DATABASE;
    return (
      `Let the owner of the tables run, with the service's role in place of ROLE: GRANT USAGE ON SCHEMA "${schema}" TO ROLE; ` +
      `GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA "${schema}" TO ROLE; ` +
      `GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA "${schema}" TO ROLE`
    );
  }

  #report(
    topic: string | null,
    message: string,
    thrown: unknown,
    remedy: string | undefined,
  ): void {
    const reason = messageWithCausesOf(reportable(thrown));
    this.#current.set(topic, `${message}: ${reason}\n${remedy ?? ""}`.trim());
    this.#log.warn(
      message,
      { reason, remedy },
      thrown instanceof MoldauError ? thrown.code : (remedy ?? ""),
    );
  }
}

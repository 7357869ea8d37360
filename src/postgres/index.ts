/** `moldau/postgres`: an outbox, which writes events in the application's own PostgreSQL transaction. */
import "../client/shared-classes.ts";

export { OutboxError, type OutboxErrorCode } from "./outbox-error.ts";
export type {
  OutboxOptions,
  OutboxQuery,
  RelayOptions,
  ScheduleOptions,
} from "./outbox-options.ts";
export type { OutboxStatus } from "./outbox-status.ts";
export { postgresOutbox, type Outbox } from "./outbox.ts";
export { outboxSql } from "./tables/outbox-sql.ts";
export type { EventIdentity } from "./writing/event-id.ts";

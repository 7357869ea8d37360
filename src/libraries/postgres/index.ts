/** `moldau/postgres`: an outbox, which writes events in the application's own transaction, and the capture of tables. */
import "../client/package-copies/shared-classes.ts";

export type { OutboxAdapter } from "./adapters/adapter.ts";
export { fromDrizzle, type DrizzleDatabase, type DrizzleSql } from "./adapters/drizzle.ts";
export { fromKysely, type KyselyDatabase } from "./adapters/kysely.ts";
export { fromPg, type PgClient, type PgPool } from "./adapters/pg.ts";
export { fromPglite, type PgliteDatabase } from "./adapters/pglite.ts";
export { fromPostgresJs, type PostgresJsSql } from "./adapters/postgres-js.ts";
export { fromPrisma, type PrismaDatabase } from "./adapters/prisma.ts";
export { fromTypeOrm, type TypeOrmDataSource } from "./adapters/typeorm.ts";
export { CaptureError } from "./capture/capture-error.ts";
export type { CaptureOptions } from "./capture/capture-options.ts";
export type { CaptureState, CopyProgress } from "./capture/capture-report.ts";
export type { CaptureStatus } from "./capture/capture-status.ts";
export { capture, type Capture } from "./capture/capture.ts";
export { table, type TableColumns, type TableOptions, type TableTopic } from "./capture/table.ts";
export { OutboxError, type OutboxErrorCode } from "./outbox-error.ts";
export type {
  OutboxOptions,
  OutboxQuery,
  OutboxTransaction,
  RelayOptions,
  ScheduleOptions,
} from "./outbox-options.ts";
export type { OutboxStatus } from "./outbox-status.ts";
export { Outbox, postgresOutbox } from "./outbox.ts";
export { outboxSql } from "./tables/outbox-sql.ts";
export { closeWhenSilent, type DatabaseSocket } from "./tables/silent-socket.ts";
export type {
  OutboxCall,
  OutboxWorkerCall,
  OutboxWorkerFunction,
  OutboxTransactionOptions,
  OutboxWorkerOptions,
} from "./worker/worker-options.ts";
export type { EventIdentity } from "./writing/event-id.ts";

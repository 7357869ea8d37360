import type { Kafka } from "../../client/kafka.ts";
import type { Database } from "../tables/database.ts";
import type { OpenTransaction } from "../writing/open-transaction.ts";
import type { GroupRows } from "./group-rows.ts";
import type { SharedRelay } from "./shared-relay.ts";
import type { Permission } from "../../client/errors/permissions.ts";

/** What the workers of an outbox share. */
export interface WorkerContext {
  readonly kafka: Kafka;
  readonly database: Database;
  /** Those of the relay, which a worker starts. */
  readonly permissions: readonly Permission[];
  readonly keepIdsMs: number;
  /** Runs `work` with one of the workers' connections. The signal ends only the wait, with its reason. */
  readonly hold: <T>(signal: AbortSignal, work: () => Promise<T>) => Promise<T>;
  readonly relay: SharedRelay;
  readonly transact: <T>(work: (open: OpenTransaction) => Promise<T>) => Promise<T>;
  /** The groups before the first worker of this outbox started. Workers that start together do not repeat each other's work. */
  readonly firstRows: () => Promise<GroupRows>;
}

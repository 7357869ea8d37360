import type { ReadingRules } from "../consumer/state/consumer-context.ts";
import type { Permission } from "../errors/permissions.ts";
import type { Around } from "./engine/call.ts";

/** What a library above the client, such as the outbox, adds to a worker. */
export interface WorkerExtension {
  /** Whether the worker is ready before it has joined, because it waits for instances that a deployment stops only then. */
  readonly isStandingBy?: boolean;
  readonly readingRules?: Pick<ReadingRules, "offsetWithoutCommit">;
  /** Those that it needs beyond the permissions of any worker. */
  readonly permissions?: readonly Permission[];
  /** The transaction for each call. */
  readonly around: Around;
  /** The worker joins its group when this has resolved. The signal is aborted when the worker stops. `fail` stops it, and rejects its `done`. */
  prepare(signal: AbortSignal, fail: (error: unknown) => void): Promise<void>;
}

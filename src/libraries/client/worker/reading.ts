import type { TopicSelection } from "../reading/topic-selection.ts";
import type { Around } from "./engine/call.ts";
import type { Source } from "./engine/source.ts";
import type { WorkerStatus } from "./worker-status.ts";

/** How a worker reads, from its start to its stop. After a transient error, the worker opens another source. */
export interface Reading {
  readonly selection: TopicSelection;
  /** The transaction for each call, if the group has one. */
  readonly around?: Around | undefined;
  readonly lag: WorkerStatus["lag"];
  readonly keys?: Pick<WorkerStatus, "waitingKeys" | "unread"> | undefined;
  readonly oldestFailure: WorkerStatus["oldestFailure"];
  /** The age of the oldest decoding that was reported as stuck, or -1. */
  readonly stuckAgeMs: number;
  /** Joins the group. The dead letter topic exists by then. */
  open(): Promise<Source>;
  /** Updates the status. Called every ten seconds, and never rejects. */
  refresh(round: number): Promise<void>;
  /** The worker begins to stop. */
  stop(): void;
  /** Stores what is done, and leaves the group. The engine has stopped, and `ended` resolves when its last call has returned. */
  close(ended: Promise<void>): Promise<void>;
}

/** What an operator asks for, and the steps that lead there. */
import { MoldauError } from "../../../../common/core/errors.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { QuorumReplica } from "../../../../libraries/client/calls/quorum.ts";
import type { MoveGoal, MovePlan, PlannedLogDirMove, PlannedMove } from "../plan/plan-types.ts";

export interface JoiningNode {
  readonly id: number;
  /** The address of its listener for controllers. A node that is also a broker reports it itself. */
  readonly address?: { readonly host: string; readonly port: number };
  /** The endpoints that an earlier plan of this job has found. */
  readonly knownEndpoints?: QuorumReplica["endpoints"];
}

/** A goal for replicas, or a change of nodes in all their roles. A node that leaves and joins has a new disk. */
export type Job =
  | Exclude<MoveGoal, { readonly kind: "replace" }>
  | { readonly kind: "nodes"; readonly joining?: JoiningNode; readonly leaving?: number };

export type NodeStep =
  | { readonly kind: "unregister"; readonly id: number }
  /** `value` is the new `cordoned.log.dirs`. */
  | { readonly kind: "cordon" | "uncordon"; readonly id: number; readonly value: string | null }
  | {
      readonly kind: "add-voter" | "remove-voter";
      readonly id: number;
      readonly voter: QuorumReplica;
    };

export type PartitionStep =
  | ({ readonly kind: "move" } & PlannedMove)
  | ({ readonly kind: "log-dir" } & PlannedLogDirMove)
  | ({
      readonly kind: "elect";
      readonly before: number | null;
      readonly leader: number;
    } & TopicPartition);

export type Step = NodeStep | PartitionStep;

/** All that is left to do for a job. */
export interface JobPlan {
  /** The steps before the moves, one at a time. */
  readonly first: readonly NodeStep[];
  readonly requests: readonly PartitionStep[];
  /** The moves that the job needs and that are already running. */
  readonly running: readonly PartitionStep[];
  /** The reasons why the last steps cannot be taken yet. */
  readonly waits: readonly string[];
  readonly last: readonly NodeStep[];
  /** The consequences that need a confirmation. */
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
  readonly loads: MovePlan["loads"];
}

export function stepsOf({ first, running, requests, last }: JobPlan): Step[] {
  return [...first, ...running, ...requests, ...last];
}

export function refused(message: string, remedy: string): MoldauError {
  return new MoldauError(message, { code: "NODE_CHANGE_REFUSED", remedy });
}

/** A refusal that may end by itself, for example because a node is still starting. */
export function notReady(message: string, remedy: string): MoldauError {
  return new MoldauError(message, { code: "NODE_CHANGE_REFUSED", remedy, retriable: true });
}

export function isNotReady(thrown: unknown): thrown is MoldauError {
  return thrown instanceof MoldauError && thrown.code === "NODE_CHANGE_REFUSED" && thrown.retriable;
}

export function incomplete(message: string): MoldauError {
  return new MoldauError(message, {
    code: "MOVE_INCOMPLETE",
    remedy: "Run the command again if you still want the change.",
  });
}

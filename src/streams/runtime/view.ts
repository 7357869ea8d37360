import type { Kafka } from "../../client/kafka.ts";
import type { TopicPartition } from "../../core/topic-partition.ts";
import type { TaskState } from "../state/state.ts";
import type { StepCounters } from "../task/contract.ts";
import type { Plan, QueryPlan } from "../topology/plan.ts";

export type Phase = "starting" | "rebalancing" | "restoring" | "running" | "closing" | "closed";

export interface InputLag extends TopicPartition {
  /** Offsets up to the high watermark; `undefined` while no broker has answered. */
  readonly lag: number | undefined;
}

/** A task or a global table of this instance. It is valid until the next `await`. */
export interface TaskView {
  readonly stage: string;
  /** 0 for a global table. */
  readonly partition: number;
  /** Only the state of an active task is complete. No task is active once the session may have expired. */
  readonly role: "active" | "restoring" | "standby";
  readonly state: Pick<TaskState, "committed">;
  /** Empty unless the task is active. */
  readonly inputs: readonly InputLag[];
  /** The offsets of its changelogs that it has not read; `undefined` if that is unknown. */
  readonly restoreLag: number | undefined;
  readonly streamTime?: number | undefined;
  /** The partition for which the stream time waits. */
  readonly heldBackBy?: TopicPartition | undefined;
}

/** What queries and the status see of a running instance. */
export interface InstanceView {
  readonly kafka: Kafka;
  readonly plan: Plan;
  readonly instanceId: string;
  /** Empty outside of the group. */
  readonly memberId: string;
  readonly phase: Phase;
  /** The number of tasks of a stage. */
  tasksOf(stage: string): number;
  /** Of a source or repartition topic, by its name in the plan. */
  partitionsOf(planned: string): number;
  /** A source of the table whose keys are not partitioned by murmur2, so that the task of a key is unknown. */
  misplacedSourceOf(table: Pick<QueryPlan, "stage" | "inputs">): Promise<string | undefined>;
  /** A renamed repartition keeps its topic. */
  topicOf(planned: string): string;
  /** For a global table this is its source. */
  changelogOf(store: string): string;
  /** As of the last rebalance; `undefined` while the task moves. */
  ownerOf(
    stage: string,
    partition: number,
  ): { readonly isLocal: boolean; readonly endpoint: string | undefined } | undefined;
  /** Also finds a global table, by the name of its stage and partition 0. */
  task(stage: string, partition: number): TaskView | undefined;
  tasks(): TaskView[];
  globals(): TaskView[];
  /** By the id of the step, since the instance started. Records that are processed again count again. */
  counters(): ReadonlyMap<string, Readonly<StepCounters>>;
}

/** Tasks of a streams group: each reads one partition of the source topics of a subtopology. */

import type { TargetTasks } from "./streams-group-records.ts";

/** Tasks of one subtopology. */
export interface TaskIds {
  readonly subtopologyId: string;
  readonly partitions: readonly number[];
}

export interface Task {
  readonly subtopologyId: string;
  readonly partition: number;
}

/**
 * What a member does with a task: an active one processes records, a standby one keeps a copy of its state, and a
 * warm-up one restores the state so that the active task can move.
 */
export type TaskRole = "activeTasks" | "standbyTasks" | "warmupTasks";

export const taskRoles: readonly TaskRole[] = ["activeTasks", "standbyTasks", "warmupTasks"];

export const NO_TASKS: TargetTasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };

export function taskKey(subtopologyId: string, partition: number): string {
  return `${subtopologyId}_${partition}`;
}

export function* tasksOf(list: readonly TaskIds[]): Generator<Task, void, undefined> {
  for (const { subtopologyId, partitions } of list) {
    for (const partition of partitions) yield { subtopologyId, partition };
  }
}

export function taskKeys(list: readonly TaskIds[]): Set<string> {
  const keys = new Set<string>();
  for (const { subtopologyId, partition } of tasksOf(list)) {
    keys.add(taskKey(subtopologyId, partition));
  }
  return keys;
}

/** Whether both lists have the same tasks, in any order. */
export function sameTasks(a: readonly TaskIds[], b: readonly TaskIds[]): boolean {
  if (a === b) return true;
  const keys = taskKeys(a);
  const others = taskKeys(b);
  return keys.size === others.size && isSubset(keys, others);
}

export function isSubset(keys: ReadonlySet<string>, others: ReadonlySet<string>): boolean {
  for (const key of keys) if (!others.has(key)) return false;
  return true;
}

/** Groups tasks by their subtopology, in order. */
export function groupTasks(
  tasks: Iterable<Task>,
): { subtopologyId: string; partitions: number[] }[] {
  const bySubtopology = new Map<string, number[]>();
  for (const { subtopologyId, partition } of tasks) {
    bySubtopology.getOrInsert(subtopologyId, []).push(partition);
  }
  return [...bySubtopology].map(([subtopologyId, partitions]) => ({
    subtopologyId,
    partitions: partitions.sort((a, b) => a - b),
  }));
}

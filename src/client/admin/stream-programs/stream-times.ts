import type { StreamInstance, StreamTask } from "./program-types.ts";

/** For each stage that uses time, the task whose stream time is furthest behind. */
export function slowestTasks(instances: readonly Pick<StreamInstance, "tasks">[]): StreamTask[] {
  const slowest = new Map<string, StreamTask>();
  for (const task of instances.flatMap(({ tasks }) => tasks ?? [])) {
    if (task.streamTime === undefined && task.heldBackBy === undefined) continue;
    const other = slowest.get(task.stage);
    if (other === undefined || (task.streamTime ?? -1) < (other.streamTime ?? -1))
      slowest.set(task.stage, task);
  }
  return [...slowest.values()].sort((a, b) => a.stage.localeCompare(b.stage));
}

/** Programs choose their own times, so a time may be too large for a date. */
export function formatStreamTime(timeMs: number | undefined): string {
  return timeMs === undefined ? "none yet" : (new Date(timeMs).toJSON() ?? String(timeMs));
}

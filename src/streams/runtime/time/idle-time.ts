import type { RuntimeContext } from "../context.ts";
import { highWatermarks } from "../reading/log-bounds.ts";
import type { ActiveTask } from "../tasks/active-task.ts";

/**
 * Lets the time of idle tasks follow the wall clock. It lists the offsets each time, so that an outage closes
 * no window.
 */
export async function advanceIdleTasks(
  { cluster, stopped, wake }: RuntimeContext,
  tasks: readonly ActiveTask[],
  idleMs: number,
): Promise<void> {
  const quiet = tasks.filter((task) => task.quietSources(idleMs).length > 0);
  if (quiet.length === 0) return;
  const wallMs = cluster.platform.clock.nowMs();
  const endOf = await highWatermarks(
    cluster,
    quiet.flatMap((task) => task.quietSources(idleMs)),
    stopped,
  );
  for (const task of quiet) task.idle(idleMs, wallMs, endOf);
  wake();
}

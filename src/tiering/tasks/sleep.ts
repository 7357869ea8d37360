import { MoldauError } from "../../core/errors.ts";
import type { Clock } from "../../platform/clock.ts";
import { sleep } from "../../platform/waiting.ts";

/** Rejects as soon as the signal aborts, and leaves no timer behind. */
export async function sleepInTask(
  clock: Clock,
  delayMs: number,
  signal: AbortSignal,
): Promise<void> {
  checkRunning(signal);
  await sleep(clock, delayMs, signal);
  checkRunning(signal);
}

/** @throws MoldauError TASK_STOPPED */
export function checkRunning(signal: AbortSignal): void {
  if (signal.aborted) throw new MoldauError("the task was stopped", { code: "TASK_STOPPED" });
}

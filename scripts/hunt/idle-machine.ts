import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

const SAMPLE_MS = 250;
const IDLE_SHARE_MIN = 0.75;

/** The times of all cores since the machine has started. */
interface CpuTimes {
  readonly idleMs: number;
  readonly busyMs: number;
}

function readCpuTimes(): CpuTimes {
  const cores = cpus().map(({ times }) => times);
  return {
    idleMs: cores.reduce((sum, { idle }) => sum + idle, 0),
    busyMs: cores.reduce((sum, { user, nice, sys, irq }) => sum + user + nice + sys + irq, 0),
  };
}

/** Samples the cores between two batches. The load average would count the search's own last batches too. */
export async function isMachineIdle(read: () => CpuTimes = readCpuTimes): Promise<boolean> {
  const before = read();
  await sleep(SAMPLE_MS);
  const after = read();
  const [idleMs, busyMs] = [after.idleMs - before.idleMs, after.busyMs - before.busyMs];
  return idleMs >= IDLE_SHARE_MIN * (idleMs + busyMs);
}

import { readFileSync } from "node:fs";

/** The positions of `cutime` and `cstime` after the name of the process; see proc_pid_stat(5). */
const FIELDS = [13, 14];
const TICK_MS = 10;

/** The CPU time of the programs that this process has started, and that have exited. Only Linux reports it; elsewhere it counts as 0. */
export function programCpuMs(): number {
  if (process.platform !== "linux") return 0;
  const fields = readFileSync("/proc/self/stat", "utf8").split(") ").at(-1)!.split(" ");
  return FIELDS.reduce((sum, at) => sum + Number(fields[at]) * TICK_MS, 0);
}

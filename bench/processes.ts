import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";

const ticksPerSecond = Number(execFileSync("getconf", ["CLK_TCK"], { encoding: "utf8" }));

/** CPU seconds, user and system, that a process has used, from `/proc/PID/stat`. */
export function cpuSeconds(pid: number): number {
  return cpuSecondsIn(`/proc/${pid}/stat`);
}

/** The part of {@link cpuSeconds} that the first thread has used. In Node it runs the event loop. */
export function mainThreadCpuSeconds(pid: number): number {
  return cpuSecondsIn(`/proc/${pid}/task/${pid}/stat`);
}

/** The part of {@link cpuSeconds} that the JIT compilers of a JVM have used. For other processes it is 0. */
export function compilerCpuSeconds(pid: number): number {
  return threadCpuSeconds(pid, /^C\d Compiler/) ?? 0;
}

/** The same for the threads in which V8 compiles. They also help to collect garbage. */
export function v8WorkerCpuSeconds(pid: number): number {
  const seconds = threadCpuSeconds(pid, /V8Worker/);
  assert(seconds !== undefined, "the process must have threads named V8Worker");
  return seconds;
}

/** `undefined` if no thread has that name. */
function threadCpuSeconds(pid: number, name: RegExp): number | undefined {
  let seconds: number | undefined;
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const path = `/proc/${pid}/task/${thread}`;
    try {
      if (name.test(readFileSync(`${path}/comm`, "utf8")))
        seconds = (seconds ?? 0) + cpuSecondsIn(`${path}/stat`);
    } catch {
      // The thread has exited since it was listed.
    }
  }
  return seconds;
}

/** The CPU seconds of this process's children that have exited. */
export function endedChildrenCpuSeconds(): number {
  return cpuSecondsIn("/proc/self/stat", 13);
}

function cpuSecondsIn(path: string, userField = 11): number {
  const stat = readFileSync(path, "utf8");
  // The name in parentheses may contain spaces, so fields 14 and 15 are counted after it.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[userField]) + Number(fields[userField + 1])) / ticksPerSecond;
}

/** Resident memory in megabytes (10^6 bytes), from `/proc/PID/status`. */
export function residentMegabytes(pid: number): number {
  return statusMegabytes(pid, /^VmRSS:\s+(\d+) kB/m);
}

/** The sum of {@link residentMegabytes} over a process and its children. Pages that they share count for each. */
export function familyMegabytes(pid: number): number {
  const children = spawnSync("pgrep", ["-P", String(pid)], { encoding: "utf8" }).stdout.match(
    /\d+/g,
  );
  return [pid, ...(children ?? []).map(Number)].reduce(
    (sum, one) => sum + residentMegabytes(one),
    0,
  );
}

/** The highest value of {@link residentMegabytes} since the start of the process. */
export function peakMegabytes(pid: number): number {
  return statusMegabytes(pid, /^VmHWM:\s+(\d+) kB/m);
}

function statusMegabytes(pid: number, line: RegExp): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  const kilobytes = Number(line.exec(status)?.[1] ?? Number.NaN);
  return (kilobytes * 1024) / 1e6;
}

/** Runs `body`; resolves with its result, its duration, and the CPU seconds that the process used meanwhile. */
export async function costOf<T>(
  pid: number,
  body: () => Promise<T>,
): Promise<{ readonly result: T; readonly seconds: number; readonly cpu: number }> {
  const cpuBefore = cpuSeconds(pid);
  const before = performance.now();
  const result = await body();
  const seconds = (performance.now() - before) / 1000;
  return { result, seconds, cpu: cpuSeconds(pid) - cpuBefore };
}

export function openDescriptors(pid: number): number {
  return readdirSync(`/proc/${pid}/fd`).length;
}

/** The CPU seconds of a process and of its children, also those that have exited. */
export function familyCpuSeconds(pid: number): number {
  let ticks = 0;
  for (const name of readdirSync("/proc").filter((one) => /^\d+$/.test(one))) {
    try {
      const stat = readFileSync(`/proc/${name}/stat`, "utf8");
      const fields = stat
        .slice(stat.lastIndexOf(")") + 2)
        .split(" ")
        .map(Number);
      if (Number(name) === pid || fields[1] === pid)
        ticks += fields.slice(11, 15).reduce((a, b) => a + b);
    } catch {
      // The process has exited since it was listed.
    }
  }
  return ticks / ticksPerSecond;
}

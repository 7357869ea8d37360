/** Options of V8 for a process that runs only a node or a command. The library never sets them, because its process is the user's. */
import type { Clock } from "../../../common/platform/clock.ts";
import { saveCompiledCode } from "../../../common/platform/node/code-cache/save-code.ts";

export const BUSY_OPTIONS = [
  // A gigabyte takes only a few thousand requests. V8's defaults (400 and 3,000 calls) would leave their code unoptimized for long.
  "--invocation-count-for-maglev=50",
  "--invocation-count-for-turbofan=300",
  // Records take little of the heap, so V8 takes even a busy node for idle, and shrinks the heap after eight seconds. That
  // drops the shapes of short-lived objects, and all optimized code that uses them.
  "--memory-reducer-delay-ms=300000",
  "--retain-maps-for-n-gc=1000",
  // Otherwise a small heap has so little room that each full collection is followed by the next.
  "--heap-growing-percent=200",
];
const CHECK_INTERVAL_MS = 1000;
/** The event loop of an idle node works less in one interval. */
const IDLE_MS = 20;
/** A node is busy once it has worked this much more, in one interval or in several that follow each other. */
const BUSY_MS = 150;

export interface V8Process {
  /** The options on Node's command line. */
  readonly execArgv: readonly string[];
  /** How long the event loop has worked so far. */
  loopBusyMs(): number;
  setFlag(flag: string): void;
}

const thisProcess: V8Process = {
  execArgv: process.execArgv,
  loopBusyMs: () => performance.eventLoopUtilization().active,
  setFlag: (flag) => process.getBuiltinModule("node:v8").setFlagsFromString(flag),
};

/**
 * Makes V8 optimize code earlier and keep it, once the node is busy. Until then the defaults stay, because they save an
 * idle node memory, and because other options invalidate the code cache of the start. An option that the user has given
 * to Node is left alone.
 */
export function optimizeWhenBusy(
  clock: Pick<Clock, "setTimer">,
  v8 = thisProcess,
): { close(): Promise<void> } {
  let beforeMs = v8.loopBusyMs();
  let workedMs = 0;
  let timer = clock.setTimer(CHECK_INTERVAL_MS, check);
  function check(): void {
    const busyMs = v8.loopBusyMs() - beforeMs;
    beforeMs += busyMs;
    workedMs = busyMs > IDLE_MS ? workedMs + busyMs - IDLE_MS : 0;
    if (workedMs < BUSY_MS) {
      timer = clock.setTimer(CHECK_INTERVAL_MS, check);
      return;
    }
    const given = new Set(v8.execArgv.map(nameOf));
    for (const flag of BUSY_OPTIONS) if (!given.has(nameOf(flag))) v8.setFlag(flag);
  }
  return { close: () => Promise.resolve(timer.cancel()) };
}

/** Trades speed for memory. By default, V8 lets garbage grow to several times the size of the live objects. */
export function collectGarbageEarly(): void {
  if ("bun" in process.versions || "deno" in process.versions) return;
  // Code that was compiled with other options cannot be saved later.
  saveCompiledCode();
  thisProcess.setFlag("--semi-space-growth-factor=1");
  thisProcess.setFlag("--heap-growing-percent=15");
}

/** V8 accepts underscores in place of dashes. */
function nameOf(flag: string): string {
  return flag.split("=")[0]!.replaceAll("_", "-");
}

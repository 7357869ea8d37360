import { monitorEventLoopDelay } from "node:perf_hooks";
import type { ProcessMeter, ProcessUsage, UsageReader } from "../process-meter.ts";

const LOOP_RESOLUTION_MS = 10;
const NS_PER_MS = 1e6;
/** CPU usage is measured over at least this long; more frequent calls get the last value. */
const WINDOW_MS = 1000;
/** Without a call for this long the event loop is not measured: that wakes the process a hundred times a second. */
const UNREAD_MAX_MS = 120_000;

/** The figures that Node has of this process. */
export const nodeProcessMeter: ProcessMeter = {
  startedMs: performance.timeOrigin,
  newReader: () => new ProcessReader(),
};

/** Delays of the event loop since the last call. */
class LoopDelay {
  readonly #histogram = monitorEventLoopDelay({ resolution: LOOP_RESOLUTION_MS });
  #timer: NodeJS.Timeout | undefined;

  read(): Pick<ProcessUsage, "eventLoopP99Ms" | "eventLoopMaxMs"> {
    const delayMs = (ns: number): number =>
      Math.max(0, Math.round((ns / NS_PER_MS - LOOP_RESOLUTION_MS) * 10) / 10);
    const delays = {
      eventLoopP99Ms: delayMs(this.#histogram.percentile(99)),
      eventLoopMaxMs: delayMs(this.#histogram.max),
    };
    this.#histogram.reset();
    this.#histogram.enable();
    clearTimeout(this.#timer);
    // The process may end before.
    this.#timer = setTimeout(() => this.#histogram.disable(), UNREAD_MAX_MS).unref();
    return delays;
  }
}

/** Memory, CPU and event loop of this process, for one periodic reader. */
class ProcessReader implements UsageReader {
  readonly #loop = new LoopDelay();
  #cpu = process.cpuUsage();
  #atMs = performance.now();
  #percent = 0;
  #delays = this.#loop.read();

  read(): ProcessUsage {
    const { rss, heapUsed, external } = process.memoryUsage();
    const nowMs = performance.now();
    if (nowMs - this.#atMs >= WINDOW_MS) {
      const { user, system } = process.cpuUsage(this.#cpu);
      this.#percent = (user + system) / 10 / (nowMs - this.#atMs);
      this.#cpu = process.cpuUsage();
      this.#atMs = nowMs;
      this.#delays = this.#loop.read();
    }
    return {
      residentBytes: rss,
      heapUsedBytes: heapUsed,
      externalBytes: external,
      cpuPercent: Math.round(this.#percent * 10) / 10,
      ...this.#delays,
    };
  }
}

/** Memory, CPU and event loop of a process. */
export interface ProcessUsage {
  readonly residentBytes: number;
  readonly heapUsedBytes: number;
  readonly externalBytes: number;
  /** 100 is one core. */
  readonly cpuPercent: number;
  readonly eventLoopP99Ms: number;
  readonly eventLoopMaxMs: number;
}

/** Measures CPU and event loop between its calls. */
export interface UsageReader {
  read(): ProcessUsage;
}

/** What a process has used since its start. Only Linux tells the optional figures. */
export interface ProcessTotals {
  readonly cpuMs: number;
  readonly loopIdleMs: number;
  readonly loopBusyMs: number;
  /** Files and connections that are open now. */
  readonly openFiles?: number | undefined;
  readonly diskReadBytes?: number;
  readonly diskWrittenBytes?: number;
}

/** The interface to the figures of this process. */
export interface ProcessMeter {
  /** When the process started, in milliseconds since 1970. */
  readonly startedMs: number;
  /** Each periodic reader needs its own, because reading begins a new interval. */
  newReader(): UsageReader;
  /** A simulated process has none. */
  totals?(): ProcessTotals;
}

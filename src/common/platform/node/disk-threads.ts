import * as fs from "node:fs";
import { Semaphore } from "../../core/semaphore.ts";

/** libuv's default. */
const POOL_THREADS = 4;
/** The kernel merges syncs that run at once, so many partitions need many threads. An idle one takes 8 kB. */
const WIDE_POOL_THREADS = 64;
const SIZE_VARIABLE = "UV_THREADPOOL_SIZE";

/**
 * Node's thread pool has one queue. Reads get half of its threads, so that no sync waits behind the readers of a slow disk.
 * Slow syncs leave one thread to reads, compression and the lookup of host names.
 */
export function splitPool(size: string | undefined): {
  readonly reads: number;
  readonly syncs: number;
} {
  const threads = Math.max(2, Number(size) || POOL_THREADS);
  return { reads: Math.floor(threads / 2), syncs: threads - 1 };
}

const { reads, syncs } = splitPool(process.env[SIZE_VARIABLE]);

export const readThreads = new Semaphore(reads);
export const syncThreads = new Semaphore(syncs);

/**
 * Starts the pool with more threads for syncs, in a process that runs only a node. The size of a running pool is fixed, and a preloaded
 * module may have started it. So the syncs get only threads that were counted, which needs Linux.
 */
export function widenPool(): void {
  const tasks = "/proc/self/task";
  if (process.env[SIZE_VARIABLE] !== undefined || !fs.existsSync(tasks)) return;
  const before = fs.readdirSync(tasks).length;
  process.env[SIZE_VARIABLE] = String(WIDE_POOL_THREADS);
  fs.access(tasks, () => undefined);
  delete process.env[SIZE_VARIABLE];
  if (fs.readdirSync(tasks).length - before >= WIDE_POOL_THREADS)
    syncThreads.addPermits(WIDE_POOL_THREADS - POOL_THREADS);
}

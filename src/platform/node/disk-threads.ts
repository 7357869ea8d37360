import { Semaphore } from "../../core/semaphore.ts";

/** libuv's default. */
const POOL_THREADS = 4;

const poolThreads = Math.max(2, Number(process.env["UV_THREADPOOL_SIZE"]) || POOL_THREADS);

/** Node's thread pool has one queue. Reads get half of its threads, so that no sync waits behind the readers of a slow disk. */
export const readThreads = new Semaphore(Math.floor(poolThreads / 2));

/** Slow syncs leave one thread to reads, compression and the lookup of host names. */
export const syncThreads = new Semaphore(poolThreads - 1);

import process from "node:process";
import type { HeapInfo } from "node:v8";
import type { Worker } from "node:worker_threads";
import type { Timer } from "../clock.ts";
import type { Threads } from "../threads.ts";
import { nodeClock } from "./clock.ts";

const MB = 1024 * 1024;
/**
 * A thread is ended long before V8's own limit of its heap, which is this many times as high. A large allocation at
 * that limit, such as a growing map makes, aborts the whole process.
 */
const HEADROOM = 6;
const LOOK_MS = 10;

/** Node's worker threads. */
export const nodeThreads: Threads = {
  start({ entry, heapMbMax, onMessage, onEnd }) {
    // Loaded here, because most processes start no thread.
    const threads = process.getBuiltinModule("node:worker_threads");
    const worker = new threads.Worker(entry, {
      // Options such as --inspect and --import are meant for the main thread.
      execArgv: [],
      resourceLimits: { maxOldGenerationSizeMb: heapMbMax * HEADROOM },
    });
    let isOver = false;
    let watch: Timer | undefined;
    const stop = async (): Promise<void> => {
      isOver = true;
      watch?.cancel();
      await worker.terminate();
    };
    const end = (reason: "out-of-memory" | Error): void => {
      if (isOver) return;
      void stop();
      onEnd(reason);
    };
    worker.on("message", (message) => {
      watch?.cancel();
      if (!isOver) onMessage(message);
    });
    worker.on("error", (error: NodeJS.ErrnoException) =>
      end(error.code === "ERR_WORKER_OUT_OF_MEMORY" ? "out-of-memory" : error),
    );
    worker.on("exit", (code) => end(new Error(`the thread has exited with code ${code}`)));
    return {
      post(message) {
        watch?.cancel();
        watch = watchHeap(worker, heapMbMax * MB, () => end("out-of-memory"));
        worker.postMessage(message, []);
      },
      stop,
    };
  },
};

/** Calls `onBeyond` when the heap has grown by more than `bytesMax`. The garbage of earlier work does not count. */
function watchHeap(worker: Worker, bytesMax: number, onBeyond: () => void): Timer {
  let lowest = Infinity;
  let isCancelled = false;
  let timer: Timer | undefined;
  const isBeyond = ({ used_heap_size: used, heap_size_limit: limit }: HeapInfo): boolean => {
    lowest = Math.min(lowest, used);
    // Node's option --max-old-space-size replaces the limit of V8 that the thread was started with.
    return used - lowest > Math.min(bytesMax, limit / HEADROOM);
  };
  const look = async (): Promise<void> => {
    // It interrupts a thread that computes, and rejects while the thread is still starting.
    const heap = await worker.getHeapStatistics().catch(() => undefined);
    if (isCancelled) return;
    if (heap !== undefined && isBeyond(heap)) onBeyond();
    else timer = nodeClock.setTimer(LOOK_MS, () => void look());
  };
  void look();
  return {
    cancel() {
      isCancelled = true;
      timer?.cancel();
    },
  };
}

import process from "node:process";
import type { Threads } from "../threads.ts";

/** Node's worker threads. */
export const nodeThreads: Threads = {
  start({ entry, heapMbMax, onMessage, onEnd }) {
    // Loaded here, because most processes start no thread.
    const { Worker } = process.getBuiltinModule("node:worker_threads");
    const worker = new Worker(entry, {
      // Options such as --inspect and --import are meant for the main thread.
      execArgv: [],
      resourceLimits: { maxOldGenerationSizeMb: heapMbMax },
    });
    let isOver = false;
    const end = (reason: "out-of-memory" | Error): void => {
      if (isOver) return;
      isOver = true;
      onEnd(reason);
    };
    worker.on("message", (message) => {
      if (!isOver) onMessage(message);
    });
    worker.on("error", (error: NodeJS.ErrnoException) =>
      end(error.code === "ERR_WORKER_OUT_OF_MEMORY" ? "out-of-memory" : error),
    );
    worker.on("exit", (code) => end(new Error(`the thread has ended with the code ${code}`)));
    return {
      post: (message) => worker.postMessage(message, []),
      async stop() {
        isOver = true;
        await worker.terminate();
      },
    };
  },
};

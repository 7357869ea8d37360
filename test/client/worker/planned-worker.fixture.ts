import type { Kafka, Worker, WorkerOptions } from "../../../src/index.ts";
import type {
  RecordOf,
  TopicsToRead,
} from "../../../src/libraries/client/reading/topic-selection.ts";
import type { TransactionalWorkerCall } from "../../../src/libraries/client/worker/worker-function.ts";

export type Changes = Partial<WorkerOptions>;

/** A worker that gets its function later, so that the function can refer to it. By default it makes one call at a time. */
export function planWorker<const T extends TopicsToRead>(
  kafka: Kafka,
  topics: T,
  options: WorkerOptions,
) {
  let worker: Worker | undefined;
  const start = (work: unknown, more: Changes): Promise<void> => {
    const all = { concurrency: more.order === "key" ? 1_000 : 1, ...options, ...more };
    worker = kafka.worker(topics, all as { group: string }, work as never);
    return worker.done;
  };
  const stop = async (): Promise<void> => await worker?.stop();
  return {
    run: (
      work: (record: RecordOf<T>, call: TransactionalWorkerCall) => unknown,
      more: Changes = {},
    ) => start(work, more),
    runBatches: (
      work: (records: RecordOf<T>[], call: TransactionalWorkerCall) => unknown,
      batch: WorkerOptions["batch"] = true,
    ) => start(work, { batch }),
    get isAtWork(): boolean {
      return worker?.isAtWork === true;
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

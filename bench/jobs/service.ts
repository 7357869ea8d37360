/** The service of one contestant. Each message asks it to add jobs or to run them, and it answers when that is done. */
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, json, topic } from "../../src/index.ts";
import { installedCopy } from "../../test/interop/cache.ts";

const CONCURRENCY = 50;
const JOB_MS = 1;
const ADDED_TOGETHER = 100;

export interface Task {
  readonly step: "add" | "work";
  readonly count: number;
}

interface Mail {
  readonly id: number;
  readonly text: string;
}

interface Queue {
  add(mails: Mail[]): Promise<unknown>;
  /** Returns the function that stops the worker, and stores what it has finished. */
  work(run: (mail: Mail) => Promise<void>): () => Promise<void>;
}

async function openMoldau(port: number): Promise<Queue> {
  const kafka = await connect(`127.0.0.1:${port}`);
  const mails = topic("mails", { value: json<Mail>(), partitions: 1 });
  await kafka.admin.ensure(mails);
  const producer = kafka.producer();
  const options = { group: "mail", order: "none", concurrency: CONCURRENCY } as const;
  return {
    add: (values) =>
      producer.sendAll(
        mails,
        values.map((value) => ({ value })),
      ),
    work(run) {
      const worker = kafka.worker(mails, options, ({ value }) => run(value));
      return () => worker.stop();
    },
  };
}

/** It removes a finished job, and does not keep it in a list. */
async function openBullMq(port: number): Promise<Queue> {
  const folder = await installedCopy("bench-jobs", import.meta.dirname);
  const library = createRequire(join(folder, "package.json"))("bullmq") as {
    Queue: new (name: string, options: object) => { addBulk(jobs: object[]): Promise<unknown> };
    Worker: new (
      name: string,
      run: (job: { data: Mail }) => unknown,
      options: object,
    ) => { close(): Promise<void> };
  };
  const connection = { host: "127.0.0.1", port };
  const queue = new library.Queue("mails", { connection });
  const opts = { removeOnComplete: true, attempts: 5 };
  return {
    add: (mails) => queue.addBulk(mails.map((data) => ({ name: "mail", data, opts }))),
    work(run) {
      const options = { connection, concurrency: CONCURRENCY };
      const worker = new library.Worker("mails", ({ data }) => run(data), options);
      return () => worker.close();
    },
  };
}

async function add(queue: Queue, count: number): Promise<void> {
  const text = "x".repeat(100);
  for (let first = 0; first < count; first += ADDED_TOGETHER)
    await queue.add(Array.from({ length: ADDED_TOGETHER }, (_, at) => ({ id: first + at, text })));
}

async function work(queue: Queue, count: number): Promise<void> {
  const done = new Set<number>();
  const finished = Promise.withResolvers<void>();
  let calls = 0;
  const stop = queue.work(async ({ id }) => {
    calls++;
    await sleep(JOB_MS);
    if (done.add(id).size === count) finished.resolve();
  });
  await finished.promise;
  await stop();
  assert.equal(calls, count, "each job must run once");
}

const [name, port] = process.argv.slice(2);
const opened = await (name === "moldau" ? openMoldau : openBullMq)(Number(port));
process.on("message", ({ step, count }: Task) => {
  void (step === "add" ? add : work)(opened, count).then(() => process.send?.(step));
});
process.on("disconnect", () => process.exit());
process.send?.("ready");

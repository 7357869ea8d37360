// One run of `npm run bench -- waiting-keys`.
import { setImmediate } from "node:timers/promises";
import { job, Meter, printResult } from "./job.mjs";

const { connect, RetryLater } = await import(job.module);
const kafka = await connect(job.bootstrap, { logger: "silent" });
const finished = Promise.withResolvers();

let [meter, records] = [undefined, 0];
const options = { group: job.group, order: job.order ?? "key" };
const worker = kafka.worker(job.topic, options, async ({ key }) => {
  meter ??= new Meter();
  if (job.waits) await setImmediate();
  if (key[0] < job.down) throw new RetryLater("the endpoint is down");
  if (key[0] >= job.uncounted && ++records === job.records) finished.resolve();
});
await Promise.race([finished.promise, worker.done]);
const measured = meter.read();
// The second collection frees the buffers that the first has found.
for (let round = 0; round < 2; round++) await setImmediate(globalThis.gc());
const { heapUsed, arrayBuffers } = process.memoryUsage();
printResult({ ...measured, records, bytes: heapUsed + arrayBuffers });
await worker.stop({ drainMs: 0 });
await kafka.close();

// One run of `npm run bench -- retries`.
import { job, SingleArrivals } from "./job.mjs";

const { connect } = await import(job.module);
const kafka = await connect(job.bootstrap);
const arrivals = new SingleArrivals();
const { group, concurrency } = job;
const order = concurrency === "key" ? "key" : "partition";
const working = job.options.isWorker
  ? kafka.worker(
      "source",
      { group, until: "end", deadLetter: "dead", order, concurrency: concurrency === 1 ? 1 : 10 },
      async ({ value }, { signal }) => signal.aborted || arrivals.addRaw(value),
    ).done
  : kafka
      .consume("source", { group, until: "end" })
      .forEach(async ({ value }) => arrivals.addRaw(value));
await Promise.race([arrivals.done, working]);
await kafka.close();
await working;

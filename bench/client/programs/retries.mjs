// One run of `npm run bench -- retries`.
import { job, SingleArrivals } from "./job.mjs";

const { connect } = await import(job.module);
const kafka = await connect(job.bootstrap);
const arrivals = new SingleArrivals();
const consumer = kafka.consume("source", { group: job.group, until: "end", ...job.options });
const working = consumer.forEach(async ({ value }) => arrivals.addRaw(value), {
  concurrency: job.concurrency,
});
await Promise.race([arrivals.done, working]);
await kafka.close();
await working;

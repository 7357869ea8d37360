/**
 * Restores two stores with a built package, checks a sample of their rows, and prints its `Figures` as JSON. The
 * argument is a `Job` as JSON.
 */
import assert from "node:assert/strict";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { pathToFileURL } from "node:url";

const SAMPLE_KEYS = 10_000;

const job = JSON.parse(process.argv[2]);
const built = (entry) => import(pathToFileURL(`${job.clone}/dist/${entry}/index.js`).href);
const { connect, topic } = await built("client");
const { streams } = await built("streams");

const jsonTopic = (name) => topic(name, { key: "string", value: "json" });
const app = streams(job.name);
const customers = app.table(jsonTopic("customers"));
const totals = app
  .stream(jsonTopic("orders"))
  .lookup(customers, { orFirstRow: false })
  .aggregate("totals", { start: () => ({}), add: (_total, [order]) => order });

async function cpuOf(work) {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return user + system;
}

const kafka = await connect(job.bootstrap);
const delays = monitorEventLoopDelay({ resolution: 1 });
let running;
delays.enable();
const starting = await cpuOf(async () => {
  running = await app.start(kafka, { folder: job.folder, cacheBytes: job.cacheBytes });
});
delays.disable();
const peakMegabytes = (process.resourceUsage().maxRSS * 1024) / 1e6;
const sampled = Math.min(SAMPLE_KEYS, job.keys);
const reading = await cpuOf(async () => {
  for (let index = 0; index < sampled; index++) {
    const id = (index * 7_919) % job.keys;
    const [customer, total] = [
      await running.get(customers, `c${id}`),
      await running.get(totals, `c${id}`),
    ];
    assert.ok(customer?.id === id && total?.n === job.versions, "the newest rows must be restored");
  }
});
// Closing writes the rows that are only in the cache, so it is a part of the restore.
const closing = await cpuOf(() => running.close());
await kafka.close();
console.log(
  JSON.stringify({
    rowMicroseconds: (starting + closing) / (2 * job.keys),
    readMicroseconds: reading / (2 * sampled),
    longestTurnMs: delays.max / 1e6,
    peakMegabytes,
  }),
);

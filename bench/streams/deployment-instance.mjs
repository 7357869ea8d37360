/**
 * One instance of the deployment benchmark, with the built package. It prints `ready` when a probe would pass, and after
 * SIGUSR2 it queries random keys. After SIGTERM it finishes them, and prints `queries COUNT FAILED WRONG LONGEST_MS`.
 */
import { once } from "node:events";
import { pathToFileURL } from "node:url";

const { checkout, bootstrap, folder, keys, isOld, addsStep, queriesPerSecond } = JSON.parse(
  process.argv[2],
);
const built = (entry) => import(pathToFileURL(`${checkout}/dist/${entry}/index.js`).href);
const { connect, topic } = await built("client");
const { streams } = await built("streams");
const declare = (name) => topic(name, { key: "string", value: "json" });

const app = streams("deployment");
const customers = app.table(declare("customers"));
const orders = app.stream(declare("orders"));
orders.count("orders-per-customer");
if (addsStep) orders.count("added");
orders
  .lookup(customers, { orFirstRow: false })
  .map(([order, customer]) => ({ ...order, found: customer?.id }))
  .to(declare("results"));

const kafka = await connect(bootstrap);
const endpoint = { host: "127.0.0.1", secret: "the secret of the benchmark" };
const running = await app.start(kafka, { folder, endpoint, ...(addsStep && { loadFirst: true }) });
// An instance that has run for a while has no spare copies any more.
if (!isOld) await running.ready();

const totals = { count: 0, failed: 0, wrong: 0, longestMs: 0 };
const pending = new Set();

async function query() {
  const id = Math.floor(Math.random() * keys);
  const startMs = Date.now();
  try {
    if ((await running.get(customers, `customer-${id}`))?.id !== id) totals.wrong++;
  } catch (error) {
    if (totals.failed++ === 0) console.log(`# first failed query: ${error.code} ${error.message}`);
  }
  totals.longestMs = Math.max(totals.longestMs, Date.now() - startMs);
}

/** Queries arrive by the clock, however slow the earlier ones are. */
function startQueries() {
  const startMs = Date.now();
  return setInterval(() => {
    for (; totals.count < ((Date.now() - startMs) * queriesPerSecond) / 1000; totals.count++) {
      const answered = query().then(() => pending.delete(answered));
      pending.add(answered);
    }
  }, 10);
}

const [routed, stopped] = [once(process, "SIGUSR2"), once(process, "SIGTERM")];
console.log("ready");
await Promise.race([routed, running.ended]);
const timer = startQueries();
await Promise.race([stopped, running.ended]).catch((error) => {
  if (error.code !== "TOPOLOGY_SUPERSEDED") throw error;
});
clearInterval(timer);
await Promise.all(pending);
await kafka.close();
console.log(`queries ${Object.values(totals).join(" ")}`);

/** Makes whole programs of the blocks that leave names to the reader. */

/** Takes the code of a block, and gives a program. `other` gives the code of another block of the same release. */
type Completion = (code: string, other: (name: string) => string) => string;

/** A shop with three orders, on its own broker with virtual time. */
function inShop(before: string, after: string): Completion {
  return (code) => `
import { EventEmitter } from "node:events";
import { DatabaseSync } from "node:sqlite";
import * as moldau from "moldau";
import { testBroker } from "moldau/testing";
import { z } from "zod";
const { avro, json, jsonSchema, topic } = moldau;
const broker = await testBroker({ clock: "virtual", seed: 1, ${code.includes("registry") ? "schemaRegistry: true" : ""} });
const kafka = await broker.connect();
const observer = await broker.connect();
const orders = topic("orders", { key: "string", value: json(), partitions: 1 });
const write = async (name, ...records) => {
  await observer.admin.createTopic({ name, partitions: 1 });
  for (const record of records) await observer.producer().send(name, record);
};
const print = async (name) => {
  for await (const { key, value } of observer.consume(name, { from: "earliest", until: "end" }))
    console.log(name, String(key), String(value));
};
const printOffsets = async (group) => console.log((await observer.admin.groupOffsets(group)).toSorted((a, b) => a.topic.localeCompare(b.topic)).map(({ offset }) => offset));
await write("orders", ...[1, 2, 3].map((total) => ({ key: "ada", value: JSON.stringify({ id: "order-" + total, total }) })));
${before}
${code}
${after}
await broker.close();`;
}

/** Counts the attempts for each job, because a share group promises no order. The client closes after a virtual minute. */
const WORKER = `
const attempts = {};
const sendMail = ({ id, total }) => {
  attempts[id] = (attempts[id] ?? 0) + 1;
  if (total === 2) throw new Error("no answer");
};
await kafka.admin.alterConfigs({ type: "group", name: "mail" }, { "share.auto.offset.reset": "earliest" });
broker.platform().clock.setTimer(60_000, () => void kafka.close());`;

/** The second order always fails. The consumer `billing` closes after ten virtual minutes. */
const BILLING = `
class InvalidOrder extends Error {}
const attempts = {};
const bill = ({ id, total }) => {
  attempts[id] = (attempts[id] ?? 0) + 1;
  if (total === 2) throw new Error("no answer");
  return id;
};
const invoice = bill;
broker.platform().clock.setTimer(600_000, () => void billing.close());`;
const BILLED = `console.log(attempts); await print("billing-dead"); await printOffsets("billing");`;

/** Gives the name `billing` to a worker that the block only awaits. */
function namingWorker(code: string): string {
  return code.replace(
    /^await (kafka\.worker.*)\.done;/m,
    "const billing = $1;\nawait billing.done;",
  );
}

/** Runs a block that is only a call of `kafka.worker`. */
function asBilling(before: string, results: string): Completion {
  return (code, other) => {
    // How often the records of a failed batch run again is not promised.
    const calls = code.includes("batch:") ? "Object.keys(attempts)" : "attempts";
    return inShop(
      BILLING + before,
      `await billing.done; console.log(${calls}); await print("${results}");`,
    )(`const billing = ${code}`, other);
  };
}

/** Sends the same records to each source of a stream program, and prints the results after each record. */
function withInput(sources: string, sink: string, after = ""): Completion {
  return (code) => `
import { json, topic } from "moldau";
import * as library from "moldau/streams";
const { calendar, streams, testStreams, tumbling } = library;
const declare = (name) => topic(name, { key: "string", value: json(), partitions: 1 });
const sources = ${JSON.stringify(sources.split(" "))}.map(declare);
const [${sources.split(" ").join(", ")}] = sources;
const ${sink} = declare("results");
const score = async (payment) => ({ ...payment, isScored: true });
${code}
${after}
const driver = testStreams(app);
const print = async (when) => {
  for (const { key, value, timestamp } of await driver.read(${sink})) console.log(when, key, JSON.stringify(value), timestamp);
};
const amounts = [1, 60_000, 20, 300, 5, 70_000, 70_000, 40];
for (const [index, amount] of amounts.entries()) {
  const [timestamp, key] = [1_800_000_000_000 + index * index * 7_000, "abc"[(index >> 1) % 3]];
  const value = { id: key, region: "EU", amount, discount: 1, placedMs: timestamp, visitor: "xy"[index % 2], seconds: amount };
  await driver.send(sources[index % 4 === 1 ? sources.length - 1 : 0], { key, value, timestamp });
  await print("after record " + index);
}
for (const hours of [1, 48]) {
  await driver.advance(hours * 3_600_000);
  await print("after " + hours + " more hours");
}`;
}

/** The programs of the tutorial import the file `orders`. They get a topic that no other program uses, and fixed ids. */
const afterOrders: Completion = (code, other) =>
  other("tutorial-orders").replace(/topic\("[\w-]+"/, 'topic("tutorial"') +
  code.replace(/^import .*orders\.m[jt]s";$/m, "").replace("randomUUID()", '"an-order"');

/** Places two orders and cancels the reminder of the second. It prints the events, and what a worker has counted. */
const withOutbox: Completion = (code, other) => `
${other("outbox-drivers").replace('topic("orders"', 'topic("outbox-orders"')}
${code}
const overdue = topic("overdue", { key: "string", value: json(), partitions: 1 });
const transaction = (work) => database.transaction(work);
const charge = async () => {};
await kafka.admin.ensure([orders, overdue]);
await database.exec("CREATE TABLE orders (id text, total int); CREATE TABLE revenue AS SELECT 0 AS total");
await outbox.install();
for (const order of [{ id: "a", total: 1 }, { id: "b", total: 2 }]) {
  await placeOrder(order);
  ${other("outbox-schedule")}
  if (order.id === "a") continue;
  ${other("outbox-cancel")}
  console.log(isCancelled);
}
void outbox.relay();
const arrived = [];
for await (const { key, value } of kafka.consume(orders, { from: "earliest" }))
  if (arrived.push(key + value.total) === 2) break;
console.log(arrived.sort());
const billing = ${other("outbox-once")
  .replace(/^\/\/.*\n/, "")
  .replace("deadLetter: false", '$&, until: "end"')
  .replace('group: "billing"', 'group: "outbox-billing"')}
await billing.done;
console.log((await database.query("SELECT total FROM revenue")).rows);
await kafka.close();
await database.close();`;

const SCHEMA_ROUND_TRIP = `
await kafka.producer().send(orders, { key: "bob", value: { id: "order-4", amount: 4 } });
for await (const { value } of kafka.consume(orders, { until: "end" })) console.log(value);`;

/** A service gets SIGTERM after ten virtual minutes. */
const SERVICE = `
import { createServer } from "node:http";
const { RetryLater, Unprocessable } = moldau;
const process = Object.assign(new EventEmitter(), { env: {} });
broker.platform().clock.setTimer(600_000, () => process.emit("SIGTERM"));`;

/** The gateway is unavailable once, and refuses the second order. */
const GATEWAY = `
const statuses = [];
const fetch = async (url, { body }) => {
  statuses.push(statuses.length === 0 ? 503 : JSON.parse(body).total === 2 ? 400 : 200);
  return new Response(null, { status: statuses.at(-1) });
};`;

/** PGlite stands for the server and its pool. */
const POOL = `
import { PGlite } from "@electric-sql/pglite";
import { fromPglite, postgresOutbox } from "moldau/postgres";
const pool = Object.assign(await PGlite.create(), { end() {} });
const printRows = async (table) => {
  console.log((await pool.query("SELECT * FROM " + table + " ORDER BY 1")).rows);
  await kafka.close();
  await pool.close();
};`;

/** The routes of an Express app on Node's server. `printViews` prints the first rows of each view. */
const WEB_APP = `
import { createServer, get } from "node:http";
import { once } from "node:events";
import { createInterface } from "node:readline";
const routes = new Map();
const app = { get: (path, _login, route) => routes.set(path, route) };
const requireLogin = undefined;
const printViews = async (path, count) => {
  await broker.clock.advance(10_000);
  const server = createServer((request, response) => routes.get(path)({ user: { city: "Prague" } }, response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const [response] = await once(get("http://127.0.0.1:" + server.address().port), "response");
  const views = {};
  for await (const line of createInterface(response)) {
    const { view, set } = line.startsWith("data:") ? JSON.parse(line.slice(5)) : {};
    if (set !== undefined && Object.keys(Object.assign(views, { [view]: set })).length === count) break;
  }
  console.log(JSON.stringify(views, Object.keys(views).sort().concat("lat", "lon", "phone")));
  response.on("error", () => {}).destroy();
  server.close();
};`;

function withoutImports(code: string): string {
  return code.replaceAll(/^import .*$/gm, "");
}

/** Makes a whole service use the shop's client and orders, and any free port. */
function asService(code: string): string {
  return withoutImports(code)
    .replace(/^const kafka = .*$/m, "")
    .replace(/^const orders = .*$/m, "")
    .replace("listen(3000)", 'listen(0, "127.0.0.1")');
}

export const FRAGMENTS: Readonly<Record<string, Completion>> = {
  transaction: inShop(
    `await write("invoices");
const billing = kafka.consume(orders, { group: "billing", commit: "manual" });`,
    `await print("invoices"); await printOffsets("billing");`,
  ),
  share: inShop(WORKER, "console.log(attempts);"),
  jobs: inShop(WORKER, `console.log(attempts); await print("mail-dead");`),
  retries: (code, other) => inShop(BILLING, BILLED)(namingWorker(code), other),
  rerun: (code, other) =>
    inShop(
      BILLING + namingWorker(other("retries")),
      "console.log(causes.map(({ name }) => name));",
    )(code, other),
  // Without a dead letter topic, a failed order would end the program.
  "retried-transaction": (code, other) =>
    inShop(
      `${BILLING} await write("invoices");
await kafka.admin.ensure(topic("billing-dead", { partitions: 1, config: { "retention.ms": -1 } }));`,
      `await print("billing-dead"); await printOffsets("billing"); await print("invoices");`,
    )(
      code.includes("deadLetter")
        ? code
        : code.replace("order.value", "{ ...order.value, total: 1 }"),
      other,
    ),
  shutdown: inShop(
    `const process = new EventEmitter();
const bill = ({ total }) => total === 2 && process.emit("SIGTERM");`,
    `await printOffsets("billing");`,
  ),
  once: inShop(
    `const database = new DatabaseSync(":memory:");
database.exec("CREATE TABLE revenue (total); INSERT INTO revenue VALUES (0)");`,
    `console.log(database.prepare("SELECT total FROM revenue").get().total);`,
  ),
  "other-outbox": inShop(
    `const database = new DatabaseSync(":memory:");`,
    `await addEvent("a", { total: 4 }); await sendOutbox(); await sendOutbox(); await print("orders");`,
  ),
  "outbox-with-pglite": withOutbox,
  "select-records": (code, other) =>
    inShop("", "")(
      code.replace(/^(const kafka|await kafka\.close).*$/gm, "").replace("> 100", "> 1"),
      other,
    ),
  "schema-codecs": inShop(
    "",
    `const records = [[users, { fullName: "ada", currency: "CZK" }], [payments, { id: "a", at: "1970-01-01T00:00:01Z" }]];
for (const [target, value] of records) {
  await (await broker.topic(target).create()).produce({ value });
  console.log((await broker.topic(target).records()).map((record) => ({ ...record.value })));
}`,
  ),
  tombstones: inShop(
    `await write("prices", { key: "a", value: "1" }, { key: "b", value: "2" }, { key: "a", value: null });`,
    "console.log(table);",
  ),
  "debezium-reader": (code, other) => {
    // The settings in the manual of 0.6.0 keep Kafka Connect's envelope.
    const sent = (text: string): string =>
      code.includes("payload") ? `{"payload":${text}}` : text;
    return inShop(
      `const key = '${sent('{"id":9007199254740993}')}';
await write("shop.public.customers", { key, value: null }, { key, value: '${sent('{"after":{"name":"ada"}}')}' });`,
      "console.log(customers);",
    )(code, other);
  },
  "streams-table": inShop(
    `import { streams } from "moldau/streams";
const prices = topic("prices", { key: "string", value: json(), config: { "cleanup.policy": "compact" } });
await kafka.admin.ensure(prices);
await kafka.producer().sendAll(prices, [10, 12].map((value) => ({ key: "kettle", value })));`,
    `console.log(await running.get(table, "kettle")); await running.close();`,
  ),
  "streams-test": (code, other) => {
    const steps = /^const app[^]*?\.to\(fraudAlerts\);/m.exec(other("streams-fraud"))?.[0] ?? "";
    const program = `import assert from "node:assert/strict";\n${steps}\n{ const order = { id: "b" };\n${code}}`;
    return withInput("orders", "fraudAlerts")(program, other);
  },
  "streams-sales": withInput("orders", "revenuePerMinute"),
  "streams-paid-revenue": withInput("orders customers payments", "hourlyRevenue"),
  "streams-not-paid": withInput("orders payments", "unpaidOrders"),
  "streams-process": withInput("cardPayments", "scoredPayments"),
  "streams-maps": withInput("visits", "pageStatistics"),
  "streams-lists": withInput("visits", "recentVisits"),
  "streams-local-days": withInput("orders", "dailyRevenue"),
  "streams-history": withInput("orders oldOrders", "hourlyRevenue"),
  "streams-correct-total": withInput("orders", "totals", "count.to(totals); revenue.to(totals);"),
  "tutorial-shop": afterOrders,
  "tutorial-revenue": afterOrders,
  "tutorial-receipts": (code, other) =>
    afterOrders(code.replace('import { topic } from "moldau";', ""), other),
  "client-first": (code) => code.replace("web-orders", "first-orders"),
  "client-types": (code, other) =>
    `import { z } from "zod";\n` +
    other("client-first")
      .replace(/^const orders.*$/m, code)
      .replace("web-orders", "typed-orders"),
  "client-dead-letter": inShop(BILLING, BILLED),
  "worker-topics": asBilling(
    `const refunds = topic("refunds"); await write("refunds");`,
    "billing-dead",
  ),
  "worker-batches": asBilling("const insertAll = (values) => values.map(bill);", "archive-dead"),
  "worker-transactions": asBilling(`await write("invoices");`, "invoices"),
  "worker-transactional-batches": asBilling(`await write("invoices");`, "invoices"),
  "streams-time": withInput("orders", "ordersPerMinute"),
  "worker-dead-letter": asBilling(
    "const markAsFailed = (id, error) => console.log(id, error.message);",
    "billing-dead",
  ),
  "worker-short-session": inShop(
    "",
    `await kafka.worker(orders, { ...options, until: "end" }, ({ value }) => console.log(value)).done;`,
  ),
  "worker-schema": (code, other) => inShop("{", `${SCHEMA_ROUND_TRIP}}`)(code, other),
  "worker-service": (code, other) =>
    inShop(`${SERVICE} ${GATEWAY} {`, `} console.log(statuses); await print("billing-dead");`)(
      asService(code),
      other,
    ),
  "worker-webhooks": (code, other) =>
    inShop(
      `const { RetryLater } = moldau; const hooks = orders; const urlOf = String; ${GATEWAY}
broker.platform().clock.setTimer(600_000, () => void sender.close());`,
      `await sender.done; console.log(statuses); await print("hooks-dead");`,
    )(`const sender = ${code}`, other),
  "worker-jobs": inShop(
    `const { RetryLater, Unprocessable } = moldau;
const responseCodes = [421, 550];
const sendMail = async () => { throw { responseCode: responseCodes.shift() }; };
broker.platform().clock.setTimer(600_000, () => void mailer.close());`,
    `await mailer.done; console.log(responseCodes); await print("mail-dead");`,
  ),
  "capture-test": (code, other) =>
    `import assert from "node:assert/strict";
import { testStreams } from "moldau/streams";
${other("capture-program").replace(/^const kafka[^]*/m, code)}`,
  "outbox-service": (code, other) =>
    inShop(`${SERVICE} ${POOL} {`, `} await printRows("invoices"); await print("invoiced");`)(
      asService(code)
        .replace(/^const pool = .*$/m, "")
        .replace("fromPg(pool)", "fromPglite(pool)"),
      other,
    ),
  "read-model-worker": (code, other) =>
    inShop(
      `${POOL}
const outbox = postgresOutbox(kafka, { name: "shop.outbox", ...fromPglite(pool) });
await outbox.install();
await kafka.producer().send(orders, { value: { customer: "ada", total: 4 } });`,
      `await printRows("sales");`,
    )(
      `${code.replace("[value.customer,", '[value.customer ?? "bob",')}
${other("read-model-switch")
  .replace(/^import .*$/m, "const setTimeout = (ms) => broker.clock.advance(ms);")
  .replace('pool.query("DROP', 'pool.exec("DROP')}`,
      other,
    ),
  "streams-service": inShop(
    `import { streams } from "moldau/streams"; ${SERVICE}`,
    `await print("shop-failed"); console.log((await observer.admin.groupOffsets("shop.order-counts")).map(({ offset }) => offset));`,
  ),
  "live-server": (code, other) =>
    inShop(
      `import { liveView, sendLive } from "moldau/live";
await write("sales-by-region", { key: "EU", value: "7" });
await write("locations", ...["Prague", "Brno"].map((city) => ({ key: city, value: JSON.stringify({ city, lat: 1, lon: 2, phone: 3 }) })));
${WEB_APP}`,
      `await printViews("/live", 2);`,
    )(withoutImports(code), other),
};

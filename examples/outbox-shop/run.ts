/** `npm run outbox-shop`: starts the database, a broker and the shop, and plays the customers. */
import { once } from "node:events";
import { parseArgs } from "node:util";
import { isKafkaError, type Kafka } from "moldau";
import type { TestBroker } from "moldau/testing";
import { printOrders, processOrders, takeOrders } from "./customers.ts";
import { openDatabase } from "./database.ts";
import { openShop, type Shop } from "./shop.ts";

const USAGE = `Run a small shop with an outbox, on PGlite or on the server that DATABASE_URL names

Usage
  npm run outbox-shop [-- options]

Options
  -b, --bootstrap HOST:PORT  use this cluster, and start no broker
  -h, --help                 print this text`;

function readBootstrap(): string | undefined {
  try {
    const { values } = parseArgs({
      options: { bootstrap: { type: "string", short: "b" }, help: { type: "boolean", short: "h" } },
    });
    if (values.help !== true) return values.bootstrap;
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : String(error)}\n\n${USAGE}`);
    process.exit(2);
  }
  console.log(USAGE);
  process.exit(0);
}

/** A broker in this process, which is down when the shop starts. */
async function stoppedBroker(): Promise<TestBroker> {
  const { testBroker } = await import("moldau/testing");
  const broker = await testBroker({ network: "tcp" });
  await broker.faults.kill();
  console.log("The broker is down.");
  return broker;
}

/** An outbox's group remembers its database, and the relay refuses any other. PGlite's database is a new one in each run. */
async function forgetLastDatabase(kafka: Kafka, outboxName: string): Promise<void> {
  await kafka.admin.deleteGroup(outboxName).catch((error: unknown) => {
    if (!isKafkaError(error) || error.code !== "GROUP_ID_NOT_FOUND") throw error;
  });
}

async function play(shop: Shop, broker: TestBroker | undefined): Promise<void> {
  await takeOrders(shop);
  if (broker !== undefined) {
    await broker.faults.start();
    console.log("The broker is back.");
  }
  await processOrders(shop);
  await printOrders(shop);
}

const bootstrap = readBootstrap();
const url = process.env["DATABASE_URL"] || undefined;
const outboxName = url === undefined ? "outbox-shop.pglite" : "outbox-shop.outbox";
console.log(
  `The database is ${url === undefined ? "PGlite, in memory" : "the one at DATABASE_URL"}.`,
);
const database = await openDatabase(url);
const broker = bootstrap === undefined ? await stoppedBroker() : undefined;
const shop = await openShop(database, { bootstrap: bootstrap ?? broker!.bootstrap, outboxName });
try {
  if (url === undefined && broker === undefined) await forgetLastDatabase(shop.kafka, outboxName);
  await Promise.race([play(shop, broker), once(process, "SIGINT"), once(process, "SIGTERM")]);
} finally {
  // Closing the client stops the relay and the workers, which need the database until then.
  await shop.kafka.close();
  await database.close();
  await broker?.close();
}

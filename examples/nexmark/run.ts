/** `npm run nexmark -- QUERY…`: runs the program on live events, and prints the results. */
import { setTimeout as sleep } from "node:timers/promises";
import { testBroker } from "moldau/testing";
import { createTopics, EventGenerator, sendEvent } from "./events.ts";
import { nexmark } from "./program.ts";
import { QUERIES, results } from "./topics.ts";

const EVENT_EVERY_MS = 20;
const BACKLOG_MS = 30_000;

const chosen = process.argv.slice(2);
if (chosen.length === 0 || !chosen.every((query) => QUERIES.includes(query))) {
  console.error(`Usage: npm run nexmark -- QUERY…\nThe queries are ${QUERIES.join(", ")}.`);
  process.exit(2);
}

const broker = await testBroker();
const kafka = await broker.connect({ logger: "warn" });
await createTopics(kafka);

const generator = new EventGenerator();
const producer = kafka.producer();
const send = (time: number) => sendEvent(producer, generator.next(time));

async function sendLiveEvents(): Promise<never> {
  for (;;) {
    await sleep(EVENT_EVERY_MS);
    await send(Date.now());
  }
}

async function printResults(): Promise<void> {
  for await (const { topic, value } of kafka.consume(chosen.map(results), { from: "earliest" }))
    console.log(topic, JSON.stringify(value));
}

// With a backlog, the first windows close at once.
const startMs = Date.now() - BACKLOG_MS;
const length = BACKLOG_MS / EVENT_EVERY_MS;
await Promise.all(Array.from({ length }, (_, n) => send(startMs + n * EVENT_EVERY_MS)));
const running = await nexmark().start(kafka);
await Promise.all([running.ended, sendLiveEvents(), printResults()]);

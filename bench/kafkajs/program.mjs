// One load of `npm run bench -- kafkajs`. The same code runs on kafkajs and on the drop-in, and prints its figures as JSON.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const job = JSON.parse(process.argv[2]);
const { Kafka, logLevel, Partitioners } = (await import(job.library)).default;
const kafka = new Kafka({ clientId: "bench", brokers: [job.bootstrap], logLevel: logLevel.ERROR });

const RECORDS_PER_CALL = 500;
/** A value is its record's number in this many digits, followed by the filler. */
const DIGITS = 8;
const FILLER = "abcdefghijklmnopqrstuvwxyz".repeat(4).slice(0, 100 - DIGITS);
const FILLER_BYTES = Buffer.from(FILLER);
/** How long the consumer is idle before it disconnects. */
const IDLE_MS = 1000;

function cpuSeconds() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

async function produce(topic) {
  const before = cpuSeconds();
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  for (let first = 0; first < job.records; first += RECORDS_PER_CALL) {
    const messages = [];
    for (let number = first; number < first + RECORDS_PER_CALL; number++) {
      messages.push({ value: String(number).padStart(DIGITS, "0") + FILLER });
    }
    await producer.send({ topic, messages });
  }
  await producer.disconnect();
  return { cpuSeconds: cpuSeconds() - before };
}

/** Checks that each record arrives once, whole and in the order of its partition. */
class Arrivals {
  count = 0;
  faults = 0;
  #seen = new Uint8Array(job.records);
  #last = [];

  add(partition, value) {
    let number = 0;
    for (let at = 0; at < DIGITS; at++) number = number * 10 + value[at] - 48;
    const isNext = this.#seen[number] === 0 && number > (this.#last[partition] ?? -1);
    if (!isNext || FILLER_BYTES.compare(value, DIGITS) !== 0) this.faults++;
    this.#seen[number] = 1;
    this.#last[partition] = number;
    this.count++;
  }
}

async function consume(topic, groupId) {
  const arrivals = new Arrivals();
  const { promise: all, resolve } = Promise.withResolvers();
  const before = cpuSeconds();
  const consumer = kafka.consumer({ groupId });
  await consumer.connect();
  await consumer.subscribe({ topics: [topic], fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ partition, message }) => {
      arrivals.add(partition, message.value);
      if (arrivals.count === job.records) resolve();
    },
  });
  await all;
  const used = cpuSeconds() - before;
  await sleep(IDLE_MS);
  const idleMs = performance.now();
  await consumer.disconnect();
  const disconnectSeconds = (performance.now() - idleMs) / 1000;
  assert.equal(arrivals.faults, 0, "each record must arrive once, whole and in order");
  return { cpuSeconds: used, disconnectSeconds };
}

// The first topic warms the library up.
let figures;
for (const topic of job.topics) {
  figures = await (job.load === "produce" ? produce(topic) : consume(topic, `${topic}-readers`));
}
// `maxRSS` of `process.resourceUsage()` would include the memory that the parent had when it started this process.
const [, peakKilobytes] = /^VmHWM:\s+(\d+) kB/m.exec(readFileSync("/proc/self/status", "utf8"));
console.log(JSON.stringify({ ...figures, peakMegabytes: (peakKilobytes * 1024) / 1e6 }));

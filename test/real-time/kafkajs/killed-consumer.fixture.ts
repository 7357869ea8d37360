// A program that a test kills. It appends each record that it has processed to a file, and never finishes the record
// at which its count reaches `stallAt`.
import { appendFileSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import {
  Kafka,
  logLevel,
  type ConsumerRunConfig,
  type KafkaMessage,
} from "../../../src/libraries/kafkajs/index.ts";

export interface KilledConsumerOptions {
  readonly bootstrap: string;
  readonly name: string;
  readonly file: string;
  readonly handler: "eachMessage" | "eachBatch";
  readonly run: ConsumerRunConfig;
  readonly stallAt?: number;
}

const { bootstrap, name, file, handler, run, stallAt } = JSON.parse(
  process.argv[2]!,
) as KilledConsumerOptions;
const kafka = new Kafka({ brokers: bootstrap.split(","), logLevel: logLevel.NOTHING });
const consumer = kafka.consumer({ groupId: name, sessionTimeout: 1500, heartbeatInterval: 50 });
let count = 0;

async function work(partition: number, { offset, value }: KafkaMessage): Promise<void> {
  if (++count === stallAt) {
    // Timed commits and heartbeats continue while this handler hangs. The test kills the process after ten heartbeats.
    let heartbeats = 0;
    consumer.on(consumer.events.HEARTBEAT, () => {
      if (++heartbeats === 10) process.send!("stalled");
    });
    await new Promise(() => undefined);
  }
  await setImmediate();
  appendFileSync(file, `${partition} ${offset} ${String(value)}\n`);
}

process.on("disconnect", () => process.exit(1));
await consumer.subscribe({ topic: name, fromBeginning: true });
await consumer.run(
  handler === "eachMessage"
    ? { ...run, eachMessage: ({ partition, message }) => work(partition, message) }
    : {
        ...run,
        eachBatch: async (payload) => {
          for (const message of payload.batch.messages) {
            await work(payload.batch.partition, message);
            payload.resolveOffset(message.offset);
            await payload.commitOffsetsIfNecessary();
          }
        },
      },
);

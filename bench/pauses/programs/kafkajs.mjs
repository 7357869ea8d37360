/** One instance of a service with kafkajs. `../service.ts` describes the lines that it prints. */
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";

const [packages, bootstrap, groupId, topic] = process.argv.slice(2);
const { Kafka } = createRequire(`${packages}/`)("kafkajs");
console.log("started");

const consumer = new Kafka({ brokers: bootstrap.split(",") }).consumer({ groupId });
consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1));
process.once("SIGTERM", () => consumer.disconnect().then(() => process.exit(0)));
await consumer.connect();
for (;;) {
  try {
    await consumer.subscribe({ topic, fromBeginning: true });
    break;
  } catch (error) {
    // kafkajs does not wait for a topic.
    if (error.type !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
    await sleep(1000);
  }
}
await consumer.run({ eachMessage: async ({ message }) => console.log(`record ${message.value}`) });

// Writes the numbers from 0 to a new topic, and appends one byte to a file for each acknowledgement.
import { appendFileSync } from "node:fs";
import { connect, topic } from "moldau/client";

const [bootstrap, name, file] = process.argv.slice(2);
const numbers = topic(name, { value: "string", partitions: 1 });
const kafka = await connect(bootstrap);
await kafka.admin.ensure(numbers);
const producer = kafka.producer();
for (let number = 0; number < 10_000_000; number++) {
  await producer.send(numbers, { value: String(number) });
  appendFileSync(file, ".");
}

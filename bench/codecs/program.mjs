// One load of `npm run bench -- registry`. It prints the CPU time of a record in microseconds, with all threads of the process.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

const job = JSON.parse(readFileSync(process.argv[2], "utf8"));
const BATCH_RECORDS = 1000;
const total = job.warmUpRecords + job.records;

const clients = {
  async moldau() {
    const { avro, connect, jsonSchema, protobuf, topic } = await import(job.moldau);
    const codec = { AVRO: avro, PROTOBUF: protobuf, JSON: jsonSchema }[job.format];
    const orders = topic(job.topic, {
      value: codec({ registry: job.registry, schema: job.schema }),
    });
    const kafka = await connect(job.bootstrap);
    return {
      async producer() {
        const producer = kafka.producer();
        return (values) =>
          producer.sendAll(
            orders,
            values.map((value) => ({ value })),
          );
      },
      async consume(onValue) {
        const consumer = kafka.consume(orders, { group: job.topic, from: "earliest" });
        for await (const batch of consumer.batches({ max: BATCH_RECORDS })) {
          for (const { value } of batch) onValue(value);
        }
      },
    };
  },

  async confluent() {
    const { Kafka, logLevel } = createRequire(job.confluent)(
      "@confluentinc/kafka-javascript",
    ).KafkaJS;
    const { serialize, deserialize } = await confluentSerializers();
    const kafka = new Kafka({ kafkaJS: { brokers: [job.bootstrap], logLevel: logLevel.ERROR } });
    return {
      async producer() {
        const producer = kafka.producer({ kafkaJS: { acks: -1 } });
        await producer.connect();
        return async (values) => {
          const messages = [];
          for (const value of values) messages.push({ value: await serialize(value) });
          await producer.send({ topic: job.topic, messages });
        };
      },
      async consume(onValue) {
        const consumer = kafka.consumer({
          kafkaJS: { groupId: job.topic, fromBeginning: true },
          "js.consumer.max.batch.size": BATCH_RECORDS,
        });
        await consumer.connect();
        await consumer.subscribe({ topics: [job.topic] });
        await consumer.run({
          async eachBatch({ batch }) {
            for (const { value } of batch.messages) onValue(await deserialize(value));
          },
        });
      },
    };
  },
};

/** The schema is registered beforehand, so that the serializers need not derive it from each value. */
async function confluentSerializers() {
  const library = await import("@confluentinc/schemaregistry");
  const { SchemaRegistryClient, SerdeType, SubjectNameStrategyType } = library;
  const client = new SchemaRegistryClient({ baseURLs: [job.registry] });
  const naming = { subjectNameStrategyType: SubjectNameStrategyType.TOPIC };
  const options = { ...naming, useLatestVersion: true, validate: true };
  let messageOf = (value) => value;
  let info = { schemaType: job.format, schema: job.schema };
  if (job.format === "PROTOBUF") {
    const buf = await import("@bufbuild/protobuf");
    const { FileDescriptorProtoSchema } = await import("@bufbuild/protobuf/wkt");
    const file = buf.fromBinary(FileDescriptorProtoSchema, Buffer.from(job.descriptor, "base64"));
    const type = buf.createFileRegistry(file, () => undefined).getMessage("Row");
    options.registry = buf.createMutableRegistry(type);
    messageOf = (value) => buf.create(type, value);
    info = { ...info, schema: job.descriptor };
  }
  await client.register(`${job.topic}-value`, info);
  const prefix = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "Json" }[job.format];
  const serializer = new library[`${prefix}Serializer`](client, SerdeType.VALUE, options);
  const deserializer = new library[`${prefix}Deserializer`](client, SerdeType.VALUE, naming);
  return {
    serialize: (value) => serializer.serialize(job.topic, messageOf(value)),
    deserialize: (bytes) => deserializer.deserialize(job.topic, bytes),
  };
}

let start;
let count = 0;

/** Counts records, and ends the process after the last one. */
function add(records) {
  count += records;
  if (count === job.warmUpRecords) start = process.cpuUsage();
  if (count < total) return;
  const { user, system } = process.cpuUsage(start);
  console.log((user + system) / job.records);
  process.exit(0);
}

const client = await clients[job.client]();
if (job.load === "produce") {
  const send = await client.producer();
  const batch = Array.from(
    { length: BATCH_RECORDS },
    (_, at) => job.values[at % job.values.length],
  );
  while (count < total) {
    await send(batch);
    add(batch.length);
  }
} else {
  const itemCount = job.values[0].items.length;
  await client.consume((value) => {
    assert.ok(value.items.length === itemCount && value.total > 0);
    add(1);
  });
}

// Programs that need their own setup. Each must run to its end, with the same result on both libraries.

import assert from "node:assert/strict";
import { test } from "node:test";
import kafkajs from "kafkajs";
import * as dropIn from "../../../src/libraries/kafkajs/index.ts";
import { compress, decompress } from "../../../src/common/records/compression.ts";
import { testBroker, type TestBroker } from "../../../src/testing/index.ts";
import { DisturbedMachine } from "./disturbed-machine.fixture.ts";
import { createTopic, kafkaOf, libraryNames, QUICK_CONSUMER } from "./libraries.fixture.ts";

interface Scene {
  readonly broker: TestBroker;
  readonly machine: DisturbedMachine;
  readonly codecs: typeof dropIn.CompressionCodecs;
  readonly topic: string;
  readonly producer: kafkajs.Producer;
  readonly admin: kafkajs.Admin;
  readonly consumer: kafkajs.Consumer;
  readonly cluster: kafkajs.Cluster;
}

const record = (topic: string, value: string) => ({ topic, messages: [{ value }] });

async function firstMessage({ consumer, topic }: Scene): Promise<kafkajs.KafkaMessage> {
  const { promise, resolve, reject } = Promise.withResolvers<kafkajs.KafkaMessage>();
  consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error));
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: ({ message }) => Promise.resolve(resolve(message)) });
  return await promise;
}

const programs: Record<string, (scene: Scene) => Promise<unknown>> = {
  async "a transaction continues after disconnect"({ producer, topic }) {
    const transaction = await producer.transaction();
    for (const value of ["a", "b"]) {
      await transaction.send(record(topic, value));
      await producer.disconnect();
      await producer.connect();
    }
    await transaction.commit();
  },
  async "a connect is retried after disconnect"({ machine, producer, admin, consumer }) {
    await producer.disconnect();
    for (const client of [producer, admin, consumer]) {
      machine.outage(2);
      await Promise.all([client.connect(), client.disconnect()]);
      await client.disconnect();
    }
  },
  async "a transaction is aborted and repeated after a failed call"({ broker, producer, topic }) {
    const transaction = await producer.transaction();
    await transaction.send(record(topic, "a"));
    broker.faults.answer("Produce", "UNKNOWN_SERVER_ERROR");
    await assert.rejects(transaction.send(record(topic, "b")));
    await transaction.abort();
    const repeated = await producer.transaction();
    await repeated.send(record(topic, "b"));
    await repeated.commit();
  },
  async "a registered codec handles records, and fails only its own call"(scene) {
    const { codecs, producer, topic } = scene;
    const swap = (bytes: Buffer, from: string, to: string): Buffer => {
      bytes.write(to, bytes.indexOf(from));
      return bytes;
    };
    const original = codecs[4];
    using _ = { [Symbol.dispose]: () => void (codecs[4] = original) };
    let failures = 1;
    let calls = 0;
    codecs[4] = () => ({
      compress: ({ buffer }: { buffer: Buffer }) =>
        ++calls === 2
          ? Promise.reject(Object.assign(new Error("the key is being loaded"), { retriable: true }))
          : compress("zstd", swap(buffer, "secret", "hidden")),
      decompress: (bytes: Buffer) =>
        failures-- > 0
          ? Promise.reject(new Error("the key is unavailable"))
          : Promise.resolve(swap(decompress("zstd", bytes), "hidden", "opened")),
    });
    await assert.rejects(producer.send({ ...record(topic, "other"), compression: 4 }));
    await producer.send({ ...record(topic, "secret"), compression: 4 });
    return (await firstMessage(scene)).value;
  },
  async "a timestamp may be in nanoseconds"(scene) {
    const { admin, producer, topic } = scene;
    const timestamp = "1700000000123456789";
    const configEntries = [{ name: "message.timestamp.type", value: "LogAppendTime" }];
    await admin.alterConfigs({
      validateOnly: false,
      resources: [{ type: 2, name: topic, configEntries }],
    });
    await producer.send({ topic, messages: [{ value: "a", timestamp }] });
    assert.partialDeepStrictEqual(await firstMessage(scene), {
      batchContext: { firstTimestamp: timestamp },
    });
    return await admin.fetchTopicOffsetsByTimestamp(topic, Number(timestamp));
  },
  async "deleteTopics retries an unknown topic"({ broker, admin, topic }) {
    await broker.topic(`${topic}-new`).create();
    broker.faults.answer("DeleteTopics", "UNKNOWN_TOPIC_OR_PARTITION");
    await admin.deleteTopics({ topics: [`${topic}-new`] });
  },
  async "the broker of an assigner produces, fetches and reassigns"({ cluster, topic }) {
    await cluster.connect();
    await cluster.addTargetTopic(topic);
    const node = await cluster.findBroker({ nodeId: "1" });
    const messages = [{ key: "k", value: "a", timestamp: "5", headers: { h: ["1", "2"] } }];
    return [
      await node.produce({
        compression: 1,
        topicData: [{ topic, partitions: [{ partition: 0, messages }] }],
      }),
      await node.fetch({
        topics: [{ topic, partitions: [{ partition: 0, fetchOffset: "0", maxBytes: 1000 }] }],
      }),
      await node.alterPartitionReassignments({
        topics: [{ topic, partitionAssignment: [{ partition: 0, replicas: [1] }] }],
      }),
    ];
  },
};

test("both libraries give the same results", async (t) => {
  await using broker = await testBroker({ network: "tcp" });
  await (await broker.connect()).transaction("first", () => undefined);
  for (const [index, [name, program]] of Object.entries(programs).entries()) {
    await t.test(name, async () => {
      const results: unknown[] = [];
      for (const library of libraryNames) {
        const topic = `${library}-${index}`;
        await createTopic(broker.bootstrap, topic, 1);
        const machine = new DisturbedMachine();
        const kafka = kafkaOf(library, broker.bootstrap, {
          socketFactory: machine.socketFactory,
          retry: { initialRetryTime: 10, retries: 8 },
        });
        let cluster!: kafkajs.Cluster;
        const assigner: kafkajs.PartitionAssigner = (given) => {
          ({ cluster } = given);
          return kafkajs.PartitionAssigners.roundRobin(given);
        };
        const clients = {
          producer: kafka.producer({ transactionalId: topic }),
          admin: kafka.admin(),
          consumer: kafka.consumer({
            ...QUICK_CONSUMER,
            groupId: topic,
            partitionAssigners: [assigner],
          }),
        };
        const codecs = (library === "kafkajs" ? kafkajs : dropIn).CompressionCodecs;
        try {
          await clients.producer.connect();
          const result = await program({ ...clients, broker, machine, codecs, topic, cluster });
          // This waits for the markers of the program's transaction.
          await (await broker.connect()).transaction(topic, () => undefined);
          const values = (await broker.topic(topic).records()).map(({ value }) => String(value));
          results.push(JSON.parse(JSON.stringify({ result, values }).replaceAll(topic, "")));
        } finally {
          await Promise.all(Object.values(clients).map((client) => client.disconnect()));
        }
      }
      assert.deepEqual(results[1], results[0]);
    });
  }
});

import assert from "node:assert/strict";
import { connect } from "../../../src/libraries/client/connect.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import { configureShareGroup } from "../../client/share-group.fixture.ts";
import type { Broker } from "../broker.ts";

/** Groups of the consumer protocol and share groups in a directory that Apache Kafka takes over. */

const TOPIC = "swap-groups";
const CONSUMERS = "swap-consumers";
const SHARED = "swap-shared";
const PARTITIONS = 4;
const RECORDS = 20;

export async function withKafka(
  broker: Broker,
  run: (kafka: Kafka) => Promise<void>,
): Promise<void> {
  const kafka = await connect(broker.bootstrap, { clientId: "swap-groups", timeoutMs: 30_000 });
  try {
    await run(kafka);
  } finally {
    await kafka.close();
  }
}

async function readAll(kafka: Kafka, count: number): Promise<void> {
  let seen = 0;
  const consumer = kafka.consume(TOPIC, {
    group: CONSUMERS,
    groupProtocol: "consumer",
    from: "earliest",
  });
  for await (const record of consumer) {
    assert.equal(record.topic, TOPIC);
    if (++seen === count) break;
  }
  await consumer.close();
}

/** Accepts records of the share group, whose values are returned. */
async function accept(kafka: Kafka, count: number): Promise<string[]> {
  const share = kafka.share(TOPIC, { group: SHARED, deadLetter: false });
  const seen: string[] = [];
  for await (const record of share) {
    seen.push(String(record.value));
    await record.accept();
    if (seen.length === count) break;
  }
  await share.close();
  return seen;
}

/** Both groups read a part of the records. Returns what the share group has accepted. */
export async function beginGroups(broker: Broker): Promise<string[]> {
  let accepted: string[] = [];
  await withKafka(broker, async (kafka) => {
    await kafka.admin.createTopic({ name: TOPIC, partitions: PARTITIONS, replicationFactor: 1 });
    await configureShareGroup(kafka, SHARED);
    const producer = kafka.producer();
    const send = async (from: number, to: number): Promise<void> => {
      for (let i = from; i < to; i++) {
        await producer.send(TOPIC, { partition: i % PARTITIONS, value: `v${i}` });
      }
    };
    // A fetch need not give records of every partition, and a partition has a lag only once one is acknowledged.
    await send(0, PARTITIONS);
    const firstOfEach = await accept(kafka, PARTITIONS);
    await send(PARTITIONS, RECORDS);
    await producer.close();
    await readAll(kafka, RECORDS);
    accepted = [...firstOfEach, ...(await accept(kafka, RECORDS / 2 - PARTITIONS))];
  });
  return accepted;
}

/** The next broker knows both groups, and they go on where they were. */
export async function continueGroups(broker: Broker, accepted: readonly string[]): Promise<void> {
  await withKafka(broker, async (kafka) => {
    const { admin } = kafka;
    const [consumers, shared] = await admin.describeGroups([CONSUMERS, SHARED]);
    assert.deepEqual([consumers?.value?.type, consumers?.value?.state], ["Consumer", "Empty"]);
    assert.deepEqual([shared?.value?.type, shared?.value?.state], ["Share", "Empty"]);
    // The record at which the loop ended is not committed.
    assert.equal((await admin.groupLag(CONSUMERS)).lag, 1);
    assert.equal((await admin.groupLag(SHARED)).lag, RECORDS - accepted.length);
    const rest = await accept(kafka, RECORDS - accepted.length);
    assert.equal(new Set([...accepted, ...rest]).size, RECORDS, "each record is accepted once");
    const producer = kafka.producer();
    await producer.send(TOPIC, { partition: 0, value: "new" });
    await producer.close();
    await readAll(kafka, 2);
  });
}

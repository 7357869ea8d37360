import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { inspect } from "node:util";
import { Admin } from "../../src/libraries/client/admin/admin.ts";
import type { Cluster } from "../../src/libraries/client/cluster/cluster.ts";
import { connect } from "../../src/libraries/client/connect.ts";
import type { ConsumerRecord } from "../../src/libraries/client/reading/consumer-record.ts";
import { Consumer } from "../../src/libraries/client/consumer/consumer.ts";
import { listOffsets } from "../../src/libraries/client/consumer/positions/list-offsets.ts";
import { isKafkaError } from "../../src/libraries/client/errors/errors.ts";
import { Producer } from "../../src/libraries/client/producer/producer.ts";
import { startVirtualTarget, type Target } from "./target.fixture.ts";

let target: Target;
let cluster: Cluster;
let admin: Admin;

before(async () => {
  target = await startVirtualTarget();
  ({ cluster } = await target.connect());
  admin = new Admin(cluster);
});

after(() => target.close());

async function makeTopic(name: string, partitions = 1): Promise<void> {
  const [created] = await admin.createTopics([{ name, partitions, replicationFactor: 1 }]);
  assert.equal(created?.error, undefined);
}

function partitionsOf(topic: string, count: number) {
  return Array.from({ length: count }, (_, partition) => ({ topic, partition }));
}

async function readAll(topic: string): Promise<ConsumerRecord[]> {
  const consumer = new Consumer(cluster, topic, { until: "end" });
  const records: ConsumerRecord[] = [];
  for await (const record of consumer) records.push(record);
  await consumer.close();
  return records;
}

test("records come back once and in order, with every codec", async () => {
  await makeTopic("codecs", 3);
  const perCodec = 2_000;
  for (const compression of ["none", "gzip", "snappy", "lz4", "zstd"] as const) {
    const producer = new Producer(cluster, { compression });
    const sent = Array.from({ length: perCodec }, (_, i) =>
      producer.send("codecs", {
        key: `key-${i % 50}`,
        value: `${compression} ${i}`,
        headers: { i: String(i) },
      }),
    );
    await producer.close();
    const acknowledged = await Promise.all(sent);
    assert.equal(
      new Set(acknowledged.map((one) => `${one.partition}@${one.offset}`)).size,
      perCodec,
    );
  }
  const records = await readAll("codecs");
  assert.equal(records.length, 5 * perCodec);
  const lastByKey = new Map<string, number>();
  for (const { key, value, headers } of records) {
    const [codec, number] = value!.toString().split(" ");
    assert.equal(headers.text("i"), number);
    const name = `${codec} ${key!.toString()}`;
    assert.ok(Number(number) > (lastByKey.get(name) ?? -1), "the records of a key are in order");
    lastByKey.set(name, Number(number));
  }
});

test("records without a key fill one partition after the other", async () => {
  await makeTopic("sticky", 4);
  const producer = new Producer(cluster);
  const value = Buffer.alloc(1_000);
  const sent = Array.from({ length: 1_000 }, () => producer.send("sticky", { key: null, value }));
  await producer.close();
  const used = new Set((await Promise.all(sent)).map(({ partition }) => partition));
  assert.equal(used.size, 4);
});

test("a record that is too large fails alone", async () => {
  const [created] = await admin.createTopics([
    {
      name: "small",
      partitions: 1,
      replicationFactor: 1,
      configs: { "max.message.bytes": "10000" },
    },
  ]);
  assert.equal(created?.error, undefined);
  const producer = new Producer(cluster, { lingerMs: 50 });
  const values = [100, 9_000, 20_000, 9_000, 100].map((size) => Buffer.alloc(size, 1));
  const outcomes = await Promise.allSettled(
    values.map((value) => producer.send("small", { key: null, value, partition: 0 })),
  );
  assert.deepEqual(
    outcomes.map(({ status }) => status),
    ["fulfilled", "fulfilled", "rejected", "fulfilled", "fulfilled"],
  );
  const [, , refused] = outcomes;
  assert.ok(refused?.status === "rejected");
  assert.equal((refused.reason as { code: string }).code, "MESSAGE_TOO_LARGE");
  await producer.send("small", { key: null, value: Buffer.from("after") });
  await producer.close();
  const lengths = (await readAll("small")).map(({ value }) => value?.length);
  assert.deepEqual(lengths, [100, 9_000, 9_000, 100, 5]);
});

test("a missing topic is an error at once, unless it may be created", async () => {
  const careful = new Producer(cluster);
  await assert.rejects(careful.send("absent", { key: null, value: null }), {
    code: "UNKNOWN_TOPIC_OR_PARTITION",
  });
  await careful.close();
  const generous = new Producer(cluster, { createTopics: true });
  const { offset } = await generous.send("made", { key: null, value: Buffer.from("x") });
  assert.equal(offset, 0);
  await generous.close();
});

test("acks 0 and 1 work", async () => {
  await makeTopic("acks");
  for (const acks of [0, 1] as const) {
    const producer = new Producer(cluster, { acks });
    const { offset } = await producer.send("acks", { key: null, value: Buffer.from("v") });
    assert.equal(offset, acks === 0 ? -1 : 1);
    await producer.close();
  }
  assert.equal((await readAll("acks")).length, 2);
});

test("a timestamp finds the first record with that time or a later one", async () => {
  await makeTopic("times");
  const producer = new Producer(cluster);
  for (const timestamp of [1_000, 2_000, 3_000]) {
    await producer.send("times", { key: null, value: Buffer.from("v"), timestamp });
  }
  await producer.close();
  const at = async (timestamp: number) =>
    (await listOffsets(cluster, partitionsOf("times", 1), timestamp))[0]?.offset;
  assert.deepEqual([await at(1_500), await at(3_000), await at(3_001)], [1, 2, -1]);
});

test("a call ends with its deadline or its signal", async () => {
  const stop = new AbortController();
  await makeTopic("quiet");
  const consumer = new Consumer(cluster, "quiet", { fetchWaitMs: 10_000 });
  const polled = consumer.poll(60_000, { signal: stop.signal });
  stop.abort();
  assert.deepEqual(await polled, []);
  await consumer.close();
  await assert.rejects(cluster.metadataOf(null, { signal: AbortSignal.abort() }), {
    code: "CANCELLED",
  });
});

test("missing and invalid broker addresses are refused", async () => {
  for (const nobody of [[], JSON.parse("null"), JSON.parse("{}")]) {
    await assert.rejects(connect(nobody), {
      code: "INVALID_ADDRESS",
      message: "no broker address is given",
    });
  }
  for (const wrong of ["", "localhost:99999", "kafka://localhost:9092", "a:1,"]) {
    await assert.rejects(connect(wrong), { code: "INVALID_ADDRESS" });
  }
  const remedy = "Write localhost:9092 if that is the port.";
  await assert.rejects(connect("9092"), { code: "INVALID_ADDRESS", remedy });
});

test("a client that finds no broker says so", async () => {
  await using own = await startVirtualTarget();
  await own.broker!.faults.stop();
  await assert.rejects(own.connect(), { code: "BOOTSTRAP_FAILED" });
});

test("Node prints a missing broker briefly, and programs get the fields and the cause", async () => {
  await using own = await startVirtualTarget();
  const { bootstrap, faults } = own.broker!;
  await faults.stop();
  await assert.rejects(
    connect(bootstrap, { platform: own.broker!.platform(), logger: "silent" }),
    (error) => {
      assert.ok(isKafkaError(error) && isKafkaError(error.cause));
      const { fatal, needsRejoin } = JSON.parse(JSON.stringify(error));
      assert.deepEqual([error.cause.code, fatal, needsRejoin], ["CONNECTION_FAILED", false, false]);
      // These are Node's options for an uncaught error.
      const printed = inspect(error, { customInspect: false, depth: 5 });
      assert.match(printed, /nothing listens at [^]*moldau dev/);
      assert.doesNotMatch(printed, /CONNECTION_FAILED|cluster\.ts/);
      return true;
    },
  );
});

test("records wait for a stopped broker until their delivery timeout", async () => {
  await using own = await startVirtualTarget();
  const kafka = await own.connect();
  await kafka.admin.createTopic({ name: "restart", partitions: 1 });
  const producer = kafka.producer({ deliveryTimeoutMs: 1_000 });
  await producer.send("restart", { key: null, value: Buffer.from("before") });
  await own.broker!.faults.stop();
  const sentMs = own.clock.monotonicMs();
  await assert.rejects(producer.send("restart", { key: null, value: null }), {
    retriable: true,
  });
  assert.ok(own.clock.monotonicMs() - sentMs >= 1_000);
  await producer.close();
});

test("a send that waits too long for buffer memory is refused, and its record is not written", async () => {
  await using own = await startVirtualTarget();
  const broker = own.broker!;
  const kafka = await own.connect();
  await kafka.admin.createTopic({ name: "blocked", partitions: 1 });
  const sizes = { bufferBytes: 1, requestBytesMax: 20_000, batchBytes: 20_000 };
  const producer = kafka.producer({ ...sizes, blockTimeoutMs: 200 });
  await producer.send("blocked", { value: "connects" });
  broker.faults.cut();
  const sentMs = own.clock.monotonicMs();
  const sends = Array.from({ length: 20 }, () =>
    producer.send("blocked", { value: Buffer.alloc(9_000) }),
  );
  const outcomes = Promise.allSettled(sends);
  await assert.rejects(sends.at(-1)!, {
    code: "TIMED_OUT",
    retriable: true,
    message: "topic blocked: the record did not fit into the buffer within 0.2 s",
  });
  assert.equal(own.clock.monotonicMs() - sentMs, 200);
  broker.faults.heal();
  const written = (await outcomes).filter(({ status }) => status === "fulfilled").length;
  assert.ok(written > 0, "the records that had memory are written");
  const [offsets] = await kafka.admin.topicOffsets("blocked");
  assert.equal(offsets?.latest, 1 + written);
});

for (const end of ["flush", "close"] as const) {
  test(`with acks 0, ${end} waits until the records have left the process`, async () => {
    await using own = await startVirtualTarget();
    const broker = own.broker!;
    const kafka = await own.connect();
    await kafka.admin.createTopic({ name: "unanswered", partitions: 1 });
    const producer = kafka.producer({ acks: 0 });
    for (let i = 0; i < 10; i++) producer.post("unanswered", { value: String(i) });
    await producer[end]();
    // The process ends.
    kafka.cluster.close();
    await broker.settle();
    const [offsets] = await (await own.connect()).admin.topicOffsets("unanswered");
    assert.equal(offsets?.latest, 10);
  });
}

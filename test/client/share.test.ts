import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { RecordDecodeError } from "../../src/libraries/client/reading/topic-decoder.ts";
import { isKafkaError, type KafkaError } from "../../src/libraries/client/errors/errors.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import type { ShareConsumer } from "../../src/libraries/client/share/share-consumer.ts";
import { ShareRecord } from "../../src/libraries/client/share/share-record.ts";
import { json } from "../../src/libraries/client/topics/codec.ts";
import { topic as declare } from "../../src/libraries/client/topics/topic.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { ConsumerScene, textOf, values } from "./consumer-scene.fixture.ts";
import { configureShareGroup } from "./share-group.fixture.ts";
import { uniqueName } from "./target.fixture.ts";

let scene: ConsumerScene;
/** The shortest lock duration that the broker allows. */
let lockMs = 0;
/** Clients of members, each with its own connections. */
const clients: Kafka[] = [];

before(async () => {
  scene = await ConsumerScene.open();
  const settings = await scene.kafka.admin.describeConfigs({ type: "broker", name: "1" });
  const shortest = settings.find(({ name }) => name === "group.share.min.record.lock.duration.ms");
  lockMs = Number(shortest?.value);
});

after(async () => {
  await Promise.all(clients.map((client) => client.close()));
  await scene.close();
});

/** Creates a share group that starts at the oldest record. */
async function makeGroup(configs: Readonly<Record<string, string | number>> = {}): Promise<string> {
  const group = uniqueName("share");
  await configureShareGroup(scene.kafka, group, configs);
  return group;
}

async function newClient(): Promise<Kafka> {
  const client = await scene.target.connect({ clientId: "share" });
  clients.push(client);
  return client;
}

/** Records of the group that are not acknowledged yet. */
async function lagOf(group: string): Promise<number> {
  const { lag } = await scene.kafka.admin.groupLag(group);
  return lag ?? -1;
}

/** Reads the next `count` records without acknowledging them; the consumer uses explicit acknowledgement. */
async function takeHeld(
  share: ShareConsumer<string>,
  count: number,
): Promise<ShareRecord<Buffer | null, Buffer | null>[]> {
  const taken: ShareRecord<Buffer | null, Buffer | null>[] = [];
  for await (const record of share) {
    taken.push(record);
    if (taken.length === count) break;
  }
  return taken;
}

/** Returns the error with which a call rejects. */
async function refusalOf(call: Promise<unknown>): Promise<KafkaError> {
  try {
    await call;
  } catch (thrown) {
    assert.ok(isKafkaError(thrown));
    return thrown;
  }
  assert.fail("it was taken");
}

for (const members of [1, 2, 4]) {
  test(`${members} members get each record once`, async () => {
    const topic = await scene.makeTopic(2);
    const group = await makeGroup();
    const seen: string[] = [];
    const shares = await Promise.all(
      Array.from({ length: members }, async () =>
        (await newClient()).share(topic, { group, maxRecords: 20 }),
      ),
    );
    await Promise.all(shares.map((share) => share.ready()));
    const reading = shares.map((share) =>
      share.forEach(async (record) => {
        seen.push(textOf(record));
        assert.equal(record.deliveryCount, 1);
        await record.accept();
      }),
    );
    await eventually(scene.clock, "all have partitions", () =>
      shares.every((one) => one.assignment.length > 0),
    );
    await scene.produce(topic, 1_000, { partitions: 2 });
    await eventually(scene.clock, "all are seen", () => seen.length >= 1_000);
    await eventually(scene.clock, "the group is done", async () => (await lagOf(group)) === 0);
    await Promise.all(shares.map((share) => share.close()));
    await Promise.all(reading);
    assert.deepEqual(seen.toSorted(), values(0, 1_000).toSorted());
  });
}

test("a record counts as accepted when the next one is requested, and the last one on close", async () => {
  const topic = await scene.makeTopic();
  await scene.produce(topic, 50);
  const group = await makeGroup();
  const closing = new AbortController();
  const share = scene.kafka.share(topic, { group, signal: closing.signal });
  const seen: string[] = [];
  for await (const record of share) {
    seen.push(textOf(record));
    if (seen.length === 50) closing.abort();
  }
  await share.close();
  assert.deepEqual(seen, values(0, 50));
  await eventually(scene.clock, "all are done", async () => (await lagOf(group)) === 0);
  const described = await scene.kafka.admin.describeGroup({ group, type: "Share" });
  assert.equal(described.state, "Empty");
});

test("a record is delivered again, with a higher count, after a break or an error", async () => {
  const topic = await scene.makeTopic();
  await scene.produce(topic, 3);
  const share = scene.kafka.share(topic, { group: await makeGroup(), maxRecords: 1 });
  const seen: string[] = [];
  const see = (record: ShareRecord): void => {
    seen.push(`${textOf(record)} ${record.deliveryCount}`);
  };
  for await (const record of share) {
    see(record);
    break;
  }
  const failing = share.forEach((record) => {
    see(record);
    if (record.deliveryCount === 2) throw new Error("no");
  });
  await assert.rejects(failing, /^Error: no$/);
  for await (const [record] of share.batches({ max: 1 })) {
    see(record!);
    if (textOf(record!) === "v0") break;
  }
  await share.close();
  assert.ok(seen.includes("v0 1") && seen.includes("v0 2") && seen.includes("v0 3"), seen.join());
});

test("released records are delivered again, rejected ones are not, and each is acknowledged once", async () => {
  const topic = await scene.makeTopic();
  await scene.produce(topic, 6);
  const group = await makeGroup();
  const share = scene.kafka.share(topic, { group });
  const counts = new Map<string, number>();
  for await (const record of share) {
    const text = textOf(record);
    counts.set(text, record.deliveryCount);
    if (text === "v1" && record.deliveryCount === 1) await record.release();
    else if (text === "v2") await record.reject();
    else {
      await record.accept();
      assert.equal((await refusalOf(record.release())).code, "INVALID_RECORD_STATE");
    }
    if (text === "v5") break;
  }
  assert.deepEqual(Object.fromEntries(counts), { v0: 1, v1: 2, v2: 1, v3: 1, v4: 1, v5: 1 });
  await eventually(scene.clock, "the group is done", async () => (await lagOf(group)) === 0);
  await share.close();
});

test("a record on its last delivery becomes a dead letter, and is not delivered again", async () => {
  const topic = await scene.makeTopic();
  await scene.produce(topic, 2);
  const group = await makeGroup({ "share.delivery.count.limit": 3 });
  const share = scene.kafka.share(topic, { group });
  const seen: string[] = [];
  for await (const record of share) {
    seen.push(`${textOf(record)} ${record.deliveryCount}`);
    if (textOf(record) === "v0") await record.release();
    else await record.accept();
    if (textOf(record) === "v1") break;
  }
  assert.deepEqual(seen, ["v0 1", "v0 2", "v1 1"]);
  await eventually(scene.clock, "the group is done", async () => (await lagOf(group)) === 0);
  assert.deepEqual(await scene.readAll(`${group}-dead`), ["v0"]);
  await share.close();
});

test("records that are given up go to the dead letter queue of the group", async () => {
  const topic = await scene.makeTopic();
  const queue = uniqueName("dlq.letters");
  const configs = { "errors.deadletterqueue.group.enable": "true" };
  await scene.kafka.admin.createTopic({ name: queue, configs });
  const group = await makeGroup({
    "errors.deadletterqueue.topic.name": queue,
    "errors.deadletterqueue.copy.record.enable": "true",
    "share.delivery.count.limit": 2,
  });
  await scene.produce(topic, 3);
  const share = (await newClient()).share(topic, { group, deadLetter: false });
  const counts = new Map<string, number>();
  const reading = share.forEach(async (record) => {
    const text = textOf(record);
    counts.set(text, record.deliveryCount);
    if (text === values(0, 1)[0]) await record.reject();
    else if (text === values(1, 2)[0]) await record.release();
    else await record.accept();
  });
  await eventually(scene.clock, "all are seen", () => counts.size === 3);
  await eventually(scene.clock, "the group is done", async () => (await lagOf(group)) === 0);
  await share.close();
  await reading;
  const letters: Record<string, string>[] = [];
  for await (const { value, headers } of scene.kafka.consume(queue, {
    from: "earliest",
    until: "end",
  })) {
    const facts = [...headers].map((one) => [
      one.key.replace("__dlq.errors.", ""),
      String(one.value),
    ]);
    letters.push({ value: String(value), ...Object.fromEntries(facts) });
  }
  const common = { topic, partition: "0", group };
  const [rejected, released] = values(0, 2);
  assert.deepEqual(
    letters.toSorted((a, b) => Number(a["offset"]) - Number(b["offset"])),
    [
      {
        ...common,
        value: rejected,
        offset: "0",
        "delivery.count": "1",
        message: "Offset rejected by client.",
      },
      {
        ...common,
        value: released,
        offset: "1",
        "delivery.count": "2",
        message: "Offset delivery count exceeded the threshold.",
      },
    ],
  );
});

test("after its lock expires a record goes to another member, unless the lock was renewed", async (t) => {
  const topic = await scene.makeTopic();
  await scene.produce(topic, 3);
  const group = await makeGroup({ "share.record.lock.duration.ms": lockMs });
  const slow = (await newClient()).share(topic, { group, acknowledge: "explicit" });
  const [late, renewed, done] = await takeHeld(slow, 3);
  assert.ok(late !== undefined && renewed !== undefined && done !== undefined);
  assert.ok(late.lockRemainingMs > 0 && late.lockRemainingMs <= lockMs);
  await done.accept();
  const lease = renewed.lease();
  t.after(() => lease.end());
  const quick = (await newClient()).share(topic, { group, acknowledge: "explicit" });
  const [again] = await takeHeld(quick, 1);
  assert.ok(again !== undefined);
  assert.equal(textOf(again), textOf(late));
  assert.equal(again.deliveryCount, 2);
  assert.equal(lease.signal.aborted, false);
  // Both are sent together, and the invalid one must not fail the other.
  const [lateRefusal, renewedOutcome] = await Promise.allSettled([late.accept(), renewed.accept()]);
  assert.equal(renewedOutcome.status, "fulfilled");
  assert.ok(lateRefusal.status === "rejected" && isKafkaError(lateRefusal.reason));
  assert.equal(lateRefusal.reason.code, "INVALID_RECORD_STATE");
  assert.equal(lateRefusal.reason.context.offset, late.offset);
  await again.accept();
  assert.equal(late.lockRemainingMs, 0);
  await eventually(scene.clock, "the group is done", async () => (await lagOf(group)) === 0);
  await Promise.all([slow.close(), quick.close()]);
});

test("a job may take longer than its lock, and one that fails is tried again and then set aside", async () => {
  const [topic, deadLetter] = [
    await scene.makeTopic(2),
    await scene.makeTopic(1, { "retention.ms": "-1" }),
  ];
  await scene.produce(topic, 4, { partitions: 2 });
  const group = await makeGroup({ "share.record.lock.duration.ms": 4 * lockMs });
  const retry = { attempts: 2, delayMs: 6 * lockMs };
  const runs: string[] = [];
  const options = { group, order: "none", retry, deadLetter } as const;
  const worker = (await newClient()).worker(topic, options, async (record) => {
    runs.push(`${textOf(record)} ${record.attempt}`);
    if (textOf(record) === "v0") throw new Error("no");
    if (textOf(record) === "v1") await sleep(scene.clock, 6 * lockMs);
  });
  await eventually(scene.clock, "all have run", () => runs.length >= 5);
  await eventually(scene.clock, "the group is done", async () => (await lagOf(group)) === 0);
  await worker.stop();
  assert.deepEqual(runs.toSorted(), ["v0 1", "v0 2", "v1 1", "v2 1", "v3 1"]);
  assert.deepEqual(await scene.readAll(deadLetter), ["v0"]);
});

test("records of a killed member are delivered to another", async () => {
  const topic = await scene.makeTopic();
  await scene.produce(topic, 10);
  const group = await makeGroup();
  const client = await newClient();
  const killed = client.share(topic, { group, acknowledge: "explicit" });
  const held = await takeHeld(killed, 10);
  await held[0]?.accept();
  client.cluster.close();
  const share = scene.kafka.share(topic, { group });
  const seen: string[] = [];
  for await (const record of share) {
    seen.push(`${textOf(record)} ${record.deliveryCount}`);
    await record.accept();
    if (seen.length === 9) break;
  }
  assert.deepEqual(
    seen.toSorted(),
    values(1, 10).map((text) => `${text} 2`),
  );
  const lost = await refusalOf(held[1]!.accept());
  assert.ok(["CONNECTION_CLOSED", "CLOSED"].includes(lost.code), lost.code);
  await Promise.all([killed.close(), share.close()]);
});

test("a member that closes sends what is accepted and releases what it holds", async () => {
  const topic = await scene.makeTopic();
  await scene.produce(topic, 6);
  const group = await makeGroup();
  const first = (await newClient()).share(topic, { group, acknowledge: "explicit" });
  const held = await takeHeld(first, 4);
  const accepting = held.slice(0, 2).map((record) => record.accept());
  await first.close();
  await Promise.all(accepting);
  assert.equal((await refusalOf(held[3]!.accept())).code, "CLOSED");
  const second = scene.kafka.share(topic, { group });
  const seen: string[] = [];
  for await (const record of second) {
    seen.push(textOf(record));
    await record.accept();
    if (seen.length === 4) break;
  }
  assert.deepEqual(seen.toSorted(), values(2, 6));
  await second.close();
});

test("records of a reassigned partition are acknowledged by the member that has them", async () => {
  const topic = await scene.makeTopic(2);
  const group = await makeGroup();
  await scene.produce(topic, 10, { partitions: 2 });
  const first = (await newClient()).share(topic, { group, acknowledge: "explicit" });
  const held = await takeHeld(first, 10);
  assert.equal(new Set(held.map(({ partition }) => partition)).size, 2);
  const second = (await newClient()).share(topic, { group, acknowledge: "explicit" });
  await second.ready();
  await eventually(scene.clock, "they share", () => {
    return first.assignment.length === 1 && second.assignment.length === 1;
  });
  // The next fetch tells the broker that the partition is no longer read.
  await scene.produce(topic, 10, { partitions: 2, from: 10 });
  const more = await takeHeld(first, 5);
  await Promise.all([...held, ...more].map((record) => record.accept()));
  const others = await takeHeld(second, 5);
  await Promise.all(others.map((record) => record.accept()));
  const all = [...held, ...more, ...others];
  assert.deepEqual(all.map(textOf).toSorted(), values(0, 20).toSorted());
  assert.ok(all.every(({ deliveryCount }) => deliveryCount === 1));
  await eventually(scene.clock, "the group is done", async () => (await lagOf(group)) === 0);
  await Promise.all([first.close(), second.close()]);
});

test("a group with read_committed gets no records of aborted transactions", async () => {
  const topic = await scene.makeTopic();
  const id = uniqueName("tx");
  const writer = scene.kafka.transactionalProducer(id);
  const write = (value: string, isKept: boolean): Promise<void> =>
    writer
      .transaction(async (transaction) => {
        await transaction.send(topic, { value });
        if (!isKept) throw new Error("aborted");
      })
      .catch((thrown: Error) => assert.match(String(thrown.message), /aborted/));
  await write("kept-1", true);
  await write("aborted", false);
  await write("kept-2", true);
  // A commit returns before its marker is written. A marker after the last record would stay unread, and count as lag.
  await eventually(scene.clock, "all three markers are written", async () => {
    const [outcome] = await scene.kafka.admin.describeProducers([{ topic, partition: 0 }]);
    return outcome?.value?.every((one) => one.currentTransactionStartOffset === null);
  });
  await scene.produce(topic, 1);
  const levels = { read_committed: 3, read_uncommitted: 4, unset: 3 };
  for (const [level, count] of Object.entries(levels)) {
    const group = await makeGroup(level === "unset" ? {} : { "share.isolation.level": level });
    const share = scene.kafka.share(topic, { group });
    const seen: string[] = [];
    for await (const record of share) {
      seen.push(textOf(record));
      await record.accept();
      if (seen.length === count) break;
    }
    assert.equal(seen.includes("aborted"), level === "read_uncommitted");
    // Control records are locked like others, but no consumer can accept them.
    await share.close();
    await eventually(scene.clock, "the group is done", async () => (await lagOf(group)) === 0);
  }
});

test("records with all compression codecs are read", async () => {
  const topic = await scene.makeTopic();
  const codecs = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
  for (const compression of codecs) {
    const producer = scene.kafka.producer({ compression });
    await producer.sendAll(
      topic,
      values(0, 20).map((value) => ({ value: `${compression} ${value} ${"x".repeat(100)}` })),
    );
    await producer.close();
  }
  const share = scene.kafka.share(topic, { group: await makeGroup() });
  const seen = new Map<string, number>();
  for await (const batch of share.batches({ max: 30, withinMs: 100 })) {
    assert.ok(batch.length <= 30);
    for (const record of batch) {
      const [codec = ""] = textOf(record).split(" ");
      seen.set(codec, (seen.get(codec) ?? 0) + 1);
    }
    if ([...seen.values()].reduce((sum, count) => sum + count, 0) === 100) break;
  }
  await share.close();
  assert.deepEqual(
    Object.fromEntries(seen),
    Object.fromEntries(codecs.map((codec) => [codec, 20])),
  );
});

test("the record limit of a fetch leaves the rest to other members", async () => {
  const topic = await scene.makeTopic();
  await scene.produce(topic, 10);
  const group = await makeGroup();
  const options = { group, acknowledge: "explicit", maxRecords: 3 } as const;
  const first = (await newClient()).share(topic, { ...options, acquireMode: "record_limit" });
  const held = await takeHeld(first, 3);
  const second = (await newClient()).share(topic, options);
  const others = await takeHeld(second, 7);
  const all = [...held, ...others];
  assert.deepEqual(all.map(textOf).toSorted(), values(0, 10));
  assert.ok(all.every(({ deliveryCount }) => deliveryCount === 1));
  await Promise.all(all.map((record) => record.accept()));
  await Promise.all([first.close(), second.close()]);
});

test("new partitions of a topic are shared as well", async () => {
  const topic = await scene.makeTopic();
  const group = await makeGroup();
  const share = scene.kafka.share(topic, { group });
  const seen = new Set<number>();
  const reading = share.forEach(({ partition }) => seen.add(partition));
  await eventually(scene.clock, "it has the partition", () => share.assignment.length === 1);
  await scene.kafka.admin.createPartitions(topic, 3);
  await eventually(scene.clock, "it has all three", () => share.assignment.length === 3);
  await scene.produce(topic, 30, { partitions: 3 });
  await eventually(scene.clock, "all are read", () => seen.size === 3);
  await share.close();
  await reading;
});

test("a recreated topic is shared again, and other topics in the meantime", async () => {
  const [kept, remade] = [await scene.makeTopic(), await scene.makeTopic()];
  const share = scene.kafka.share([kept, remade], { group: await makeGroup() });
  const seen: string[] = [];
  const reading = share.forEach((record) => seen.push(`${record.topic} ${textOf(record)}`));
  const send = async (topic: string, value: string): Promise<void> => {
    const producer = scene.kafka.producer();
    await producer.send(topic, { value });
    await producer.close();
    await eventually(scene.clock, `${value} is read`, () => seen.includes(`${topic} ${value}`));
  };
  await send(kept, "1");
  await send(remade, "2");
  await scene.kafka.admin.deleteTopic(remade);
  await send(kept, "3");
  await eventually(scene.clock, "it is gone", () => share.assignment.length === 1);
  await scene.kafka.admin.createTopic({ name: remade, partitions: 1, replicationFactor: 1 });
  await send(remade, "4");
  await send(kept, "5");
  await share.close();
  await reading;
  assert.equal(seen.length, 5);
});

test("a group of another type refuses the member", async () => {
  const topic = await scene.makeTopic();
  const group = uniqueName("no-share");
  const consumer = scene.kafka.consume(topic, { group });
  await consumer.ready();
  const share = scene.kafka.share(topic, { group });
  const error = await refusalOf(share.ready());
  assert.equal(error.retriable, false);
  await assert.rejects(async () => {
    for await (const record of share) assert.fail(textOf(record));
  }, isKafkaError);
  await share.close();
  await consumer.close();
});

const orders = (name: string) =>
  declare(name, { key: "string", value: json<{ readonly id: number }>(), partitions: 1 });

/** A typed topic whose record 1 has an invalid value. */
async function makeOrders() {
  const declared = orders(uniqueName("share-orders"));
  await scene.kafka.admin.ensure(declared);
  const producer = scene.kafka.producer();
  await producer.send(declared, { key: "a", value: { id: 0 } });
  await producer.send(declared.name, { key: "b", value: "{" });
  await producer.send(declared, { key: "c", value: { id: 2 } });
  await producer.close();
  return declared;
}

test("an error of a record that cannot be decoded has the record, to be acknowledged", async () => {
  const group = await makeGroup();
  const share = scene.kafka.share(await makeOrders(), { group, onDecodeError: "throw" });
  const seen: number[] = [];
  const errors: RecordDecodeError[] = [];
  while (errors.length < 2) {
    try {
      for await (const { value } of share) seen.push(value.id);
    } catch (thrown) {
      assert.ok(thrown instanceof RecordDecodeError && thrown.record instanceof ShareRecord);
      errors.push(thrown);
      // After the first error the record is not acknowledged, so the next loop releases it.
      if (errors.length === 2) await thrown.record.reject();
    }
  }
  const counts = errors.map(({ record }) =>
    record instanceof ShareRecord ? record.deliveryCount : 0,
  );
  assert.deepEqual(counts, [1, 2]);
  // A member that releases a record gets the other ones first.
  assert.deepEqual(seen, [0, 2]);
  await eventually(scene.clock, "the group is done", async () => (await lagOf(group)) === 0);
  await share.close();
});

test("records that cannot be decoded are rejected, released or sent to a dead-letter topic, as the options say", async () => {
  const dead = await scene.makeTopic(1, { "retention.ms": "-1" });
  const policies = ["reject", "release", { deadLetter: dead }] as const;
  for (const onDecodeError of policies) {
    const limit = { "share.delivery.count.limit": 2 };
    const group = await makeGroup(limit);
    const share = scene.kafka.share(await makeOrders(), { group, onDecodeError });
    const seen: number[] = [];
    const reading = share.forEach(({ value }) => seen.push(value.id));
    await eventually(scene.clock, "the others are read", () => seen.length === 2);
    await eventually(scene.clock, "the group is done", async () => (await lagOf(group)) === 0);
    await share.close();
    await reading;
    assert.deepEqual(seen, [0, 2]);
  }
  assert.deepEqual(await scene.readAll(dead), ["{"]);
});

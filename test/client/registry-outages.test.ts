import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { after, before, test } from "node:test";
import { avro, isKafkaError, topic, type Kafka, type RegistryEvent } from "../../src/index.ts";
import type { HttpCaller } from "../../src/common/platform/http.ts";
import { NetworkError } from "../../src/common/platform/network.ts";
import { KitScene, numbers } from "./kit-scene.fixture.ts";
import { configureShareGroup } from "./share-group.fixture.ts";

const schema = { type: "record", name: "Order", fields: [{ name: "id", type: "int" }] };
let scene: KitScene;
let kafka: Kafka;
let registries = 0;

before(async () => {
  scene = await KitScene.open({ schemaRegistry: true });
  kafka = await scene.connect();
});

after(() => scene[Symbol.asyncDispose]());

/** Declares a topic with another address of the registry each time, so that no schema is known. */
function orders(name: string) {
  const value = avro<{ id: number }>({ registry: `http://registry-${++registries}`, schema });
  return topic(name, { value, partitions: 1 });
}

async function fill(name: string, count: number): Promise<void> {
  await kafka.admin.ensure(orders(name));
  await kafka.producer().sendAll(
    orders(name),
    numbers(count).map((id) => ({ value: { id } })),
  );
}

/** Makes the registry fail for a time; resolves when it is back. */
async function outage(fault: "stopped" | number, durationMs: number): Promise<void> {
  const registry = scene.broker.schemaRegistry;
  if (fault === "stopped") await registry.stop();
  else registry.failWith(fault);
  await scene.pause(durationMs);
  await registry.start();
}

// 200 is a page that is no schema, 302 a login page, 404 a proxy without a route.
for (const fault of ["stopped", 200, 302, 400, 401, 403, 404, 429, 500, 503] as const) {
  test(`a consumer skips no record while the registry is ${fault}`, async () => {
    const name = `skipping-${fault}`;
    await fill(name, 3);
    const away = outage(fault, 3_000);
    const seen: number[] = [];
    const options = { from: "earliest", until: "end", onDecodeError: "skip" } as const;
    for await (const { value } of kafka.consume(orders(name), options)) seen.push(value.id);
    await away;
    assert.deepEqual(seen, numbers(3));
  });
}

test("a member of a group waits beyond maxPollIntervalMs, commits nothing, and reports the outage", async (t) => {
  await fill("grouped", 3);
  await kafka.admin.createTopic({ name: "grouped-dead", config: { "retention.ms": -1 } });
  const events: RegistryEvent[] = [];
  const listen = (event: unknown): void => void events.push(event as RegistryEvent);
  subscribe("moldau:client:registry", listen);
  t.after(() => unsubscribe("moldau:client:registry", listen));
  const away = outage(503, 20_000);
  const consumer = kafka.consume(orders("grouped"), {
    group: "grouped",
    from: "earliest",
    until: "end",
    maxPollIntervalMs: 3_000,
    onDecodeError: { deadLetter: "grouped-dead" },
  });
  const seen: number[] = [];
  const reading = consumer.forEach(({ value }) => void seen.push(value.id));
  await scene.pause(19_000);
  assert.equal(consumer.assignment.length, 1);
  assert.ok((await kafka.admin.groupOffsets("grouped")).every(({ offset }) => offset === 0));
  await Promise.all([away, reading]);
  assert.deepEqual(seen, numbers(3));
  assert.deepEqual(await scene.broker.topic("grouped-dead").records(), []);
  assert.deepEqual([events[0]?.kind, events.at(-1)?.kind], ["unavailable", "available"]);
  assert.match(String(events[0]?.error), /503/);
  assert.ok(events.length < 20, `${events.length} attempts`);
});

test("a registry that hangs holds up neither poll nor close", async () => {
  await fill("hanging", 1);
  const platform = scene.broker.platform();
  const registryHttp: HttpCaller = {
    call: async ({ timeoutMs }) => {
      await scene.pause(timeoutMs);
      throw new NetworkError("no response", { code: "ETIMEDOUT", retriable: true });
    },
  };
  const client = await scene.connect({ platform: { ...platform, registryHttp } });
  const consumer = client.consume(orders("hanging"), { from: "earliest", onDecodeError: "skip" });
  const beganMs = scene.clock.monotonicMs();
  assert.deepEqual(await consumer.poll(2_000), []);
  await consumer.close();
  assert.ok(scene.clock.monotonicMs() - beganMs < 3_000);
});

test("a record whose schema the registry does not have is still a bad record", async () => {
  await kafka.admin.ensure(orders("unknown"));
  const frames = [Buffer.of(0, 0, 1, 0, 0, 2), Buffer.alloc(18, 1), Buffer.from("{}")];
  await kafka.producer().sendAll(
    "unknown",
    frames.map((value) => ({ value })),
  );
  await fill("unknown", 1);
  const options = { from: "earliest", until: "end", onDecodeError: "skip" } as const;
  const seen: number[] = [];
  for await (const { offset } of kafka.consume(orders("unknown"), options)) seen.push(offset);
  assert.deepEqual(seen, [3]);
});

for (const canRenew of [true, false]) {
  test(`a share consumer ${canRenew ? "keeps its lock" : "that cannot renew acquires nothing"} during an outage`, async () => {
    const name = `shared-${canRenew}`;
    await fill(name, 3);
    await configureShareGroup(kafka, name, {
      "share.record.lock.duration.ms": 2_000,
      "share.renew.acknowledge.enable": `${canRenew}`,
    });
    const away = outage("stopped", 30_000);
    const share = kafka.share(orders(name), { group: name, onDecodeError: "reject" });
    const seen: string[] = [];
    const working = share.forEach((job) => void seen.push(`${job.value.id}:${job.deliveryCount}`));
    await away;
    await scene.untilDone(kafka, name);
    await share.close();
    await working;
    assert.deepEqual(seen, [canRenew ? "0:1" : "0:2", "1:1", "2:1"]);
  });
}

test("a producer waits for the registry, and keeps the order of its records", async () => {
  const declared = orders("patient");
  await kafka.admin.ensure(declared);
  const away = outage(401, 5_000);
  const producer = kafka.producer({});
  const sending: Promise<unknown>[] = [];
  for (const id of numbers(14)) {
    sending.push(producer.send(declared, { value: { id } }));
    await scene.pause(500);
  }
  await Promise.all([away, ...sending]);
  await producer.close();
  const written = await scene.broker.topic(declared).records();
  assert.deepEqual(
    written.map(({ value }) => value.id),
    numbers(14),
  );
});

test("a producer stops waiting at its signal and after blockTimeoutMs, and writes nothing later", async () => {
  const declared = orders("impatient");
  await kafka.admin.ensure(declared);
  const away = outage(401, 10_000);
  const producer = kafka.producer({ blockTimeoutMs: 3_000 });
  const stop = new AbortController();
  const cancelled = producer.send(declared, { value: { id: 0 } }, { signal: stop.signal });
  await scene.pause(1_000);
  stop.abort();
  await assert.rejects(cancelled, { code: "CANCELLED" });
  await assert.rejects(producer.send(declared, { value: { id: 1 } }), (error) => {
    assert.ok(isKafkaError(error));
    assert.deepEqual([error.code, error.retriable], ["TIMED_OUT", true]);
    assert.match(`${error.message} ${error.remedy}`, /schema registry.*user and password/);
    return true;
  });
  await away;
  await producer.close();
  assert.deepEqual(await scene.broker.topic(declared).records(), []);
});

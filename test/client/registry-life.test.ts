/** Records whose schemas come and go. The interop part `registry-life` compares such histories with Confluent's client. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { avro, topic, type Kafka } from "../../src/index.ts";
import type { HttpCaller } from "../../src/common/platform/http.ts";
import { RegistryClient } from "../../src/common/schemas/registry-client.ts";
import { SchemaSerde } from "../../src/common/schemas/schema-serde.ts";
import { writeFrame } from "../../src/common/schemas/wire-format.ts";
import { KitScene, numbers } from "./kit-scene.fixture.ts";
import { configureShareGroup } from "./share-group.fixture.ts";

const url = "http://registry";
const SEVEN = Buffer.of(14);
const NOT_FOUND = { status: 404, body: Buffer.from('{"error_code":40403}') };
const TO_END = { from: "earliest", until: "end" } as const;
let scene: KitScene;
let kafka: Kafka;
let client: RegistryClient;
let seven: Buffer;
let guidHeader: Buffer;

before(async () => {
  scene = await KitScene.open({ schemaRegistry: true });
  kafka = await scene.connect();
  client = new RegistryClient({ url }, new Gateway());
  seven = writeFrame(await scene.broker.schemaRegistry.register("int", '"int"'), SEVEN);
  const { guid } = (await client.call({ method: "GET", path: "subjects/int/versions/1" })) as {
    guid: string;
  };
  guidHeader = Buffer.from(`01${guid.replaceAll("-", "")}`, "hex");
});

after(() => scene[Symbol.asyncDispose]());

/** Counts the requests to the kit's registry. Its first responses are those of a registry before an import. */
class Gateway implements HttpCaller {
  refusals: number;
  delayMs = 0;
  requests = 0;
  openMax = 0;
  #open = 0;

  constructor(refusals = 0) {
    this.refusals = refusals;
  }

  readonly call: HttpCaller["call"] = async (request) => {
    this.requests++;
    this.openMax = Math.max(this.openMax, ++this.#open);
    await (this.delayMs > 0 ? scene.pause(this.delayMs) : undefined);
    this.#open--;
    return this.refusals-- > 0 ? NOT_FOUND : scene.broker.platform().registryHttp!.call(request);
  };

  connect(): Promise<Kafka> {
    return scene.connect({ platform: { ...scene.broker.platform(), registryHttp: this } });
  }

  serde(): SchemaSerde {
    return new SchemaSerde(new RegistryClient({ url }, this), scene.broker.platform().clock);
  }
}

async function sevens(name: string, count: number) {
  const declared = topic(name, {
    value: avro<number>({ registry: url, schema: '"int"' }),
    partitions: 1,
  });
  await kafka.admin.ensure(declared);
  await kafka.producer().sendAll(
    name,
    numbers(count).map(() => ({ value: seven })),
  );
  return declared;
}

async function isRefused(serde: SchemaSerde, bytes: Buffer): Promise<void> {
  await assert.rejects(async () => await serde.decode(bytes), { code: "SCHEMA_NOT_FOUND" });
}

for (const refusals of [1, 20]) {
  test(`${refusals} responses "not found" make ${refusals} dead letters, and later records are read`, async () => {
    const group = `letters-${refusals}`;
    const orders = await sevens(`orders-${refusals}`, refusals + 20);
    await kafka.admin.createTopic({ name: group, configs: { "retention.ms": "-1" } });
    const reader = await new Gateway(refusals).connect();
    let count = 0;
    await reader.worker(orders, { ...TO_END, group, deadLetter: group }, () => {
      count++;
    }).done;
    assert.deepEqual([count, (await scene.broker.topic(group).records()).length], [20, refusals]);
  });
}

test('a share group gets the jobs after one "not found"', async () => {
  const jobs = await sevens("jobs", 3);
  await configureShareGroup(kafka, "jobs", {});
  const share = (await new Gateway(1).connect()).share(jobs, {
    group: "jobs",
    onDecodeError: "reject",
  });
  const offsets: number[] = [];
  const working = share.forEach(({ offset }) => void offsets.push(offset));
  await scene.untilDone(kafka, "jobs");
  await Promise.all([share.close(), working]);
  assert.deepEqual(offsets, [1, 2]);
});

test('a producer sends the record after one "not found"', async () => {
  const orders = await sevens("sent", 0);
  const producer = (await new Gateway(1).connect()).producer();
  await assert.rejects(producer.send(orders, { value: 7 }), { code: "ENCODE_FAILED" });
  await producer.send(orders, { value: 7 });
});

for (const [delayMs, requestsMax] of [
  [0, 110],
  [100, 15],
  [3_000, 2],
] as const) {
  test(`a topic full of an unknown id costs at most ${requestsMax} requests of ${delayMs} ms`, async () => {
    const orders = await sevens(`unknown-${delayMs}`, 300);
    const gateway = Object.assign(new Gateway(Infinity), { delayMs });
    const reader = await gateway.connect();
    let count = 0;
    const read = () =>
      reader.consume(orders, { ...TO_END, onDecodeError: "skip" }).forEach(() => {
        count++;
      });
    await read();
    assert.ok(gateway.requests <= requestsMax, `${gateway.requests} requests`);
    gateway.refusals = 0;
    await scene.pause(delayMs === 0 ? 100 : 5_000);
    await read();
    assert.equal(count, 300);
  });
}

test('one "not found" does not last while another id uses up the budget', async () => {
  const gateway = new Gateway(Infinity);
  const serde = gateway.serde();
  for (const _ of numbers(200)) await isRefused(serde, writeFrame(999, SEVEN));
  await isRefused(serde, seven);
  gateway.refusals = 0;
  assert.equal(await serde.decode(seven), 7);
});

test("many unknown ids are looked up a few at a time, and displace no known schema", async () => {
  const gateway = new Gateway();
  const serde = gateway.serde();
  await serde.decode(seven);
  gateway.refusals = Infinity;
  await Promise.all(numbers(1_100).map((id) => isRefused(serde, writeFrame(1_000 + id, SEVEN))));
  assert.deepEqual([gateway.openMax, serde.decode(seven)], [16, 7]);
});

test("a GUID that one topic has named is known for the others", async () => {
  const serde = new Gateway().serde();
  await serde.decode(SEVEN, guidHeader, { subject: "one-value" });
  assert.equal(serde.decode(SEVEN, guidHeader, { subject: "other-value" }), 7);
});

test("a record is read after the deletion of its subject and of the one that it refers to", async () => {
  const registry = scene.broker.schemaRegistry;
  const record = (name: string, type: string) => ({
    type: "record",
    name,
    fields: [{ name: "in", type }],
  });
  await registry.register("part", record("Part", "int"));
  const references = [{ name: "Part", subject: "part", version: 1 }];
  const id = await registry.register("whole", record("Whole", "Part"), { references });
  for (const subject of ["whole", "part"]) await client.delete(subject);
  assert.deepEqual(await new Gateway().serde().decode(writeFrame(id, SEVEN)), { in: { in: 7 } });
});

test("a record that is encoded again loses the headers that name its former schemas", async () => {
  const codec = avro<number>({ registry: url, schema: '"int"' });
  const copies = topic("copies", { key: codec, value: codec, partitions: 1 });
  await kafka.admin.ensure(copies);
  const headers = { __key_schema_id: guidHeader, __value_schema_id: guidHeader, trace: "1" };
  await kafka.producer().send(copies.name, { key: SEVEN, value: SEVEN, headers });
  for await (const record of kafka.consume(copies, TO_END))
    await kafka.producer().send(copies, record);
  const seen: unknown[] = [];
  for await (const one of kafka.consume(copies, TO_END))
    seen.push([one.key, one.value, one.headers.size]);
  assert.deepEqual(seen, [
    [7, 7, 3],
    [7, 7, 1],
  ]);
});

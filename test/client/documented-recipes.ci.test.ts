/** The recipes of the manual for the client and for failing records, with the names that they leave to the reader. */
import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import { z } from "zod";
import { markedBlock } from "../../scripts/docs/marked-blocks.ts";
import { avro, json, jsonSchema, topic } from "../../src/index.ts";
import { runWith } from "./documented-program.fixture.ts";
import { KitScene } from "./kit-scene.fixture.ts";

const value = json(z.object({ total: z.number() }));
const orders = topic("orders", { key: "string", value, partitions: 1 });
type Order = { readonly total: number };

/** A shop with orders of these totals. */
async function openShop(...totals: number[]) {
  const scene = await KitScene.open();
  const kafka = await scene.connect();
  await kafka.admin.ensure(orders);
  await kafka.producer().sendAll(
    orders,
    totals.map((total) => ({ key: "ada", value: { total } })),
  );
  const run = (name: string, names: object, end = ""): Promise<unknown> =>
    runWith({ kafka, orders, topic, json, ...names }, `${markedBlock(name)}\n${end}`);
  return { scene, kafka, run, [Symbol.asyncDispose]: () => scene[Symbol.asyncDispose]() };
}

test("the first program prints one order in each run", async () => {
  await using scene = await KitScene.open();
  const lines: string[] = [];
  const console = { log: (line: string) => lines.push(line) };
  const names = { connect: () => scene.connect(), json, topic, console };
  const program = markedBlock("client-first").replace(/^import .*/, "");
  await runWith(names, program);
  await runWith(names, program);
  assert.deepEqual(lines, ["ada pays 12.5", "ada pays 12.5"]);
});

test("the typed topic of the recipe refuses a wrong value", async () => {
  await using shop = await openShop();
  const program = `${markedBlock("client-types")}
    await kafka.admin.ensure(orders);
    await kafka.producer().send(orders, { key: "ada", value: { id: "a", total: "1" } });`;
  const sending = runWith({ kafka: shop.kafka, json, topic, z }, program);
  await assert.rejects(sending, { code: "ENCODE_FAILED" });
});

test("the recipe for a record that always fails tries it five times, and continues", async () => {
  await using shop = await openShop(-1, 2);
  const tries: number[] = [];
  const bill = ({ total }: Order): void => {
    tries.push(total);
    if (total < 0) throw new Error("negative");
  };
  const working = shop.run("client-dead-letter", { bill });
  await shop.scene.pause(30_000);
  await shop.kafka.close();
  await working;
  const letters = await shop.scene.broker.topic("billing-dead").records();
  assert.deepEqual([tries, letters.length], [[-1, -1, -1, -1, -1, 2], 1]);
});

test("the recipe for a shutdown finishes its record, and commits it", async () => {
  await using shop = await openShop(1, 2, 3);
  const process = new EventEmitter();
  const billed: number[] = [];
  const bill = async ({ total }: Order): Promise<void> => {
    if (total === 2) process.emit("SIGTERM");
    await shop.scene.pause(8_000);
    billed.push(total);
  };
  await shop.run("shutdown", { process, bill });
  const [committed] = await (await shop.scene.connect()).admin.groupOffsets("billing");
  assert.deepEqual([billed, committed?.offset], [[1, 2], 2]);
});

test("the recipe for retries sets an invalid order aside at once, and retries others", async () => {
  await using shop = await openShop(1, -2, 3);
  await shop.kafka.producer().send("orders", { value: "{" });
  class InvalidOrder extends Error {}
  const tries: number[] = [];
  const bill = ({ total }: Order): void => {
    if (tries.push(total) === 1) throw new Error("the database is unavailable");
    if (total < 0) throw new InvalidOrder("negative");
  };
  const working = shop.run("retries", { InvalidOrder, bill });
  await shop.scene.pause(10_000);
  await shop.kafka.close();
  await working;
  const letters = await shop.scene.broker.topic("billing-dead").records();
  assert.deepEqual(tries, [1, 1, -2, 3]);
  assert.deepEqual(letters.map((one) => String(one.value)).sort(), ["{", '{"total":-2}']);
});

test("the recipe for reruns discards an invalid order, and runs the others again", async () => {
  await using shop = await openShop(1, -2);
  class InvalidOrder extends Error {}
  const billed: number[] = [];
  let isBroken = true;
  const bill = ({ total }: Order): void => {
    if (total < 0) throw new InvalidOrder("negative");
    if (isBroken) throw new Error("a bug");
    billed.push(total);
  };
  const working = shop.run("retries", { InvalidOrder, bill });
  await shop.scene.pause(30_000);
  isBroken = false;
  await shop.run("rerun", {});
  await shop.scene.pause(5_000);
  const { causes } = await shop.kafka.admin.deadLetters({ group: "billing" });
  await shop.kafka.close();
  await working;
  assert.deepEqual([billed, causes], [[1], []]);
});

test("the recipe for a transaction of a batch writes one invoice for each order", async () => {
  await using shop = await openShop(1, 3);
  await shop.kafka.admin.ensure([topic("invoices", { partitions: 1 })]);
  const invoice = ({ total }: Order): string => `${total}`;
  const working = shop.run("retried-transaction", { invoice, process: { env: { INSTANCE: "1" } } });
  await shop.scene.pause(30_000);
  await shop.kafka.close();
  await working;
  const valuesOf = async (name: string): Promise<string> =>
    (await shop.scene.broker.topic(name).records()).map(({ value }) => String(value)).join();
  assert.equal(await valuesOf("invoices"), "1,3");
});

test("the recipe for a transaction of a batch does not wait for the transaction of a crashed process", async () => {
  await using shop = await openShop(1);
  await shop.kafka.admin.ensure([topic("invoices", { partitions: 1 })]);
  const crashed = await shop.scene.connect({ clientId: "crashed" });
  const consumer = crashed.consume(orders, { group: "billing", commit: "manual" });
  const open = await crashed.transactionalProducer("billing-1").begin();
  const records = await consumer.poll(10_000);
  assert.equal(records.length, 1);
  await open.commitOffsets(consumer, { records });
  shop.scene.broker.faults.cut({ client: "crashed" });
  const invoiced: number[] = [];
  const invoice = ({ total }: Order): string => `${invoiced.push(total)}`;
  const working = shop.run("retried-transaction", { invoice, process: { env: { INSTANCE: "1" } } });
  // The session of the crashed member has expired by then, but its transaction has not.
  await shop.scene.pause(30_000);
  shop.scene.broker.faults.heal();
  await shop.kafka.close();
  await working;
  assert.deepEqual(invoiced, [1]);
});

test("the outbox for other databases keeps refused rows, and gives each event its own id", async () => {
  await using shop = await openShop();
  using database = new DatabaseSync(":memory:");
  const [add, send] = (await shop.run(
    "other-outbox",
    { database },
    "return [addEvent, sendOutbox];",
  )) as [(key: string, order: object) => Promise<void>, () => Promise<void>];
  await assert.rejects(add("a", {}), /total/);
  for (const total of [1, 2, 3]) {
    await add("a", { total });
    shop.scene.broker.faults.answer("Produce", "TOPIC_AUTHORIZATION_FAILED");
    await assert.rejects(send(), { code: "TOPIC_AUTHORIZATION_FAILED" });
    await send();
  }
  const sent = await shop.scene.broker.topic(orders).records();
  assert.deepEqual(
    sent.map((one) => one.value.total),
    [1, 2, 3],
  );
  assert.equal(new Set(sent.map((one) => one.headers.text("id"))).size, 3);
});

test("the recipe for tombstones deletes keys", async () => {
  await using shop = await openShop();
  const prices = await shop.scene.broker.topic("prices").create({ partitions: 1 });
  await prices.produce(
    { key: "a", value: "1" },
    { key: "b", value: "2" },
    { key: "a", value: null },
  );
  assert.deepEqual(await shop.run("tombstones", {}, "return [...table];"), [["b", 2]]);
});

test("the codecs of the recipe read an older record, and a date", async () => {
  await using scene = await KitScene.open({ schemaRegistry: true });
  const schema = { type: "record", name: "User", fields: [{ name: "name", type: "string" }] };
  const before = topic("users", { value: avro({ registry: "http://localhost:8081", schema }) });
  await (await scene.broker.topic(before).create()).produce({ value: { name: "ada" } });
  const values = await runWith(
    { avro, jsonSchema, topic, z, broker: scene.broker },
    `${markedBlock("schema-codecs")}
await (await broker.topic(payments).create()).produce({ value: { id: "a", at: "1970-01-01T00:00:01Z" } });
const records = [...(await broker.topic(users).records()), ...(await broker.topic(payments).records())];
return records.map(({ value }) => ({ ...value }));`,
  );
  assert.deepEqual(values, [
    { fullName: "ada", currency: "EUR" },
    { id: "a", at: new Date(1_000) },
  ]);
});

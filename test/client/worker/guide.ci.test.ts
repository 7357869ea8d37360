/** The short recipes of docs/develop/worker.md, and the steps that the reference and the worker's errors advise. */
import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { z } from "zod";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import {
  json,
  RetryLater,
  topic,
  Unprocessable,
  type Topic,
  type Worker,
} from "../../../src/index.ts";
import { runWith } from "../documented-program.fixture.ts";
import { runCommand } from "./command.fixture.ts";
import { dead, group, openShop, orders, refunds } from "./shop.fixture.ts";

type Shop = Awaited<ReturnType<typeof openShop>>;
type Order = { readonly id: number };

async function runRecipe({ kafka, scene }: Shop, name: string, names: object): Promise<void> {
  await using _worker = (await runWith(
    { kafka, orders, refunds, ...names },
    `return ${markedBlock(name)}`,
  )) as Worker;
  await scene.pause(30_000);
}

function idUnlessSecond({ id }: Order): number {
  if (id === 1) throw new Error("a bug");
  return id;
}

test("the recipe for a rate limit pauses only for a number of seconds", async () => {
  for (const [headers, afterMs] of [
    [{ "retry-after": "7" }, 7_000],
    [{ "retry-after": "Fri, 01 Jan 2100 00:00:00 GMT" }, undefined],
    [{}, undefined],
  ] as const) {
    const response = new Response(null, { status: 429, headers });
    await assert.rejects(runWith({ response, RetryLater }, markedBlock("worker-rate-limit")), {
      name: "RetryLater",
      afterMs,
    });
  }
});

test("the recipe for several topics gives each value to its function", async () => {
  await using shop = await openShop("a");
  await shop.kafka.producer().send(refunds, { value: "r" });
  const [billed, refunded]: [Order[], string[]] = [[], []];
  await runRecipe(shop, "worker-topics", {
    bill: (order: Order) => billed.push(order),
    refund: (text: string) => refunded.push(text),
  });
  assert.deepEqual([billed, refunded], [[{ id: 0 }], ["r"]]);
});

test("the recipe for a dead letter marks the order that has failed", async () => {
  await using shop = await openShop("abc");
  await shop.kafka.producer().send(orders.name, { value: "{", partition: 0 });
  const marked: unknown[] = [];
  await runRecipe(shop, "worker-dead-letter", {
    bill: idUnlessSecond,
    markAsFailed: (id: number, error: Error) => marked.push(id, error.message),
  });
  assert.deepEqual(
    [marked, await shop.letters()],
    [
      [1, "a bug"],
      [1, 3],
    ],
  );
});

test("with the recipe for a changed schema, both releases read the records of both", async () => {
  await using shop = await openShop("");
  const { kafka } = shop;
  const before = topic("orders", { value: json(z.object({ id: z.string(), total: z.number() })) });
  const code = `${markedBlock("worker-schema")}\nreturn orders;`;
  const after = (await runWith({ z, json, topic }, code)) as Topic<string, string, object, object>;
  await kafka.producer().send(before, { value: { id: "old", total: 5 }, partition: 0 });
  const value = { id: "new", currency: "CZK", amount: 7, total: 7 };
  await kafka.producer().send(after, { value, partition: 0 });
  await kafka.producer().send(orders.name, { value: '{"id":"invalid"}', partition: 0 });
  const read: unknown[] = [];
  for (const [name, declared] of Object.entries({ before, after }))
    await kafka.worker(declared, { group: name, until: "end" }, (one) => read.push(one.value)).done;
  assert.deepEqual(read, [
    { id: "old", total: 5 },
    { id: "new", total: 7 },
    { id: "old", currency: "EUR", amount: 5, total: 5 },
    value,
  ]);
});

test("after the recipe for a rename, the new group gets only the unread records", async (t) => {
  await using shop = await openShop("ab");
  const keys: unknown[] = [];
  const run = (name: string): Promise<void> =>
    shop.kafka.worker(orders, { group: name, until: "end" }, ({ key }) => keys.push(key)).done;
  await run("payments");
  await shop.fill("c");
  const folder = await mkdtemp(join(tmpdir(), "moldau-rename-"));
  t.after(() => rm(folder, { recursive: true }));
  for (const line of markedBlock("worker-rename").split("\n"))
    await runCommand(shop, `${line.replace("offsets.csv", join(folder, "offsets.csv"))} --yes`);
  await run("billing");
  assert.deepEqual([keys, shop.warned(/./)], [["a", "b", "c"], []]);
});

test("the recipes for batches and transactions leave out only the bad record", async () => {
  await using shop = await openShop("abc");
  const inserted: number[][] = [];
  await runRecipe(shop, "worker-batches", {
    insertAll: (all: Order[]) => inserted.push(all.map(idUnlessSecond)),
  });
  await runRecipe(shop, "worker-transactions", {
    invoice: (order: Order) => `${idUnlessSecond(order)}`,
  });
  assert.deepEqual(inserted.flat(), [0, 2]);
  assert.deepEqual(await shop.invoiced(), [0, 2]);
});

test("the recipe for transactional batches keeps the order, and leaves out only the bad record", async () => {
  await using shop = await openShop("aaaaa");
  await runRecipe(shop, "worker-transactional-batches", {
    async invoice(order: Order) {
      await shop.scene.pause(10 - order.id);
      return `${idUnlessSecond(order)}`;
    },
  });
  assert.deepEqual(await shop.invoiced(), [0, 2, 3, 4]);
});

for (const protocol of ["consumer", "classic"] as const) {
  test(`a group with open letters rolls from one release to the next (${protocol} protocol)`, async () => {
    await using shop = await openShop("abc");
    const { kafka, scene } = shop;
    const deadLetter = "failed-orders";
    await kafka.admin.createTopic({ name: deadLetter, partitions: 1, config: dead.config });
    const options = { group, deadLetter, groupProtocol: protocol };
    const calls: string[] = [];
    const handler =
      (name: string) =>
      ({ key, isRerun }: { key: string | null; isRerun: boolean }): void => {
        calls.push(`${name} ${isRerun ? "reruns" : "refuses"} ${key}`);
        if (!isRerun) throw new Unprocessable(key === "a" ? "early" : "late");
      };
    const start = async (name: string): Promise<() => Promise<void>> => {
      const one = (await shop.connect(name)).worker(orders, options, handler(name));
      return () => one.stop();
    };
    const causes = async () => (await kafka.admin.deadLetters({ group })).causes;
    const untilBothAreMembers = () =>
      scene.until("the group has two members", async () => {
        const { state, members } = await kafka.admin.describeGroup(group);
        return (state === "Stable" && members.length === 2) || undefined;
      });

    const stopFirst = await start("first");
    await shop.until(() => calls.length >= 3);
    const worker = kafka.worker(orders, options, handler("worker"));
    await untilBothAreMembers();
    await stopFirst();
    await shop.fill("d");
    await shop.until(() => calls.length >= 4);
    const early = (await causes()).find(({ message }) => message === "early")!;
    await kafka.admin.rerunDeadLetters(group, { cause: early.id });
    await shop.until(() => calls.length >= 5);

    const stopLast = await start("last");
    await untilBothAreMembers();
    await worker.stop();
    await kafka.admin.rerunDeadLetters(group, { all: true });
    await shop.until(() => calls.length >= 8);
    await stopLast();
    assert.deepEqual(calls, [
      "first refuses a",
      "first refuses b",
      "first refuses c",
      "worker refuses d",
      "worker reruns a",
      "last reruns b",
      "last reruns c",
      "last reruns d",
    ]);
    assert.deepEqual(await causes(), []);
  });
}

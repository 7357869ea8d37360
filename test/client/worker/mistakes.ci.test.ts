/** Workers with mistakes that pass the type check. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { avro, RetryLater, topic, Unprocessable } from "../../../src/index.ts";
import { group, invoices, openShop, orders, refunds } from "./shop.fixture.ts";

const JOB = { group, until: "end" } as const;

for (const isAsync of [false, true]) {
  test(`a list of promises is awaited as a whole (async function: ${isAsync})`, async () => {
    await using shop = await openShop("ab");
    let ends = "";
    const each = async ({ key, offset }: { key: string | null; offset: number }): Promise<void> => {
      await shop.scene.pause(1 + offset * 5_000);
      ends += key;
      if (ends === "a") throw new RetryLater("down");
    };
    await shop.kafka.worker(orders, { ...JOB, batch: true }, (records) =>
      isAsync ? Promise.resolve(records.map(each)) : records.map(each),
    ).done;
    assert.equal(ends, "abab");
  });
}

for (const keys of ["p-", "-p"]) {
  test(`a list is awaited if only one of its items is a promise (${keys})`, async () => {
    await using shop = await openShop(keys);
    let ends = 0;
    const failOnce = async (): Promise<void> => {
      await shop.scene.pause(1_000);
      if (++ends === 1) throw new RetryLater("down");
    };
    await shop.kafka.worker(orders, { ...JOB, batch: true }, (records) =>
      records.map(({ key }) => (key === "p" ? failOnce() : undefined)),
    ).done;
    assert.equal(ends, 2);
  });
}

test("a generator is refused", async () => {
  await using shop = await openShop("");
  assert.throws(
    () =>
      shop.kafka.worker(orders, JOB, async function* () {
        yield await Promise.resolve();
      }),
    /generator/,
  );
});

for (const delayMs of [0, 30_000]) {
  test(`a send ${delayMs} ms after its call ends the worker, and names the record`, async () => {
    await using shop = await openShop("a");
    const worker = shop.kafka.worker(orders, { group, transactional: true }, (_, { send }) => {
      void shop.scene.pause(delayMs).then(() => void send(invoices, { value: 1 }));
    });
    await assert.rejects(worker.done, /after the call for orders-0@0/);
    assert.equal(shop.warned(/after the call for orders-0@0/).length, 1);
    assert.deepEqual(
      [await shop.invoiced(), (await shop.committed()) ?? 0],
      [[], delayMs === 0 ? 0 : 1],
    );
  });
}

for (const batch of [false, true]) {
  test(`workers with a pattern skip each other's letters, unless they read only letters (batch: ${batch})`, async () => {
    await using shop = await openShop("a");
    const calls: string[] = [];
    for (const [name, pattern] of [
      ["a", /^orders/],
      ["b", /^orders/],
      ["a", /^orders/],
      ["c", /a-dead$/],
    ] as const) {
      await shop.kafka.worker(pattern, { ...JOB, group: `orders-${name}`, batch }, () => {
        calls.push(name);
        throw new Unprocessable("no");
      }).done;
    }
    assert.deepEqual([calls.join(""), shop.warned(/of another group/).length], ["abc", 2]);
  });
}

test("a pattern without a match causes a warning", async () => {
  await using shop = await openShop("");
  for (const [name, topics] of [
    ["a", orders],
    ["b", orders],
    ["b", refunds],
    ["c", /^ord/],
    ["d", /^d/],
  ] as const)
    shop.kafka.worker(topics, { group: name }, () => undefined);
  await shop.scene.pause(15_000);
  assert.deepEqual(
    shop.warned(/./).map((warning) => warning["group"]),
    ["d"],
  );
  await shop.kafka.close();
});

test("subclasses of the two errors are reported by their meaning and their name", async () => {
  class Busy extends RetryLater {
    override readonly name = "Busy";
  }
  class InvalidCard extends Unprocessable {}
  await using shop = await openShop("ab");
  await using _ = shop.kafka.worker(orders, { group }, ({ key }) => {
    throw key === "a" ? new InvalidCard("no") : new Busy("later");
  });
  await shop.scene.pause(10_000);
  const { causes, failing } = await shop.kafka.admin.deadLetters({ group });
  assert.deepEqual([causes[0]?.name, failing[0]?.name], ["InvalidCard", "RetryLater"]);
});

test("a record that waits for the schema registry is reported, and uses up no attempt", async () => {
  await using shop = await openShop("", { schemaRegistry: true });
  const registry = shop.broker.schemaRegistry;
  const id = await registry.register("refunds-value", '"int"');
  await shop.kafka.producer().send(refunds.name, { value: Buffer.from([0, 0, 0, 0, id, 2]) });
  registry.failWith(401);
  const seen: unknown[] = [];
  const source = topic(refunds.name, { value: avro({ registry: registry.url }) });
  await using worker = shop.kafka.worker(source, { group }, ({ value, attempt }) =>
    seen.push(value, attempt),
  );
  await shop.scene.pause(10_000);
  assert.partialDeepStrictEqual((await shop.kafka.admin.deadLetters({ group })).failing, [
    { offset: 0, name: "RetryLater" },
  ]);
  await registry.start();
  await shop.until(() => seen.length > 0);
  assert.deepEqual([seen, worker.status().oldestFailure], [[1, 1], undefined]);
});

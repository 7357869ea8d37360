/** The log lines about a failed record let an operator find it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { RetryLater } from "../../../src/index.ts";
import { dead, group, openShop, orders } from "../worker/shop.fixture.ts";

test("each retry and each letter is logged with its record, attempt and error, and a rerun also with its origin", async () => {
  await using shop = await openShop("a");
  await shop.fill("bcX", 1);
  const [busy, declined] = [new RetryLater("busy", { afterMs: 1_500 }), new Error("declined")];
  const places = [
    { group, topic: orders.name, partition: 1, offset: 2 },
    { group, topic: dead.name, partition: 0, offset: 1, rerunOf: "orders-1@2" },
  ];
  await shop.kafka.admin.ensure(dead);
  for (const place of places) {
    const errors: unknown[] = [busy, "only a string", declined];
    await shop.kafka.worker(orders, { group, until: "end", retry: { attempts: 2 } }, ({ key }) => {
      if (key === "X") throw errors.shift();
    }).done;
    assert.partialDeepStrictEqual(shop.warned(/^a record /).slice(-3), [
      { ...place, attempt: 1, error: busy, delayMs: 1_500 },
      { ...place, attempt: 1, error: "only a string" },
      { ...place, attempt: 2, error: declined, deadLetter: dead.name },
    ]);
    await shop.kafka.admin.rerunDeadLetters(group, { all: true });
  }
});

test("of the warnings about a record that keeps failing, only the sixth names a way out", async () => {
  await using shop = await openShop("a");
  await shop.kafka.worker(orders, { group, until: "end", deadLetter: false }, ({ attempt }) => {
    if (attempt <= 7) throw new Error("declined");
  }).done;
  assert.deepEqual(
    shop.warned(/is retried/).map(({ remedy }) => remedy !== undefined),
    [false, false, false, false, false, true, false],
  );
});

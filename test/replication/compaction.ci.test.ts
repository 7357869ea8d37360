import assert from "node:assert/strict";
import { test } from "node:test";
import { assertOldValueReturns, unclean, valueOn, write } from "./compaction.fixture.ts";
import { Orders } from "./orders.fixture.ts";

/** Each fetch brings one batch, so that a copy can be interrupted at any offset. */
const batchwise = { set: [...unclean.set, "replica.fetch.max.bytes=1"] };

/** Broker 2 has the offsets 0 to 2, with the old value at 0. Broker 1 replaces it at 3, and broker 3 crashes while it copies the result. */
async function copyCompacted(
  orders: Orders,
  endOffset: number,
  crash: "kill" | "losePower" = "kill",
): Promise<void> {
  const { cluster } = orders;
  await orders.leave(3);
  for (const key of ["key", "second", "third"]) write(orders, key, "old");
  await cluster.until("they are committed", () => orders.leader!.highWatermark === 3);
  await orders.leave(2);
  write(orders, "key", "new");
  await cluster.pause(200);
  write(orders, "filler", "value");
  await cluster.until("it is compacted", () => orders.leader!.log.listing.cleanedTo === 4);
  const leader = orders.leader!;
  // A leader that fills its log serves no follower.
  leader.beginFill();
  await orders.start(3);
  leader.stopFill();
  const { log } = orders.replicaOn(3)!;
  await new Promise<void>((resolve) => {
    orders.replicaOn(3)!.onHighWatermark((offset) => offset === endOffset && resolve());
  });
  leader.beginFill();
  if (crash === "losePower") await log.flush();
  cluster[crash](orders.node(3));
  leader.stopFill();
  assert.equal(log.logEndOffset, endOffset);
}

for (const [ends, endOffset, crash] of [
  ["before", 2, "kill"],
  ["with", 3, "losePower"],
  ["after", 4, "kill"],
] as const) {
  test(`a copy of a compacted log that ends ${ends} the log of an unclean leader gets the older value`, () =>
    Orders.run(batchwise, async (orders) => {
      await copyCompacted(orders, endOffset, crash);
      await orders.leave(1);
      await orders.join(2);
      // New records at the lost offsets must not pass for the lost ones.
      if (ends === "before") for (const key of ["fourth", "fifth"]) write(orders, key, "value");
      await assertOldValueReturns(orders, 3);
    }));
}

test("an unfinished copy continues under a leader that has the newer value", (t) =>
  Orders.run(batchwise, async (orders) => {
    await copyCompacted(orders, 2);
    await orders.join(2);
    await orders.leave(1);
    await orders.cluster.until("broker 2 leads", () => orders.leader !== undefined);
    const fetched = t.mock.method(orders.leader!, "followerFetched");
    await orders.join(3);
    assert.equal(valueOn(orders, 3), "new");
    assert.equal(fetched.mock.calls[0]!.arguments[1], 2);
  }));

test("if an unfinished copy is elected, a replica sets the values aside that it lacks, and does so once", () =>
  Orders.run(batchwise, async (orders) => {
    await copyCompacted(orders, 3);
    await orders.leave(1);
    await orders.join(3);
    await orders.join(2);
    assert.equal(valueOn(orders, 2), undefined);
    await orders.leave(3);
    await orders.join(3);
    const lines = [...orders.cluster.warnings, ...orders.cluster.errors].join("\n");
    assert.match(lines, /orders-0 leads with an unfinished copy.*offsets 3 to 3 are lost/);
    assert.equal(lines.match(/may lack some of the offsets 0 to 2.*-stray/g)?.length, 1);
    for (const line of orders.cluster.errors.splice(0)) assert.match(line, /were committed/);
  }));

test("an unfinished copy that has led gets the older value from a later leader", () =>
  Orders.run(batchwise, async (orders) => {
    await copyCompacted(orders, 3);
    await orders.leave(1);
    await orders.join(3);
    await orders.leave(3);
    await orders.join(2);
    await assertOldValueReturns(orders, 3);
  }));

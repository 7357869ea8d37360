import assert from "node:assert/strict";
import { test } from "node:test";
import { alone, BUCKET, Shop } from "./shop.fixture.ts";

test("a restore to a time can be repeated and undone, and a replaced cluster takes no records", async () => {
  using shop = await Shop.open();
  await shop.tier("a");
  await shop.ok("backup now");
  const at = ["--at", new Date(shop.time.nowMs()).toISOString()];
  await shop.tier("b");
  await shop.ok("backup now");
  const [last = ""] = (await shop.ok("backup list -o id")).split("\n");
  await shop.stop(1);
  for (const [flags, records] of [
    [at, "a"],
    [["--point", last], "a b"],
  ] as const) {
    shop.loseDisks(2);
    assert.match((await shop.restore(2, alone(2), flags)).stderr, /To undo that/);
    await shop.startAlone(2);
    await shop.pause(20_000);
    assert.equal(await shop.records("two"), records);
    await shop.stop(2);
  }
  await shop.startAlone(1);
  await shop.fails("produce orders lost", /this cluster was replaced/);
  await shop.fails("cluster health", /backup claim/);
  const claim = `backup claim ${BUCKET} --dry-run`;
  assert.match((await shop.run(claim)).stderr, /are not carried over/);
  await shop.follow("restore-undo");
  await shop.tier("c");
  assert.equal(await shop.records(), "a b c");
  await shop.startAlone(2);
  await shop.fails("produce orders lost -b two:9092", /this cluster was replaced/);
  await shop.startAlone(2, "rsm.config.read.only=true");
  await shop.ok("produce orders own -b two:9092");
});

test("a restore that fails or is declined leaves the bucket as it is", async () => {
  using shop = await Shop.open();
  await shop.ok("produce orders a");
  await shop.stop(1);
  const before = new Map(shop.bucket.objects);
  assert.match((await shop.restore(2, alone(2), [], "n")).stderr, /cancelled/);
  assert.match(
    (await shop.restore(2, [...alone(2), "log.retention.hours=1"])).stderr,
    /--set log.retention.ms=604800000/,
  );
  assert.deepEqual(shop.diskOf(2).files(), []);
  shop.bucket.plan({ operation: "get", key: ".pack" });
  assert.match((await shop.restore(2, alone(2), ["--yes"], "n")).stderr, /\.pack/);
  assert.deepEqual(shop.bucket.objects, before);
  const settings = [...alone(2), "log.retention.hours=1", "log.retention.ms=604800000"];
  assert.match(
    (await shop.restore(2, settings, [], "y")).stderr,
    /Downloaded ([1-9].*) of \1\.\n[^]*Restored/,
  );
});

test("a restore keeps the retention of the old node's file, and drops throttles", async () => {
  using shop = await Shop.open("log.retention.ms=-1");
  await shop.tier("old --timestamp 1000");
  await shop.ok("topic alter orders -c leader.replication.throttled.replicas=0:1");
  await shop.stop(1);
  assert.match((await shop.restore(1, alone(1))).stderr, /Rename it to \/data.old/);
  shop.diskOf(1).rename("/data", "/data.old");
  assert.match((await shop.restore(1, alone(1))).stderr, /Kept log.retention.ms=-1/);
  await shop.startAlone(1);
  await shop.pause(3000);
  assert.equal(await shop.records(), "old");
  const { broker } = shop.nodes.get(1)!;
  assert.deepEqual(
    broker.replicas.partitionOf("orders", 0)?.log.config.leaderThrottledReplicas,
    [],
  );
  await shop.follow("restore-own-retention");
  assert.equal(broker.config.get("log.retention.ms"), null);
});

/** Mistakes with buckets, clones and restores. Each test follows the remedy of its message. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { parentOf, writeFileAtomically } from "../../src/common/platform/disk.ts";
import { STATIC } from "./machines.fixture.ts";
import { alone, BUCKET, Shop } from "./shop.fixture.ts";

const MOVED = "s3://logs/moved";

for (const backups of ["rsm.config.backup.enable=true", "rsm.config.backup.enable=false"]) {
  test(`a clone with ${backups} changes nothing, until it is given the bucket`, async () => {
    using shop = await Shop.open(backups);
    await shop.tier("a");
    const [from, to] = [shop.diskOf(1), shop.diskOf(2)];
    for (const path of from.files()) {
      to.makeDirectory(parentOf(path));
      writeFileAtomically(to, path, from.readFile(path));
    }
    await shop.startAlone(2, backups, "rsm.config.backup.retention.ms=0");
    await shop.ok("topic delete orders --yes --allow-no-undo -b two:9092");
    await shop.healthSays(/another copy of this cluster's disks/, "two");
    await shop.fails(`backup claim ${BUCKET} --yes -b two:9092`, /still writing/);
    await shop.stop(1);
    const before = new Map(shop.bucket.objects);
    await shop.pause(10_000);
    assert.deepEqual(shop.bucket.objects, before);
    await shop.startAlone(1, backups);
    await shop.tier("b");
    assert.equal(await shop.records(), "a b");

    await shop.stop(1);
    await shop.ok(`backup claim ${BUCKET} --yes -b two:9092`);
    await shop.createOrders("two");
    await shop.tier("c", "two");
    await shop.startAlone(1, backups);
    await shop.healthSays(/another copy of this cluster's disks/);
  });
}

test("a broker with a wrong bucket uploads nothing, and a moved bucket is claimed", async () => {
  using shop = await Shop.openCluster();
  await shop.tier("a");
  await shop.stop(3);
  shop.loseDisks(3);
  await shop.start(3, STATIC, `rsm.config.tier=${MOVED}`);
  await shop.healthSays(/moved is not the bucket of this cluster/);
  await shop.fails(`backup claim ${MOVED} --yes`, /MLD1035/);
  assert.deepEqual(shop.bucket.keys(MOVED), []);

  await shop.stop(1, 2, 3);
  const { objects } = shop.bucket;
  for (const [url, object] of new Map(objects)) objects.set(url.replace(BUCKET, MOVED), object);
  await shop.startAll([1, 2, 3], STATIC, `rsm.config.tier=${MOVED}`);
  await shop.healthSays(/cannot be used on brokers 1, 2/);
  const planned = await shop.run(`backup claim ${MOVED} --dry-run`);
  assert.deepEqual([planned.code, planned.stderr.includes("not carried over")], [0, false]);
  await shop.follow("claim-moved");
  await shop.tier("b");
  await shop.ok("backup now");
  assert.equal(await shop.records(), "a b");
});

test("a cluster whose bucket is lost goes on with a new one", async () => {
  using shop = await Shop.open();
  await shop.ok("backup now");
  await shop.stop(1);
  await shop.startAlone(1, `rsm.config.tier=${MOVED}`);
  await shop.ok(`backup claim ${MOVED} --yes --new`);
  await shop.tier("a");
  assert.equal(await shop.records(), "a");
});

test("a late machine joins, and so does a new disk with the former CLUSTER_ID", async () => {
  using shop = await Shop.openCluster();
  await shop.ok("topic create solo --assign 3 -c min.insync.replicas=1");
  await shop.ok("produce solo only");
  await shop.tier("a");
  await shop.ok("backup now");
  shop.loseDisks(1, 2, 3);
  for (const id of [1, 2]) assert.equal((await shop.restore(id, [STATIC])).code, 0);
  await shop.startAll([1, 2], STATIC);
  await shop.tier("b");
  await shop.stop(1, 2);
  assert.match((await shop.restore(3, [STATIC])).stderr, /start its other nodes/);
  await shop.startAll([1, 2], STATIC);
  assert.match((await shop.restore(3, [STATIC])).stderr, /this node joins them/);
  await shop.start(3, STATIC);
  await shop.ok("cluster health --wait 2m");
  assert.equal(await shop.ok("consume solo -e -o raw"), "only\n");

  shop.loseDisks(2);
  assert.match((await shop.restore(2, [STATIC])).stderr, /start it with an empty data/);
  assert.notEqual((await shop.start(2, STATIC)).clusterId, shop.clusterId);
  await shop.ok("cluster health --wait 2m");
  assert.equal(await shop.records(), "a b");
});

test("a cluster gets the bucket of a better protected one only after it is secured", async () => {
  const secured = [
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS",
  ];
  using shop = await Shop.open();
  await shop.ok("backup now");
  await shop.stop(1);
  await shop.restore(2, alone(2));
  await shop.startAlone(2, ...secured);
  await shop.ok("backup now -b two:9092");
  await shop.stop(2);
  await shop.startAlone(1);
  await shop.fails(`backup claim ${BUCKET} --yes`, /lack the authorizer/);
  await shop.ok(`backup claim ${BUCKET} --reset-protection --dry-run`);
  await shop.stop(1);
  await shop.startAlone(1, ...secured);
  await shop.ok(`backup claim ${BUCKET} --yes`);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { followRecipe } from "../../docs/recipes.fixture.ts";
import { untilHealth } from "../../tiering/health.fixture.ts";
import type { TieredCluster } from "../../tiering/tiered-cluster.fixture.ts";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { destroy, restoreNode } from "../restore/lost-cluster.fixture.ts";
import { withOperator } from "./operator.fixture.ts";

async function loseFolder(tiered: TieredCluster): Promise<void> {
  await tiered.stop();
  removeFolder(tiered);
}

/** A node that still knew of the folder's records would repair the log instead of refilling it. */
function removeFolder(tiered: TieredCluster): void {
  const host = tiered.cluster.world.host("node-1");
  const { disk } = host.start().platform;
  disk.removeTree("/data/orders-0");
  for (const name of disk.list("/data"))
    if (/^moldau-inventory$|-checkpoint$/.test(name)) disk.remove(`/data/${name}`);
  host.kill();
}

test("partitions whose replicas have all lost their disks continue behind the bucket, and say so", () =>
  withOperator({ brokers: 2 }, async (operator, tiered, backup) => {
    await tiered.createTopic("users", { "cleanup.policy": "compact" });
    await tiered.createTopic("empty");
    await backup.write("ada", { topic: "users" });
    await operator.ok("consume users -g mail -e");
    await backup.write("bob", { topic: "users" });
    await tiered.writeSegments(2);
    await tiered.offloaded();
    await backup.next();
    const heal = tiered.bucket.plan({ operation: "put", key: ".point", times: Infinity });
    await tiered.writeSegments(2);
    await tiered.offloaded();
    const records = await operator.records();
    await backup.write("lost", { topic: "users" });
    for (const id of tiered.brokerIds) tiered.cluster.kill(tiered.node(id));
    heal();
    await Promise.all(tiered.brokerIds.map((id) => tiered.start(id, ["log.dirs=/new-disk"])));

    assert.deepEqual(await operator.records(), records);
    assert.equal(await operator.ok("consume users -g mail -e -o raw"), "bob\n");
    await untilHealth(
      tiered,
      "backup",
      /^warning: .*lost their disks(?!.*empty-0).*orders-0 continues at offset 40.*after recovery point 1\.\d+\. /,
    );
    await tiered.until("the follower is in sync", () => tiered.leader().state.isr.length === 2);
    await tiered.writeSegments(1);
    await tiered.offloaded();
    assert.equal((await operator.records()).length, 50);
  }));

test("a refill continues after a crash, and its alert outlasts a restart", () =>
  withOperator({ configs: UNTIERED }, async (operator, tiered, backup) => {
    for (const value of ["a".repeat(9000), "b"]) {
      await backup.write(value);
      await backup.next();
    }
    const records = await operator.records();
    await loseFolder(tiered);
    const { copies } = await backup.partition(await backup.newest());
    const heal = tiered.bucket.plan({ operation: "get", key: copies[1]!.pack, times: Infinity });
    await tiered.start();
    await untilHealth(tiered, "backup", /orders-0 is unavailable until it is filled/);
    await tiered.logged("warnings", /restoring from the bucket fails for orders-0/);
    // Each attempt truncates the last downloaded copy, and downloads it again.
    await tiered.until("the first record is back", () => tiered.leader().log.logEndOffset === 1);
    assert.match((await backup.next()).stale[0]?.reason ?? "", /being filled/);
    tiered.cluster.losePower(tiered.node());
    heal();
    await tiered.start();
    assert.deepEqual(await operator.records(), records);
    await backup.next(2);
    await tiered.stop();
    await tiered.start();
    await untilHealth(tiered, "backup", /\| The loss was found after recovery point/);
  }));

test("a refill keeps the records before a lost pack, and uses no offset twice", () =>
  withOperator({ configs: UNTIERED }, async (operator, tiered, backup) => {
    await tiered.writeSegments(3);
    await backup.next();
    const records = await operator.records();
    await tiered.writeSegments(1);
    await loseFolder(tiered);
    const { copies } = await backup.partition(await backup.newest());
    operator.damage(copies.at(-1)!.pack, () => undefined);
    await tiered.start();
    assert.deepEqual(await operator.records(), records);
    assert.equal(tiered.leader().highWatermark, 40);
  }));

test("without a bucket an empty leader does not wait if it has only crashed", () =>
  withOperator({ configs: UNTIERED }, async (_, tiered, backup) => {
    await backup.next();
    tiered.bucket.plan({ times: Infinity });
    tiered.cluster.kill(tiered.node());
    await tiered.start();
    await tiered.until("the broker leads", () => tiered.leader());
    assert.equal(tiered.leader().isFilling, false);
  }));

for (const [kind, configs] of [
  ["a tiered", {}],
  ["an untiered", UNTIERED],
] as const) {
  test(`${kind} partition with a lost disk waits for the bucket until the operator decides`, () =>
    withOperator({ configs }, async (operator, tiered, backup) => {
      await backup.write("saved");
      await operator.ok("consume orders -g mail -e");
      const { sequence } = await backup.next();
      await loseFolder(tiered);
      const heal = tiered.bucket.plan({ times: Infinity });
      await tiered.start();
      await tiered.logged("warnings", /orders-0.*unavailable until it can read its backup/);
      await tiered.cluster.pause(90_000);
      assert.equal(tiered.leader().isFilling, true);
      await followRecipe("start-without-bucket", 0, (command) =>
        operator.ok(command.replace("moldau ", "")),
      );
      await tiered.logged("warnings", /orders-0 starts empty, because its backup cannot be read/);
      await operator.ok("topic alter orders --unset unclean.leader.election.enable");
      await operator.ok("topic alter __consumer_offsets -c unclean.leader.election.enable=true");
      await backup.write("new");
      assert.deepEqual(await operator.values(), ["new"]);
      heal();
      await untilHealth(tiered, "backup", /The loss was found after recovery point/);
      await operator.ok(`topic restore orders --point 1.${sequence} --as orders-lost --yes`);
      assert.equal(await operator.ok("consume orders-lost -e -o raw"), "saved\n");
    }));
}

test("records that a leader has lost from its log are copied back as the manual says", () =>
  withOperator({ configs: UNTIERED }, async (operator, tiered, backup) => {
    for (const value of ["kept", "lost"]) await backup.write(value);
    const { sequence } = await backup.next();
    tiered.leader().log.truncateTo(1);
    await untilHealth(tiered, "backup", new RegExp(`after recovery point 1.${sequence}\\.`));
    await backup.write("new");
    await followRecipe("copy-lost-records", 0, (command) =>
      operator.ok(
        command.replace("moldau ", "").replace("1.42", `1.${sequence}`).replace("5000", "1"),
      ),
    );
    assert.deepEqual(await operator.values(), ["kept", "new", "lost"]);
  }));

test("a log that is lost right after a restore gets the records of that point, and no later ones", () =>
  withOperator({}, async (operator, tiered, backup) => {
    await backup.write("wanted");
    const { sequence } = await backup.next();
    await tiered.writeSegments(1);
    await tiered.offloaded();
    await backup.next();
    destroy(tiered);
    await restoreNode(tiered, 1, { point: `1.${sequence}` });
    removeFolder(tiered);
    await tiered.start();
    assert.deepEqual(await operator.values(), ["wanted"]);
  }));

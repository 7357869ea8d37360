import assert from "node:assert/strict";
import { test } from "node:test";
import { DamagedOrders, diskOf, flip } from "./damage.fixture.ts";

const set = ["min.insync.replicas=2"];

for (const releaseVersion of [undefined, "3.9", "3.6"]) {
  const release = `the features of ${releaseVersion ?? "the newest release"}`;

  test(`a repair survives a power loss at any moment, with ${release}`, async () => {
    for (let seed = 0; seed < 24; seed++) {
      await DamagedOrders.run({ seed, set, releaseVersion }, async (scene) => {
        const id = 1 + (seed % 2);
        await scene.damage(id, seed % 3);
        await scene.cluster.pause(seed * seed);
        scene.orders.losePower(id);
        await scene.start(id);
        await scene.isRepaired();
      });
    }
  });

  test(`a replica that is damaged again and again is repaired with pauses, with ${release}`, () =>
    DamagedOrders.run({ set, releaseVersion }, async (scene) => {
      for (let round = 0; round < 10; round++) {
        await scene.damage(3, 0);
        if (round > 4) await scene.reports(3, /^waiting: .*Check the disk/);
        await scene.isRepaired();
      }
    }));

  test(`the third replica takes over if the new leader turns out damaged, with ${release}`, () =>
    DamagedOrders.run({ set, releaseVersion }, async (scene) => {
      flip(scene.cluster, 2, scene.logOn(2).segments[1]!);
      await scene.damage(1, 0);
      await scene.isRepaired();
      assert.equal(scene.orders.leader!.state.leader, 3);
    }));

  test(`a half-repaired replica that is the last one left reuses no offset, with ${release}`, () =>
    DamagedOrders.run({ releaseVersion }, async (scene) => {
      const { orders, cluster } = scene;
      await orders.reassign([1, 2]);
      await cluster.until("two replicas are left", () => orders.isr.length === 2);
      flip(cluster, 2, scene.logOn(2).segments[2]!);
      await scene.damage(1, 1);
      await scene.reports(2, /^unrepairable/);
      await scene.reports(1, /^waiting: Its leader, broker 2, cannot supply/);
      const [kept] = scene.strayFolders(1);
      await scene.stop(2);
      diskOf(cluster, 2).removeTree("/data");
      await scene.start(2);
      await scene.reports(1, /^unrepairable/);
      assert.equal(orders.append(), undefined);
      await scene.acceptLoss(1);
      assert.equal(orders.append()?.firstOffset, 30);
      assert.ok(scene.strayFolders(1).includes(kept!));
    }));
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { ElectionType } from "../../src/protocol/constants.ts";
import {
  electLeadersRequest,
  electLeadersResponse,
} from "../../src/protocol/messages/elect-leaders.ts";
import { DamagedOrders, diskOf } from "./damage.fixture.ts";
import { BROKERS } from "./orders.fixture.ts";

for (const [releaseVersion, features] of [
  [undefined, "with eligible leader replicas"],
  ["3.9", "without eligible leader replicas"],
] as const) {
  const options = { releaseVersion, set: ["min.insync.replicas=2"] };

  test(`the last leader empties no replica when its folder is gone, ${features}`, () =>
    DamagedOrders.run(options, async (scene) => {
      await scene.stop(3, 2, 1);
      diskOf(scene.cluster, 1).removeTree("/data/orders-0");
      await scene.start(1);
      assert.equal(await scene.consume(1, 0), "NOT_LEADER_OR_FOLLOWER");
      await scene.start(2, 3);
      await scene.isRepaired();
    }));

  test(`a lagging follower with all committed records replaces a leader without its end, ${features}`, () =>
    DamagedOrders.run(options, async (scene) => {
      await scene.stop(2, 3);
      await scene.addRecords();
      await scene.logOn(1).flush({ complete: true });
      scene.deleteSegment(1, -1);
      scene.logOn(1).checks.checkFiles();
      await scene.start(2, 3);
      await scene.isRepaired(30);
    }));
}

test("replicas that are damaged in different segments repair each other", () =>
  DamagedOrders.run({}, async (scene) => {
    const paths = BROKERS.map((id) => scene.logOn(id).segments[3 - id]!.file.path);
    await scene.stop(3, 2, 1);
    for (const id of BROKERS) diskOf(scene.cluster, id).remove(paths[id - 1]!);
    await scene.start(...BROKERS);
    await scene.isRepaired();
  }));

for (const remedy of ["election", "acceptance"]) {
  test(`if followers have only a part of the lost records, the operator can choose the ${remedy}`, () =>
    DamagedOrders.run({}, async (scene) => {
      const { orders, cluster } = scene;
      await scene.stop(2, 3);
      await scene.addRecords();
      await scene.addSegment();
      scene.deleteSegment(1, 2);
      scene.logOn(1).checks.checkFiles();
      await scene.start(2, 3);
      await scene.reports(1, /^unrepairable: .*Broker 2 has only the records below offset 30/);
      await assert.rejects(scene.acceptLoss(1), { code: "LOSS_NOT_ACCEPTED" });
      assert.equal(scene.logOn(2).logEndOffset, 30);
      if (remedy === "acceptance") {
        await orders.reassign([1]);
        await scene.reports(1, /No other replica/);
        assert.deepEqual((await scene.acceptLoss(1)).lost, [{ fromOffset: 20, toOffset: 40 }]);
        assert.equal(orders.append()?.firstOffset, 50);
        return;
      }
      await scene.stop(1);
      const request = {
        electionType: ElectionType.UNCLEAN,
        topicPartitions: [{ topic: "orders", partitions: [0] }],
      };
      await cluster.sendToController(
        await cluster.elected(),
        electLeadersRequest,
        electLeadersResponse,
        request,
      );
      await cluster.until("a follower leads", () => orders.isr.length === 2);
      for (let i = 0; i < 3; i++) await scene.addRecords();
      await scene.start(1);
      await scene.isRepaired();
      assert.equal(
        scene.strayFolders(1).length,
        1,
        "the records that only broker 1 had must be kept",
      );
    }));
}

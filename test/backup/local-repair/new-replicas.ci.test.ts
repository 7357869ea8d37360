import assert from "node:assert/strict";
import { test } from "node:test";
import type { TieredCluster } from "../../tiering/tiered-cluster.fixture.ts";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { withOperator } from "../topic-restore/operator.fixture.ts";

const OPTIONS = { brokers: 3, configs: { ...UNTIERED, "min.insync.replicas": 1 } };

/** Truncates the first segment of a broker that has stopped, and requires that the next start reports and repairs that. */
async function truncateAndRepair(tiered: TieredCluster, id: number): Promise<void> {
  const { disk } = tiered.cluster.world.host(`node-${id}`);
  disk.open(`/data/orders-0/${"0".repeat(20)}.log`, "write").truncate(10);
  await tiered.start(id);
  assert.match(tiered.cluster.errors.splice(0).join(), /orders-0 is damaged/);
  await tiered.until("the log is repaired", () => !tiered.replica(id).log.damage.isDamaged);
}

for (const [operation, commands] of Object.entries({
  "a reassignment": [
    "topic alter orders --replicas 1",
    "topic move orders --to 2",
    "topic move orders --to 1",
  ],
  "the removal of a replica": ["topic alter orders --replicas 2", "topic move orders --to 1,2"],
  "a restore of the topic": ["topic delete orders", "topic restore orders"],
})) {
  test(`records that are cut off after ${operation} and a kill count as damage`, () =>
    withOperator(OPTIONS, async (operator, tiered, backup) => {
      await backup.write("old");
      await backup.next();
      for (const command of commands) await operator.ok(`${command} --yes`);
      await tiered.cluster.pause(500);
      tiered.cluster.kill(tiered.node(1));
      await truncateAndRepair(tiered, 1);
      assert.deepEqual(await operator.values(), ["old"]);
    }));
}

test("a broker that finds damage after a clean stop is not taken for a clone", () =>
  withOperator(OPTIONS, async (_operator, tiered, backup) => {
    await backup.write("old");
    await backup.next();
    await tiered.node(1).close();
    await truncateAndRepair(tiered, 1);
    await assert.doesNotReject(tiered.node(1).broker.tiering!.ownership!.claim.check());
  }));

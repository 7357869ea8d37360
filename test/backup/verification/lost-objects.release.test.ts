import assert from "node:assert/strict";
import { test } from "node:test";
import { untilHealth } from "../../tiering/health.fixture.ts";
import { BUCKET } from "../../tiering/tiered-cluster.fixture.ts";
import { withOperator } from "../topic-restore/operator.fixture.ts";
import { arrange, assertHealthy, lose, loseAndRepair } from "./lost-objects.fixture.ts";

for (const [brokers, state, objects, pattern] of [
  [3, "running", "all objects", /./],
  [3, "stopped", "all objects", /./],
  [1, "stopped", "all objects", /./],
  [1, "stopped", "all but the heartbeats", /^(?!moldau\/heartbeats)/],
  [1, "running", "all but the points and heartbeats", /^(?!moldau\/(heartbeats|points))/],
] as const) {
  test(`a ${state} cluster of ${brokers} that loses ${objects} spares its copy, and is repaired from it`, () =>
    loseAndRepair(brokers, state, pattern));
}

for (const state of ["running", "stopped"]) {
  test(`the advised commands accept the loss of the bucket of a ${state} cluster`, () =>
    withOperator({}, async (operator, tiered, backup) => {
      const held = await arrange(operator, tiered, backup);
      await backup.write("local");
      if (state === "stopped") await tiered.stop();
      lose(tiered);
      if (state === "stopped") {
        await tiered.start();
        await untilHealth(tiered, "bucket", /^failed: .*backup claim \S+ --new/);
        await operator.ok(`backup claim ${BUCKET} --new --yes`);
      }
      await untilHealth(tiered, "bucket", /^failed: .*record delete orders:0 --before 20/);
      if (state === "running") {
        await operator.fails("backup forget --damaged --yes", /backup release \S+ --name audit/);
        await operator.ok(`backup release ${held} --name audit --yes`);
      }
      await operator.fails("backup forget --damaged --yes", /record delete orders:0 --before 20/);
      await operator.ok("record delete orders:0 --before 20 --yes --allow-no-undo");
      await operator.ok("backup forget --damaged --yes");
      await assertHealthy(operator, tiered);
      assert.deepEqual(await operator.values(), ["local"]);
    }));
}

test("a broker that does not know the history starts no new one", () =>
  withOperator({ brokers: 2 }, async (_, tiered, backup) => {
    const { historyStartMs } = await backup.next(2);
    await tiered.stop();
    const { disk } = tiered.cluster.world.host("node-1");
    disk.flipBits(
      disk.files().find((path) => path.endsWith("/backup-history"))!,
      20,
      1,
    );
    await backup.next();
    lose(tiered, /points/);
    await tiered.start();
    assert.equal((await backup.next()).historyStartMs, historyStartMs);
  }));

for (const hasBackups of [true, false]) {
  const set = [`rsm.config.backup.enable=${hasBackups}`];
  test(`${hasBackups ? "with" : "without"} backups, a follower keeps and uploads a segment that the leader and the bucket lack`, () =>
    withOperator({ brokers: 2, set }, async (operator, tiered) => {
      await tiered.writeSegments(1);
      const heal = tiered.bucket.plan({
        host: "node-2",
        operation: "list",
        key: "orders",
        times: Infinity,
      });
      await tiered.offloaded();
      lose(tiered, /^orders/);
      heal();
      await tiered.until(
        "the follower deletes its copy",
        () => tiered.replica(2).log.localStartOffset > 0,
      );
      assert.deepEqual([tiered.objects().length, (await operator.values()).length], [3, 10]);
    }));
}

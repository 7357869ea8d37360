import assert from "node:assert/strict";
import { test } from "node:test";
import { untilHealth } from "../../tiering/health.fixture.ts";
import {
  checkRelisting,
  crash,
  damageEvents,
  EVENTS,
  withTieredNode,
} from "./lost-catalogue.fixture.ts";

const SEARCH = { operation: "get", key: "rsm-manifest", times: Infinity } as const;

test("tiered records are readable within seconds after the loss of their events is accepted", () =>
  checkRelisting(true, {}));

test("until the bucket is searched, health fails, and neither a point nor retention skips the gap", () =>
  withTieredNode(true, async (node) => {
    const { tiered, backup } = node;
    await backup.next();
    await damageEvents(node, { batch: 0 });
    assert.match(tiered.node().broker.repairs.describe()[0]!.detail, /only list tiered segments/);
    const heal = tiered.bucket.plan(SEARCH);
    await node.accept({}, EVENTS);
    await crash(node);
    await untilHealth(tiered, "bucket", /^failed: .*offsets 0 to 9 of orders-0/);
    await backup.write("later");
    await backup.next();
    const saved = await backup.partition(await backup.newest());
    assert.deepEqual([tiered.leader().log.logStartOffset, saved.logStartOffset], [0, 0]);
    await tiered.alter({ "retention.bytes": 1 });
    await tiered.cluster.pause(1000);
    assert.equal(tiered.leader().log.logStartOffset, 0);
    heal();
    await tiered.until("all segments expire", () => tiered.catalogue().deleting.size === 3);
    await untilHealth(tiered, "bucket", /^ok/);
  }));

for (const hasBackup of [false, true]) {
  test(`deleted records stay deleted if that event is lost, ${hasBackup ? "with" : "without"} backups`, () =>
    withTieredNode(hasBackup, async (node) => {
      const { tiered, operator, backup } = node;
      if (hasBackup) await backup.next();
      await operator.ok("record delete orders:0 --before 30 --yes");
      await tiered.until("the deletion ends", () => hasBackup || tiered.catalogue().isEmpty);
      await damageEvents(node, { batch: 6 });
      await node.accept({}, EVENTS);
      if (hasBackup) {
        await untilHealth(tiered, "bucket", /^warning: .*record delete orders:0 --before 30/);
        await operator.ok("record delete orders:0 --before 30 --yes");
      }
      await untilHealth(tiered, "bucket", /^ok: 0 B tiered/);
      assert.equal(tiered.leader().log.logStartOffset, 30);
    }));
}

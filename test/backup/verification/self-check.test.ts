import assert from "node:assert/strict";
import { test } from "node:test";
import { untilHealth } from "../../tiering/health.fixture.ts";
import { withBackup } from "../points/backed-up-cluster.fixture.ts";
import { corrupt, readEverything, untilVerified, VERIFIED } from "./verified-cluster.fixture.ts";

test("a broker keeps lost and damaged records across a restart, until it has uploaded them again", () =>
  withBackup(VERIFIED, async (tiered, backup) => {
    await tiered.writeSegments(2);
    await tiered.copied();
    await backup.write("not tiered");
    await backup.next(4);
    tiered.bucket.plan({ host: "node-1", operation: "put", key: ".log", times: Infinity });
    await backup.store.delete(backup.keys(".indexes")[0]!);
    await corrupt(backup, ".log");
    await corrupt(backup, ".pack");
    await untilVerified(tiered, { damagedObjects: 2, repairedObjects: 1 });
    await tiered.alter({ "local.retention.bytes": 0 });
    await tiered.stop();
    await tiered.start();
    assert.ok(tiered.node().broker.backup?.figures().verification?.damagedObjects);
    await untilHealth(
      tiered,
      "backup",
      /^failed: the backup is damaged.*2 objects: orders-.*indexes is missing.*suspended for orders-0 on broker 1\./,
    );
    assert.equal(tiered.leader().log.localStartOffset, 0);
    tiered.bucket.heal();
    await tiered.offloaded();
    await untilHealth(tiered, "backup", /^ok: .*, verified \d seconds? ago$/);
    await untilVerified(tiered, { damagedObjects: 0, repairedObjects: 2 });
    assert.deepEqual((await readEverything(tiered, backup)).damaged, []);
    assert.deepEqual(backup.keys("damaged/"), []);
  }));

test("a follower keeps the last copy, and uploads it once it leads", () =>
  withBackup({ ...VERIFIED, brokers: 2 }, async (tiered, backup) => {
    await tiered.writeSegments(1);
    await tiered.copied();
    await backup.next(2);
    const { file, sizeBytes } = tiered.leader().log.segments[0]!;
    tiered.cluster.world.host("node-1").disk.flipBits(file.path, sizeBytes - 2, 1);
    // The damaged leader hands the partition over by itself.
    const heal = tiered.bucket.plan({
      host: "node-2",
      operation: "put",
      key: ".log",
      times: Infinity,
    });
    for (const key of tiered.objects()) await backup.store.delete(key);
    await untilVerified(tiered, { retainedPartitions: ["orders-0"] }, 2);
    await tiered.alter({ "local.retention.bytes": 0 });
    await tiered.logged("warnings", /a damaged local copy cannot repair the backup/);
    await backup.next();
    assert.deepEqual([tiered.replica(2).log.localStartOffset, tiered.objects()], [0, []]);
    assert.match(tiered.cluster.errors.shift()!, /orders-0 is damaged/);
    heal();
    await tiered.offloaded();
    assert.deepEqual((await readEverything(tiered, backup)).damaged, []);
  }));

import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeObject } from "../../../src/server/backup/format/framing.ts";
import { pointKey } from "../../../src/server/backup/format/keys.ts";
import { pointSchema } from "../../../src/server/backup/format/schemas.ts";
import { ZERO_UUID } from "../../../src/common/core/uuid.ts";
import { untilHealth } from "../../tiering/health.fixture.ts";
import { BUCKET } from "../../tiering/tiered-cluster.fixture.ts";
import { withOperator } from "../topic-restore/operator.fixture.ts";
import {
  arrange,
  assertHealthy,
  COPY,
  heldPoints,
  lose,
  loseAndRepair,
  REPAIR,
} from "./lost-objects.fixture.ts";
import { untilVerified } from "./verified-cluster.fixture.ts";

test("a cluster whose bucket is emptied spares its copy, and is repaired from it", () =>
  loseAndRepair(1, "running", /./));

test("a lost hold is written again, and a released one is not", () =>
  withOperator({}, async (operator, tiered, backup) => {
    const held = await arrange(operator, tiered, backup);
    lose(tiered, /holds/);
    await backup.next();
    assert.deepEqual(await heldPoints(backup), [held]);
    await operator.ok(`backup release ${held} --name audit --yes`);
    await backup.next();
    assert.deepEqual(await heldPoints(backup), []);
  }));

test("the history that an old version has deleted is missed after the upgrade, and returns from a copy", () =>
  withOperator({}, async (operator, tiered, backup) => {
    const held = await arrange(operator, tiered, backup);
    await tiered.stop();
    await operator.ok(COPY);
    const { clusterId, timeMs, metadataKey, contentsKey } = await backup.newest();
    const old = { generation: 1, sequence: 99, clusterId, timeMs, metadataKey, contentsKey };
    lose(tiered, /points/);
    await backup.store.put(pointKey(old, ZERO_UUID), encodeObject(pointSchema, old));
    await operator.fails(COPY, /does not continue/);
    await tiered.start();
    await backup.next();
    await untilHealth(tiered, "backup", /^failed: the backup is damaged/);
    await operator.ok(REPAIR);
    await assertHealthy(operator, tiered);
    assert.deepEqual(await heldPoints(backup), [held]);
  }));

test("without backups, health names lost segments until their records are deleted", () =>
  withOperator({ set: ["rsm.config.backup.enable=false"] }, async (operator, tiered) => {
    await tiered.writeSegments(2);
    await tiered.offloaded();
    lose(tiered, /0{20}-.*indexes/);
    await tiered.logged("warnings", /has lost 1 tiered segment/);
    await untilHealth(tiered, "bucket", /^failed: .*record delete orders:0 --before 10/);
    await operator.ok("record delete orders:0 --before 10 --yes");
    await untilHealth(tiered, "bucket", /^ok/);
  }));

test("forget --damaged prints the deletion that it needs, and health does not repeat the forgotten damage", () =>
  withOperator({ brokers: 3 }, async (operator, tiered, backup) => {
    const forget = "backup forget --damaged --yes";
    await tiered.writeSegments(2);
    await tiered.offloaded();
    await backup.next();
    lose(tiered, /0{20}-.*log/);
    await operator.fails(forget, /moldau record delete orders:0 --before 10/);
    for (const id of tiered.brokerIds) await untilVerified(tiered, { damagedObjects: 1 }, id);
    await operator.ok("record delete orders:0 --before 10 --yes --allow-no-undo");
    await operator.ok(forget);
    assert.match((await operator.run("cluster health")).stdout, /being checked again/);
    await assertHealthy(operator, tiered);
  }));

test("a repair says that the copy has a lost point only from before an erasure", () =>
  withOperator({}, async (operator, tiered, backup) => {
    await backup.write("personal");
    await operator.ok("backup now");
    const key = backup.keys(".point").sort().at(-1)!;
    await operator.ok(COPY);
    await tiered.deleteTopic();
    await operator.ok("backup forget --topic orders --yes");
    await backup.store.delete(key);
    await operator.run(COPY.replace("--prune", "--skip-damaged"));
    await operator.fails(REPAIR, /only from before an erasure/);
  }));

test("health warns of a gap in the timeline, also after a restart, until it is repaired", () =>
  withOperator({}, async (operator, tiered, backup) => {
    for (const value of ["a", "b", "c"]) {
      await backup.write(value);
      await backup.next(2);
    }
    await operator.ok(COPY);
    await backup.store.delete(backup.keys(".times").sort()[0]!);
    await untilHealth(tiered, "backup", /lost 1 object in moldau.times/);
    await tiered.stop();
    await tiered.start();
    await untilHealth(tiered, "backup", /lost 1 object in moldau.times/);
    await operator.ok(REPAIR);
    await assertHealthy(operator, tiered);
  }));

test("after a repair from a copy that is older than an erasure, the broker asks to repeat the erasure", () =>
  withOperator({}, async (operator, tiered, backup) => {
    const hasRecord = (): boolean =>
      [...tiered.bucket.objects].some(
        ([url, { bytes }]) => url.startsWith(BUCKET) && Buffer.from(bytes).includes("personal"),
      );
    const forget = "backup forget --topic orders --yes";
    await backup.write("personal");
    await backup.next();
    await operator.ok(COPY);
    await tiered.deleteTopic();
    await operator.ok(forget);
    await tiered.stop();
    lose(tiered);
    await operator.ok(REPAIR);
    assert.ok(hasRecord());
    await tiered.start();
    await tiered.logged("warnings", /went back to a state before an erasure/);
    await operator.ok("backup forget --damaged --yes");
    await operator.ok(forget);
    assert.ok(!hasRecord());
  }));

for (const kind of ["metadata", "contents", "part", "pack"]) {
  test(`health does not wait for the next verification once a broker has missed a ${kind} object`, () =>
    withOperator({}, async (operator, tiered, backup) => {
      await backup.write("first");
      await backup.next(3);
      const keys = backup.keys("moldau/data/").filter((key) => key.endsWith(kind));
      for (const key of keys) {
        await backup.store.delete(key);
        tiered.bucket.plan({ operation: "put", key, times: Infinity });
      }
      await operator.run("backup now");
      await tiered.cluster.pause(1000);
      assert.match((await operator.run("cluster health")).stdout, /backup is damaged/);
    }));
}

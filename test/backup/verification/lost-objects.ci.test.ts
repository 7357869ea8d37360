import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeObject } from "../../../src/backup/format/framing.ts";
import { pointKey, pointName } from "../../../src/backup/format/keys.ts";
import { pointSchema } from "../../../src/backup/format/schemas.ts";
import { describePoints } from "../../../src/backup/history/described-points.ts";
import { ZERO_UUID } from "../../../src/core/uuid.ts";
import { untilHealth } from "../../tiering/health.fixture.ts";
import { BUCKET, type TieredCluster } from "../../tiering/tiered-cluster.fixture.ts";
import type { Backup } from "../points/backed-up-cluster.fixture.ts";
import { withOperator, type Operator } from "../topic-restore/operator.fixture.ts";

const VAULT = "s3://vault/copy";
const COPY = `backup copy ${BUCKET} ${VAULT} --prune --yes`;
const REPAIR = `backup copy ${VAULT} ${BUCKET} --repair`;
const KEPT = { "local.retention.bytes": -1 };

function lose(tiered: TieredCluster, pattern = /./): void {
  for (const key of tiered.bucket.keys(BUCKET))
    if (pattern.test(key)) tiered.bucket.objects.delete(`${BUCKET}/${key}`);
}

async function heldPoints({ store }: Backup): Promise<string[]> {
  return (await describePoints(store)).flatMap(({ name, holds }) => (holds.length > 0 ? name : []));
}

/** Moves 20 records of `orders` to the bucket, holds a point and makes a copy. Resolves with the held point. */
async function arrange(operator: Operator, tiered: TieredCluster, backup: Backup): Promise<string> {
  await tiered.writeSegments(2);
  await tiered.offloaded();
  const held = pointName(await backup.next());
  await operator.ok(`backup hold ${held} --name audit`);
  await backup.next();
  await operator.ok(COPY);
  await backup.next();
  return held;
}

async function assertHealthy(operator: Operator, tiered: TieredCluster): Promise<void> {
  await untilHealth(tiered, "backup", /^ok: .* verified \d/);
  await untilHealth(tiered, "bucket", /^ok/);
  await operator.ok(`backup verify ${BUCKET} --read-data 100%`);
}

for (const [brokers, state, objects, pattern] of [
  [3, "running", "all objects", /./],
  [1, "stopped", "all objects", /./],
  [1, "stopped", "all but the heartbeats", /^(?!moldau\/heartbeats)/],
  [1, "running", "all but the points and heartbeats", /^(?!moldau\/(heartbeats|points))/],
] as const) {
  test(`a ${state} cluster of ${brokers} that loses ${objects} spares its copy, and is repaired from it`, () =>
    withOperator({ brokers }, async (operator, tiered, backup) => {
      const held = await arrange(operator, tiered, backup);
      await tiered.createTopic("local", KEPT);
      await tiered.writeSegments(1, "local");
      await tiered.copied("local");
      await backup.next();
      const copied = tiered.bucket.keys(VAULT);
      if (state === "stopped") await tiered.stop();
      lose(tiered, pattern);
      if (state === "stopped") await tiered.start();
      await tiered.alter({ "local.retention.bytes": 0 }, "local");
      await untilHealth(tiered, "bucket", /^failed: .*backup copy COPY \S+ --repair/);
      assert.notEqual((await operator.run(COPY)).code, 0);
      assert.partialDeepStrictEqual(tiered.bucket.keys(VAULT), copied);
      await operator.ok(`backup verify ${VAULT}`);

      await operator.run(REPAIR);
      await tiered.offloaded("local");
      assert.equal((await operator.values()).length, 20);
      assert.equal((await operator.values("local")).length, 10);
      // The points after the copy are gone for good.
      await untilHealth(tiered, "backup", /^failed: .*backup forget --damaged/);
      await operator.ok("backup forget --damaged --yes");
      await assertHealthy(operator, tiered);
      assert.deepEqual(await heldPoints(backup), [held]);
      await operator.ok(COPY);
    }));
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
      await operator.fails("backup forget --damaged --yes", /delete the lost records/);
      await operator.ok("record delete orders:0 --before 20 --yes");
      await operator.ok("backup forget --damaged --yes");
      await assertHealthy(operator, tiered);
      assert.deepEqual(await operator.values(), ["local"]);
    }));
}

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

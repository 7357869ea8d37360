import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeObject } from "../../../src/backup/format/framing.ts";
import { pointKey } from "../../../src/backup/format/keys.ts";
import { pointSchema } from "../../../src/backup/format/schemas.ts";
import { ZERO_UUID } from "../../../src/core/uuid.ts";
import { untilHealth } from "../../tiering/health.fixture.ts";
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

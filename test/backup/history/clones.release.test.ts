import assert from "node:assert/strict";
import { test } from "node:test";
import { withLaterSegments } from "../../../src/server/backup/topic-restore/later-segments.ts";
import { parentOf, writeFileAtomically } from "../../../src/common/platform/disk.ts";
import { untilHealth } from "../../tiering/health.fixture.ts";
import { BUCKET } from "../../tiering/tiered-cluster.fixture.ts";
import { DamagedNode } from "../local-repair/damaged-node.fixture.ts";
import { assertOffsets } from "../restore/lost-cluster.fixture.ts";
import { pointBefore } from "./history.fixture.ts";

/** A clone's retention deletes the 20 records of its stopped original, which then takes the bucket back. */
async function displace({ tiered, disk, operator }: DamagedNode): Promise<void> {
  await tiered.writeSegments(2);
  await tiered.offloaded();
  await tiered.stop();
  const files = disk.files().map((path) => [path, disk.readFile(path)] as const);
  await tiered.start();
  await tiered.writeSegments(4);
  await tiered.cluster.pause(70_000);
  assert.ok(tiered.leader().log.logStartOffset >= 20);
  await tiered.stop();
  disk.removeTree("/data");
  for (const [path, bytes] of files) {
    disk.makeDirectory(parentOf(path));
    writeFileAtomically(disk, path, bytes);
  }
  await tiered.start();
  await untilHealth(
    tiered,
    "bucket",
    /^warning.*another copy of this cluster's disks.*backup claim/,
  );
  await operator.ok(`backup claim ${BUCKET} --yes`);
}

const configs = { "retention.bytes": 700 };

test("an original gets all its records back from a clone with the same names, and none of the clone's", () =>
  DamagedNode.run({ configs }, async (node) => {
    const { tiered, backup } = node;
    await backup.next(2);
    await displace(node);
    await backup.next(2);
    await pointBefore(backup, "restart");
    await assertOffsets(tiered, 0, 20);
    await node.operator.ok("cluster health --no-strict");

    node.stopPoints();
    await tiered.alter({ "retention.bytes": -1 });
    tiered.bucket.plan({ operation: "put", key: "orders-", times: Infinity });
    await tiered.writeSegments(1);
    await node.flip(0);
    await node.until("unrepairable");
  }));

test("a leader with an empty disk does not continue after the segments of a former clone", () =>
  DamagedNode.run({ configs }, async (node) => {
    const { tiered, backup } = node;
    await displace(node);
    const point = await backup.next();
    const saved = { ...(await backup.partition(point)), generation: point.generation };
    const { signal } = new AbortController();
    assert.equal(
      (await withLaterSegments(backup.store, saved, tiered.catalogue(), signal)).endOffset,
      20,
    );
  }));

test("without backups, an original reports the records that a clone has deleted", () =>
  DamagedNode.run({ configs, set: ["rsm.config.backup.enable=false"] }, async (node) => {
    await displace(node);
    await untilHealth(node.tiered, "bucket", /lost tiered segments.*offsets 0 to 19 of orders-0/);
  }));

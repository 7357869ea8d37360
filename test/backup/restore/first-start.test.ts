import assert from "node:assert/strict";
import { test } from "node:test";
import { UNTIERED, withBackup } from "../points/backed-up-cluster.fixture.ts";
import { assertOffsets, destroy, restoreNode } from "./lost-cluster.fixture.ts";

const OPTIONS = { configs: { ...UNTIERED, "segment.ms": 1 } };

for (const index of [0, 1, 2]) {
  test(`segment ${index} is repaired if it is lost between a restore and the first start`, () =>
    withBackup(OPTIONS, async (tiered, backup) => {
      for (const value of ["first", "second", "third"]) {
        await backup.write(value);
        await backup.next();
      }
      destroy(tiered);
      await restoreNode(tiered);
      const { disk } = tiered.cluster.world.host("node-1");
      disk.remove(disk.files().filter((path) => /orders-0.*\.log$/.test(path))[index]!);
      await tiered.start();
      assert.match(tiered.cluster.errors.splice(0).join(), /orders-0 is damaged/);
      await tiered.until("the log is repaired", () => !tiered.replica().log.damage.isDamaged);
      await assertOffsets(tiered, 0, 3);
    }));
}

test("a restored node that has lost its snapshot waits until the file is back", () =>
  withBackup(OPTIONS, async (tiered, backup) => {
    await tiered.writeSegments(1);
    await backup.next();
    destroy(tiered);
    await restoreNode(tiered);
    const { disk } = tiered.cluster.world.host("node-1");
    const snapshot = disk.files().find((path) => /metadata-0.*\.checkpoint$/.test(path))!;
    disk.rename(snapshot, "/away");
    await assert.rejects(tiered.start(), { code: "STORAGE_FILE_DAMAGED" });
    disk.rename("/away", snapshot);
    await tiered.start();
    await assertOffsets(tiered, 0, 10);
  }));

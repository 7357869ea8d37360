import assert from "node:assert/strict";
import { test } from "node:test";
import { readCopy } from "../../../src/server/backup/format/points.ts";
import { planRestore } from "../../../src/server/backup/restore/restore-plan.ts";
import { readSavedOffsets } from "../../../src/server/backup/topic-restore/saved-offsets.ts";
import { alterGroupOffsets } from "../../../src/libraries/client/calls/group-offsets.ts";
import { withOperator } from "../topic-restore/operator.fixture.ts";
import { CLEANER, COMPACTED, moment, restoreAt } from "./times.fixture.ts";

test("a large tiered segment is cut in pieces, and groups return to the same time", () =>
  withOperator(
    { set: ["rsm.config.backup.interval.ms=60000"] },
    async (operator, tiered, backup) => {
      await backup.write("first");
      await operator.ok("group reset billing -t orders --to 0 --yes");
      await operator.ok("backup now");
      for (let count = 0; count < 11; count++) await backup.write("x".repeat(900_000));
      await using kafka = await operator.connect();
      const commit = (offset: number): Promise<unknown> =>
        alterGroupOffsets(kafka.cluster, "billing", [{ topic: "orders", partition: 0, offset }]);
      await commit(5);
      const atMs = await moment(tiered);
      await commit(9);
      await backup.write("later");
      tiered.roll();
      await tiered.copied();
      await operator.ok("backup now");
      const { cut, image } = await planRestore(backup.store, { atMs });
      const topic = image.topic("orders")!;
      const offsets = await readSavedOffsets(
        { store: backup.store, clock: tiered.cluster.world.clock },
        cut!,
        () => true,
      );
      assert.equal(offsets.get("billing")?.[0]?.offset, 5);
      const { copies } = cut!.partitions(topic)[0]!;
      assert.deepEqual(
        copies.map(({ nextOffset }) => nextOffset),
        [1, 11, 12],
      );
      const undo = operator.damage(copies[2]!.pack, (bytes) =>
        bytes.fill(0, bytes.length - 500, bytes.length - 499),
      );
      await assert.rejects(readCopy(backup.store, copies[2]!), { code: "BACKUP_DAMAGED" });
      undo();
      assert.equal((await restoreAt(operator, atMs)).length, 12);
    },
  ));

test("the plan names the values that return although compaction had removed them", () =>
  withOperator({ configs: COMPACTED, set: CLEANER }, async (operator, tiered, backup) => {
    for (const value of ["old", "new"]) await backup.write(value);
    await backup.next(8);
    tiered.roll();
    await tiered.cluster.pause(500);
    assert.deepEqual(await operator.values(), ["new"]);
    const atMs = await moment(tiered);
    await backup.next();
    assert.deepEqual(await restoreAt(operator, atMs, /values that compaction removed/), [
      "old",
      "new",
    ]);
    assert.deepEqual(await restoreAt(operator, await moment(tiered)), ["new"]);
  }));

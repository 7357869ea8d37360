import assert from "node:assert/strict";
import { test } from "node:test";
import { offsetsFrom, Reader } from "../../tiering/reader.fixture.ts";
import { DamagedNode } from "./damaged-node.fixture.ts";
import { loseRecords, OPTIONS } from "./unrepairable.fixture.ts";

for (const isLost of [false, true])
  test(`uploads pass records that nothing can repair, but readers and health stop there until the loss is accepted${isLost ? ", also after a refill" : ""}`, () =>
    DamagedNode.run(OPTIONS, async (node) => {
      const { tiered, operator, disk } = node;
      const lostMs = await loseRecords(node);
      await node.tiered.offloaded();
      assert.equal(disk.files().filter((path) => path.includes("-stray/")).length, 1);
      await tiered.stop();
      if (isLost) tiered.loseLogs();
      await tiered.start();
      await tiered.until("the leader has its records", () => !tiered.leader().isFilling);
      await tiered.writeSegments(1);
      await tiered.offloaded();
      const reader = await Reader.of(tiered);
      assert.deepEqual(await reader.read(5, 38), offsetsFrom(5, 38));
      assert.deepEqual(await reader.fetch(0, { isolationLevel: 1 }), {
        error: "NONE",
        offsets: [0, 1, 2],
        aborted: ["7@0"],
      });
      for (const offset of [3, 4])
        assert.equal((await reader.fetch(offset)).error, "CORRUPT_MESSAGE");
      assert.equal(await reader.listOffset(lostMs), "CORRUPT_MESSAGE");
      const { code, stdout } = await operator.run("cluster health");
      const [command] =
        /topic accept-loss orders --partition 0/.exec(stdout) ?? assert.fail(stdout);
      assert.notEqual(code, 0);
      assert.deepEqual((await node.accept({ dryRun: true })).lost, [
        { fromOffset: 3, toOffset: 5 },
      ]);
      await operator.ok(`${command} --yes`);
      assert.deepEqual(await reader.read(0, 38), offsetsFrom(0, 38).toSpliced(3, 2));
      await operator.ok("cluster health --no-strict");
    }));

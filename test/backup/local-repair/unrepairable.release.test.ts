import assert from "node:assert/strict";
import { test } from "node:test";
import { offsetsFrom, Reader } from "../../tiering/reader.fixture.ts";
import { DamagedNode } from "./damaged-node.fixture.ts";
import { loseRecords, OPTIONS } from "./unrepairable.fixture.ts";

test("retention passes records that nothing can repair, and ends their damage", () =>
  DamagedNode.run(OPTIONS, async (node) => {
    await loseRecords(node);
    await node.tiered.offloaded();
    await node.tiered.alter({ "retention.ms": 60_000 });
    await node.until("repaired");
    assert.equal(node.tiered.leader().log.logStartOffset, 28);
  }));

test("no recovery point hides the records that uploads have passed, until their loss is accepted", () =>
  DamagedNode.run(
    { ...OPTIONS, set: [...OPTIONS.set, "rsm.config.backup.enable=true"] },
    async (node) => {
      await node.backup.next();
      await loseRecords(node);
      await node.tiered.offloaded();
      await node.operator.fails("backup now", /damaged/);
      await node.accept();
      await node.operator.ok("topic delete orders --yes --allow-no-undo");
      await node.operator.ok("topic restore orders --yes");
      assert.equal((await node.operator.values()).length, 24);
    },
  ));

for (let calls = 0; calls < 120; calls += 8) {
  test(`a loss of power ${calls} disk calls after the damaged file was kept hides no loss`, () =>
    DamagedNode.run(OPTIONS, async (node) => {
      const { tiered, disk } = node;
      await loseRecords(node);
      const { promise: crashed, resolve } = Promise.withResolvers<void>();
      const { damage } = tiered.leader().log;
      const setFilled = damage.setFilled.bind(damage);
      const running = tiered.node();
      damage.setFilled = (filled) => {
        disk.interruptAfter(calls, () => {
          tiered.cluster.world.host("node-1").losePower();
          resolve();
        });
        return setFilled(filled);
      };
      await crashed;
      tiered.cluster.kill(running);
      await tiered.start();
      for (const line of tiered.cluster.errors.splice(0))
        assert.match(line, /damaged|interrupted$|has ended$/);
      await tiered.cluster.pause(10 * 60_000);
      await tiered.offloaded();
      const reader = await Reader.of(tiered);
      assert.deepEqual(await reader.read(0, 3), [0, 1, 2]);
      assert.equal((await reader.fetch(3)).error, "CORRUPT_MESSAGE");
      assert.deepEqual(await reader.read(5, 28), offsetsFrom(5, 28));
    }));
}

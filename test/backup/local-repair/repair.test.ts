import assert from "node:assert/strict";
import { test } from "node:test";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { DamagedNode } from "./damaged-node.fixture.ts";

test("a single node waits for its bucket, repairs itself, and continues its backup", () =>
  DamagedNode.run({ configs: UNTIERED }, async (node) => {
    const { tiered, backup, operator } = node;
    await tiered.createTopic("other", UNTIERED);
    await tiered.writeSegments(3);
    const { batches } = await backup.assertEqualsLog();
    const records = await operator.records();
    const heal = tiered.bucket.plan({
      host: "node-1",
      operation: "get",
      key: ".pack",
      times: Infinity,
    });
    await node.flip(1);
    await tiered.writeSegments(1, "other");
    await backup.assertEqualsLog("other");
    assert.deepEqual((await backup.partition(await backup.newest())).batches, batches);
    await assert.rejects(node.accept(), { remedy: /--without-bucket/ });
    heal();
    await node.until("repaired");
    assert.deepEqual(await operator.records(), records);
    assert.equal(tiered.node().broker.localRepairs.repaired, 1);
    await backup.write("later");
    await backup.assertEqualsLog();
  }));

test("accepting a loss takes what the bucket has, and consumers reach the end", () =>
  DamagedNode.run({ configs: UNTIERED }, async (node) => {
    const { tiered, backup, operator } = node;
    await backup.write("saved");
    await backup.next();
    const resume = node.stopPoints();
    await backup.write("lost");
    await tiered.stop();
    node.disk.removeTree("/data/orders-0");
    resume();
    await tiered.start();
    await node.until("unrepairable");
    for (const dryRun of [true, false])
      assert.deepEqual((await node.accept({ dryRun })).lost, [{ fromOffset: 1, toOffset: 2 }]);
    assert.deepEqual(await operator.values(), ["saved"]);
    await backup.write("new");
    assert.equal((await backup.assertEqualsLog()).endOffset, 3);
  }));

import assert from "node:assert/strict";
import { test } from "node:test";
import { DamagedNode } from "./damaged-node.fixture.ts";

test("a transaction whose state is lost is found and aborted with the commands of the manual", () =>
  DamagedNode.run({}, async (node) => {
    const { tiered, operator, backup } = node;
    await using kafka = await operator.connect();
    const gone = new Error("the producer gives up");
    const work = kafka.transaction("shop", async (transaction) => {
      await transaction.send("orders", { value: "open" });
      await backup.write("later");
      await tiered.stop();
      node.disk.removeTree("/data/__transaction_state-0");
      await tiered.start();
      await node.until("unrepairable");
      await node.accept({}, "__transaction_state");
      await tiered.cluster.pause(2000);
      assert.equal(tiered.leader().lastStableOffset, 0);
      assert.match(await operator.ok("txn hanging --older-than 1s -o table"), /orders:0@0/);
      await operator.ok("txn abort orders:0@0 --yes");
      assert.deepEqual(await operator.values(), ["later"]);
      throw gone;
    });
    await assert.rejects(work, gone);
    await kafka.transaction("shop", (transaction) => transaction.send("orders", { value: "new" }));
    await tiered.until("the commit is visible", async () =>
      assert.deepEqual(await operator.values(), ["later", "new"]),
    );
  }));

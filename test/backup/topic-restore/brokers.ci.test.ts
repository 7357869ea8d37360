import assert from "node:assert/strict";
import { test } from "node:test";
import { withOperator } from "./operator.fixture.ts";

test("a topic opens when all its replicas have the records, whichever broker coordinates its groups", () =>
  withOperator(
    { brokers: 3, set: ["offsets.topic.num.partitions=3"] },
    async (operator, tiered, backup) => {
      const groups = ["a", "b", "c"];
      await operator.ok("produce orders", { input: "idempotent" });
      await tiered.writeSegments(2);
      await tiered.offloaded();
      for (const group of groups) await operator.ok(`consume orders -g ${group} -e`);
      await backup.write("unread");
      const records = await operator.records();
      await backup.next();
      await tiered.deleteTopic();
      // The followers need the state at the end of the tiered records. The leader makes the first three reads.
      const heal = tiered.bucket.plan({
        operation: "get",
        key: ".indexes",
        skip: 3,
        times: Infinity,
      });
      const restoring = operator.ok("topic restore orders --groups --yes");
      await tiered.logged("warnings", /cannot skip the tiered records of orders-0.*indexes/);
      await tiered.cluster.pause(1000);
      assert.ok(operator.isRestoring(), "the topic must wait for its followers");
      // The controller has to compare the logs of the closed topic.
      const { leader } = tiered.leader().state;
      tiered.cluster.kill(tiered.node(leader));
      await tiered.start(leader);
      heal();
      await restoring;
      assert.deepEqual(
        tiered.brokerIds.map((id) => tiered.replica(id).log.logEndOffset),
        [22, 22, 22],
      );
      assert.deepEqual(
        tiered.brokerIds.map((id) => tiered.replica(id).log.producerState.size),
        [1, 1, 1],
      );
      assert.deepEqual(await operator.records(), records);
      for (const group of groups)
        assert.equal(await operator.ok(`consume orders -g ${group} -e -o raw`), "unread\n");

      await backup.next();
      await tiered.stop(3);
      await operator.ok("topic restore orders --as copy --yes");
      assert.deepEqual(await operator.records("copy"), records);
      await tiered.start(3, ["rsm.config.backup.enable=false"]);
      await operator.fails(
        "topic restore orders --as other --yes",
        /MLD1032 .*node-3.* cannot restore topics/,
      );
    },
  ));

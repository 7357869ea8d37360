import assert from "node:assert/strict";
import { test } from "node:test";
import { acceptLoss } from "../../src/client/admin/damage.ts";
import { Nodes } from "../../src/console/nodes/nodes.ts";
import { StallScene } from "./stall-scene.fixture.ts";

const ORDERS = { topic: "orders", partition: 0 };
const COMPACT = "log.cleanup.policy=compact";

test("compaction that meets a flipped bit shows in health, metrics and console, until the loss is accepted", () =>
  StallScene.run({}, async (scene) => {
    const { cluster, kafka } = scene;
    await scene.writeSegments(4);
    await scene.passMinutes(2);
    cluster.kill(1);
    cluster.host(1).disk.flipBits("/data/orders-0/00000000000000000000.log", 500, 1);
    await cluster.start(1);
    await scene.alter({ "cleanup.policy": "compact" });
    await scene.passMinutes(1);
    await scene.assertWarnings(
      /^Compaction is stalled on node 1 \(damage\).*orders-0.*accept-loss/,
    );
    assert.equal(await scene.metric("moldau_work_stalled", 'work="compaction",cause="damage"'), 1);
    assert.equal(await scene.metric("kafka_log_logcleanermanager_uncleanable_partitions_count"), 1);
    assert.equal(await scene.metric("kafka_log_logcleanermanager_uncleanable_bytes"), 3 * 600_073);
    const { nodes } = await new Nodes(kafka).info();
    assert.deepEqual(nodes[0]?.work?.at(-1), { name: "compaction", causes: ["damage"] });
    const confirmed = [{ fromOffset: 0, toOffset: 1 }];
    await acceptLoss(kafka.cluster, 1, {
      ...ORDERS,
      isDryRun: false,
      withoutBucket: false,
      confirmed,
    });
    await scene.assertResumes("compaction");
  }));

test("an open transaction stalls compaction and consumers after five minutes", () =>
  StallScene.run({ set: [COMPACT] }, async (scene) => {
    await using producer = scene.kafka.transactionalProducer("slow", {
      transactionTimeoutMs: 900_000,
    });
    await producer.transaction(async (transaction) => {
      await transaction.send("orders", { key: "a", value: "1" });
      await scene.writeSegments(3);
      await scene.passMinutes(5);
      await scene.assertWarnings();
      await scene.passMinutes(1);
      await scene.assertWarnings(
        /^Compaction.*orders-0, because a transaction is open from offset 0.*txn abort/,
        /^Clients are blocked.*read_committed consumers of orders-0/,
      );
    });
    await scene.assertResumes("compaction");
  }));

test("transactions that follow each other are no stall", () =>
  StallScene.run({}, async (scene) => {
    for (let round = 0; round < 10; round++) {
      await scene.kafka.transaction("steady", async (transaction) => {
        await transaction.send("orders", { value: "1" });
        await scene.passMinutes(0.7);
        await scene.assertWarnings();
      });
    }
  }));

test("metadata snapshots that fail are reported until one succeeds", () =>
  StallScene.run({ set: ["metadata.log.max.snapshot.interval.ms=1000"] }, async (scene) => {
    const { faults } = scene.cluster.host(1).disk;
    await scene.passMinutes(1);
    faults.plan({ operation: "open", path: ".checkpoint.part", times: Infinity });
    await scene.alter({ "retention.ms": 1 });
    await scene.passMinutes(6);
    await scene.assertWarnings(/^Metadata snapshots are stalled.*\(error\).*checkpoint/);
    faults.clear();
    await scene.alter({ "retention.ms": 2 });
    await scene.assertResumes("snapshots");
  }));

test("a throttled move is stalled only while it does not catch up", () =>
  StallScene.run({ set: ["log.dirs=/data/a,/data/b"] }, async (scene) => {
    const { admin } = scene.kafka;
    const throttle = (rate: number | null): Promise<unknown> =>
      admin.alterConfigs(
        { type: "broker", name: "1" },
        { "replica.alter.log.dirs.io.max.bytes.per.second": rate },
      );
    const { disk } = scene.cluster.host(1);
    const path = disk.status("/data/a/orders-0") === undefined ? "/data/a" : "/data/b";
    await scene.writeSegments(5);
    await throttle(4000);
    await admin.alterReplicaLogDirs([{ ...ORDERS, brokerId: 1, path }]);
    await scene.passMinutes(6);
    await scene.assertWarnings();
    await throttle(1);
    await scene.passMinutes(6);
    await scene.assertWarnings(/^Moves.*\(throttle\).*orders-0 to \/data/);
    disk.faults.plan({ operation: "write", path: "-future", kind: "full" });
    await throttle(null);
    await scene.passMinutes(1);
    await scene.assertWarnings(/^Moves.*\(failed-move\)/);
    await admin.alterReplicaLogDirs([{ ...ORDERS, brokerId: 1, path }]);
    await scene.assertResumes("moves");
  }));

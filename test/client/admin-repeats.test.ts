import assert from "node:assert/strict";
import { test } from "node:test";
import { valuesOf, type Outcome } from "../../src/libraries/client/calls/outcome.ts";
import { KitScene } from "./kit-scene.fixture.ts";

const first = { topic: "orders", partition: 0 };
const second = { topic: "orders", partition: 1 };

async function codes(outcomes: Promise<readonly Outcome<unknown>[]>): Promise<string> {
  return (await outcomes).map(({ error }) => error?.code ?? "ok").join(" ");
}

test("items of one call with the same subject get their own results", async (t) => {
  await using scene = await KitScene.open();
  const kafka = await scene.connect();
  const { admin } = kafka;
  await scene.queue(kafka, "orders", { jobs: 10, partitions: 2 });

  await t.test("offsets of a consumer group", async () => {
    const offsets = [first, second, first].map((at, offset) => ({ ...at, offset }));
    assert.equal(await codes(admin.alterGroupOffsets("billing", offsets)), "ok ok ok");
    const queries = [first, second].map((at) => ({ group: "billing", partitions: [at] }));
    const found = valuesOf(await admin.groupOffsetsOf(queries)).flat();
    assert.deepEqual(
      found.map(({ offset }) => offset),
      [2, 1],
    );
  });

  await t.test("offsets of a share group", async () => {
    const offsets = [first, second, first].map((at, startOffset) => ({ ...at, startOffset }));
    assert.equal(await codes(admin.alterShareGroupOffsets("workers", offsets)), "ok ok ok");
    const queries = [first, second].map((at) => ({ group: "workers", partitions: [at] }));
    const found = valuesOf(await admin.shareGroupOffsetsOf(queries)).flat();
    assert.deepEqual(
      found.map(({ startOffset }) => startOffset),
      [2, 1],
    );
  });

  await t.test("queries", async () => {
    const ranges = await admin.topicOffsets("orders");
    assert.deepEqual(valuesOf(await admin.topicOffsetsOf(["orders", "orders"])), [ranges, ranges]);
    assert.equal(await codes(admin.describeProducers([first, { ...first }])), "ok ok");
    const groups = admin.describeGroups(["billing", { group: "billing", type: "Share" }]);
    assert.equal(await codes(groups), "ok GROUP_ID_NOT_FOUND");
  });

  await t.test("changes", async () => {
    const deleted = await admin.deleteRecords([1, 2].map((before) => ({ ...first, before })));
    assert.deepEqual(valuesOf(deleted), [{ lowWatermark: 1 }, { lowWatermark: 2 }]);
    assert.equal(await codes(admin.deleteGroupOffsets("billing", [first, { ...first }])), "ok ok");
    assert.equal(await codes(admin.electLeaders("preferred", [first, { ...first }])), "ok ok");
    const reassignments = [9, 1].map((id) => ({ ...first, replicas: [id] }));
    assert.equal(
      await codes(admin.alterPartitionReassignments(reassignments)),
      "INVALID_REPLICA_ASSIGNMENT ok",
    );
    const moves = ["/a", "/b"].map((path) => ({ ...first, brokerId: 1, path }));
    assert.equal(
      await codes(admin.alterReplicaLogDirs(moves)),
      "LOG_DIR_NOT_FOUND LOG_DIR_NOT_FOUND",
    );
    const quotas = [1000, -1].map((rate) => ({
      entity: { user: "ada" },
      quotas: { producer_byte_rate: rate },
    }));
    assert.equal(await codes(admin.alterClientQuotas(quotas)), "ok INVALID_REQUEST");
  });

  await t.test("changes that brokers refuse together", async () => {
    const resource = { type: "topic", name: "orders" } as const;
    for (const call of [
      admin.createTopics([3, 4].map((partitions) => ({ name: "new", partitions }))),
      admin.createPartitionsOf([3, 4].map((count) => ({ topic: "orders", count }))),
      admin.alterConfigsOf([3, 4].map((ms) => ({ resource, changes: { "retention.ms": ms } }))),
    ]) {
      assert.equal(await codes(call), "INVALID_REQUEST INVALID_REQUEST");
    }
  });
});

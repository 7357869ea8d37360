/** Moves of replicas between the nodes of a cluster. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Problem } from "../../src/tools/console/shared/api.ts";
import type { TopicRow } from "../../src/tools/console/shared/topic-api.ts";
import { ConsoleCluster } from "./console.fixture.ts";

test("wrong moves are refused with the reason", async () => {
  await using cluster = await ConsoleCluster.start({ brokers: 3 });
  const console_ = await cluster.startConsole({ insight: undefined });
  const assignments = Array.from({ length: 6 }, () => [1, 2]);
  await cluster.kafka.admin.createTopic({ name: "orders", assignments });
  const refused = async (body: object): Promise<string> =>
    (await console_.ask<Problem>("POST", "/api/moves", { dryRun: true, ...body })).value.message;
  assert.match(await refused({ kind: "add", brokers: [9] }), /there is no broker 9/);
  assert.match(await refused({ kind: "add", brokers: [] }), /names no broker/);
  assert.match(await refused({ kind: "grow", brokers: [1] }), /"kind" takes one of/);
  assert.match(
    await refused({ kind: "remove", brokers: [2, 3] }),
    /orders-0 has 2 replicas, and only 1 broker would be left/,
  );
  assert.match(
    await refused({ kind: "move", brokers: [3], topics: ["orders"] }),
    /orders has 2 replicas, which do not fit on 1 broker/,
  );
});

test("a replica that a move is adding does not make its topic under-replicated", async () => {
  await using cluster = await ConsoleCluster.start({ brokers: 2 });
  const { admin } = cluster.kafka;
  const config = { "leader.replication.throttled.replicas": "*" };
  await admin.createTopic({ name: "orders", assignments: [[1]], config });
  await admin.alterConfigs(
    { type: "broker", name: "1" },
    { "leader.replication.throttled.rate": 1 },
  );
  const producer = cluster.kafka.producer({ compression: "none" });
  for (let batch = 0; batch < 3; batch++)
    await producer.send("orders", { value: Buffer.alloc(700_000) });
  await admin.alterPartitionReassignments([{ topic: "orders", partition: 0, replicas: [2] }]);
  const console_ = await cluster.startConsole({ insight: undefined });
  assert.equal((await console_.get<TopicRow>("/api/topics/orders")).underReplicated, 0);
  assert.match(await console_.text("/metrics"), /^\w+under_replicated\w* 0$/m);
  assert.equal((await admin.listPartitionReassignments()).length, 1);
});

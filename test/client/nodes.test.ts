import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterFacts } from "../../src/client/admin/health/cluster-facts.ts";
import { nodesOf } from "../../src/client/admin/placement/nodes.ts";
import { testBroker } from "../../src/testing/index.ts";

test("nodes are described without the directories of a broker that answers too late", async () => {
  await using cluster = await testBroker({ brokers: 3, clock: "virtual" });
  const kafka = await cluster.connect();
  await clusterFacts(kafka.cluster);
  // Its session has not timed out yet, so it counts as in service.
  cluster.faults.delay({ broker: 3, ms: 5000 });
  const { nodes } = nodesOf(await clusterFacts(kafka.cluster, { withReplicas: true }));
  assert.deepEqual(
    nodes.filter(({ roles }) => roles.includes("broker")).map(({ logDirs }) => logDirs !== null),
    [true, true, false],
  );
});

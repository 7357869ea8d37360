/** Moves of replicas between the nodes of a cluster. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Problem } from "../../src/console/shared/api.ts";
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
  assert.match(await refused({ kind: "grow", brokers: [1] }), /"kind" must be/);
  assert.match(
    await refused({ kind: "remove", brokers: [2, 3] }),
    /orders-0 has 2 replicas, and only 1 broker would be left/,
  );
  assert.match(
    await refused({ kind: "move", brokers: [3], topics: ["orders"] }),
    /orders has 2 replicas, which do not fit on 1 broker/,
  );
});

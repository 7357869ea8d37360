import assert from "node:assert/strict";
import { test } from "node:test";
import { loadWith } from "./providers/sources.fixture.ts";

test("only a node that is no controller warns of settings that controllers read, unless they have the default", () => {
  const lines = ["default.replication.factor=1", "min.insync.replicas=2", "num.partitions=1"];
  assert.deepEqual(loadWith(lines).notices, []);
  const broker = [
    "process.roles=broker",
    "node.id=2",
    "controller.listener.names=CONTROLLER",
    "controller.quorum.voters=1@localhost:9093",
  ];
  assert.deepEqual(
    loadWith([...broker, ...lines]).notices.map(({ kind, settings }) => [kind, ...settings]),
    [["for-controllers", "default.replication.factor", "min.insync.replicas"]],
  );
});

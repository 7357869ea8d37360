import assert from "node:assert/strict";
import { test } from "node:test";
import { MetadataDelta } from "../../metadata/delta.ts";
import { MetadataImage } from "../../metadata/image.ts";
import { silentLogger } from "../../logging/logger.ts";
import { SimulatedNode } from "../../server/simulated-node.fixture.ts";
import { BrokerLifecycle } from "./broker-lifecycle.ts";
import type { ControllerChannel } from "./controller-channel.ts";

test("a node stops although its disk is too full for the metadata of the stop", async () => {
  await SimulatedNode.run(async (node) => {
    await node.createTopic("orders");
    const { faults } = node.host.disk;
    faults.plan({ operation: "write", path: "__cluster_metadata", kind: "full", times: Infinity });
  });
});

test("a broker does not join a controller whose log has no metadata.version", () =>
  SimulatedNode.run(async ({ broker }) => {
    const image = new MetadataDelta(MetadataImage.empty).apply({
      offset: 5,
      epoch: 1,
      timestampMs: 0,
    });
    const send = () => Promise.resolve({ errorCode: 0, brokerEpoch: 5 });
    const lifecycle = new BrokerLifecycle({
      leaderlessLogs: () => [],
      nodeId: 2,
      incarnationId: broker.clusterId,
      rack: null,
      listeners: [],
      controller: { send } as unknown as ControllerChannel,
      heartbeats: { clock: broker.clock, intervalMs: 2000 },
      metadata: () => image,
      logManager: broker.logManager,
      logger: silentLogger,
    });
    await assert.rejects(lifecycle.join(), /has no metadata\.version/);
  }));

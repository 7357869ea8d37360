import assert from "node:assert/strict";
import { test } from "node:test";
import { loadNodeConfig, type NodeFlags } from "../config/node-config.ts";
import { metadataRequest, metadataResponse } from "../protocol/messages/metadata.ts";
import { SimWorld } from "../simulator/sim-platform.ts";
import { silentLogger } from "../logging/logger.ts";
import { startNode } from "./node.ts";
import { RawClient } from "./raw-client.fixture.ts";

/** The advertised host on a machine with the name `kafka-1`. */
function toldHost(flags: NodeFlags): Promise<string | undefined> {
  const world = new SimWorld({ seed: 1 });
  const { platform } = world.host("kafka-1").start();
  const { config } = loadNodeConfig({ dataDirectory: "/data", flags });
  const ask = async (): Promise<string | undefined> => {
    const node = await startNode({ platform, config, logger: silentLogger });
    const client = await RawClient.connect(platform.network, {
      host: "127.0.0.1",
      port: node.port,
    });
    const { brokers } = await client.send(metadataRequest, metadataResponse, 9, { topics: [] });
    await node.close();
    return brokers[0]?.host;
  };
  return world.clock.wait(ask());
}

test("listeners without a host advertise the machine's name, as in Apache Kafka", async () => {
  const listeners = "listeners=PLAINTEXT://:0";
  const advertised = "advertised.listeners=PLAINTEXT://";
  assert.equal(await toldHost({ set: [listeners] }), "kafka-1");
  assert.equal(await toldHost({ set: [listeners, `${advertised}:9092`] }), "kafka-1");
  assert.equal(await toldHost({ set: [listeners, `${advertised}other:9092`] }), "other");
});

test("a node without settings listens on the loopback address only", async () => {
  assert.equal(await toldHost({ port: 0 }), "127.0.0.1");
});

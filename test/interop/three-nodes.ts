import { mkdirSync } from "node:fs";
import { connect } from "../../src/libraries/client/connect.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import type { Product } from "./broker.ts";
import { MixedNodes } from "./mixed-nodes.ts";

const NODES = [1, 2, 3];

const settings = {
  "default.replication.factor": "3",
  "min.insync.replicas": "2",
  "offsets.topic.num.partitions": "2",
  "offsets.topic.replication.factor": "3",
  "transaction.state.log.num.partitions": "2",
  "transaction.state.log.replication.factor": "3",
  "transaction.state.log.min.isr": "2",
  "share.coordinator.state.topic.num.partitions": "2",
  "share.coordinator.state.topic.replication.factor": "3",
  "group.initial.rebalance.delay.ms": "0",
  "group.consumer.min.session.timeout.ms": "6000",
  "group.consumer.min.heartbeat.interval.ms": "500",
  "group.consumer.heartbeat.interval.ms": "500",
};

/** Runs `work` with a cluster that survives the loss of a node, and whose groups rebalance quickly. */
export async function withThreeNodes(
  { product, folder, sessionMs }: { product: Product; folder: string; sessionMs: number },
  work: (kafka: Kafka, nodes: MixedNodes) => Promise<void>,
): Promise<void> {
  mkdirSync(folder);
  const nodes = new MixedNodes(folder, {
    ...settings,
    "group.consumer.session.timeout.ms": String(sessionMs),
  });
  try {
    for (const id of NODES) await nodes.add(id, "broker,controller");
    await Promise.all(NODES.map((id) => nodes.start(id, product)));
    await using kafka = await connect(nodes.bootstrap);
    await work(kafka, nodes);
  } finally {
    await nodes.stopAll();
  }
}

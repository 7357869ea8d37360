/** The states with which cases begin. */
import assert from "node:assert/strict";
import { valueOf } from "../../../src/libraries/client/calls/outcome.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import type { CaseCluster } from "./case-cluster.ts";

const HOUR_MS = 3_600_000;

/** The words with which the manual lists the lines that only Moldau's tools accept. */
export const ACCEPTS_MORE = "accepts more than Kafka's tool";

export async function oneNode(cluster: CaseCluster): Promise<Kafka> {
  await cluster.start(1);
  return cluster.connect();
}

/** Runs lines of Moldau's commands, which must succeed. */
export async function runAll(cluster: CaseCluster, ...lines: string[]): Promise<void> {
  for (const line of lines) {
    const { code, output } = await cluster.moldau(line.split(" "));
    assert.equal(code, 0, `${line}\n${output}`);
  }
}

/** `orders` has two partitions and `old-orders` has one. Each has the offsets 1 to 4, written one hour apart. */
export async function withTopics(cluster: CaseCluster): Promise<Kafka> {
  const kafka = await oneNode(cluster);
  await using producer = kafka.producer();
  for (const [topic, partitions] of Object.entries({ orders: 2, "old-orders": 1 })) {
    await kafka.admin.createTopic({ name: topic, partitions });
    for (let partition = 0; partition < partitions; partition++) {
      const records = [4, 3, 2, 1, 0].map((hours) => ({
        partition,
        value: `${hours} hours ago`,
        timestamp: cluster.surroundings.startMs - hours * HOUR_MS,
      }));
      await producer.sendAll(topic, records);
      await kafka.admin.deleteRecords([{ topic, partition, before: 1 }]);
    }
  }
  await commit(kafka, "billing", ["orders", "old-orders"]);
  return kafka;
}

/** Commits offset 2 in all partitions of the topics. */
export async function commit(
  { admin }: Kafka,
  group: string,
  topics: readonly string[],
): Promise<void> {
  const offsets = (await admin.describeTopics(topics))
    .map(valueOf)
    .flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partition }) => ({ topic, partition, offset: 2, metadata: "note" })),
    );
  for (const outcome of await admin.alterGroupOffsets(group, offsets)) valueOf(outcome);
}

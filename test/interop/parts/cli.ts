import { join } from "node:path";
import { startKafkaForTest } from "../kafka.ts";
import { runNodeTests } from "../node-tests.ts";
import { startCluster } from "./client-cluster.ts";
import type { PartWithOwnBrokers } from "../part.ts";

const name = "cli";
/** Those that have a cluster to work on; the others are about nodes, or about no cluster at all. */
const files = [
  "cli/topics",
  "cli/records.ci",
  "cli/groups.ci",
  "cli/configs",
  "cli/cluster",
  "cli/transactions",
  "cli/exit-codes",
  "cli/kafka-commands",
  "cli/kafka-same.interop",
  "real-time/cli/processes.ci",
  "real-time/cli/kcat.ci",
].map((file) => join("test", `${file}.test.ts`));

const wholeQuorum = [join("test", "cli", "many-brokers.interop.test.ts")];
/** One of the brokers ends in the course of them. */
const manyBrokers = [join("test", "cli", "many-brokers.test.ts")];

export const cliPart: PartWithOwnBrokers = {
  name,
  about: "Moldau's commands against Apache Kafka, and kafka-* beside Kafka's own tools",
  ownBrokers: true,
  files: [...files, ...wholeQuorum, ...manyBrokers],
  async run({ report, scratch }) {
    const broker = await startKafkaForTest({
      dataDir: join(scratch, "kafka"),
      logPath: join(scratch, "kafka.log"),
      settings: {
        "group.initial.rebalance.delay.ms": "0",
        // Records of long ago are not deleted while the tests look at them.
        "log.initial.task.delay.ms": "3600000",
      },
    });
    try {
      const env = { MOLDAU_TEST_KAFKA: broker.bootstrap };
      await runNodeTests(report, name, { files, env });
    } finally {
      await broker.stop();
    }
    const { brokers, targetFile } = await startCluster(join(scratch, "cluster"));
    try {
      const env = { MOLDAU_TEST_KAFKA_CLUSTER: targetFile };
      await runNodeTests(report, name, { files: wholeQuorum, env });
      await runNodeTests(report, name, { files: manyBrokers, env });
    } finally {
      for (const one of brokers.reverse()) if (one.process.alive) await one.stop();
    }
  },
};

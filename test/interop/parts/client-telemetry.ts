import { join } from "node:path";
import { javaTelemetry } from "../cache.ts";
import { startKafkaForTest } from "../kafka.ts";
import { runNodeTests } from "../node-tests.ts";
import type { PartWithOwnBrokers } from "../part.ts";

const name = "client-telemetry";
const files = ["test/client/telemetry.interop.test.ts"];

export const clientTelemetryPart: PartWithOwnBrokers = {
  name,
  about:
    "the metrics that an Apache Kafka asks Moldau's client for (KIP-714), as its own classes read them",
  ownBrokers: true,
  files,
  async run(context) {
    const file = join(context.scratch, "telemetry.txt");
    const broker = await startKafkaForTest({
      dataDir: join(context.scratch, "kafka"),
      logPath: join(context.scratch, "kafka.log"),
      classPath: await javaTelemetry(),
      settings: { "metric.reporters": "TelemetryFile", "telemetry.file": file },
    });
    try {
      const env = { MOLDAU_TEST_KAFKA: broker.bootstrap, MOLDAU_TEST_TELEMETRY: file };
      await runNodeTests(context.report, name, { files, env });
    } finally {
      await broker.stop();
    }
  },
};

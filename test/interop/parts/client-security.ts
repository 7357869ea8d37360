import { join } from "node:path";
import { runNodeTests } from "../node-tests.ts";
import type { PartWithOwnBrokers } from "../part.ts";
import { startSecuredKafka } from "../secured-kafka.ts";

const name = "client-security";
const files = [
  join("test", "real-time", "client", "security.test.ts"),
  join("test", "real-time", "client", "sessions.test.ts"),
  join("test", "real-time", "client", "admin-security.test.ts"),
  join("test", "real-time", "cli", "security.test.ts"),
  join("test", "real-time", "client", "security.interop.test.ts"),
];

export const clientSecurityPart: PartWithOwnBrokers = {
  name,
  about: "TLS, logins and ACLs: Moldau's client and commands at Apache Kafka",
  ownBrokers: true,
  files,
  async run({ report, scratch }) {
    const { broker, targetFile } = await startSecuredKafka(scratch);
    try {
      await runNodeTests(report, name, { files, env: { MOLDAU_TEST_SECURED_KAFKA: targetFile } });
    } finally {
      await broker.stop();
    }
  },
};

import { mkdirSync } from "node:fs";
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
];
const onlyAtKafka = join("test", "real-time", "client", "security.interop.test.ts");

export const clientSecurityPart: PartWithOwnBrokers = {
  name,
  about: "TLS, logins and ACLs: Moldau's client and commands at Apache Kafka and at Moldau",
  ownBrokers: true,
  files: [...files, onlyAtKafka],
  async run({ report, scratch }) {
    for (const product of ["kafka", "moldau"] as const) {
      const folder = join(scratch, product);
      mkdirSync(folder);
      const { broker, targetFile } = await startSecuredKafka(folder, product);
      try {
        const env = { MOLDAU_TEST_SECURED_KAFKA: targetFile };
        const all = product === "kafka" ? [...files, onlyAtKafka] : files;
        await runNodeTests(report, name, { files: all, env, timeoutMs: 300_000 });
      } finally {
        await broker.stop();
      }
    }
  },
};

/** Parts that only fetch other clients, and then run test files that start their brokers themselves. */
import { javaClassPath, need, nodeClients, olderKafkaClassPath, python } from "../cache.ts";
import { quickKafkaJvm } from "../kafka.ts";
import { runNodeTests } from "../node-tests.ts";
import type { PartWithOwnBrokers } from "../part.ts";

interface TestFiles {
  readonly name: string;
  readonly about: string;
  readonly files: readonly string[];
  /** They run first, so that a download does not count towards the time limit of a test. */
  readonly fetches: readonly (() => unknown)[];
}

function partOf({ name, about, files, fetches }: TestFiles): PartWithOwnBrokers {
  return {
    name,
    about,
    files,
    ownBrokers: true,
    async run({ report }) {
      for (const fetch of fetches) await fetch();
      await runNodeTests(report, name, { files, env: {} });
    },
  };
}

export const docsPart = partOf({
  name: "docs",
  about: "the programs in Python and Java and those with kafkajs that the documents show",
  files: [
    "test/real-time/docs/other-clients.interop.test.ts",
    "test/real-time/docs/migrating-from-kafkajs.interop.test.ts",
  ],
  fetches: [python, javaClassPath, nodeClients],
});

export const migrationPart = partOf({
  name: "migration",
  about: "a cluster moves from Apache Kafka to Moldau and back, as the manual says",
  files: ["test/real-time/docs/moving-from-kafka.interop.test.ts"],
  fetches: [javaClassPath, () => olderKafkaClassPath("3.9.1")],
});

export const movesPart = partOf({
  name: "moves",
  about: "Moldau's commands add, replace and remove the nodes of a cluster of Apache Kafka",
  files: ["test/real-time/moves/kafka.interop.test.ts"],
  fetches: [javaClassPath, quickKafkaJvm],
});

export const consoleExamplesPart = partOf({
  name: "console-examples",
  about: "the examples in Python and Java that the console shows",
  files: ["test/real-time/browser/snippets-other-languages.interop.test.ts"],
  fetches: [python, javaClassPath],
});

export const adminMethodsPart = partOf({
  name: "admin-methods",
  about: "Moldau's admin has a counterpart for every method of Apache Kafka's",
  files: ["test/client/admin-methods.interop.test.ts"],
  fetches: [javaClassPath, () => need("javap")],
});

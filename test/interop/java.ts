import { join } from "node:path";
import { classArchive, here, javaClient, javaSchemas, javaToolsClassPath } from "./cache.ts";
import type { ClientProgram } from "./client-program.ts";
import { QUICK_JVM } from "./jvm.ts";
import { quickKafkaJvm } from "./kafka.ts";
import { startMoldau } from "./moldau.ts";
import { run, type Outcome, type RunOptions } from "./processes.ts";

const logging = `-Dlog4j2.configurationFile=${join(here, "java", "tools", "log4j2.properties")}`;
const toolOptions = ["-Xmx256M", logging];

/** The arguments of `java` up to the main class of one of Kafka's command-line tools. */
export async function javaToolArgs(): Promise<readonly string[]> {
  const args = [...QUICK_JVM, ...toolOptions, "-cp", await javaToolsClassPath()];
  const archive = await classArchive("tools", async (options, folder) => {
    const dataDir = join(folder, "sample");
    const broker = await startMoldau({ dataDir, logPath: `${dataDir}.log` });
    const tool = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand";
    await run("java", [
      ...options,
      ...args,
      tool,
      "--bootstrap-server",
      broker.bootstrap,
      "--list",
    ]);
    await broker.stop();
  });
  return [...archive, ...args];
}

/** Runs one of Kafka's command-line tools by its main class. */
export async function javaTool(
  mainClass: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<Outcome> {
  return run("java", [...(await javaToolArgs()), mainClass, ...args], options);
}

/** Kafka's own client. */
export const javaProgram: ClientProgram = {
  name: "java",
  command: async () => [
    "java",
    ...(await quickKafkaJvm()),
    ...toolOptions,
    "-cp",
    await javaClient(),
    "JavaClient",
  ],
};

/** Confluent's registry client, and Flink's Avro serializers that use it. */
export const javaSchemasProgram: ClientProgram = {
  name: "java",
  command: async () => [
    "java",
    ...QUICK_JVM,
    ...toolOptions,
    "-cp",
    await javaSchemas(),
    "SchemasClient",
  ],
};

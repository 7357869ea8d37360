import { existsSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { answers, waitUntilReady } from "../interop/broker.ts";
import { javaClassPath, must } from "../interop/cache.ts";
import { KAFKA_CLUSTER_ID } from "../interop/kafka.ts";
import { start } from "../interop/processes.ts";
import { JVM_OPTIONS, runJava } from "./java-programs.ts";

/** As in `server.properties`. They are fixed, because Kafka's recorded answers contain them. */
const PORT = 39_192;
const DATA_DIRECTORY = "/tmp/config-fixture";

/** Starts Kafka with exactly the `server.properties` of the folder, and records its answers in `dynamic-configs.json`. */
export async function recordDynamicConfigs(folder: string, scratch: string): Promise<void> {
  if (await answers(PORT)) throw new Error(`another broker listens on port ${PORT}; stop it`);
  if (existsSync(DATA_DIRECTORY)) throw new Error(`${DATA_DIRECTORY} already exists; remove it`);
  const properties = join(folder, "server.properties");
  const java = [...JVM_OPTIONS, "-cp", await javaClassPath()];
  mkdirSync(DATA_DIRECTORY);
  try {
    const format = ["kafka.tools.StorageTool", "format", "-t", KAFKA_CLUSTER_ID, "-c", properties];
    await must("java", [...java, ...format], {});
    const kafka = start("java", [...java, "kafka.Kafka", properties], join(scratch, "kafka.log"));
    try {
      await waitUntilReady(kafka, PORT);
      await runJava("DynamicConfigs", [join(folder, "dynamic-configs.json"), `127.0.0.1:${PORT}`]);
    } finally {
      await kafka.stop("SIGKILL");
    }
  } finally {
    rmSync(DATA_DIRECTORY, { recursive: true });
  }
}

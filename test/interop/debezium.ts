import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { reservePort } from "../real-time/ports.fixture.ts";
import { here, jarsOf } from "./cache.ts";
import { startConnectProgram, writeDocumentedSettings } from "./connect-programs.ts";
import type { Running } from "./processes.ts";

interface DebeziumOptions {
  readonly bootstrap: string;
  /** Gets the settings, the offsets and the log. */
  readonly folder: string;
  /** The files with the settings of the connectors. */
  readonly connectors: readonly string[];
  readonly jvmOptions?: readonly string[];
}

/** Starts Kafka Connect with Debezium and the worker's settings from the manual. `url` is that of its REST API. */
export async function startDebezium({
  bootstrap,
  folder,
  connectors,
  jvmOptions,
}: DebeziumOptions): Promise<{ readonly process: Running; readonly url: string }> {
  const classPath = await jarsOf("debezium", join(here, "java", "debezium", "pom.xml"));
  mkdirSync(join(folder, "plugins"), { recursive: true });
  const port = await reservePort();
  const worker = writeDocumentedSettings(folder, "debezium-worker", {
    "localhost:9092": bootstrap,
    // The second line saves a slow search of the class path for plugins.
    ":8083": `:${port}\nplugin.discovery=service_load`,
  });
  const options = { classPath, cwd: folder, jvmOptions };
  return {
    process: startConnectProgram("cli.ConnectStandalone", [worker, ...connectors], options),
    url: `http://127.0.0.1:${port}`,
  };
}

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { markedBlock } from "../../scripts/docs/marked-blocks.ts";
import { here } from "./cache.ts";
import { QUICK_JVM } from "./jvm.ts";
import { start, type Running } from "./processes.ts";

interface ConnectProgramOptions {
  readonly classPath: string;
  readonly cwd: string;
  /** Default: options for a quick start with a small heap. */
  readonly jvmOptions?: readonly string[] | undefined;
}

/** Starts a main class of Kafka Connect in `cwd`, where its log is written too. */
export function startConnectProgram(
  main: "cli.ConnectDistributed" | "cli.ConnectStandalone" | "mirror.MirrorMaker",
  settingsFiles: readonly string[],
  { classPath, cwd, jvmOptions = [...QUICK_JVM, "-Xmx256M"] }: ConnectProgramOptions,
): Running {
  const logging = `-Dlog4j2.configurationFile=${join(here, "java", "tools", "log4j2.properties")}`;
  const jvm = [...jvmOptions, logging, "-cp", classPath];
  const args = [...jvm, `org.apache.kafka.connect.${main}`, ...settingsFiles];
  return start("java", args, join(cwd, `${main}.log`), { cwd });
}

/** Writes a block of the manual to a file, with some of its text replaced, and returns the path. */
export function writeDocumentedSettings(
  folder: string,
  block: string,
  replacements: Readonly<Record<string, string>>,
): string {
  let settings = markedBlock(block);
  for (const [shown, actual] of Object.entries(replacements)) {
    assert.ok(settings.includes(shown), `the block ${block} must contain ${shown}`);
    settings = settings.replace(shown, actual);
  }
  const file = join(folder, `${block}.properties`);
  writeFileSync(file, settings);
  return file;
}

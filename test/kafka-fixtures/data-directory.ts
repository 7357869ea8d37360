import { cpSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Broker } from "../interop/broker.ts";
import { must } from "../interop/cache.ts";
import { QUICK_JVM } from "../interop/jvm.ts";
import { KAFKA_VERSION } from "../interop/kafka-version.ts";
import { startKafka } from "../interop/kafka.ts";
import { reservePorts } from "../real-time/ports.fixture.ts";
import { runJava, type JavaProgram } from "./java-programs.ts";

const ARCHIVE = "data-directory.tar.gz";

/** They keep the directory small, and let the cleaner and the snapshots of the metadata begin early. */
const SETTINGS = {
  "log.index.size.max.bytes": "262144",
  "offsets.topic.num.partitions": "3",
  "transaction.state.log.num.partitions": "3",
  "group.initial.rebalance.delay.ms": "0",
  "log.cleaner.backoff.ms": "200",
  "log.initial.task.delay.ms": "100",
  "metadata.log.max.snapshot.interval.ms": "15000",
};

/**
 * Runs Kafka three times on one data directory. The first run stops cleanly, and the second is killed. The archive
 * gets a copy of the directory after each of the two. The third run shows what Kafka recovers after the kill.
 */
export async function makeDataDirectory(folder: string, scratch: string): Promise<void> {
  const dataDir = join(scratch, "data");
  const ports = await reservePorts(["port", "controllerPort"]);
  const options = { ...ports, dataDir, logPath: join(scratch, "kafka.log"), jvm: QUICK_JVM };

  function startNode(deleteDelayMs: number): Promise<Broker> {
    const settings = { ...SETTINGS, "log.segment.delete.delay.ms": String(deleteDelayMs) };
    return startKafka({ ...options, settings });
  }

  async function factsFrom(program: JavaProgram, source: string): Promise<object> {
    const file = join(scratch, "facts.json");
    await runJava(program, [source, file]);
    return JSON.parse(readFileSync(file, "utf8"));
  }

  async function makeTree(name: "clean" | "killed"): Promise<object> {
    // The killed node must leave the files that the cleaner has replaced.
    const kafka = await startNode(name === "clean" ? 100 : 3_600_000);
    await runJava("DirectoryWorkload", [name, kafka.bootstrap, dataDir]);
    const admin = await factsFrom("AdminAnswers", kafka.bootstrap);
    await (name === "clean" ? kafka.stop() : kafka.kill());
    const lastWriteMs = Date.now();
    cpSync(dataDir, join(scratch, name), { recursive: true, preserveTimestamps: true });
    return { lastWriteMs, admin, ...(await factsFrom("DirectoryContents", dataDir)) };
  }

  const trees = { clean: await makeTree("clean"), killed: await makeTree("killed") };
  const recovered = await startNode(100);
  const killedAfterRecovery = {
    ...(await factsFrom("AdminAnswers", recovered.bootstrap)),
    producerSnapshots: producerSnapshotsIn(dataDir),
  };
  await recovered.kill();

  // The tests unpack only this format. Without the variable, macOS adds files with attributes.
  const tar = ["--format=ustar", "-czf", join(folder, ARCHIVE), ...Object.keys(trees)];
  await must("tar", tar, { cwd: scratch, env: { COPYFILE_DISABLE: "1" } });
  const facts = { kafkaVersion: KAFKA_VERSION, archive: ARCHIVE, trees, killedAfterRecovery };
  writeFileSync(join(folder, "data-directory.json"), `${JSON.stringify(facts, null, 1)}\n`);
}

function producerSnapshotsIn(dataDir: string): Record<string, string[]> {
  const snapshots: Record<string, string[]> = {};
  for (const entry of readdirSync(dataDir, { withFileTypes: true })) {
    if (!entry.isDirectory()) continue;
    const files = readdirSync(join(dataDir, entry.name));
    snapshots[entry.name] = files.filter((name) => name.endsWith(".snapshot")).sort();
  }
  return snapshots;
}

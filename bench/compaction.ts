/** `npm run bench -- compaction`: one pass of the cleaner over a log, and over one of ten times its size. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { connect } from "../src/client/index.ts";
import type { Kafka } from "../src/client/kafka.ts";
import { loadNodeConfig } from "../src/config/node-config.ts";
import { nodePlatform } from "../src/platform/node/platform.ts";
import { startNode } from "../src/server/node.ts";
import { silentLogger } from "../src/logging/logger.ts";
import { root } from "../test/interop/cache.ts";
import { printConditions, printTable, valueText } from "./report.ts";

/** The first pass compiles the code, and is not shown. */
const RECORD_COUNTS = [500_000, 500_000, 5_000_000];
const RECORDS_PER_KEY = 5;
const VALUE = Buffer.alloc(100, "x");
const SEGMENT_BYTES = 4 * 1024 * 1024;

async function fill(kafka: Kafka, topic: string, records: number): Promise<void> {
  await kafka.admin.createTopic({ name: topic, configs: { "segment.bytes": SEGMENT_BYTES } });
  const producer = kafka.producer();
  const keys = records / RECORDS_PER_KEY;
  for (let i = 0; i < records; i++) {
    if (!producer.post(topic, { key: `key-${i % keys}`, value: VALUE })) await producer.ready();
  }
  await producer.close();
}

/** A row of the table. The node runs in this process, and the client is idle during the pass. */
async function measurePass(dataDirectory: string, records: number): Promise<string[]> {
  const compacted = Promise.withResolvers<void>();
  const info = (message: string): void => {
    if (message.startsWith("compacted table-0")) compacted.resolve();
  };
  const logger = { ...silentLogger, info, child: () => logger };
  const flags = { port: 0, set: ["log.cleaner.backoff.ms=10"] };
  const { config } = loadNodeConfig({ dataDirectory, flags });
  const node = await startNode({ platform: nodePlatform, config, logger });
  const kafka = await connect(`127.0.0.1:${node.port}`);
  await fill(kafka, "table", records);
  await kafka.admin.alterConfigs({ type: "topic", name: "table" }, { "cleanup.policy": "compact" });
  const delays = monitorEventLoopDelay({ resolution: 1 });
  delays.enable();
  const [beganMs, before] = [performance.now(), process.cpuUsage()];
  await compacted.promise;
  const { user, system } = process.cpuUsage(before);
  const times = [performance.now() - beganMs, (user + system) / 1000];
  delays.disable();
  await kafka.close();
  await node.close();
  return [records, ...times, delays.percentile(99) / 1e6, delays.max / 1e6].map(valueText);
}

export async function measureCompaction(): Promise<void> {
  const base = join(root, ".cache", "bench");
  mkdirSync(base, { recursive: true });
  const folder = mkdtempSync(join(base, "compaction-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  printConditions();
  const rows: string[][] = [];
  for (const [turn, records] of RECORD_COUNTS.entries()) {
    rows.push(await measurePass(join(folder, String(turn)), records));
  }
  const titles = ["records", "time, ms", "CPU, ms", "turns: p99, ms", "longest turn, ms"];
  printTable([titles, ...rows.slice(1)]);
}

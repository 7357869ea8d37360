/** What a sync before each answer costs one node of each product. The settings of the topics decide, so one JVM serves two columns. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../test/interop/cache.ts";
import { LoadGenerator } from "./broker/load-generator.ts";
import { Nodes } from "./broker/nodes.ts";
import { PRODUCER } from "./broker/record-loads.ts";
import { untilCompiled } from "./broker/warm-up.ts";
import { compilerCpuSeconds, cpuSeconds } from "./processes.ts";
import { median, printConditions, printTable, summary } from "./report.ts";
import { produceErrors, produceRequest, recordBatch, WireConnection } from "./wire.ts";

const RECORD_BYTES = 1000;
const WARM_UP_MS_MAX = { kafka: 60_000, moldau: 8000 };
const COLUMNS = [
  { title: "Moldau", product: "moldau", config: {} },
  {
    title: "Moldau without syncs",
    product: "moldau",
    config: { "flush.messages": "9223372036854775807" },
  },
  { title: "Kafka", product: "kafka", config: {} },
  { title: "Kafka, flush.messages=1", product: "kafka", config: { "flush.messages": "1" } },
] as const;

interface SyncLoad {
  readonly name: string;
  readonly partitions: number;
  readonly units: readonly string[];
  round(nodes: Nodes, topic: string, durationMs: number): Promise<number[]>;
}

/** Each producer has a connection, and waits for the answer to one record. */
function singleRecords(producers: number, partitions: number, acks: 1 | -1): SyncLoad {
  const batch = recordBatch([Buffer.alloc(RECORD_BYTES, "x")]);
  return {
    name: `producers ${producers}, partitions ${partitions}, acks=${acks === 1 ? 1 : "all"}`,
    partitions,
    units: ["records/s", "p50, ms"],
    async round(nodes, topic, durationMs) {
      const connections = await Promise.all(
        Array.from({ length: producers }, () => WireConnection.open(nodes.brokers[0]!.port)),
      );
      const timesMs: number[] = [];
      const startMs = performance.now();
      const produce = async (connection: WireConnection, index: number): Promise<void> => {
        const frame = produceRequest(topic, acks, [[index % partitions, batch]]);
        for (let sentMs; (sentMs = performance.now()) < startMs + durationMs;) {
          const [error] = produceErrors(await connection.send(frame)).errors;
          if (error !== 0) throw new Error(`producing to ${topic}: error ${error}`);
          timesMs.push(performance.now() - sentMs);
        }
        connection.close();
      };
      await Promise.all(connections.map(produce));
      return [(timesMs.length * 1000) / (performance.now() - startMs), median(timesMs)];
    },
  };
}

function inBulk(generator: LoadGenerator): SyncLoad {
  return {
    name: "Java producer, batches of 64 KB, acks=all",
    partitions: 6,
    units: ["MB/s"],
    async round(nodes, topic, durationMs) {
      const client = { ...nodes.clientSettings(), ...PRODUCER };
      const job = {
        mode: "produce",
        topic,
        recordBytes: RECORD_BYTES,
        durationMs,
        client,
      } as const;
      const { count, seconds } = await generator.run(job);
      return [(count * RECORD_BYTES) / 1e6 / seconds];
    },
  };
}

/** Runs a round on a new topic, whose deletion keeps its unwritten pages from slowing the syncs of the next round. */
async function runRound(
  load: SyncLoad,
  nodes: Nodes,
  config: Readonly<Record<string, string>>,
  durationMs: number,
): Promise<number[]> {
  const topic = await nodes.createTopic(load.partitions, config);
  // The first record of a partition waits for its leader, and for the syncs of its new files.
  await using producer = nodes.client.producer();
  const first = Array.from({ length: load.partitions }, (_, partition) =>
    producer.send(topic, { partition, value: "first" }),
  );
  await Promise.all(first);
  const values = await load.round(nodes, topic, durationMs);
  await nodes.deleteTopic(topic);
  return values;
}

async function warmUp(nodes: Nodes, loads: readonly SyncLoad[]): Promise<void> {
  const { product } = nodes.contestant;
  const isWarm = await untilCompiled(async () => {
    const [startMs, cpu, compiler] = [
      performance.now(),
      nodes.sum(cpuSeconds),
      nodes.sum(compilerCpuSeconds),
    ];
    for (const load of loads) await runRound(load, nodes, {}, 2000);
    const compilerShare =
      (nodes.sum(compilerCpuSeconds) - compiler) / (nodes.sum(cpuSeconds) - cpu);
    return { tookMs: performance.now() - startMs, compilerShare };
  }, WARM_UP_MS_MAX[product]);
  if (!isWarm && product === "kafka") console.log("# Apache Kafka was still compiling");
}

export async function measureSyncs(args: readonly string[]): Promise<void> {
  const { quick } = parseArgs({ args: [...args], options: { quick: { type: "boolean" } } }).values;
  const [rounds, roundMs] = quick === true ? [1, 300] : [3, 1000];
  mkdirSync(join(root, ".cache", "bench"), { recursive: true });
  const folder = mkdtempSync(join(root, ".cache", "bench", "sync-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  printConditions();
  const generator = await LoadGenerator.start();
  const kafka = await Nodes.start("kafka", join(folder, "kafka"), 1);
  const moldau = await Nodes.start("moldau", join(folder, "moldau"), 1);
  const [many, bulk] = [singleRecords(100, 6, -1), inBulk(generator)];
  const loads = [
    singleRecords(1, 1, -1),
    many,
    singleRecords(100, 100, -1),
    singleRecords(100, 6, 1),
    bulk,
  ];
  const table = [["load", "unit", ...COLUMNS.map(({ title }) => title)]];
  try {
    if (quick !== true) for (const nodes of [kafka, moldau]) await warmUp(nodes, [many, bulk]);
    for (const load of loads) {
      const columns = COLUMNS.map((column) => ({ ...column, rounds: [] as number[][] }));
      for (let round = 0; round < rounds; round++)
        for (const column of round % 2 === 0 ? columns : columns.toReversed())
          column.rounds.push(
            await runRound(load, { kafka, moldau }[column.product], column.config, roundMs),
          );
      for (const [index, unit] of load.units.entries())
        table.push([
          load.name,
          unit,
          ...columns.map((column) => summary(column.rounds.map((values) => values[index]!))),
        ]);
    }
  } finally {
    generator.close();
    for (const nodes of [kafka, moldau]) await nodes.stop({ keepData: false });
    printTable(table);
  }
}

/**
 * `npm run bench -- cluster`: three nodes of Apache Kafka and three of Moldau in turn, each with replication factor 3,
 * `min.insync.replicas=2` and `acks=all`, with default settings otherwise.
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { connect } from "../src/client/index.ts";
import type { Kafka } from "../src/client/kafka.ts";
import type { Broker, Product } from "../test/interop/broker.ts";
import { root } from "../test/interop/cache.ts";
import { startKafka } from "../test/interop/kafka.ts";
import { startMoldau } from "../test/interop/moldau.ts";
import { reservePort } from "../test/real-time/ports.fixture.ts";
import { goalText, reached, type Measured, type Metric } from "./figures.ts";
import { producerPerformance } from "./java-load.ts";
import { cpuSeconds } from "./processes.ts";
import { median, printConditions, printTable, saveTable, summary, valueText } from "./report.ts";

const IDS = [1, 2, 3];
const CLUSTER_ID = "TW9sZGF1SW50ZXJvcDEyMw";
const PARTITIONS = 6;
const MANY_PARTITIONS = 1000;
const CREATIONS = 3;
const CREATED_MS_MAX = 120_000;
/** Apache Kafka's failover takes 13 s at most. */
const FAILOVER_MS_MAX = 30_000;

const metrics: readonly Metric[] = [
  { name: "produce 1 KB, acks=all", unit: "MB/s", goal: { ratioAtLeast: 1.2 } },
  { name: "produce 1 KB: CPU of three nodes", unit: "CPU-s/GB", goal: { ratioAtMost: 0.6 } },
  { name: "produce 1 KB, 2,000 a second: p99", unit: "ms", goal: { ratioAtMost: 0.6 } },
  { name: "1,000 partitions created", unit: "ms", goal: { ratioAtMost: 0.33 } },
  { name: "kill -9 of a broker and active controller", unit: "ms", goal: { ratioAtMost: 0.11 } },
];

/** Three nodes that run. */
class Cluster {
  readonly bootstrap: string;
  readonly #product: Product;
  readonly #folder: string;
  readonly #ports: readonly (readonly [number, number])[];
  readonly #nodes = new Map<number, Broker>();

  private constructor(
    product: Product,
    folder: string,
    ports: readonly (readonly [number, number])[],
  ) {
    this.#product = product;
    this.#folder = folder;
    this.#ports = ports;
    this.bootstrap = ports.map(([port]) => `127.0.0.1:${port}`).join(",");
  }

  static async start(product: Product, folder: string): Promise<Cluster> {
    const ports = await Promise.all(
      IDS.map(async () => [await reservePort(), await reservePort()] as const),
    );
    const cluster = new Cluster(product, folder, ports);
    await Promise.all(IDS.map((id) => cluster.start(id)));
    return cluster;
  }

  async start(id: number): Promise<void> {
    const [port, controllerPort] = this.#ports[id - 1]!;
    const options = {
      dataDir: join(this.#folder, `node-${id}`),
      logPath: join(this.#folder, `node-${id}.log`),
      port,
      controllerPort,
      env: { CLUSTER_ID },
      settings: {
        "node.id": String(id),
        "controller.quorum.voters": IDS.map(
          (voter) => `${voter}@127.0.0.1:${this.#ports[voter - 1]![1]}`,
        ).join(),
        "min.insync.replicas": "2",
        "offsets.topic.replication.factor": "3",
      },
    };
    const start = this.#product === "kafka" ? startKafka : startMoldau;
    this.#nodes.set(id, await start(options));
  }

  async kill(id: number): Promise<void> {
    await this.#nodes.get(id)?.kill();
  }

  get cpuSeconds(): number {
    return [...this.#nodes.values()].reduce((sum, { process }) => sum + cpuSeconds(process.pid), 0);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#nodes.values()].map((node) => node.kill()));
  }
}

async function createTopic(kafka: Kafka, name: string, partitions: number): Promise<void> {
  await kafka.admin.createTopic({ name, partitions, replicationFactor: IDS.length });
  const deadlineMs = performance.now() + CREATED_MS_MAX;
  for (;;) {
    const description = await kafka.admin.describeTopic(name).catch(() => undefined);
    const led = description?.partitions.filter(({ leader }) => leader !== null) ?? [];
    if (led.length === partitions) return;
    if (performance.now() > deadlineMs) throw new Error(`${name} did not get its leaders`);
    await sleep(5);
  }
}

async function measureProduce(cluster: Cluster, kafka: Kafka, factor: number): Promise<Measured> {
  const topic = "produce";
  await createTopic(kafka, topic, PARTITIONS);
  const records = Math.round(600_000 * factor);
  const load = { topic, records, recordBytes: 1000, batchBytes: 65_536, acks: "all" } as const;
  await producerPerformance(cluster, { ...load, records: Math.round(records / 3) });
  const before = cluster.cpuSeconds;
  const { recordsPerSecond } = await producerPerformance(cluster, load);
  const cpu = cluster.cpuSeconds - before;
  const rate = 2000;
  const steady = { ...load, batchBytes: 16_384, rate };
  const { p99Ms } = await producerPerformance(cluster, { ...steady, records: rate * 15 });
  return {
    [metrics[0]!.name]: [recordsPerSecond / 1000],
    [metrics[1]!.name]: [cpu / (records / 1e6)],
    [metrics[2]!.name]: [p99Ms],
  };
}

/** Runs before the other loads, whose data the disk still has to write when they end. */
async function measureCreate(kafka: Kafka): Promise<Measured> {
  const times: number[] = [];
  for (let i = 0; i < CREATIONS; i++) {
    const topic = `many-${i}`;
    const before = performance.now();
    await createTopic(kafka, topic, MANY_PARTITIONS);
    times.push(performance.now() - before);
    await kafka.admin.deleteTopic(topic);
    await sleep(3000);
  }
  return { [metrics[3]!.name]: times };
}

/** The longest time in which one of six partitions acknowledges nothing after the kill. */
async function measureFailover(cluster: Cluster, kafka: Kafka, kills: number): Promise<Measured> {
  const topic = "failover";
  await createTopic(kafka, topic, PARTITIONS);
  const producer = kafka.producer();
  const pauses: number[] = [];
  for (let kill = 0; kill < kills; kill++) {
    let isOver = false;
    let killedMs = Infinity;
    let longestMs = 0;
    const write = async (partition: number): Promise<void> => {
      for (let lastMs = performance.now(); ;) {
        await producer.send(topic, { value: "x", partition });
        const nowMs = performance.now();
        if (nowMs > killedMs) longestMs = Math.max(longestMs, nowMs - Math.max(lastMs, killedMs));
        lastMs = nowMs;
        if (isOver) return;
        await sleep(5);
      }
    };
    const writing = Promise.all(Array.from({ length: PARTITIONS }, (_, index) => write(index)));
    await sleep(2000);
    const { leaderId } = await kafka.admin.describeMetadataQuorum();
    killedMs = performance.now();
    await cluster.kill(leaderId);
    await sleep(1000);
    isOver = true;
    const timeout = sleep(FAILOVER_MS_MAX, "late", { ref: false });
    if ((await Promise.race([writing, timeout])) === "late") throw new Error("no failover in time");
    pauses.push(longestMs);
    await cluster.start(leaderId);
    await sleep(5000);
  }
  return { [metrics[4]!.name]: pauses };
}

export async function measureClusters(argv: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      quick: { type: "boolean", default: false },
      save: { type: "boolean", default: false },
    },
  });
  const base = join(root, ".cache", "bench");
  mkdirSync(base, { recursive: true });
  const folder = mkdtempSync(join(base, "cluster-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  printConditions();
  const samples = new Map(
    metrics.map(({ name }) => [name, { kafka: [], moldau: [] } as Record<Product, number[]>]),
  );
  // A B B A: a drift of the machine affects both equally.
  for (const [turn, product] of (["kafka", "moldau", "moldau", "kafka"] as const).entries()) {
    const own = join(folder, `${turn}-${product}`);
    mkdirSync(own);
    const cluster = await Cluster.start(product, own);
    const kafka = await connect(cluster.bootstrap.split(","));
    try {
      const measured = {
        ...(await measureCreate(kafka)),
        ...(await measureProduce(cluster, kafka, values.quick ? 0.25 : 1)),
        ...(await measureFailover(cluster, kafka, values.quick ? 1 : 3)),
      };
      for (const [name, figures] of Object.entries(measured)) {
        samples.get(name)?.[product].push(...figures);
        console.log(`# ${product.padEnd(6)} ${name}: ${valueText(median(figures))}`);
      }
    } finally {
      await kafka.close().catch(() => undefined);
      await cluster.stop();
      rmSync(own, { recursive: true, force: true });
    }
  }
  const titles = ["figure", "unit", "Kafka", "Moldau", "ratio"];
  const rows = metrics.map(({ name, unit, goal }) => {
    const { kafka, moldau } = samples.get(name)!;
    const [theirs, ours] = [median(kafka), median(moldau)];
    const cells = [
      name,
      unit,
      summary(kafka),
      summary(moldau),
      `${(ours / theirs).toPrecision(2)}×`,
    ];
    const isReached = reached(goal, theirs, ours) === true;
    return { cells, goal: [goalText(goal, unit), isReached ? "reached" : "missed"] };
  });
  printTable([[...titles, "goal", ""], ...rows.map(({ cells, goal }) => [...cells, ...goal])]);
  if (values.save) saveTable("cluster", [titles, ...rows.map(({ cells }) => cells)]);
}

import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "../../src/libraries/client/index.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { makeAuthority } from "../../src/common/platform/node/certificates.fixture.ts";
import type { Broker, Product } from "../../test/interop/broker.ts";
import { KAFKA_CLUSTER_ID, startKafka } from "../../test/interop/kafka.ts";
import { startMoldau } from "../../test/interop/moldau.ts";
import { reservePort } from "../../test/real-time/ports.fixture.ts";
import { compilerCpuSeconds, cpuSeconds } from "../processes.ts";
import type { Contestant } from "./contestant.ts";
import type { ClientSettings } from "./load-generator.ts";

export const PARTITIONS = 6;
const HOST = "127.0.0.1";
const WAIT_MS_MAX = 180_000;
const POLL_MS = 5;

interface Ports {
  readonly plain: number;
  readonly tls: number;
  readonly controller: number;
}

/** One product under test: a single node, or a cluster in which every node has every partition. */
export class Nodes {
  readonly contestant: Contestant;
  readonly folder: string;
  /** Node 1 is the first. */
  readonly brokers: Broker[] = [];
  readonly #ports: readonly Ports[];
  #client: Kafka | undefined;
  #topicCount = 0;

  private constructor(contestant: Contestant, folder: string, ports: readonly Ports[]) {
    this.contestant = contestant;
    this.folder = folder;
    this.#ports = ports;
  }

  static async start(who: Product | Contestant, folder: string, count: number): Promise<Nodes> {
    mkdirSync(folder, { recursive: true });
    const authority = makeAuthority("Moldau benchmark");
    const { key, cert } = authority.issue({ commonName: "broker", names: [HOST] });
    writeFileSync(join(folder, "authority.pem"), authority.cert);
    writeFileSync(join(folder, "broker.pem"), key + cert);
    const ports: Ports[] = [];
    while (ports.length < count) {
      ports.push({
        plain: await reservePort(),
        tls: await reservePort(),
        controller: await reservePort(),
      });
    }
    const nodes = new Nodes(
      typeof who === "string" ? { name: who, product: who } : who,
      folder,
      ports,
    );
    await Promise.all(ports.map((_, index) => nodes.startNode(index + 1)));
    nodes.#client = await connect(nodes.#addresses("plain"));
    return nodes;
  }

  async startNode(id: number): Promise<void> {
    const { plain, tls, controller } = this.#ports[id - 1]!;
    const listeners = `PLAINTEXT://${HOST}:${plain},SSL://${HOST}:${tls},CONTROLLER://${HOST}:${controller}`;
    const voters = this.#addresses("controller").map((address, index) => `${index + 1}@${address}`);
    const [replicas, inSync] = [String(voters.length), String(Math.min(2, voters.length))];
    const { product, bin, settings } = this.contestant;
    const start = product === "kafka" ? startKafka : startMoldau;
    this.brokers[id - 1] = await start({
      ...(bin === undefined ? {} : { bin }),
      dataDir: join(this.folder, `node-${id}`),
      logPath: join(this.folder, `node-${id}.log`),
      port: plain,
      controllerPort: controller,
      env: { CLUSTER_ID: KAFKA_CLUSTER_ID },
      settings: {
        "node.id": String(id),
        listeners,
        "advertised.listeners": listeners,
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL",
        "ssl.keystore.type": "PEM",
        "ssl.keystore.location": join(this.folder, "broker.pem"),
        "controller.quorum.voters": voters.join(),
        "min.insync.replicas": inSync,
        "offsets.topic.replication.factor": replicas,
        "transaction.state.log.replication.factor": replicas,
        "transaction.state.log.min.isr": inSync,
        "share.coordinator.state.topic.replication.factor": replicas,
        "share.coordinator.state.topic.min.isr": inSync,
        // The records of a round must be gone before the next one begins.
        "log.segment.delete.delay.ms": "100",
        "log.initial.task.delay.ms": "0",
        "log.retention.check.interval.ms": "5000",
        "group.initial.rebalance.delay.ms": "0",
        ...settings,
      },
    });
  }

  #addresses(kind: keyof Ports): string[] {
    return this.#ports.map((ports) => `${HOST}:${ports[kind]}`);
  }

  portOf(id: number, usesTls: boolean): number {
    return this.#ports[id - 1]![usesTls ? "tls" : "plain"];
  }

  get client(): Kafka {
    return this.#client!;
  }

  clientSettings(usesTls = false): ClientSettings {
    if (!usesTls) return { "bootstrap.servers": this.#addresses("plain").join() };
    return {
      "bootstrap.servers": this.#addresses("tls").join(),
      "security.protocol": "SSL",
      "ssl.truststore.type": "PEM",
      "ssl.truststore.location": join(this.folder, "authority.pem"),
    };
  }

  /** The sum of a figure over the processes of all nodes. */
  sum(figureOf: (pid: number) => number): number {
    return this.brokers.reduce((sum, { process }) => sum + figureOf(process.pid), 0);
  }

  /** Without the JIT compilers of Apache Kafka, which cost nothing in a broker that has run for long. */
  get cpuSeconds(): number {
    return this.sum(cpuSeconds) - this.sum(compilerCpuSeconds);
  }

  newTopicName(): string {
    return `load${++this.#topicCount}`;
  }

  /** Resolves with the name of a new topic when all nodes have the folders of its partitions. */
  async createTopic(
    partitions = PARTITIONS,
    config: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const name = this.newTopicName();
    const replicationFactor = this.brokers.length;
    await this.client.admin.createTopic(
      { name, partitions, replicationFactor, config },
      { timeoutMs: WAIT_MS_MAX },
    );
    await until(
      `${name} is created`,
      () => this.foldersOf(name).length === partitions * replicationFactor,
    );
    return name;
  }

  /** Resolves when the files of the topic are gone. */
  async deleteTopic(name: string): Promise<void> {
    await this.client.admin.deleteTopic(name, { timeoutMs: WAIT_MS_MAX });
    await until(`${name} is deleted`, () => this.foldersOf(name).length === 0);
  }

  async withTopic<T>(
    use: (topic: string) => Promise<T>,
    config?: Readonly<Record<string, string>>,
  ): Promise<T> {
    const topic = await this.createTopic(PARTITIONS, config);
    const result = await use(topic);
    await this.deleteTopic(topic);
    return result;
  }

  /** Waits until all replicas of the topic are in sync. */
  inSync(topic: string): Promise<void> {
    return until(`${topic} is in sync`, async () => {
      const { partitions } = await this.client.admin.describeTopic(topic);
      return partitions.every(({ isr }) => isr.length === this.brokers.length);
    });
  }

  /** Without the folders in which a node keeps the records that it has cut: those outlive their topic. */
  foldersOf(topic: string): string[] {
    return this.brokers.flatMap(({ dataDir }) =>
      readdirSync(dataDir)
        .filter((name) => name.startsWith(`${topic}-`) && !name.endsWith("-stray"))
        .map((name) => join(dataDir, name)),
    );
  }

  /** Removes the clean pages of the topic's segments from the page cache. */
  dropFromPageCache(topic: string): void {
    for (const folder of this.foldersOf(topic)) {
      for (const file of readdirSync(folder).filter((name) => name.endsWith(".log"))) {
        execFileSync("dd", [`if=${join(folder, file)}`, "iflag=nocache", "count=0", "status=none"]);
      }
    }
  }

  async stop({ keepData }: { readonly keepData: boolean }): Promise<void> {
    await this.client.close();
    await Promise.all(this.brokers.map((broker) => broker.kill()));
    if (!keepData) rmSync(this.folder, { recursive: true, force: true });
  }
}

/** The pauses grow with the wait, so that asking does not take the processor from the nodes. */
export async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const startMs = performance.now();
  while (!(await holds())) {
    const waitedMs = performance.now() - startMs;
    if (waitedMs > WAIT_MS_MAX) throw new Error(`timed out waiting until ${what}`);
    await sleep(POLL_MS + waitedMs / 20);
  }
}

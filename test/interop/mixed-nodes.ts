import { mkdirSync } from "node:fs";
import { createConnection } from "node:net";
import { join } from "node:path";
import { formatStorage, type InitialQuorum } from "../../src/server/controller/format.ts";
import { nodePlatform } from "../../src/common/platform/node/platform.ts";
import { untilStarted, waitUntilReady, type Product } from "./broker.ts";
import { QUICK_JVM } from "./jvm.ts";
import {
  KAFKA_CLUSTER_ID,
  prepareKafka,
  quickKafkaJvm,
  SMALL_HEAP,
  type KafkaOptions,
} from "./kafka.ts";
import { prepareMoldau } from "./moldau.ts";
import { reservePort } from "../real-time/ports.fixture.ts";
import { start, type Running } from "./processes.ts";

const START_MS_MAX = 300_000;

export type Roles = "broker" | "controller" | "broker,controller";

/** One node of a cluster; its directory and ports stay when another product takes its place. */
export interface MixedNode {
  readonly id: number;
  readonly roles: Roles;
  readonly port: number;
  readonly controllerPort: number;
  readonly dataDir: string;
}

type Settings = Readonly<Record<string, string>>;

export interface MixedNodesOptions {
  /** Settings for one of the products only. */
  readonly ofProduct?: Partial<Record<Product, Settings>>;
  /** Settings for single nodes, by id. */
  readonly ofNode?: Readonly<Record<number, Settings>>;
  /** The first node is the only voter, and the others join it (KIP-853). Default: all are voters from the start. */
  readonly votersJoin?: boolean;
  /** The class path of an earlier release for the nodes of Apache Kafka, which formats their directories itself. */
  readonly olderKafka?: string;
  /** Environment variables of a node, beside the variables of this process. */
  readonly envOf?: (id: number) => Settings;
}

/** A cluster with nodes of Apache Kafka and of Moldau. */
export class MixedNodes {
  readonly #folder: string;
  readonly #settings: Settings;
  readonly #options: MixedNodesOptions;
  readonly #nodes = new Map<number, MixedNode>();
  readonly #running = new Map<number, Running>();
  /** Every process that was started, and how much of its output `newOutput` has returned. */
  readonly #outputs: { readonly id: number; readonly running: Running; seen: number }[] = [];
  #starts = 0;

  /** `settings` are those of every node. */
  constructor(folder: string, settings: Settings, options: MixedNodesOptions = {}) {
    this.#folder = folder;
    this.#options = options;
    this.#settings = settings;
  }

  /** Chooses ports and a directory for a node. The controllers must all be added before the first start. */
  async add(id: number, roles: Roles): Promise<MixedNode> {
    const [port, controllerPort] = [await reservePort(), await reservePort()];
    const node = { id, roles, port, controllerPort, dataDir: join(this.#folder, `node-${id}`) };
    this.#nodes.set(id, node);
    return node;
  }

  /** Addresses of the brokers. */
  get bootstrap(): string {
    const brokers = [...this.#nodes.values()].filter(({ roles }) => roles.includes("broker"));
    return brokers.map(({ port }) => `127.0.0.1:${port}`).join();
  }

  process(id: number): Running {
    const running = this.#running.get(id);
    if (running === undefined) throw new Error(`node ${id} does not run`);
    return running;
  }

  /** The lines that the processes of a node have printed since the last call. */
  newOutput(id: number): string {
    let lines = "";
    for (const entry of this.#outputs.filter((one) => one.id === id)) {
      const output = entry.running.output();
      const end = output.lastIndexOf("\n") + 1;
      lines += output.slice(entry.seen, end);
      entry.seen = end;
    }
    return lines;
  }

  /** Starts a node as one of the products. Resolves when it answers. */
  async start(id: number, product: Product): Promise<void> {
    const process = await this.launch(id, product);
    const { roles, port, controllerPort } = this.#node(id);
    if (roles.includes("broker")) await waitUntilReady(process, port, START_MS_MAX);
    else await untilStarted(process, () => listens(controllerPort), START_MS_MAX);
  }

  /** Starts a node without waiting for it. A majority of the controllers has to start at the same time. */
  async launch(id: number, product: Product): Promise<Running> {
    const node = this.#node(id);
    mkdirSync(node.dataDir, { recursive: true });
    this.#starts += 1;
    const logPath = join(this.#folder, `node-${id}.${this.#starts}.${product}.log`);
    const settings = { ...this.#settingsOf(node), ...this.#options.ofProduct?.[product] };
    const quorum = this.#quorumOf(node);
    const isCurrentKafka = product === "kafka" && this.#options.olderKafka === undefined;
    // Moldau formats an empty directory itself, but only as a voter.
    if (isCurrentKafka || quorum.kind !== "static") format(node, quorum, settings);
    const common = { dataDir: node.dataDir, port: node.port, logPath, settings };
    const command =
      product === "kafka"
        ? await prepareKafka({ ...common, ...(await this.#java()) })
        : await prepareMoldau({ ...common, args: ["--console", "0"] });
    const env = { CLUSTER_ID: KAFKA_CLUSTER_ID, ...this.#options.envOf?.(id) };
    const running = start(command.program, command.args, logPath, { env });
    this.#running.set(id, running);
    this.#outputs.push({ id, running, seen: 0 });
    return running;
  }

  /** Ends a node; rejects when it does not end well after SIGTERM. */
  async stop(id: number, signal: "SIGTERM" | "SIGKILL" = "SIGTERM"): Promise<void> {
    const running = this.process(id);
    this.#running.delete(id);
    const code = await running.stop(signal);
    // A JVM that ends on SIGTERM reports 143.
    if (signal === "SIGKILL" || code === 0 || code === 143) return;
    throw new Error(`node ${id} ended with ${code}:\n${running.output().slice(-2000)}`);
  }

  async stopAll(): Promise<void> {
    const ids = [...this.#running.keys()];
    await Promise.all(ids.map((id) => this.stop(id, "SIGKILL")));
  }

  async #java(): Promise<Pick<KafkaOptions, "jvm" | "classPath">> {
    const { olderKafka } = this.#options;
    if (olderKafka === undefined) return { jvm: [...SMALL_HEAP, ...(await quickKafkaJvm())] };
    const logging = "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn";
    return { jvm: [...SMALL_HEAP, ...QUICK_JVM, logging], classPath: olderKafka };
  }

  #node(id: number): MixedNode {
    const node = this.#nodes.get(id);
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }

  #quorumOf({ id, controllerPort }: MixedNode): InitialQuorum {
    if (this.#options.votersJoin !== true) return { kind: "static" };
    const [first] = this.#nodes.keys();
    if (id !== first) return { kind: "none" };
    const endpoint = { name: "CONTROLLER", host: "127.0.0.1", port: controllerPort };
    return { kind: "standalone", endpoints: [endpoint] };
  }

  #settingsOf({ id, roles, port, controllerPort }: MixedNode): Record<string, string> {
    const client = `PLAINTEXT://127.0.0.1:${port}`;
    const controller = `CONTROLLER://127.0.0.1:${controllerPort}`;
    const listeners = [];
    if (roles.includes("broker")) listeners.push(client);
    if (roles.includes("controller")) listeners.push(controller);
    const controllers = [...this.#nodes.values()]
      .filter((node) => node.roles.includes("controller"))
      .map((node) => ({ id: node.id, address: `127.0.0.1:${node.controllerPort}` }));
    const quorum =
      this.#options.votersJoin === true
        ? {
            "controller.quorum.voters": "",
            "controller.quorum.bootstrap.servers": controllers.map(({ address }) => address).join(),
            "controller.quorum.auto.join.enable": "true",
          }
        : {
            "controller.quorum.voters": controllers
              .map(({ id, address }) => `${id}@${address}`)
              .join(),
            "controller.quorum.bootstrap.servers": "",
          };
    return {
      "node.id": String(id),
      "process.roles": roles,
      listeners: listeners.join(),
      "advertised.listeners": listeners.join(),
      "controller.listener.names": "CONTROLLER",
      ...quorum,
      // Kafka's defaults, so that a topic is the same whichever product creates it.
      ...(roles.includes("controller") && {
        "default.replication.factor": "1",
        "min.insync.replicas": "1",
      }),
      ...this.#settings,
      ...this.#options.ofNode?.[id],
    };
  }
}

/** Formats the directory of a node as `kafka-storage format` does, without a JVM. */
function format(
  { id, roles, dataDir }: MixedNode,
  quorum: InitialQuorum,
  settings: Settings,
): void {
  formatStorage({
    platform: nodePlatform,
    logDirs: settings["log.dirs"]?.split(",") ?? [dataDir],
    metadataLogDir: dataDir,
    nodeId: id,
    clusterId: KAFKA_CLUSTER_ID,
    isController: roles.includes("controller"),
    quorum,
    ignoreFormatted: true,
  });
}

function listens(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createConnection({ host: "127.0.0.1", port });
    socket.once("connect", () => {
      socket.destroy();
      resolve(true);
    });
    socket.once("error", () => resolve(false));
  });
}

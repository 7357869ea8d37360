import * as fs from "node:fs";
import { join } from "node:path";
import { reservePort } from "../ports.fixture.ts";
import { startBroker, type BrokerProcess } from "./process.fixture.ts";

const CLUSTER_ID = "5L6g3nShT-eMCtK--X86sw";
const IDS = [1, 2, 3] as const;

/** Three processes with Kafka's settings for one cluster, each of them broker and controller. */
export class ThreeNodes implements AsyncDisposable {
  readonly #folder: string;
  readonly #port: number;
  readonly #nodes = new Map<number, BrokerProcess>();

  private constructor(folder: string, port: number) {
    this.#folder = folder;
    this.#port = port;
  }

  static async start(folder: string): Promise<ThreeNodes> {
    const cluster = new ThreeNodes(folder, await reservePort(2 * IDS.length));
    for (const id of IDS) fs.writeFileSync(cluster.fileOf(id), cluster.#settingsOf(id));
    const started = await Promise.allSettled(IDS.map((id) => cluster.start(id)));
    const failed = started.find((one) => one.status === "rejected");
    if (failed !== undefined) {
      await cluster[Symbol.asyncDispose]();
      throw failed.reason;
    }
    return cluster;
  }

  /** Addresses for clients. */
  get bootstrap(): string {
    return IDS.map((id) => `127.0.0.1:${this.#port + id - 1}`).join(",");
  }

  /** The `server.properties` of a node. */
  fileOf(id: number): string {
    return join(this.#folder, `${id}.properties`);
  }

  #settingsOf(id: number): string {
    const quorumPort = (voter: number): number => this.#port + IDS.length + voter - 1;
    return [
      "process.roles=broker,controller",
      `node.id=${id}`,
      `listeners=PLAINTEXT://127.0.0.1:${this.#port + id - 1},CONTROLLER://127.0.0.1:${quorumPort(id)}`,
      "controller.listener.names=CONTROLLER",
      `controller.quorum.voters=${IDS.map((voter) => `${voter}@127.0.0.1:${quorumPort(voter)}`).join()}`,
      "broker.session.timeout.ms=3000",
      "broker.heartbeat.interval.ms=500",
      `log.dirs=${join(this.#folder, `data-${id}`)}`,
    ].join("\n");
  }

  async start(id: number): Promise<void> {
    const options = { folder: this.#folder, env: { CLUSTER_ID } };
    this.#nodes.set(id, await startBroker(["start", this.fileOf(id), "--console", "off"], options));
  }

  /** Returns the exit code. */
  async stop(id: number): Promise<number> {
    return (await this.#nodeOf(id).stop()).code;
  }

  /** `kill -9`. */
  async kill(id: number): Promise<void> {
    const node = this.#nodeOf(id);
    node.kill("SIGKILL");
    await node.ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#nodes.values()].map((node) => node.stop()));
  }

  #nodeOf(id: number): BrokerProcess {
    const node = this.#nodes.get(id);
    if (node === undefined) throw new Error(`node ${id} has not been started`);
    return node;
  }
}

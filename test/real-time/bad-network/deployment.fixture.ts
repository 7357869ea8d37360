/** Three nodes, PostgreSQL and two instances of the service, each on a machine of its own. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { postgresProgram } from "../../interop/postgres.ts";
import { bin } from "../cli/process.fixture.ts";
import { until } from "../docker/container-host.fixture.ts";
import {
  INSTANCES,
  NODES,
  type InstanceName,
  type Network,
  type NodeName,
} from "./network.fixture.ts";
import { BOOTSTRAP, TABLES, type Command } from "./shop.fixture.ts";

const CLUSTER_ID = "5L6g3nShT-eMCtK--X86sw";
const SERVICE = join(import.meta.dirname, "service.fixture.ts");
const UNPRIVILEGED = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"];

/** What `kcat -L -J` prints. */
interface Metadata {
  readonly brokers: readonly { readonly id: number }[];
  readonly topics: readonly {
    readonly topic: string;
    readonly partitions: readonly {
      readonly leader: number;
      readonly replicas: readonly { readonly id: number }[];
      readonly isrs: readonly unknown[];
    }[];
  }[];
}

const nodeWithId = (id: number | undefined): NodeName =>
  NODES[(id ?? 0) - 1] ?? assert.fail(`there is no node ${id}`);

/** All groups have one coordinator, so that one fault strikes them all. A node that returns soon leads again. */
function settingsOf(node: NodeName): string {
  return `
process.roles=broker,controller
node.id=${NODES.indexOf(node) + 1}
listeners=PLAINTEXT://${node}:9092,CONTROLLER://${node}:9093
controller.listener.names=CONTROLLER
controller.quorum.voters=${NODES.map((name, at) => `${at + 1}@${name}:9093`).join()}
log.dirs=/run/${node}
default.replication.factor=3
min.insync.replicas=2
offsets.topic.num.partitions=1
transaction.state.log.num.partitions=3
leader.imbalance.check.interval.seconds=5
`;
}

export class Deployment implements AsyncDisposable {
  readonly network: Network;
  /** The judge's connection is a Unix socket, which no fault touches. */
  readonly database: pg.Pool;
  readonly #processes = new Map<NodeName | InstanceName, ChildProcess>();

  constructor(network: Network) {
    this.network = network;
    const host = network.host.at("sockets");
    this.database = new pg.Pool({
      host,
      port: 5432,
      user: "postgres",
      database: "postgres",
      ssl: false,
    });
  }

  /** The instance `a` begins first, so it has the relay's lease. */
  async start(): Promise<void> {
    for (const node of NODES) this.startNode(node);
    await this.#startDatabase();
    await this.untilWhole();
    for (const name of INSTANCES) {
      const command = ["env", "NODE_COMPILE_CACHE=/run/code", process.execPath, SERVICE, name];
      const child = this.network.start(name, name, command);
      this.#processes.set(name, child);
      await this.#untilLogged(name, child, '"kind":"started"');
      await until("a relay has the lease", async () => {
        const leased = "SELECT FROM moldau_outbox.relay WHERE lease_until > now()";
        return (await this.database.query(leased)).rowCount === 1;
      });
    }
  }

  async #untilLogged(log: string, child: ChildProcess, text: string): Promise<void> {
    await until(`${log} has started`, () => {
      const logged = fs.readFileSync(this.network.host.at(`${log}.log`), "utf8");
      if (child.exitCode !== null) throw new Error(`${log} has exited:\n${logged}`);
      return logged.includes(text);
    });
  }

  async #startDatabase(): Promise<void> {
    const { host } = this.network;
    await host.shell(`
      chmod 711 .
      install --directory --owner=nobody sockets /run/database
      ${UNPRIVILEGED.join(" ")} ${postgresProgram("initdb")} --pgdata=/run/database --no-sync --username=postgres --auth=trust --encoding=UTF8 --locale=C
      echo "host all all samenet trust" >>/run/database/pg_hba.conf`);
    const server = this.network.start("database", "database", [
      ...UNPRIVILEGED,
      postgresProgram("postgres"),
      "-D/run/database",
      "--listen_addresses=*",
      `--unix_socket_directories=${host.at("sockets")}`,
      "--dynamic_shared_memory_type=mmap",
    ]);
    await this.#untilLogged("database", server, "ready to accept");
    await this.database.query(TABLES);
  }

  startNode(node: NodeName): void {
    const file = this.network.host.at(`${node}.properties`);
    fs.writeFileSync(file, settingsOf(node));
    const start = [process.execPath, bin, "start", file, "--console", "off"];
    this.#processes.set(
      node,
      this.network.start(node, node, ["env", `CLUSTER_ID=${CLUSTER_ID}`, ...start]),
    );
  }

  async stopNode(node: NodeName): Promise<void> {
    const exited = once(this.#processes.get(node)!, "close");
    await this.network.signal(node, "TERM");
    assert.deepEqual(await exited, [0, null]);
  }

  tell(instance: InstanceName, command: Command): void {
    this.#processes.get(instance)?.stdin?.write(`${JSON.stringify(command)}\n`);
  }

  /** The nodes and instances that have exited. */
  exited(): string[] {
    return [...this.#processes]
      .filter(([, child]) => child.exitCode !== null)
      .map(([name]) => name);
  }

  async #metadata(): Promise<Metadata> {
    const list = ["kcat", "-b", BOOTSTRAP, "-L", "-J"];
    const listed = await this.network
      .output("judge", list)
      .catch((thrown: Error) => assert.fail(thrown.message));
    return JSON.parse(listed) as Metadata;
  }

  /** Waits until all nodes are in sync, and each leads its share of the partitions. */
  async untilWhole(): Promise<void> {
    await until("the cluster is whole", async () => {
      const { brokers, topics } = await this.#metadata();
      assert.equal(brokers.length, NODES.length);
      return topics
        .flatMap(({ partitions }) => partitions)
        .every(
          ({ leader, replicas, isrs }) =>
            leader === replicas[0]?.id && isrs.length === replicas.length,
        );
    });
  }

  /** The coordinator of all groups, and the first other broker in the metadata. Each broker leads a partition of each topic. */
  async roles(): Promise<{ readonly coordinator: NodeName; readonly leader: NodeName }> {
    const { brokers, topics } = await this.#metadata();
    const leadersOf = (name: string): number[] =>
      topics.find(({ topic }) => topic === name)?.partitions.map(({ leader }) => leader) ?? [];
    for (const name of ["orders", "payments"])
      assert.equal(new Set(leadersOf(name)).size, NODES.length);
    const [coordinator] = leadersOf("__consumer_offsets");
    const leader = brokers.find(({ id }) => id !== coordinator)?.id;
    return { coordinator: nodeWithId(coordinator), leader: nodeWithId(leader) };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.database.end();
  }
}

/** Machines on a private bridge. Each is a network namespace within an {@link IsolatedHost}, so no rule or route is the real machine's. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import * as fs from "node:fs";
import { IsolatedHost } from "../kubernetes/isolated-host.fixture.ts";

export const NODES = ["node1", "node2", "node3"] as const;
export const INSTANCES = ["a", "b"] as const;
const MACHINES = [...NODES, ...INSTANCES, "database", "judge"] as const;

export type NodeName = (typeof NODES)[number];
export type InstanceName = (typeof INSTANCES)[number];
export type Machine = (typeof MACHINES)[number];

const SUBNET = "10.77.0";
const FIRST_ADDRESS = 11;
const SPARE_ADDRESS = `${SUBNET}.99`;

/** The rules of nftables for the packets that a machine receives and sends. */
export interface Filter {
  readonly input?: readonly string[];
  readonly output?: readonly string[];
}

export class Network implements AsyncDisposable {
  readonly host: IsolatedHost;
  readonly #addresses = new Map<Machine, string>(
    MACHINES.map((machine, at) => [machine, `${SUBNET}.${FIRST_ADDRESS + at}`]),
  );
  readonly #filtered = new Set<Machine>();

  private constructor(host: IsolatedHost) {
    this.host = host;
  }

  static async open(): Promise<Network> {
    await using cleanup = new AsyncDisposableStack();
    const network = cleanup.use(new Network(await IsolatedHost.open()));
    await network.#connectMachines();
    await network.#assertIsolated();
    cleanup.move();
    return network;
  }

  async #connectMachines(): Promise<void> {
    this.#writeNames();
    const machines = [...this.#addresses].map(
      ([machine, address]) => `
        ip netns add ${machine}
        ip link add name to-${machine} master bridge0 up type veth peer name eth0 netns ${machine}
        printf '%s\\n' "link set lo up" "address add ${address}/24 dev eth0" "link set eth0 up" | ip -n ${machine} -batch -`,
    );
    await this.host.shell(`
      mount --no-mtab --bind hosts /etc/hosts
      ip link add name bridge0 up type bridge
      ${machines.join("")}`);
  }

  /** The only route of a machine leads to the bridge, and the bridge leads nowhere else. */
  async #assertIsolated(): Promise<void> {
    const routes = await this.host.shell(
      `ip -4 route; for machine in ${MACHINES.join(" ")}; do ip -n $machine -4 route; done`,
    );
    assert.deepEqual(
      routes.split("\n").map((route) => route.split(" ")[0]),
      MACHINES.map(() => `${SUBNET}.0/24`),
    );
    const links = await this.host.shell("ip -brief link show up | cut -d ' ' -f 1 | cut -d @ -f 1");
    assert.deepEqual(links.split("\n"), ["lo", "bridge0", ...MACHINES.map((name) => `to-${name}`)]);
  }

  #writeNames(): void {
    const lines = [...this.#addresses].map(([machine, address]) => `${address} ${machine}\n`);
    fs.writeFileSync(this.host.at("hosts"), `127.0.0.1 localhost\n${lines.join("")}`);
  }

  /** The addresses of machines, as a set of nftables. */
  addressesOf(...machines: readonly Machine[]): string {
    return `{ ${machines.map((machine) => this.#addresses.get(machine)).join(", ")} }`;
  }

  /** The standard output of a command that must succeed. */
  output(machine: Machine, command: readonly string[], input = ""): Promise<string> {
    return this.host.output(["ip", "netns", "exec", machine, ...command], input);
  }

  /** Starts a program that writes to the file LOG.log. It runs below a shell, because nsenter would stop along with a frozen child. */
  start(machine: Machine, log: string, command: readonly string[]): ChildProcess {
    const shell = ["bash", "--norc", "-c", '"$@"; exit', "bash"];
    const child = this.host.start(log, [...shell, "ip", "netns", "exec", machine, ...command]);
    child.stdin?.on("error", () => undefined);
    return child;
  }

  /** Sends a signal to the processes of a machine. */
  async signal(machine: Machine, signal: "TERM" | "CONT"): Promise<void> {
    await this.host.shell(`kill -${signal} $(ip netns pids ${machine})`);
  }

  /** The rules last until {@link heal}. They can keep addresses in the set `@marked`. */
  async filter(machine: Machine, { input = [], output = [] }: Filter): Promise<void> {
    const chains = Object.entries({ input, output }).map(
      ([hook, rules]) =>
        `chain ${hook} {\n type filter hook ${hook} priority 0\n ${rules.join("\n ")}\n }`,
    );
    const marked = "set marked { type ipv4_addr; flags dynamic; }";
    this.#filtered.add(machine);
    const table = ["table ip fault {", marked, ...chains, "}"].join("\n");
    await this.output(machine, ["nft", "--file", "-"], `${table}\n`);
  }

  /** Drops all packets between a machine and the others, in both directions. */
  cut(machine: Machine, others: readonly Machine[]): Promise<void> {
    const addresses = this.addressesOf(...others);
    return this.filter(machine, {
      input: [`ip saddr ${addresses} drop`],
      output: [`ip daddr ${addresses} drop`],
    });
  }

  async heal({ except }: { readonly except?: Machine } = {}): Promise<void> {
    for (const machine of this.#filtered) {
      if (machine === except) continue;
      await this.output(machine, ["nft", "delete", "table", "ip", "fault"]);
      this.#filtered.delete(machine);
    }
  }

  /** Gives a machine another address under the same name. The old address no longer answers. */
  async move(machine: Machine): Promise<void> {
    await this.host.shell(`
      ip -n ${machine} -4 address flush dev eth0
      ip -n ${machine} address add ${SPARE_ADDRESS}/24 dev eth0`);
    this.#addresses.set(machine, SPARE_ADDRESS);
    this.#writeNames();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.host.close();
  }
}

/** Runs recipes for the machines of `moldau secure` in a shell. Each machine is a folder and a loopback address of Linux. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readProperties } from "../../../src/tools/cli/files/read-file.ts";
import { jsonLines, scratchFolder } from "../../cli/moldau.fixture.ts";
import { followRecipe } from "../../docs/recipes.fixture.ts";
import { run } from "../../interop/processes.ts";
import { bin, moldauOnMachine, startBroker, type BrokerProcess } from "../cli/process.fixture.ts";

const HOSTS = [
  ..."operator one two three four five six seven eight".split(" "),
  ...["new", "spare", "staging"].map((name) => `${name}.example.com`),
];
const SMALL = "--set rlmm.config.remote.log.metadata.topic.num.partitions=1";
/** A test that monitors its nodes has only one cluster, which leaves this port free. */
const MONITOR_PORT_OFFSET = 3;
/** The registry and the console have HTTPS only on all interfaces, so each machine needs two ports of its own. */
const HTTP_PORT_OFFSET = 7;
const HTTP_ADDRESS = /\b127\.0\.0\.(\d):(8081|8443)\b/g;
const UNIT = readFileSync(
  new URL("../../../deploy/systemd/moldau.service", import.meta.url),
  "utf8",
);
const UNIT_VARIABLES = [...UNIT.matchAll(/^Environment=(MOLDAU_\w+)=(.*)/gm)];
/** The flags of the service would override its variables. */
const UNIT_FLAGS = /^ExecStart=.*server\.properties(.*) --ready-file/m.exec(UNIT)![1];
/** Stands for the machine of the read-only copy. */
export const COPY = -1;
const PROGRAMS = `set -e
moldau() { '${process.execPath}' '${bin}' "$@"; }
scp() { cp $(echo "$@" | tr : -); }
ssh() { "$2" "$3" "$1-$4"; }
`;

/** A node runs in the folder to which `scp` copies, so nothing is installed. ../systems/systemd/tls.fixture.ts tries that part. */
function withoutService(line: string): string {
  return line
    .replace(/^install .*/, "")
    .replace("cd /var/lib/moldau && runuser -u moldau -- ", "")
    .replace("/etc/moldau/server.properties", "server.properties");
}

export class Site implements AsyncDisposable {
  readonly #scratch = scratchFolder();
  readonly #nodes = new Map<number, BrokerProcess>();
  readonly #port: number;
  /** The variables of all machines. */
  readonly env: Record<string, string> = Object.fromEntries(
    UNIT_VARIABLES.map((found) => found.slice(1)),
  );

  constructor(port: number) {
    this.#port = port;
  }

  get folder(): string {
    return this.#scratch.path;
  }

  /** Replaces the hosts, the ports and the bucket of the manual. */
  local(text: string): string {
    return text
      .replaceAll(/[a-z][a-z.]+/g, (word) =>
        HOSTS.includes(word) ? `127.0.0.${HOSTS.indexOf(word)}` : word,
      )
      .replaceAll(/\b9([012])92\b/g, (_port, at: string) => String(this.#port + 3 * Number(at)))
      .replaceAll(HTTP_ADDRESS, (_address, machine: string, port: string) => {
        const offset = HTTP_PORT_OFFSET + 2 * Number(machine) + Number(port === "8443");
        return `127.0.0.${machine}:${this.#port + offset}`;
      })
      .replaceAll(/\b9404\b/g, String(this.#port + MONITOR_PORT_OFFSET))
      .replaceAll("s3://logs/shop", join(this.#scratch.path, "bucket"));
  }

  follow(recipe: string, edit = (line: string): string => line): Promise<string> {
    return followRecipe(
      recipe,
      0,
      (line, machine) => this.type(withoutService(edit(line)), machine),
      HOSTS,
    );
  }

  async type(command: string, machine = 0): Promise<string> {
    const line = this.local(command);
    const cwd = join(this.#scratch.path, machine === 0 ? "" : `127.0.0.${machine}-moldau`);
    const env = this.#envOf(machine);
    if (!line.startsWith("moldau start")) {
      const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
      const shell = [...variables, "sh", "-c", PROGRAMS + line];
      const { code, stdout, stderr } = await run("env", shell, { cwd });
      assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
      return stdout;
    }
    const args = `${line}${UNIT_FLAGS} ${SMALL}`.split(" ").slice(1);
    if (machine > 0) {
      // Only here do the nodes share a machine, so they cannot listen on all interfaces.
      const listeners = readProperties(join(cwd, "server.properties")).get("listeners")!;
      args.push(`--set=listeners=${listeners.replaceAll("//:", `//127.0.0.${machine}:`)}`);
    }
    const node = await startBroker(args, { folder: cwd, env });
    this.#nodes.set(line.includes("read.only") ? COPY : machine, node);
    return node.ready.bootstrap;
  }

  #envOf(machine: number): Record<string, string> {
    const own = Object.entries(this.env).map(([name, value]) => {
      if (!value.startsWith("0.0.0.0:")) return [name, value];
      const address = this.local(value.replace("0.0.0.0", HOSTS[machine]!));
      return [name, name === "MOLDAU_MONITOR" ? address : address.replace(/.*:/, "0.0.0.0:")];
    });
    return { XDG_CONFIG_HOME: this.folder, ...Object.fromEntries(own) };
  }

  admin(words: string, folder?: string): Promise<string> {
    return this.as("admin", words, folder);
  }

  /** Runs a command in this process, for the steps that are not in the manual. */
  async as(user: string, words: string, folder = "moldau-data-secure"): Promise<string> {
    const login = join(this.#scratch.path, folder, `${user}.properties`);
    const args = [...this.local(words).split(" "), "--command-config", login];
    const { code, stdout, stderr } = await moldauOnMachine(args);
    assert.equal(code, 0, `moldau ${words}\n${stdout}${stderr}`);
    return stdout;
  }

  async assertBrokers(hosts: string): Promise<void> {
    const brokers = jsonLines(await this.admin("cluster"));
    assert.equal(brokers.map(({ host }) => host).join(" "), this.local(hosts));
    assert.equal(await this.admin("consume orders -e -o raw"), "kept\n");
  }

  clusterIdOf(machine: number): string {
    return this.#nodes.get(machine)!.ready.clusterId;
  }

  /** Resolves with the logs of the nodes. */
  async stop(...machines: readonly number[]): Promise<string> {
    const ends = await Promise.all(machines.map((machine) => this.#nodes.get(machine)!.stop()));
    return ends.map(({ stdout, stderr }) => stdout + stderr).join("");
  }

  async kill(machine: number): Promise<void> {
    const node = this.#nodes.get(machine)!;
    node.kill("SIGKILL");
    await node.ended;
  }

  async startAll(machines: readonly number[]): Promise<void> {
    await Promise.all(machines.map((id) => this.type("moldau start server.properties", id)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.#nodes.values()) node.kill("SIGKILL");
    await Promise.all([...this.#nodes.values()].map(({ ended }) => ended));
    this.#scratch.remove();
  }
}

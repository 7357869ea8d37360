/** Runs the recipes of docs/security/secured-nodes.md in a shell. Each machine is a folder and a loopback address of Linux. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { readProperties } from "../../../src/cli/files/read-file.ts";
import { jsonLines, scratchFolder } from "../../cli/moldau.fixture.ts";
import { followRecipe } from "../../docs/recipes.fixture.ts";
import { run } from "../../interop/processes.ts";
import { bin, moldauOnMachine, startBroker, type BrokerProcess } from "../cli/process.fixture.ts";
import { reservePort } from "../ports.fixture.ts";

const HOSTS = [
  ..."operator one two three four five six seven eight".split(" "),
  ...["new", "spare", "staging"].map((name) => `${name}.example.com`),
];
const SMALL = "--set rlmm.config.remote.log.metadata.topic.num.partitions=1 --console off";
const TIER = "--tier s3://logs/shop";
/** Stands for the machine of the read-only copy. */
const COPY = -1;
const PROGRAMS = `set -e
moldau() { '${process.execPath}' '${bin}' "$@"; }
scp() { cp $(echo "$@" | tr : -); }
`;

class Site implements AsyncDisposable {
  readonly #scratch = scratchFolder();
  readonly #nodes = new Map<number, BrokerProcess>();
  readonly #port: number;
  readonly env: Record<string, string> = {};

  constructor(port: number) {
    this.#port = port;
  }

  /** Replaces the hosts, the ports and the bucket of the manual. */
  local(text: string): string {
    return text
      .replaceAll(/[a-z][a-z.]+/g, (word) =>
        HOSTS.includes(word) ? `127.0.0.${HOSTS.indexOf(word)}` : word,
      )
      .replaceAll(/\b9([012])92\b/g, (_port, at: string) => String(this.#port + 3 * Number(at)))
      .replaceAll("s3://logs/shop", join(this.#scratch.path, "bucket"));
  }

  follow(recipe: string): Promise<string> {
    return followRecipe(recipe, 0, (line, machine) => this.type(line, machine), HOSTS);
  }

  async type(command: string, machine = 0): Promise<string> {
    const line = this.local(command);
    const cwd = join(this.#scratch.path, machine === 0 ? "" : `127.0.0.${machine}-moldau`);
    if (!line.startsWith("moldau start")) {
      const { code, stdout, stderr } = await run("sh", ["-c", PROGRAMS + line], { cwd });
      assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
      return stdout;
    }
    const args = `${line} ${SMALL}`.split(" ").slice(1);
    if (machine > 0) {
      // Only here do the nodes share a machine, so they cannot listen on all interfaces.
      const listeners = readProperties(join(cwd, "server.properties")).get("listeners")!;
      args.push(`--set=listeners=${listeners.replaceAll("//:", `//127.0.0.${machine}:`)}`);
    }
    const node = await startBroker(args, { folder: cwd, env: this.env });
    this.#nodes.set(line.includes("read.only") ? COPY : machine, node);
    return node.ready.bootstrap;
  }

  /** Runs a command in this process, for the steps that are not in the manual. */
  async admin(words: string, folder = "moldau-data-secure"): Promise<string> {
    const login = join(this.#scratch.path, folder, "admin.properties");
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

  async startAll(machines: readonly number[]): Promise<void> {
    await Promise.all(machines.map((id) => this.type("moldau start server.properties", id)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.#nodes.values()) node.kill("SIGKILL");
    await Promise.all([...this.#nodes.values()].map(({ ended }) => ended));
    this.#scratch.remove();
  }
}

async function startCluster(site: Site): Promise<void> {
  await site.type("moldau secure shop --nodes one,two,three --port 9092");
  await site.type(`for host in one two three; do
    echo rsm.config.tier=s3://logs/shop >> moldau-data-secure/$host/server.properties
    scp -r moldau-data-secure/$host $host:moldau
  done`);
  await site.startAll([1, 2, 3]);
  await site.admin("cluster health --wait 2m");
  await site.admin("produce orders kept --create");
}

test("a secured node gets a new address, a staging copy and a new machine", async () => {
  await using site = new Site(await reservePort(9));
  await site.type("moldau secure shop --port 9092");
  await site.type("moldau start --advertised two");
  await site.admin("produce orders kept --create -b two:9092");
  assert.match(await site.stop(0), /client files such as \S+ lead to localhost/);
  await site.follow("secured-address");
  await site.assertBrokers("new.example.com");
  await site.stop(0);
  await site.type(`moldau start ${TIER}`);
  await site.admin("backup now");

  await site.follow("secured-copy");
  await site.admin("topic delete orders --yes", "copy-secure");
  await assert.rejects(
    site.admin("topic list -b new.example.com:9192", "copy-secure"),
    /certificate/,
  );
  await site.assertBrokers("new.example.com");
  await site.stop(0, COPY);

  const borrowing = `moldau start ${TIER} --set rsm.config.read.only=true --secure-folder moldau-data-secure --port 9292`;
  await site.type("cp -r moldau-data clone");
  await site.type("moldau restore s3://logs/shop --read-only --data several --brokers 2");
  for (const data of ["copy", "clone", "several"])
    await assert.rejects(site.type(`${borrowing} --data ${data}`), /MLD1050/, data);
  for (const flags of ["--data moldau-data", "--data several --own-address"]) {
    assert.ok(
      (await site.type(`${borrowing} ${flags}`)).startsWith(site.local("new.example.com:9192")),
    );
    assert.match(await site.stop(COPY), /where it does not listen itself/);
  }

  await site.type("rm -r moldau-data");
  await site.follow("secured-restore");
  await site.assertBrokers("spare.example.com");
});

test("a secured cluster gets a broker, a successor for a controller, new disks and a new port", async () => {
  await using site = new Site(await reservePort(9));
  const replaceDisk = async (): Promise<void> => {
    await site.stop(2);
    await site.type("rm -r two-moldau/*");
    site.env["CLUSTER_ID"] = site.clusterIdOf(1);
    await site.follow("secured-disk");
    delete site.env["CLUSTER_ID"];
  };
  await startCluster(site);
  await replaceDisk();
  await site.follow("secured-add");
  await site.follow("secured-replace");
  await site.stop(3);
  await site.admin("node replace 3 5 --yes");
  await replaceDisk();
  await site.stop(1);
  await site.type("moldau secure --rename one=six --port 9192");
  await site.type("mv one-moldau six-moldau && scp moldau-data-secure/six/*.* six:moldau");
  await site.startAll([6]);
  await site.admin("cluster health --wait 2m");
  // The quorum now needs the votes of the renamed node and of the added one.
  await site.stop(2);
  await site.admin("topic create later");
  await site.assertBrokers("six two four five");
});

test("a secured cluster is copied, restored on new machines, and then grows", async () => {
  await using site = new Site(await reservePort(9));
  await startCluster(site);
  await site.admin("backup now");
  assert.match(await site.follow("secured-copy"), /"orders"/);
  await site.admin("produce orders staged", "copy-secure");
  await site.stop(COPY, 1, 2, 3);
  await site.type("mkdir six-moldau seven-moldau eight-moldau");
  await site.follow("secured-restore-machines");
  await site.type(`moldau secure --nodes four --cluster-id=${site.clusterIdOf(6)}`);
  await site.follow("secured-add");
  await site.assertBrokers("six seven eight four");
});

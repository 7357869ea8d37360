/** Later runs of `moldau secure` in an existing folder. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { readProperties } from "../../src/tools/cli/files/read-file.ts";
import { loadNodeConfig } from "../../src/server/config/node-config.ts";
import { moldauHere, scratchFolder, type CommandOutcome } from "./moldau.fixture.ts";

const scratch = scratchFolder();
after(() => scratch.remove());
const data = join(scratch.path, "data");
const pathOf = (name: string): string => join(`${data}-secure`, name);
const read = (name: string): string => fs.readFileSync(pathOf(name), "utf8");

function secure(flags: string): Promise<CommandOutcome> {
  return moldauHere(["secure", "--data", data, ...flags.split(" ")]);
}

async function assertSays(flags: string, code: number, text: RegExp): Promise<void> {
  const outcome = await secure(flags);
  assert.match(outcome.stderr + outcome.stdout, text);
  assert.equal(outcome.code, code, flags);
}

function assertMachine(host: string, expected: Readonly<Record<string, string | undefined>>): void {
  const name = `${host}/server.properties`;
  loadNodeConfig({ dataDirectory: "/data", file: { name, text: read(name) } });
  const settings = readProperties(pathOf(name));
  for (const [setting, value] of Object.entries(expected))
    assert.equal(settings.get(setting), value);
  const certificate = new X509Certificate(read(`${host}/node.pem`));
  assert.ok(certificate.verify(new X509Certificate(read("authority.pem")).publicKey));
  assert.equal(certificate.checkHost(host), host);
}

test("an edited folder of an early version gets machines, names and ports with its CA", async () => {
  assert.match((await secure("--nodes one --port 1000")).stderr, /Keep a copy of .*data-secure/);
  const authority = read("authority.pem");
  const clusterId = readProperties(pathOf("one/data/meta.properties")).get("cluster.id");
  // The first version advertised no controller, and wrote fewer files.
  const early = read("one/server.properties").replace("CONTROLLER://one:1001,", "");
  fs.writeFileSync(pathOf("one/server.properties"), `${early}num.partitions=6\nbroker.rack=a`);
  for (const name of ["admin.conf", "admin-client.py", ".gitignore"]) fs.rmSync(pathOf(name));

  await assertSays("--nodes two --dry-run", 0, /Would create a folder for two, as node 2/);
  assert.doesNotMatch(read("admin.properties"), /two:/);
  await assertSays("--nodes one,two", 0, /own broker.rack[^]*node add 2/);
  assertMachine("two", {
    "process.roles": "broker",
    "advertised.listeners": "CLIENTS://two:1000,NODES://two:1002",
    "num.partitions": "6",
    "broker.rack": undefined,
  });
  assert.equal(readProperties(pathOf("two/data/meta.properties")).get("cluster.id"), clusterId);

  await assertSays("--rename one=first --port 2000", 0, /restart their nodes/);
  assertMachine("two", { "controller.quorum.voters": "1@first:2001" });

  fs.renameSync(pathOf("first"), join(scratch.path, "first"));
  await assertSays("--nodes first", 2, /is a voter of the cluster, but its folder is missing/);
  fs.rmSync(pathOf("two"), { recursive: true });
  await assertSays("--nodes first,two,three", 2, /not the folders of its machines/);
  fs.renameSync(join(scratch.path, "first"), pathOf("first"));
  fs.rmSync(pathOf("first/data"), { recursive: true });
  await assertSays("--nodes three", 2, /add --cluster-id/);
  await assertSays(`--nodes three --controller --cluster-id=${clusterId}`, 0, /kraft.version=1/);
  assertMachine("three", { "node.id": "3", "process.roles": "broker,controller" });
  assertMachine("first", {
    "controller.quorum.voters": undefined,
    "controller.quorum.bootstrap.servers": "first:2001,three:2001",
    "advertised.listeners": "CLIENTS://first:2000,NODES://first:2002,CONTROLLER://first:2001",
  });

  fs.rmSync(pathOf("authority-key.pem"));
  for (const [flags, reason] of [
    ["--nodes four", /lacks the cluster's CA/],
    ["--rename first=three", /is in use/],
    ["--rename first=../up", /takes OLD=NEW/],
    ["--rename nine=ten", /not one of the machines/],
    ["--nodes three --controller", /has no folder yet/],
    ["--nodes four --cluster-id short", /22 characters/],
    ["--port 65535", /too high/],
  ] as const)
    await assertSays(flags, 2, reason);
  assert.match(read("admin.mjs"), /"first:2000,two:1000,three:2000"/);
  assert.equal(read("authority.pem"), authority);
});

test("the printed steps carry the bucket to new machines", async () => {
  const own = join(scratch.path, "bucket");
  const run = async (hosts: string): Promise<string> =>
    (await moldauHere(["secure", "--data", own, "--nodes", hosts])).stdout;
  assert.match(await run("one"), /For a backup, add the line rsm\.config\.tier=/);
  assert.match(await run("two"), /rsm\.config\.tier=ADDRESS .*\n.*two.server\.properties\n/);
  fs.appendFileSync(`${own}-secure/two/server.properties`, "\nrsm.config.tier=s3://logs/shop\n");
  const output = await run("three");
  assert.match(output, /three has the cluster's bucket/);
  assert.doesNotMatch(output, /ADDRESS/);
  const settings = readProperties(`${own}-secure/three/server.properties`);
  assert.equal(settings.get("rsm.config.tier"), "s3://logs/shop");
});

test("a renewal changes no settings or client files unless it has --change-address", async () => {
  for (const [first, later, address] of [
    ["--port 1000", "--host alias", "alias:1000"],
    ["--host one --port 1000", "--host alias", "alias:1000"],
    ["--host one --port 1000", "--host one --port 2000", "one:2000"],
    ["--nodes one --port 1000", "--nodes one --port 2000", "one:2000"],
  ] as const) {
    fs.rmSync(pathOf(""), { recursive: true, force: true });
    await secure(first);
    const names = fs.readdirSync(pathOf(""), { recursive: true, encoding: "utf8" });
    const files = names.filter((name) => /\.(properties|conf|py|mjs)$/.test(name));
    const before = files.map(read);
    await assertSays(later, 0, /warning: .*--change-address\n.*are renewed/);
    assert.deepEqual(files.map(read), before, later);
    if (later.includes("alias"))
      assert.ok(new X509Certificate(read("node.pem")).checkHost("alias"));
    await secure(`${later} --change-address`);
    assert.equal(readProperties(pathOf("admin.properties")).get("bootstrap.servers"), address);
  }
  await assertSays("--change-address", 2, /needs --host or --port/);
});

test("the command names the data that it protects, and says if no node has that data", async () => {
  const parent = join(scratch.path, "service");
  const say = async (folder: string): Promise<string> => {
    const { stdout } = await moldauHere(["secure", "--data", folder]);
    assert.ok(stdout.includes(`only the node whose data folder is ${folder}.`), stdout);
    return stdout;
  };
  for (const mark of ["meta.properties", "cluster.json"]) {
    const folder = join(parent, mark.slice(0, 4));
    fs.mkdirSync(folder, { recursive: true });
    fs.writeFileSync(join(folder, mark), "");
    const said = await say(folder);
    assert.match(said, /only when you restart it/);
    assert.doesNotMatch(said, /no existing node/);
  }
  // A renewal must not look like a success either.
  for (const folder of [parent, join(parent, "missing"), parent])
    assert.match(await say(folder), /no existing node is protected[^]*--data/);
});

test("only new settings turn the automatic creation of topics off", async () => {
  const line = "auto.create.topics.enable=false\n";
  for (const [name, first, later, files] of [
    ["node", [], ["shop"], ["."]],
    ["machines", ["--nodes", "one"], ["--nodes", "one,two"], ["one", "two"]],
  ] as const) {
    const own = join(scratch.path, name);
    const settings = files.map((file) => join(`${own}-secure`, file, "server.properties"));
    assert.equal((await moldauHere(["secure", "--data", own, ...first])).code, 0);
    const text = fs.readFileSync(settings[0]!, "utf8");
    assert.ok(text.includes(line));
    fs.writeFileSync(settings[0]!, text.replace(line, ""));
    assert.equal((await moldauHere(["secure", "--data", own, ...later])).code, 0);
    for (const path of settings) assert.ok(!fs.readFileSync(path, "utf8").includes(line), path);
  }
});

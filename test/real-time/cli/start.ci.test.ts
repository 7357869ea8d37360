import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { jsonLines, scratchFolder } from "../../cli/moldau.fixture.ts";
import { reservePort } from "../ports.fixture.ts";
import { moldau, moldauOnMachine, startBroker } from "./process.fixture.ts";

const scratch = scratchFolder();
after(() => scratch.remove());
const folder = scratch.path;

test("a broker warns of an unknown setting, logs that it is ready, also like Kafka, and stops on SIGTERM", async () => {
  const data = join(folder, "one");
  const args = ["start", "--port", "0", "--data", data, "--set", "num.partition=3"];
  await using broker = await startBroker(args, { folder });
  assert.equal(broker.ready.nodeId, 1);
  assert.deepEqual(broker.ready.dataDirectories, [data]);
  assert.equal(broker.ready.bootstrap, `127.0.0.1:${broker.ready.port}`);
  const { code, stdout, stderr } = await broker.stop();
  assert.equal(code, 0, stderr);
  assert.equal(fs.existsSync(broker.readyFile), false);
  const warning = jsonLines(stdout).find(({ level }) => level === 40);
  assert.match(String(warning?.["msg"]), /num\.partition.*num\.partitions/);
  const messages = jsonLines(stdout).map(({ msg }) => String(msg));
  assert.ok(messages.includes("ready"));
  // The lines that Testcontainers waits for.
  assert.match(stdout, /.*Transitioning from RECOVERY to RUNNING.*/);
  assert.match(stdout, /.*Kafka Server started.*/);
  assert.match(stdout, /\[KafkaServer id=1\] started/);
  assert.equal(messages.at(-1), "stopped");
});

test("the cluster id survives a restart, and CLUSTER_ID sets that of a new cluster", async () => {
  const data = join(folder, "two");
  const clusterId = "5L6g3nShT-eMCtK--X86sw";
  const args = ["start", "--port", "0", "--data", data];
  await using first = await startBroker(args, { folder, env: { CLUSTER_ID: clusterId } });
  assert.equal(first.ready.clusterId, clusterId);
  await first.stop();
  await using second = await startBroker(args, { folder });
  assert.equal(second.ready.clusterId, clusterId);
});

test("the problem of a used port or folder names the process", async () => {
  const data = join(folder, "three");
  await using broker = await startBroker(["start", "--port", "0", "--data", data], { folder });
  const { port, pid } = broker.ready;
  const samePort = await moldau(["start", "--port", String(port), "--data", join(folder, "other")]);
  assert.equal(samePort.code, 1);
  const [portProblem] = jsonLines(samePort.stderr);
  assert.equal(portProblem?.["code"], "MLD1003");
  const { level, time, msg, error } = portProblem;
  assert.deepEqual([level, typeof time, msg], [60, "number", error]);
  assert.match(String(portProblem?.["error"]), new RegExp(`port ${port} is in use`));
  assert.match(String(portProblem?.["remedy"]), /--port 0/);
  const sameFolder = await moldau(["start", "--port", "0", "--data", data]);
  assert.equal(sameFolder.code, 1);
  const [folderProblem] = jsonLines(sameFolder.stderr);
  assert.equal(folderProblem?.["code"], "MLD1004");
  assert.match(String(folderProblem?.["error"]), /three/);
  assert.match(String(portProblem?.["error"]), new RegExp(`pid ${pid} \\(node\\)`));
  assert.match(String(folderProblem?.["error"]), new RegExp(`pid ${pid} \\(node\\)`));
});

test("single nodes that share the port of their only voter all start, unless listeners has that port", async () => {
  const port = await reservePort();
  const voter = ["--port", "0", "--set", `controller.quorum.voters=1@127.0.0.1:${port}`];
  const start = (name: string): string[] => ["start", "--data", join(folder, name), ...voter];
  await using first = await startBroker(start("voter-1"), { folder });
  await using second = await startBroker(start("voter-2"), { folder });
  const created = await moldau(["topic", "create", "own", "-b", second.ready.bootstrap]);
  assert.equal(created.code, 0, created.stderr);
  assert.doesNotMatch((await moldau(["topic", "list", "-b", first.ready.bootstrap])).stdout, /own/);
  const listeners = `listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:${port}`;
  const [problem] = jsonLines((await moldau([...start("voter-3"), "--set", listeners])).stderr);
  assert.equal(problem?.["code"], "MLD1003");
  assert.match(String(problem["remedy"]), /another port in controller\.quorum\.voters/);
  const warning = /the port in controller\.quorum\.voters is in use/;
  assert.match((await second.stop()).stdout, warning);
  assert.doesNotMatch((await first.stop()).stdout, warning);
});

test("a properties file configures a node, and flags take precedence", async () => {
  const file = join(folder, "server.properties");
  const data = join(folder, "six");
  fs.writeFileSync(
    file,
    [
      "process.roles=broker,controller",
      "node.id=7",
      "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
      "controller.listener.names=CONTROLLER",
      "controller.quorum.voters=7@127.0.0.1:9093",
      `log.dirs=${join(folder, "elsewhere")}`,
      "num.partitions=3",
    ].join("\n"),
  );
  await using broker = await startBroker(["start", file, "--data", data], { folder });
  assert.equal(broker.ready.nodeId, 7);
  assert.deepEqual(broker.ready.dataDirectories, [data]);
  const created = await moldauOnMachine(["topic", "create", "t", "-b", broker.ready.bootstrap]);
  assert.match(created.stdout, /"field":"partitions","before":null,"after":"3"/);
  await broker.stop();
  const missing = await moldau(["start", join(folder, "none.properties")]);
  assert.equal(missing.code, 3);
  assert.equal(jsonLines(missing.stderr)[0]?.["code"], "MLD1002");
});

test("dev deletes its data, and syncs only the folders that it does not delete", async () => {
  const [tracer, trace, kept] = ["tracer.cjs", "syncs", "kept"].map((name) => join(folder, name));
  fs.writeFileSync(
    tracer!,
    `const fs = require("node:fs");
    for (const name of ["fsync", "fsyncSync", "fdatasync", "fdatasyncSync"]) {
      const sync = fs[name];
      fs[name] = (fd, done) => {
        fs.appendFileSync(${JSON.stringify(trace)}, fs.readlinkSync("/proc/self/fd/" + fd) + "\\n");
        return sync(fd, done);
      };
    }
    require("node:module").syncBuiltinESMExports();`,
  );
  const args = ["dev", "--port", "0", "--set", `metadata.log.dir=${kept}`];
  const env = { NODE_OPTIONS: `--require=${tracer}` };
  await using broker = await startBroker(args, { folder, env });
  const [data = ""] = broker.ready.dataDirectories;
  assert.ok(fs.existsSync(data));
  broker.kill("SIGINT");
  assert.equal((await broker.ended).code, 0);
  assert.equal(fs.existsSync(data), false);
  const synced = fs.readFileSync(trace!, "utf8");
  assert.deepEqual([synced.includes(data), synced.includes(kept!)], [false, true]);
});

test("a lock addon that cannot be loaded is not blamed on permissions", async () => {
  const env = { NODE_OPTIONS: "--no-addons" };
  const { code, stderr } = await moldau(["dev", "--port", "0"], { env });
  assert.equal(code, 1);
  assert.match(
    stderr,
    /^MLD1005 the addon that locks files .*\n {2}fix: .*fs-native-extensions.*Linux, macOS.*\n$/,
  );
});

test("the log can be text, with Kafka's lines unchanged", async () => {
  const data = join(folder, "seven");
  const args = ["start", "--port", "0", "--data", data, "--log-format", "text"];
  await using broker = await startBroker(args, { folder });
  const { stdout } = await broker.stop();
  const lines = stdout.split("\n");
  assert.ok(lines.includes("Kafka Server started"));
  assert.ok(lines.some((line) => /^\d\d:\d\d:\d\d\.\d{3} info {2}ready /.test(line)));
});

test("a new node of several does not start without the id of their cluster", async () => {
  const voters = "controller.quorum.voters=1@localhost:9093,2@localhost:9094";
  const args = ["--set", voters, "--data", `${scratch.path}/unformatted`];
  const { code, stderr } = await moldau(["start", ...args]);
  assert.equal(code, 1);
  assert.match(stderr, /MLD1012/);
  assert.match(stderr, /CLUSTER_ID=[\w-]{22}\b/);
});

test("a broker serves a schema registry, and does not start if the registry's port is in use", async () => {
  const args = ["dev", "--port", "0", "--schema-registry"];
  await using broker = await startBroker([...args, "0"], { folder });
  const { schemaRegistry = "" } = broker.ready;
  assert.deepEqual(await (await fetch(`${schemaRegistry}/subjects`)).json(), []);
  // A thread parses it, whose program is a file of its own in the bundle.
  const registered = await fetch(`${schemaRegistry}/subjects/s/versions`, {
    method: "POST",
    body: '{"schema":"\\"int\\""}',
  });
  assert.deepEqual(await registered.json(), { id: 1 });
  const second = await moldau([...args, new URL(schemaRegistry).port]);
  assert.equal(second.code, 1);
  assert.match(
    second.stderr,
    /MLD1003 the schema registry cannot listen on 127\.0\.0\.1:\d+: .*EADDRINUSE/,
  );
});

test(
  "a node has threads for many syncs at once, and a private data directory",
  { skip: process.platform !== "linux" && "only Linux lists the threads" },
  async () => {
    const data = join(folder, "threads");
    await using broker = await startBroker(["start", "--port", "0", "--data", data], { folder });
    assert.ok(fs.readdirSync(`/proc/${broker.ready.pid}/task`).length > 64);
    assert.equal(fs.statSync(data).mode & 0o777, 0o700);
  },
);

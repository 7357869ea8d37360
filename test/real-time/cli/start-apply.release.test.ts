/** `--apply` and `KAFKA_CREATE_TOPICS`, in real processes. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { connect } from "../../../src/libraries/client/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { ACLS, project, SCHEMAS, shapeOf, TOPICS } from "../../apply/start-files.fixture.ts";
import { environment, jsonLines } from "../../cli/moldau.fixture.ts";
import { reservePort } from "../ports.fixture.ts";
import {
  bin,
  moldau,
  moldauOnMachine,
  outcomeOf,
  root,
  startBroker,
  type Ready,
} from "./process.fixture.ts";

const ANY_PORT = ["--port", "0", "--console", "off"];
const ONE_REPLICA = TOPICS.replace("replicas: 3", "replicas: 1");

/** The response of `/readyz`; empty until the port is open. */
const readinessAt = (port: number): Promise<string> =>
  fetch(`http://127.0.0.1:${port}/readyz`).then(
    (response) => response.text(),
    () => "",
  );

for (const brokers of [1, 2]) {
  test(`dev fits a file for production to its cluster (brokers: ${brokers})`, async (t) => {
    const { folder } = project(t, TOPICS + SCHEMAS + ACLS);
    const args = ["dev", ...ANY_PORT, `--brokers=${brokers}`, "--apply", "kafka.yaml"];
    await using broker = await startBroker(args, {
      folder,
      env: { KAFKA_CREATE_TOPICS: "prices:2:3:compact" },
    });
    await using kafka = await connect(broker.ready.bootstrap);
    assert.equal(await shapeOf(kafka.admin, "orders"), `6x${brokers}`);
    assert.equal(await shapeOf(kafka.admin, "prices"), `2x${brokers}`);
    assert.equal(await shapeOf(kafka.admin, "_schemas"), `1x${brokers}`);
    const versions = await fetch(`${broker.ready.schemaRegistry}/subjects/orders-value/versions`);
    assert.deepEqual(await versions.json(), [1]);
    const { stdout } = await broker.stop();
    assert.match(stdout, /the ACLs are skipped/);
    assert.match(stdout, /created the topic orders.*Kafka Server started/s);
    assert.doesNotMatch(stdout, /create\.topics/);
  });
}

test("a secured node applies a file as itself, and its restart gives no revoked permission back", async (t) => {
  const { folder, file } = project(t, ONE_REPLICA + SCHEMAS + ACLS);
  const data = join(folder, "data");
  await moldauOnMachine(["secure", "shop", "--data", data, "--port", String(await reservePort(3))]);
  const admin = ["--command-config", join(`${data}-secure`, "admin.properties")];
  const args = ["start", "--data", data, "--console", "off"];
  const env = { MOLDAU_APPLY: file, MOLDAU_SCHEMA_REGISTRY: "0" };
  await using first = await startBroker(args, { folder, env });
  const check = await moldauOnMachine([
    "apply",
    file,
    "--check",
    ...admin,
    `--registry=${first.ready.schemaRegistry}`,
  ]);
  assert.equal(check.code, 0, check.stdout + check.stderr);
  const revoked = await moldauOnMachine(["acl", "delete", "topic:orders", "--yes", ...admin]);
  assert.equal(revoked.code, 0, revoked.stderr);
  await first.stop();
  await using second = await startBroker(args, { folder, env });
  assert.deepEqual(
    await moldauOnMachine(["acl", "list", ...admin]).then(({ code, stdout }) => [code, stdout]),
    [0, ""],
  );
  assert.match((await second.stop()).stdout, /is not created again/);
});

test("until its topics exist, a node is not ready and does not create them on first use", async (t) => {
  const { folder } = project(t, TOPICS.replace("replicas: 3", "replicas: 2"));
  const [port, otherPort] = [await reservePort(3), await reservePort(1)];
  const common = {
    CLUSTER_ID: "5L6g3nShT-eMCtK--X86sw",
    KAFKA_CONTROLLER_QUORUM_VOTERS: `1@127.0.0.1:${port + 1}`,
    KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
  };
  const start = (id: number, env: Record<string, string>) =>
    startBroker(["start", `--data=data-${id}`, "--console=off"], {
      folder,
      env: { ...common, KAFKA_NODE_ID: String(id), ...env },
    });
  let isAnnounced = false;
  const starting = start(1, {
    KAFKA_PROCESS_ROLES: "broker,controller",
    KAFKA_LISTENERS: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 1}`,
    MOLDAU_MONITOR: String(port + 2),
    MOLDAU_APPLY: "kafka.yaml",
    MOLDAU_APPLY_BROKERS: "2",
  }).finally(() => (isAnnounced = true));
  t.after(async () => (await starting).stop());
  await eventually(nodeClock, "the node waits for the second broker", async () =>
    (await readinessAt(port + 2)).includes("1 of 2 brokers have registered"),
  );
  await using kafka = await connect(`127.0.0.1:${port}`);
  await kafka.cluster.metadataOf(["orders", "undeclared"], { create: true });
  assert.deepEqual(
    (await kafka.admin.listTopics()).map(({ name }) => name),
    ["undeclared"],
  );
  assert.equal(isAnnounced, false);
  await using second = await start(2, {
    KAFKA_PROCESS_ROLES: "broker",
    KAFKA_LISTENERS: `PLAINTEXT://127.0.0.1:${otherPort}`,
  });
  await starting;
  assert.equal(await shapeOf(kafka.admin, "orders"), "6x2");
  await eventually(
    nodeClock,
    "the node is ready",
    async () => (await readinessAt(port + 2)) === "ok\n",
  );
  assert.equal((await second.stop()).code, 0);
});

test("a node with topics starts despite a refused topic, and does not create it on first use", async (t) => {
  const { folder, file } = project(t, ONE_REPLICA);
  const args = ["start", "--data=data", ...ANY_PORT, "--apply=kafka.yaml"];
  await (await startBroker(args, { folder })).stop();
  fs.appendFileSync(file, "  large: { replicas: 3 }\n");
  await using broker = await startBroker(args, { folder });
  await using kafka = await connect(broker.ready.bootstrap);
  await kafka.cluster.metadataOf(["large", "undeclared"], { create: true });
  const names = async () => (await kafka.admin.listTopics()).map(({ name }) => name).sort();
  await eventually(nodeClock, "the other topic exists", async () => (await names()).length > 1);
  assert.deepEqual(await names(), ["orders", "undeclared"]);
  assert.match((await broker.stop()).stdout, /the topic large is not created/);
});

for (const [entries, problem] of [
  ["good:2:1,large:2:3", /the topic large (needs 3 replicas|is not created)/],
  ["good:2:1,large:2", /is not name:partitions:replicas/],
] as const) {
  test(`KAFKA_CREATE_TOPICS=${entries} stops a new cluster, and not one that has topics`, async (t) => {
    const { folder } = project(t, "");
    const args = ["start", "--data=data", ...ANY_PORT];
    const start = (value: string) =>
      startBroker(args, { folder, env: { KAFKA_CREATE_TOPICS: value } });
    await assert.rejects(start(entries), problem);
    await (await start("good:2:1")).stop();
    await using broker = await start(entries);
    assert.match((await broker.stop()).stdout, problem);
  });
}

test("a signal stops a node that waits for other brokers", async (t) => {
  const { folder } = project(t, TOPICS);
  const port = await reservePort(1);
  const args = ["start", ...ANY_PORT, "--apply=kafka.yaml", `--monitor=${port}`];
  const env = environment({ MOLDAU_APPLY_BROKERS: "3" });
  const child = spawn(process.execPath, [bin, ...args], { cwd: folder, env });
  t.after(() => child.kill());
  const ended = outcomeOf(child);
  await eventually(nodeClock, "the node waits for brokers", async () =>
    (await readinessAt(port)).includes("1 of 3 brokers"),
  );
  child.kill("SIGTERM");
  const { code, stdout } = await ended;
  assert.deepEqual([code, jsonLines(stdout).at(-1)?.["msg"]], [0, "stopped before it was ready"]);
});

test("a node that --brokers restarts does not create a deleted topic again", async (t) => {
  const { folder } = project(t, TOPICS);
  const args = ["dev", ...ANY_PORT, "--brokers=2", "--apply=kafka.yaml"];
  const env = { KAFKA_CREATE_TOPICS: "prices:1:1" };
  await using cluster = await startBroker(args, { folder, env });
  await using kafka = await connect(cluster.ready.bootstrap);
  for (const name of ["orders", "prices"]) await kafka.admin.deleteTopic(name);
  const { pid } = cluster.ready.nodes?.[1] ?? assert.fail("the cluster must have two nodes");
  process.kill(pid, "SIGTERM");
  await eventually(nodeClock, "the node is back", () => {
    const { nodes }: Ready = JSON.parse(fs.readFileSync(cluster.readyFile, "utf8"));
    return nodes?.[1]?.pid !== pid;
  });
  assert.deepEqual(await kafka.admin.listTopics(), []);
});

test("a node creates topics although nothing listens at its advertised port, as in a container", async (t) => {
  const { folder } = project(t, "");
  const port = await reservePort(2);
  const env = {
    KAFKA_LISTENERS: `PLAINTEXT://127.0.0.1:${port}`,
    KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://127.0.0.1:${port + 1}`,
    KAFKA_CREATE_TOPICS: "orders:2:1",
  };
  await using broker = await startBroker(["dev", "--console=off"], { folder, env });
  assert.ok(fs.existsSync(join(broker.ready.dataDirectories[0] ?? "", "orders-1")));
});

for (const brokers of [1, 2]) {
  test(`a refused topic ends the start with its line, and without a ready file (brokers: ${brokers})`, async (t) => {
    const { folder } = project(t, TOPICS.replace("retention.ms", "retention.hours"));
    const args = [
      "dev",
      ...ANY_PORT,
      `--brokers=${brokers}`,
      "--apply=kafka.yaml",
      "--ready-file=ready",
    ];
    const { code, stdout, stderr } = await moldau(args, { cwd: folder });
    assert.equal(code, 1);
    assert.match(stderr, /MLD1043 .*kafka\.yaml:5: .*retention\.hours/);
    assert.doesNotMatch(stdout, /Kafka Server started/);
    assert.equal(fs.existsSync(join(folder, "ready")), false);
  });
}

test("a start without declarations loads neither the YAML parser nor the code that applies them", async (t) => {
  const { folder } = project(t, "");
  const hook = join(folder, "hook.mjs");
  fs.writeFileSync(
    hook,
    `import { registerHooks } from "node:module";
    registerHooks({ load(url, context, next) { console.error(url); return next(url, context); } });`,
  );
  const env = { NODE_OPTIONS: `--import=${pathToFileURL(hook).href}` };
  const sources = join(root, "src", "tools", "cli", "bin.ts");
  await using broker = await startBroker(["dev", ...ANY_PORT], { folder, env, bin: sources });
  const { stderr } = await broker.stop();
  assert.match(stderr, /start-declaration\.ts/);
  assert.doesNotMatch(stderr, /node_modules\/yaml\/|src\/tools\/(?:host\/)?apply\//);
});

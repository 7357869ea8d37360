/** `moldau start --brokers`: the nodes of a cluster as processes of this machine. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { reservePort } from "../ports.fixture.ts";
import { connect } from "../../../src/libraries/client/index.ts";
import { makeAuthority } from "../../../src/common/platform/node/certificates.fixture.ts";
import { jsonLines, scratchFolder } from "../../cli/moldau.fixture.ts";
import { moldauOnMachine, startBroker, type BrokerProcess, type Ready } from "./process.fixture.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";

const scratch = scratchFolder();
after(() => scratch.remove());
const folder = scratch.path;

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Stops the cluster, checks that no process is left, and returns the lines of its log. */
async function stop(cluster: BrokerProcess): Promise<string[]> {
  const { code, stdout, stderr } = await cluster.stop();
  assert.equal(code, 0, stderr);
  assert.deepEqual(
    cluster.ready.nodes?.filter(({ pid }) => isRunning(pid)),
    [],
  );
  return jsonLines(stdout).map(({ msg }) => String(msg));
}

test("three brokers start and stop with one command, and one that is killed comes back", async () => {
  await using cluster = await startBroker(["dev", "--brokers", "3", "--port", "0"], { folder });
  const { bootstrap, nodes = [] } = cluster.ready;
  assert.equal(bootstrap.split(",").length, 3);
  await using kafka = await connect(bootstrap);
  await kafka.admin.createTopic({ name: "orders" });
  const { stdout } = await moldauOnMachine([
    "config",
    "describe",
    "topic",
    "orders",
    "-b",
    bootstrap,
  ]);
  assert.partialDeepStrictEqual(jsonLines(stdout), [
    { setting: "min.insync.replicas", value: "2" },
  ]);
  process.kill(nodes[1]!.pid, "SIGKILL");
  const producer = kafka.producer();
  for (let count = 0; count < 10; count++) await producer.send("orders", { value: String(count) });
  // All three replicas are in sync again, and the ready file names the new process.
  const nodesNow = () => (JSON.parse(readFileSync(cluster.readyFile, "utf8")) as Ready).nodes ?? [];
  await eventually(
    nodeClock,
    "node 2 is back and in sync",
    async () => {
      const [topic] = await kafka.admin.describeTopics(["orders"]);
      const areInSync = topic?.value?.partitions.every(({ isr }) => isr.length === 3) === true;
      return areInSync && nodesNow()[1]?.pid !== nodes[1]!.pid;
    },
    { everyMs: 250 },
  );
  assert.deepEqual([nodesNow()[0], nodesNow()[2]], [nodes[0], nodes[2]]);
  const messages = await stop(cluster);
  assert.ok(messages.includes("node 2 was killed by SIGKILL; it starts again"));
});

test("all nodes have the listeners of the settings, with TLS and logins", async () => {
  const authority = makeAuthority("Test");
  const { cert, key } = authority.issue({ commonName: "node", names: ["localhost", "127.0.0.1"] });
  writeFileSync(join(folder, "node.pem"), cert + key);
  writeFileSync(join(folder, "ca.pem"), authority.cert);
  const port = await reservePort(6);
  const login = "org.apache.kafka.common.security.plain.PlainLoginModule required";
  const settings = join(folder, "server.properties");
  writeFileSync(
    settings,
    `listeners=CLIENTS://127.0.0.1:${port},NODES://127.0.0.1:${port + 1}
listener.security.protocol.map=CLIENTS:SASL_SSL,NODES:SSL,CONTROLLER:SSL
inter.broker.listener.name=NODES
listener.name.nodes.ssl.client.auth=required
listener.name.controller.ssl.client.auth=required
ssl.keystore.location=${join(folder, "node.pem")}
ssl.truststore.location=${join(folder, "ca.pem")}
sasl.enabled.mechanisms=PLAIN
listener.name.clients.plain.sasl.jaas.config=${login} user_ada="secret";
`,
  );
  const data = join(folder, "secured");
  await using cluster = await startBroker(["start", settings, "--brokers", "3", "--data", data], {
    folder,
  });
  const { bootstrap } = cluster.ready;
  assert.equal(bootstrap, [0, 2, 4].map((by) => `127.0.0.1:${port + by}`).join());
  const sasl = { mechanism: "PLAIN", username: "ada", password: "secret" } as const;
  {
    await using kafka = await connect(bootstrap, { tls: { ca: authority.cert }, sasl });
    await kafka.admin.createTopic({ name: "orders" });
    await kafka.producer().send("orders", { value: "kept" });
    const [topic] = await kafka.admin.describeTopics(["orders"]);
    assert.ok(topic?.value?.partitions.every(({ isr }) => isr.length === 3));
  }
  const wrong = { ...sasl, password: "guessed" };
  await assert.rejects(connect(bootstrap, { tls: { ca: authority.cert }, sasl: wrong }));
  await stop(cluster);
});

test("the data of a single node stays where it is when brokers join it", async () => {
  const args = ["start", "--port", "0", "--data", join(folder, "data")];
  await using single = await startBroker(args, { folder });
  {
    await using kafka = await connect(single.ready.bootstrap);
    await kafka.admin.createTopic({ name: "old" });
    await kafka.producer().send("old", { value: "kept" });
  }
  await single.stop();
  await using cluster = await startBroker([...args, "--brokers", "2"], { folder });
  assert.deepEqual(cluster.ready.dataDirectories, [
    join(folder, "data"),
    join(folder, "data-node-2"),
  ]);
  {
    await using kafka = await connect(cluster.ready.bootstrap);
    const values: string[] = [];
    for await (const { value } of kafka.consume("old", { until: "end" }))
      values.push(String(value));
    assert.deepEqual(values, ["kept"]);
    await kafka.admin.createTopic({ name: "new", replicationFactor: 2 });
  }
  await stop(cluster);
});

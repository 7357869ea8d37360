import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { jsonLines, moldauHere } from "./moldau.fixture.ts";
import { startMachine } from "./simulated-node.fixture.ts";

const PASSWORD = "ada's secret";
let machine: Awaited<ReturnType<typeof startMachine>>;

before(async () => {
  const settings = [
    "listeners=CLIENTS://127.0.0.1:0,OWN://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
    "listener.security.protocol.map=CLIENTS:SASL_PLAINTEXT,OWN:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name=OWN",
    "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256",
    "delegation.token.secret.key=hush hush",
    `listener.name.clients.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_ada="${PASSWORD}";`,
  ];
  machine = await startMachine(settings);
});
after(async () => {
  await machine[Symbol.asyncDispose]();
  for (const secret of [PASSWORD, "hush hush"]) assert.ok(!machine.log.join("").includes(secret));
});

const run = (args: readonly string[], login: readonly string[]) =>
  moldauHere([...args, ...login], {
    env: { MOLDAU_BOOTSTRAP: `127.0.0.1:${machine.node.port}`, XDG_CONFIG_HOME: "/nonexistent" },
    platform: machine.platform,
  });

const asAda = ["--user", "ada", "--sasl-mechanism", "PLAIN", "-X", `sasl.password=${PASSWORD}`];

async function lines(args: readonly string[]): Promise<Record<string, unknown>[]> {
  const { code, stdout, stderr } = await run(args, asAda);
  assert.equal(code, 0, stderr);
  return jsonLines(stdout);
}

test("a token is created, used, renewed and deleted", async () => {
  const [created] = await lines(["token", "create", "--lifetime", "8h", "--renewer", "bob"]);
  const differences = created?.["differences"] as { field: string; after: string }[];
  const { id = "", password = "" } = Object.fromEntries(
    differences.map(({ field, after: value }) => [field, value]),
  );
  const [listed] = await lines(["token", "list", "ada"]);
  assert.deepEqual([listed?.["id"], listed?.["owner"]], [id, "User:ada"]);
  assert.deepEqual(listed?.["renewers"], ["User:bob"]);
  assert.ok(!JSON.stringify(listed).includes(password));
  const module = "org.apache.kafka.common.security.scram.ScramLoginModule";
  const jaas = `${module} required username="${id}" password="${password}" tokenauth="true";`;
  const withToken = ["--sasl-mechanism", "SCRAM-SHA-256", "-X", `sasl.jaas.config=${jaas}`];
  const used = await run(["topic", "list"], withToken);
  assert.equal(used.code, 0, used.stderr);
  const [renewed] = await lines(["token", "renew", id, "--for", "1h"]);
  assert.equal(renewed?.["result"], "done");
  const [deleted] = await lines(["token", "delete", id, "--yes"]);
  assert.equal(deleted?.["result"], "done");
  assert.deepEqual(await lines(["token", "list"]), []);
  assert.notEqual((await run(["topic", "list"], withToken)).code, 0);
});

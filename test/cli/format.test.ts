import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { jsonLines, moldauHere, scratchFolder } from "./moldau.fixture.ts";
import { testBroker } from "../../src/testing/test-broker.ts";

const scratch = scratchFolder();
after(() => scratch.remove());

test("a folder of kafka-storage format can be started, and only config providers see variables", async () => {
  const data = join(scratch.path, "formatted");
  const file = join(scratch.path, "format.properties");
  fs.writeFileSync(
    file,
    [
      "process.roles=broker,controller",
      "node.id=1",
      "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
      "controller.listener.names=CONTROLLER",
      "controller.quorum.voters=1@127.0.0.1:9093",
      "config.providers=env",
      "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider",
      "log.dirs=${env:KAFKA_DATA}",
    ].join("\n"),
  );
  const { stdout: uuid } = await moldauHere(["kafka-storage", "random-uuid"]);
  assert.match(uuid, /^[\w-]{22}\n$/);
  const args = ["kafka-storage", "format", "-t", uuid.trim(), "-c", file];
  const env = { KAFKA_DATA: data, KAFKA_NODE_ID: "ignored" };
  const formatted = await moldauHere(args, { env });
  assert.equal(formatted.code, 0, formatted.stderr);
  assert.match(
    formatted.stdout,
    /^Formatting data directory .*formatted with metadata\.version 4\.4/,
  );
  const again = await moldauHere(args, { env });
  assert.equal(again.code, 1);
  assert.match(again.stderr, /MLD1011/);
  const ignored = await moldauHere([...args, "--ignore-formatted"], { env });
  assert.equal(ignored.stdout, "All of the log directories are already formatted.\n");
  await using started = await testBroker({ clock: "virtual", disk: "directory", path: data });
  assert.equal(started.clusterId, uuid.trim());
});

test("all wrong settings are reported at once, with value and remedy", async () => {
  const args = ["--set", "num.partitions=0", "--set", "log.segment.bytes=ten"];
  const { code, stderr } = await moldauHere([
    "start",
    "--data",
    join(scratch.path, "four"),
    ...args,
  ]);
  assert.equal(code, 1);
  const problems = jsonLines(stderr);
  assert.deepEqual(
    problems.map((problem) => problem["code"]),
    ["MLD1001", "MLD1001"],
  );
  assert.match(String(problems[0]?.["error"]), /num\.partitions=0 \(from --set\)/);
  assert.match(String(problems[0]?.["remedy"]), /at least 1/);
  assert.equal(fs.existsSync(join(scratch.path, "four")), false);
});

test("a new node of several is not formatted without the id of their cluster", async () => {
  const voters = "controller.quorum.voters=1@localhost:9093,2@localhost:9094";
  const args = ["--set", voters, "--data", `${scratch.path}/unformatted`];
  const { code, stderr } = await moldauHere(["format", ...args]);
  assert.equal(code, 1);
  assert.match(stderr, /MLD1012/);
  assert.match(stderr, /CLUSTER_ID=[\w-]{22}\b/);
});

test("moldau secure refuses a user name that is no file name", async () => {
  const { code, stderr } = await moldauHere([
    "secure",
    "../ada",
    "--data",
    join(scratch.path, "data"),
  ]);
  assert.equal(code, 2);
  assert.match(stderr, /is not a user name/);
});

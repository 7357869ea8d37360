/** A value in the cluster's metadata hides the one in a node's own settings. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { finalCommand } from "../../src/common/core/shell-word.ts";
import { ApiKey } from "../../src/common/protocol/apis.ts";
import { HOSTS } from "../docs/recipes.fixture.ts";
import { ALONE } from "./damage.fixture.ts";
import { Machines, STATIC } from "./machines.fixture.ts";
import { jsonLines } from "./moldau.fixture.ts";

const STRICT = "cluster health --strict -o ndjson";

async function check(machines: Machines, line = STRICT) {
  const { code, stdout } = await machines.run(line);
  const found = jsonLines(stdout).find(({ check: name }) => name === "settings");
  return { code, status: found?.["status"], problems: (found?.["problems"] ?? []) as string[] };
}

async function follow(machines: Machines, remedy: string): Promise<void> {
  for (const command of finalCommand(remedy)!.split(" && "))
    await machines.ok(command.replace("moldau ", ""));
}

function hidingLines({ warnings }: Machines): string[] {
  return warnings.filter((line) => line.includes("hides"));
}

const PASSES = { code: 0, status: undefined, problems: [] };

test("min.insync.replicas that is added later is reported, and takes effect with the remedy", async () => {
  using machines = new Machines();
  const first = [...ALONE, "default.replication.factor=2"];
  const broker = "process.roles=broker";
  await machines.start(1, ...first);
  await machines.start(2, ...first, broker);
  assert.deepEqual([await check(machines), hidingLines(machines)], [PASSES, []]);
  for (const id of [2, 1]) {
    await machines.nodes.get(id)!.close();
    await machines.start(id, ...first, "min.insync.replicas=2", ...(id === 2 ? [broker] : []));
  }
  await machines.ok("cluster health --wait 30s");
  const why = (nodes: string): string =>
    `cluster has stored min.insync.replicas=1 for all brokers, which hides min.insync.replicas=2 in the settings of ${nodes}, so records are acknowledged with fewer copies. `;
  const remedy =
    "If the stored value is intended, change or remove min.insync.replicas in the node's settings. " +
    "Otherwise run: moldau config set broker default min.insync.replicas=2";
  assert.deepEqual(
    hidingLines(machines),
    ["node 2", "node 1"].map((node) => `the ${why(node)}${remedy}`),
  );
  const problem = `A stored value hides min.insync.replicas. The ${why("nodes 1, 2")}${remedy}`;
  assert.deepEqual(await check(machines), { code: 1, status: "warning", problems: [problem] });
  const direct = await check(machines, `${STRICT} --bootstrap-controller one:9093`);
  assert.deepEqual([direct.code, direct.status], [1, "warning"]);

  await follow(machines, remedy);
  await machines.ok(`${STRICT} --wait 10s`);
  await machines.ok("topic create orders --assign 1,2");
  await machines.nodes.get(2)!.close();
  const { stderr } = await machines.run("produce orders first --timeout 2s");
  assert.match(stderr, /NOT_ENOUGH_REPLICAS|min\.insync\.replicas/);
});

for (const isReported of [true, false]) {
  const node = isReported ? "Moldau" : "a broker that only describes its settings";
  test(`a deliberate change is shown but passes --strict, and a less safe one fails, on ${node}`, async () => {
    using machines = new Machines();
    machines.replaceRoute = (route) =>
      isReported || route.key !== ApiKey.DESCRIBE_LOG_DIRS
        ? route
        : {
            ...route,
            handle: (body, ...rest) =>
              route.handle({ ...(body as object), includeSettings: false }, ...rest),
          };
    await machines.start(1, ...ALONE, "log.retention.hours=48");
    const store = (scope: string, days: number) =>
      machines.ok(`config set broker ${scope} log.retention.ms=${days * 86_400_000} --yes`);
    await store("default", 2);
    assert.deepEqual([await check(machines), hidingLines(machines)], [PASSES, []]);
    await store("default", 3);
    assert.partialDeepStrictEqual(await check(machines), { code: 0, status: "ok" });
    assert.match(await machines.ok("cluster health -o table"), /hides log\.retention\.hours=48/);
    const keep = "log.retention.ms=259200000";
    for (const text of [(await check(machines)).problems[0]!, hidingLines(machines)[0]!]) {
      assert.ok(text.includes(`. To keep the stored value, put ${keep} into`), text);
      assert.match(text, /take effect instead, records are deleted earlier\.$/);
    }
    await machines.nodes.get(1)!.close();
    await machines.start(1, ...ALONE, "log.retention.hours=48", keep);
    assert.deepEqual(await check(machines), PASSES);
    await store("1", 1);
    await machines.ok("config set broker default log.cleaner.backoff.ms=1000");
    assert.equal(hidingLines(machines).length, 2);
    const { code, problems } = await check(machines);
    assert.deepEqual([code, problems.length], [1, 1]);
    await follow(machines, problems[0]!);
    assert.deepEqual(await check(machines), PASSES);
  });
}

test("secrets are compared but not shown, and the defaults of a bucket hide nothing", async () => {
  using machines = new Machines();
  const name = "listener.name.plaintext.ssl.key.password";
  await machines.start(
    1,
    ...ALONE,
    "ssl.key.password=first-secret",
    "rsm.config.tier=s3://bucket/shop",
  );
  await machines.ok("config set broker default log.segment.bytes=2000000");
  await machines.ok(`config set broker 1 ${name}=first-secret`);
  assert.deepEqual([(await check(machines)).problems, hidingLines(machines)], [[], []]);
  await machines.ok(`config set broker 1 ${name}=second-secret`);
  const texts = [...(await check(machines)).problems, ...hidingLines(machines)];
  assert.equal(texts.length, 2);
  for (const text of texts)
    assert.match(text, /password for node 1, which hides ssl.key.password in/);
  assert.doesNotMatch(texts.join(), /-secret/);
});

test("a user who may not describe settings is not refused, and sees the check as unknown", async () => {
  using machines = new Machines();
  await machines.start(
    1,
    ...ALONE,
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found=true",
  );
  await machines.run(
    "kafka-acls --add --cluster --allow-principal User:ANONYMOUS --operation ClusterAction --operation Describe",
  );
  assert.deepEqual(await check(machines), { ...PASSES, status: "unknown" });
});

test("other addresses of standby controllers in a static quorum are shown, and pass --strict", async () => {
  using machines = new Machines();
  await machines.startAll([1, 2, 3], STATIC);
  await machines.ok(`${STRICT} --wait 30s`);
  assert.deepEqual(await check(machines), PASSES);
  const leader = Number(/led by (\d)/.exec(await machines.ok(STRICT))![1]);
  const [wrong, missing] = [1, 2, 3].filter((id) => id !== leader) as [number, number];
  const voters = `${leader}@${HOSTS[leader]}:9093, ${wrong}@${HOSTS[wrong]}:9099`;
  await machines.start(4, "process.roles=broker", `controller.quorum.voters=${voters}`);
  await machines.ok(`${STRICT} --wait 30s`);
  const { code, status, problems } = await check(machines);
  assert.deepEqual(
    [code, status, problems.map((text) => / it is (.*) on the active/.exec(text)?.[1])],
    [
      0,
      "ok",
      [
        `${HOSTS[wrong]}:9099 on node 4, but ${HOSTS[wrong]}:9093`,
        `missing on node 4, but ${HOSTS[missing]}:9093`,
      ],
    ],
  );
  assert.deepEqual(await check(machines, `${STRICT} --bootstrap-controller one:9093`), PASSES);
  await machines.nodes.get(4)!.close();
  await machines.start(4, "process.roles=broker", STATIC);
  await machines.ok(`${STRICT} --wait 30s`);
  assert.deepEqual(await check(machines), PASSES);
});

/** Brokers that lack the bucket of their cluster, or differ in other settings. Each test follows the remedy of its message. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { ALONE } from "./damage.fixture.ts";
import { Machines, STATIC } from "./machines.fixture.ts";

const HEALTH = "cluster health -o table";
const QUICK = [
  "rsm.config.backup.interval.ms=8000",
  "rlmm.config.remote.log.metadata.topic.num.partitions=1",
];
const BUCKET = ["rsm.config.tier=s3://logs/shop", ...QUICK];
const BROKER = [...ALONE, "process.roles=broker"];
const REMEDY = /add rsm\.config\.tier=ADDRESS to its server\.properties/;
const REFUSAL = { code: "BUCKET_MISSING", remedy: REMEDY };

/** Runs a command that must fail, and returns its output in one line. */
async function failure(machines: Machines, line: string): Promise<string> {
  const { code, stdout, stderr } = await machines.run(line);
  assert.notEqual(code, 0, stdout);
  return (stdout + stderr).replaceAll(/\s+/g, " ");
}

async function health(machines: Machines, flags = "--wait 1m"): Promise<string> {
  return (await machines.ok(`${HEALTH} ${flags}`)).replaceAll(/\s+/g, " ");
}

async function restart(machines: Machines, id: number, ...settings: string[]): Promise<void> {
  await machines.nodes.get(id)!.close();
  await machines.start(id, ...settings);
}

async function assertWorks(machines: Machines): Promise<void> {
  await machines.ok("topic create fresh -p 3");
  for (const partition of [0, 1, 2]) await machines.ok(`produce fresh -p ${partition} x`);
  await machines.ok("backup now");
  assert.match(await health(machines), /✓ bucket .* ✓ backup /);
}

for (const topics of [[], ["orders"]]) {
  test(`an empty broker joins a cluster with ${topics.length} topics only with the bucket`, async () => {
    using machines = new Machines();
    await machines.start(1, ...ALONE, ...BUCKET);
    for (const topic of topics) await machines.ok(`topic create ${topic} -p 4`);
    // The second start has the metadata of the first.
    for (const _ of [1, 2]) await assert.rejects(machines.start(2, ...BROKER), REFUSAL);
    assert.match(await failure(machines, "node add 2 --timeout 5s"), /only with the bucket/);
    await machines.start(2, ...BROKER, ...BUCKET);
    await machines.ok("node add 2");
    await assertWorks(machines);
  });
}

test("tiered topics keep an empty broker out, also if the controller has no --tier", async () => {
  using machines = new Machines();
  const controller = ["process.roles=controller", "controller.quorum.voters=3@three:9093"];
  const broker = [...ALONE, ...controller.slice(1), "process.roles=broker"];
  await machines.start(3, ...ALONE, ...controller, "remote.log.storage.system.enable=true");
  await machines.start(1, ...broker, ...BUCKET);
  await machines.ok("topic create orders -c remote.storage.enable=true");
  await assert.rejects(machines.start(2, ...broker), REFUSAL);
  await machines.start(2, ...broker, "remote.log.storage.system.enable=false");
});

test("a node with a new disk returns only with the bucket", async () => {
  using machines = new Machines();
  await machines.startAll([1, 2, 3], STATIC, ...BUCKET);
  await machines.ok("topic create orders -p 1");
  await machines.ok("produce orders first");
  machines.loseDisks(2);
  await assert.rejects(machines.start(2, STATIC), REFUSAL);
  assert.match(await failure(machines, "node replace 2 --yes --timeout 5s"), /with the bucket/);
  await machines.start(2, STATIC, ...BUCKET);
  await machines.ok("node replace 2 --yes");
  await assertWorks(machines);
});

test("a cluster gets its bucket node by node, and each command names the brokers that lack it", async () => {
  using machines = new Machines();
  await machines.start(1, ...ALONE);
  await machines.start(2, ...BROKER);
  await machines.ok("topic create orders -p 2");
  for (const partition of [0, 1]) await machines.ok(`produce orders -p ${partition} x`);
  await restart(machines, 1, ...ALONE, ...BUCKET);
  await restart(machines, 2, ...BROKER);
  const warned = await health(machines);
  assert.match(warned, /! bucket the bucket is not set on broker 2/);
  assert.match(warned, REMEDY);
  for (const [line, cause] of [
    ["backup now", /broker 2 does not take part: it has no bucket/],
    ["node add 2", /broker 2 takes no replicas, because it lacks the bucket/],
    ["topic move orders --to 2", /broker 2 takes no replicas, because it lacks the bucket/],
  ] as const) {
    const output = await failure(machines, line);
    assert.match(output, cause);
    assert.match(output, REMEDY);
  }

  await machines.ok("topic create early -p 2");
  assert.match(await failure(machines, HEALTH), /✗ bucket .* 1 replica of tiered topics/);
  await restart(machines, 2, ...BROKER, ...BUCKET);
  await health(machines);
  for (const partition of [0, 1]) await machines.ok(`produce early -p ${partition} x`);
  await machines.ok("node add 2");
  await assertWorks(machines);
});

test("health names each setting that differs, until the nodes agree", async () => {
  using machines = new Machines();
  const shared = [
    STATIC,
    ...BUCKET,
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS;User:admin",
    "delegation.token.secret.key=first-secret",
  ];
  const own = [
    "default.replication.factor=1",
    "allow.everyone.if.no.acl.found=true",
    "rsm.config.backup.enable=false",
    "delegation.token.secret.key=second-secret",
  ];
  await Promise.all([
    machines.startAll([1, 2], ...shared),
    machines.start(3, ...shared, ...own, "super.users=User:admin; User:ANONYMOUS"),
  ]);
  await machines.ok("topic create orders -p 3 --replicas 3");
  assert.partialDeepStrictEqual(await machines.lines("cluster health --wait 1m"), [
    { check: "settings", status: "warning", items: own.map((line) => line.split("=")[0]) },
  ]);
  const output = await health(machines);
  assert.match(output, /replication\.factor\. It is 3 on brokers 1, 2, but 1 on broker 3/);
  assert.doesNotMatch(output, /-secret|super\.users/);
  assert.match(await failure(machines, "backup now"), /it has rsm\.config\.backup\.enable=false/);
  await restart(machines, 3, ...shared);
  assert.doesNotMatch(await health(machines), /settings/);
  await assertWorks(machines);
});

test("a user who may not describe settings sees none of their values", async () => {
  using machines = new Machines();
  const open = [
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found=true",
  ];
  await machines.start(1, ...ALONE, ...open);
  await machines.start(2, ...BROKER, ...open, "super.users=User:admin");
  assert.match(await health(machines), /User:admin on broker 2/);
  await machines.ok(
    "kafka-acls --add --cluster --allow-principal User:ANONYMOUS --operation ClusterAction --operation Describe",
  );
  await machines.pause(2000);
  assert.doesNotMatch(await health(machines), /User:admin/);
});

/** The findings of `moldau cluster health` that are only warnings. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { ALONE, fill } from "./damage.fixture.ts";
import { Machines } from "./machines.fixture.ts";

const HEALTH = "cluster health -o table";
const WITH_BUCKET = [
  ...ALONE,
  "rsm.config.tier=s3://bucket/shop",
  "rsm.config.backup.interval.ms=10000",
  "rlmm.config.remote.log.metadata.topic.num.partitions=1",
];

test("a failing bucket warns although no upload is due, and fails the command", async () => {
  using machines = new Machines();
  await machines.start(1, ...WITH_BUCKET);
  await fill(machines);
  await machines.ok("backup now");
  for (const fault of [{ kind: "denied", operation: "put" }, {}] as const) {
    await machines.ok(`${HEALTH} --strict --wait 5m`);
    machines.bucket.plan({ ...fault, times: Infinity });
    await machines.pause(40_000);
    assert.match(
      await machines.ok(`${HEALTH} --no-strict`),
      /! bucket .* the bucket fail on broker 1/,
    );
    const { code, stdout } = await machines.run(HEALTH);
    assert.equal(code, 1);
    assert.match(stdout, /these checks fail: bucket, backup\.\n$/);
    machines.bucket.heal();
  }
});

test("the command fails for a user who may not see the backup", async () => {
  using machines = new Machines();
  await machines.start(
    1,
    ...ALONE,
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found=true",
  );
  await fill(machines);
  await machines.run(
    "kafka-acls --add --cluster --allow-principal User:ANONYMOUS --operation ClusterAction",
  );
  await machines.ok(`${HEALTH} --no-strict`);
  assert.equal((await machines.run(HEALTH)).code, 1);
  assert.partialDeepStrictEqual(await machines.lines("topic list"), [{ damagedPartitions: null }]);
});

test("the command in the warning about balance ends that warning", async () => {
  using machines = new Machines();
  await machines.start(1, ...ALONE, "auto.leader.rebalance.enable=false");
  const follower = [...ALONE, "process.roles=broker"];
  await machines.start(2, ...follower);
  await machines.ok("topic create orders --assign 2,1");
  await machines.ok("produce orders first");
  await machines.nodes.get(2)!.close();
  await machines.start(2, ...follower);
  const printed = await machines.ok(`${HEALTH} --wait 2m`);
  assert.match(printed, /! balance/);
  assert.match((await machines.run(HEALTH)).stdout, /these checks fail: balance\.\n$/);
  await machines.ok(/^ +moldau (.*)/m.exec(printed)![1]!);
  await machines.ok(`${HEALTH} --strict --wait 10s`);
});

test("the imbalance after a restart does not fail the command, and a strict wait sees its end", async () => {
  using machines = new Machines();
  await machines.start(1, ...ALONE, "leader.imbalance.check.interval.seconds=60");
  const follower = [...ALONE, "process.roles=broker"];
  await machines.start(2, ...follower);
  await machines.ok("topic create orders --assign 2,1");
  await machines.nodes.get(2)!.close();
  await machines.start(2, ...follower);
  await machines.ok(`${HEALTH} --wait 2m`);
  assert.match(await machines.ok(HEALTH), /! balance/);
  assert.doesNotMatch(await machines.ok(`${HEALTH} --strict --wait 2m`), /balance/);
});

test("the folders of a topic that was deleted while a broker was down are counted until they are removed", async () => {
  using machines = new Machines();
  const follower = [...ALONE, "process.roles=broker"];
  await machines.start(1, ...ALONE, "default.replication.factor=2");
  await machines.start(2, ...follower);
  await machines.ok("topic create orders -p 2");
  await machines.ok("produce orders first");
  await machines.nodes.get(2)!.close();
  await machines.ok("topic delete orders --yes");
  await machines.start(2, ...follower);
  const disk = machines.diskOf(2);
  const files = disk.files().filter((path) => path.includes("-stray/"));
  const bytes = files.reduce((sum, path) => sum + disk.status(path)!.sizeBytes, 0);
  assert.match(
    await machines.ok(`${HEALTH} --strict`),
    new RegExp(`strays +2 stray folders with ${bytes} B;.*\n +2:/data `),
  );
  for (const name of disk.list("/data"))
    if (name.endsWith("-stray")) disk.removeTree(`/data/${name}`);
  assert.doesNotMatch(await machines.ok(HEALTH), /stray/);
});

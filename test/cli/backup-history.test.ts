import assert from "node:assert/strict";
import { test } from "node:test";
import { Machines } from "./machines.fixture.ts";

const BUCKET = "s3://logs/shop";
const SETTINGS = [
  "controller.quorum.voters=1@one:9093",
  "default.replication.factor=1",
  `rsm.config.tier=${BUCKET}`,
  "rlmm.config.remote.log.metadata.topic.num.partitions=1",
];

async function assertFails(
  machines: Machines,
  line: string,
  code: number,
  text: RegExp,
): Promise<void> {
  const outcome = await machines.run(`backup ${line}`);
  assert.match(outcome.stderr, text);
  assert.equal(outcome.code, code, line);
}

async function listNames(machines: Machines): Promise<unknown[]> {
  return (await machines.lines("backup list")).map(({ point }) => point);
}

test("an operator makes, lists, holds, releases and forgets points", async () => {
  using machines = new Machines();
  await machines.start(1, ...SETTINGS);
  await assertFails(machines, "hold", 3, /no complete recovery point/);
  await machines.ok("topic create orders -p 1");
  await machines.ok("produce orders secret");
  assert.match(await machines.ok("backup now -o table"), /point 1\.1, time 20/);
  await machines.ok("backup hold --name audit");
  await machines.ok("topic delete orders --yes");
  await machines.ok("backup now");
  assert.match(
    await machines.ok("backup list -o table"),
    /1\.3 .* yes +7 d .*requested by backup now, newest\n1\.2 .*topic-deleted: orders.*\n1\.1 .* held +audit/,
  );
  const keys = machines.bucket.keys(BUCKET);
  for (const [line, code, text] of [
    ["hold 1.9", 3, /no recovery point 1\.9/],
    ["hold --name ../x --dry-run", 1, /cannot be the name of a hold/],
    ["hold --for 0s", 2, /--for/],
    ["hold 1.1 --name audit --for 1s", 2, /may last longer/],
    ["release 1.1 --yes", 3, /has no hold manual/],
    ["release 1.1 --name audit", 2, /confirmation needed/],
    ["forget --yes", 2, /give one of/],
    ["forget 1.1 --topic orders", 2, /give one of/],
    ["forget --before 2999-01-01", 2, /in the future/],
    ["forget --before 7", 2, /does not understand/],
    ["forget 1.2", 2, /confirmation needed/],
    ["forget --topic ordrs --yes", 3, /no recovery point has the topic ordrs/],
    ["forget --topic __remote_log_metadata --yes", 1, /internal topic/],
    ["forget --topic orders --yes", 1, /backup release 1\.1 --name audit/],
  ] as const)
    await assertFails(machines, line, code, text);
  for (const line of ["now", "hold", "release 1.1 --name audit", "forget 1.2", "forget --unused"])
    await machines.ok(`backup ${line} --dry-run`);
  assert.deepEqual(machines.bucket.keys(BUCKET), keys);
  await machines.ok("backup release 1.1 --name audit --yes");
  await machines.ok("backup forget 1.1 1.2 --yes");
  assert.deepEqual(await listNames(machines), ["1.6", "1.5", "1.4", "1.3"]);
  assert.ok([...machines.bucket.objects.values()].every(({ bytes }) => !bytes.includes("secret")));
});

test("a restore and a copy say what an erasure means for them", async () => {
  using machines = new Machines();
  await machines.start(1, ...SETTINGS);
  const copy = `copy ${BUCKET} s3://logs/vault`;
  for (const line of [
    "topic create orders -p 1",
    "produce orders secret",
    "backup now",
    `backup ${copy}`,
    "backup forget --topic orders --yes",
  ])
    await machines.ok(line);
  const { stderr } = await machines.run(`restore ${BUCKET} --point 1.1 --dry-run`);
  assert.match(stderr, /The topic orders is not restored/);
  await machines.ok("backup forget 1.1 --yes");
  await assertFails(machines, copy, 0, /may still have erased records/);
  await assertFails(machines, `${copy} --prune --yes`, 0, /^(?!.*erased)/s);
});

test("a hold keeps its point without any retention, and both leave the bucket when it ends", async () => {
  using machines = new Machines();
  await machines.start(1, ...SETTINGS, "rsm.config.backup.retention.ms=0");
  await machines.ok("topic create orders -p 1");
  await machines.ok("backup now");
  await machines.ok("backup hold --for 10s");
  for (let made = 0; made < 4; made++) await machines.ok("backup now");
  assert.deepEqual(await listNames(machines), ["1.5", "1.4", "1.3", "1.1"]);
  await machines.pause(10_000);
  for (let made = 0; made < 3; made++) await machines.ok("backup now");
  await machines.until("the point and its hold are deleted", () =>
    machines.bucket.keys(BUCKET).every((key) => !/-0+1-.*\.point/.test(key)),
  );
});

test("brokers without backups are skipped, and named if they prevent a complete point", async () => {
  using machines = new Machines();
  await machines.start(1, ...SETTINGS, "rsm.config.backup.enable=false");
  await machines.ok("topic create orders -p 1");
  await assertFails(machines, "list", 1, /MLD1029/);
  await machines.start(2, ...SETTINGS, "process.roles=broker");
  await assertFails(
    machines,
    "now",
    1,
    /no complete recovery point can be made: broker 1 does not take part/,
  );
});

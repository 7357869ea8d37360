import assert from "node:assert/strict";
import { test } from "node:test";
import { Machines, STATIC } from "./machines.fixture.ts";

const BUCKET = "s3://logs/shop";

/** Leaves the backup of a node with two records. */
async function backUp(machines: Machines): Promise<void> {
  const node = await machines.start(
    1,
    "controller.quorum.voters=1@one:9093",
    "default.replication.factor=1",
    `rsm.config.tier=${BUCKET}`,
    "rsm.config.backup.interval.ms=4000",
    "rlmm.config.remote.log.metadata.topic.num.partitions=1",
  );
  await machines.ok("topic create orders -p 1");
  await machines.ok("produce orders", { input: "a\nb\n" });
  await machines.until("a point", () =>
    machines.bucket.keys(BUCKET).some((key) => key.endsWith(".point")),
  );
  await node.close();
}

async function assertSays(
  machines: Machines,
  flags: string,
  code: number,
  text: RegExp,
): Promise<void> {
  const outcome = await machines.run(`restore ${BUCKET} ${flags}`);
  assert.match(outcome.stderr, text);
  assert.equal(outcome.code, code, outcome.stderr);
}

test("mistaken options and an empty bucket are refused", async () => {
  using machines = new Machines();
  for (const [flags, code, text] of [
    ["--dry-run", 1, /has no recovery point/],
    ["--broker-ids one", 2, /takes ids such as/],
    ["--broker-ids 1,2 --brokers 2", 2, /no other nodes/],
    ["--brokers 2 --set log.dirs=/a,/b", 2, /one folder/],
    [`--standalone --set node.id=1 --set ${STATIC}`, 2, /--standalone is for/],
    ["--set rsm.config.read.only=true", 2, /add --read-only/],
  ] as const)
    await assertSays(machines, flags, code, text);
  assert.equal(machines.bucket.objects.size, 0);
});

test("--dry-run and --read-only name missing records, and leave the bucket as it is", async () => {
  using machines = new Machines();
  await backUp(machines);
  assert.partialDeepStrictEqual(await machines.lines(`restore ${BUCKET} --dry-run`), [
    { topic: "orders", endOffsets: [2] },
  ]);
  const { objects } = machines.bucket;
  for (const url of objects.keys()) if (url.endsWith(".pack")) objects.delete(url);
  const before = new Map(objects);
  await assertSays(machines, "--dry-run", 1, /needs --skip-damaged/);
  assert.partialDeepStrictEqual(
    await machines.lines(`restore ${BUCKET} --dry-run --skip-damaged --differences`),
    [
      { kind: "offsets-reused", subject: "orders", partition: 0, fromOffset: 2, toOffset: -1 },
      { kind: "records-missing", subject: "orders", partition: 0, fromOffset: 0, toOffset: 2 },
      { kind: "cleanup-suspended", subject: "orders" },
    ],
  );
  await assertSays(machines, "--data /copy", 1, /MLD1021/);
  await assertSays(
    machines,
    "--data /copy --read-only --skip-damaged",
    0,
    /offsets 0 to 1 of orders-0[^]*start --tier s3:\S+ --data \/copy --set rsm.config.read.only=true/,
  );
  assert.deepEqual(new Map(objects), before);
  await assertSays(machines, "--data /copy --brokers 3", 1, /already has the data/);
});

test("an interrupted restore of several brokers can be repeated, and a finished one cannot", async () => {
  using machines = new Machines();
  await backUp(machines);
  const flags = "--data /new --brokers 3";
  const heal = machines.bucket.plan({ operation: "get", key: ".pack", times: Infinity });
  await assertSays(machines, `${flags} --skip-damaged`, 1, /\.pack/);
  heal();
  await assertSays(machines, flags, 0, /with brokers 1, 2, 3/);
  await assertSays(machines, flags, 1, /already has the data/);
  await assertSays(machines, "--data /new", 1, /already has the data/);
});

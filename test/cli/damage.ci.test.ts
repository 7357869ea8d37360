/** Follows the remedies of docs/operate/damage.md and of the check `damage`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { acceptLoss } from "../../src/tools/admin/damage.ts";
import { connect } from "../../src/libraries/client/connect.ts";
import { ApiKey } from "../../src/common/protocol/apis.ts";
import { crc32c } from "../../src/common/core/crc32c.ts";
import { batchOf } from "../../src/server/storage/storage.fixture.ts";
import { ACCEPT, ALONE, fill, flip, follow, health, SEGMENT, values } from "./damage.fixture.ts";
import { Machines } from "./machines.fixture.ts";
import { jsonLines } from "./moldau.fixture.ts";

async function damagedNode(machines: Machines): Promise<void> {
  await machines.start(1, ...ALONE);
  await fill(machines);
  flip(machines, 1, "second");
  const { code, stdout, stderr } = await machines.run("cluster scrub");
  assert.equal(code, 1);
  assert.partialDeepStrictEqual(jsonLines(stdout), [{ found: 1, damaged: ["orders-0"] }]);
  assert.match(stderr, /MLD1044.*orders-0.*accept-loss/s);
}

test("a single node names the command that accepts the loss, and is healthy after it", async () => {
  using machines = new Machines();
  await damagedNode(machines);
  assert.match(await health(machines), new RegExp(`^failed: .*${SEGMENT}.*moldau ${ACCEPT}`));
  await machines.ok("group seek billing orders:0=1 -y");
  assert.match(
    (await machines.run(ACCEPT)).stderr,
    /loses up to 1 record\. The group billing has not processed up to 1 .*confirmation needed: Give up 1 offset of/s,
  );
  const plans = jsonLines(await follow(machines, "accept-loss")).slice(0, 2);
  const differences = [{ field: "lost offsets", before: "1" }];
  assert.partialDeepStrictEqual(plans, [
    { result: "planned", differences },
    { result: "done", differences },
  ]);
  await machines.ok("produce orders fifth");
  assert.equal(await values(machines), "0:first 2:third 3:fourth 4:fifth");
  assert.match(await health(machines), /^ok: .*accepted losses: 1 on node 1/);
  assert.equal(await machines.ok(`${ACCEPT} --yes`), "");
  await machines.ok("cluster scrub");
});

test("a broker gives up only confirmed offsets, and putting the file back loses nothing", async () => {
  using machines = new Machines();
  await damagedNode(machines);
  await using kafka = await connect("one:9092", { platform: machines.platformOf(0) });
  for (const confirmed of [
    [],
    [{ fromOffset: 0, toOffset: 1 }],
    [{ fromOffset: 2, toOffset: 9 }],
  ]) {
    const request = {
      topic: "orders",
      partition: 0,
      isDryRun: false,
      withoutBucket: false,
      confirmed,
    };
    await assert.rejects(acceptLoss(kafka.cluster, 1, request), /more offsets than/);
  }
  await machines.nodes.get(1)!.close();
  flip(machines, 1, "recond");
  await machines.start(1, ...ALONE);
  await machines.ok("cluster scrub");
  assert.equal(await values(machines), "0:first 1:second 2:third 3:fourth");
});

test("a loss of several ranges is accepted only if each of its offsets is confirmed", async () => {
  using machines = new Machines();
  await machines.start(1, ...ALONE);
  await fill(machines);
  await machines.ok("produce orders fifth");
  for (const value of ["first", "second", "fourth"]) flip(machines, 1, value);
  await machines.run("cluster scrub");
  await using kafka = await connect("one:9092", { platform: machines.platformOf(0) });
  const accept = (...ranges: [number, number][]) =>
    acceptLoss(kafka.cluster, 1, {
      topic: "orders",
      partition: 0,
      isDryRun: false,
      withoutBucket: false,
      confirmed: ranges.map(([fromOffset, toOffset]) => ({ fromOffset, toOffset })),
    });
  await assert.rejects(accept([0, 2]), /more offsets than/);
  await assert.rejects(accept([3, 4]), /more offsets than/);
  await assert.rejects(accept([0, 1], [3, 4]), /more offsets than/);
  await assert.rejects(accept([1, 2], [3, 4]), /more offsets than/);
  await accept([0, 2], [3, 4]);
  assert.equal(await values(machines), "2:third 4:fifth");
});

test("a broker that ignores the tagged fields is unknown, and never sound", async () => {
  using machines = new Machines();
  machines.replaceRoute = (route) =>
    route.key === ApiKey.DESCRIBE_LOG_DIRS ? { ...route, handle: () => ({}) } : route;
  await machines.start(1, ...ALONE);
  await fill(machines);
  assert.equal(await health(machines), "unknown: not reported by node 1");
  const listed = await machines.run("topic list -o table");
  assert.match(listed.stdout, / ok\n$/);
  assert.match(listed.stderr, /Damage to files is unknown for 1 topic/);
  assert.match(await machines.ok("cluster health -o csv"), /strays,unknown/);
  assert.match(await machines.ok("cluster health -o table"), /\? strays +not reported by broker 1/);
  const { code, stdout } = await machines.run("cluster scrub");
  assert.equal(code, 1);
  assert.partialDeepStrictEqual(jsonLines(stdout), [
    { state: "unknown", found: null, damaged: null },
  ]);
  assert.match((await machines.run(`${ACCEPT} --yes`)).stderr, /MLD1045/);
});

test("the interval changes at once, and the remedy for an overdue scrub works", async () => {
  using machines = new Machines();
  const node = await machines.start(1, ...ALONE);
  const status = async () => (await machines.lines("cluster scrub --status"))[0];
  const set = "config set broker default moldau.scrub.interval.ms=";
  assert.partialDeepStrictEqual(await status(), {
    state: "never run",
    found: null,
    intervalMs: 604_800_000,
  });
  assert.notEqual((await machines.run(`${set}weekly`)).code, 0);
  await machines.ok(`${set}-1`);
  assert.match(await health(machines), /scheduled scrubs are off/);
  await follow(machines, "scrub-interval");
  await follow(machines, "scrub");
  assert.partialDeepStrictEqual(await status(), { state: "complete", intervalMs: 86_400_000 });
  await node.close();
  await machines.pause(3 * 86_400_000);
  await machines.start(1, ...ALONE);
  const [, remedy = ""] =
    /^warning: .*3 days ago.*Run: moldau (.*)/.exec(await health(machines)) ?? [];
  await machines.ok(remedy);
  assert.match(await health(machines), /^ok/);
});

test("a partition whose compaction has stopped without damage is named until it is deleted", async () => {
  using machines = new Machines();
  const { logManager } = (await machines.start(1, ...ALONE)).state;
  await machines.ok("topic create prices -p 1 -c cleanup.policy=compact");
  const log = logManager.logOf({ topic: "prices", partition: 0 })!;
  // The batch has a valid checksum, but wrongly claims to be compressed.
  const batch = batchOf(1, { timestamp: machines.time.nowMs() }).fill(1, 22, 23);
  batch.writeUInt32BE(crc32c(batch, 21), 17);
  log.appendAsFollower(batch.fill(0, 12, 16), machines.time.nowMs());
  log.roll();
  await machines.ok("produce prices a:1 -K :");
  await machines.pause(60_000);
  assert.match(
    await machines.ok("cluster health --no-strict"),
    /broker 1 has stopped compacting prices-0/,
  );
  await machines.ok("topic delete prices --yes");
  assert.doesNotMatch(await machines.ok("cluster health"), /compact/);
});

test("deleting a damaged topic makes the node healthy", async () => {
  using machines = new Machines();
  await damagedNode(machines);
  await machines.ok("topic delete orders --yes");
  await machines.ok("cluster health --wait 1m");
});

test("a scrub fails if a device fails during it", async () => {
  using machines = new Machines();
  await machines.start(1, ...ALONE, "log.dirs=/data,/other", "metadata.log.dir=/metadata");
  await fill(machines);
  machines.diskOf(1).faults.plan({ operation: "read", path: "/data/", times: Infinity });
  const { code, stderr } = await machines.run("cluster scrub");
  assert.equal(code, 1);
  assert.match(stderr, /MLD1008 node 1 cannot verify \/data/);
});

test("accepting a loss warns that groups may skip records, but only in their topics", async () => {
  using machines = new Machines();
  const { logManager } = (await machines.start(1, ...ALONE)).state;
  for (const [topic, warning] of [
    ["__consumer_offsets", /groups may lose their offsets, and skip records. Stop their consumers/],
    ["__share_group_state", /skip waiting records. First set share.auto.offset.reset=earliest/],
    ["__transaction_state", /may block consumers.*moldau txn hanging/],
    ["orders", /^(?!.*groups).*orders-0/s],
  ] as const) {
    await machines.ok(`topic create ${topic} -p 1`);
    const log = logManager.logOf({ topic, partition: 0 })!;
    log.appendAsLeader(batchOf(1), 0, { origin: "coordinator", nowMs: machines.time.nowMs() });
    await log.flush();
    machines.diskOf(1).flipBits(SEGMENT.replace("orders", topic), 30, 1);
    await machines.run("cluster scrub");
    const described = await machines.run(`topic describe ${topic}`);
    assert.equal(described.stderr.includes("topic delete"), topic === "orders");
    for (const flag of ["", " --dry-run", " --yes"]) {
      const { stdout, stderr } = await machines.run(ACCEPT.replace("orders", topic) + flag);
      assert.match(stdout + stderr, warning);
    }
  }
});

test("health counts all damaged replicas, although it explains only the first ones", async () => {
  using machines = new Machines();
  await machines.start(1, ...ALONE);
  for (const topic of ["a", "b", "c", "d", "e", "f"]) {
    await machines.ok(`topic create ${topic} -p 1 -c flush.messages=1`);
    await machines.ok(`produce ${topic} first`);
    flip(machines, 1, "first", SEGMENT.replace("orders", topic));
  }
  await machines.run("cluster scrub");
  assert.match(await health(machines), /^failed: 6 replicas are damaged: /);
});

test("one command accepts the losses of a topic or of the node, and produce and consume name it", async () => {
  using machines = new Machines();
  await machines.start(1, ...ALONE);
  await machines.ok("topic create orders -p 3 -c flush.messages=1");
  await machines.ok("topic create many -p 101");
  for (const partition of [0, 1, 2])
    await machines.ok(`produce orders old --partition ${partition}`);
  for (let partition = 0; partition < 101; partition++)
    await machines.ok(`produce many old --partition ${partition}`);
  await machines.nodes.get(1)!.close();
  const disk = machines.diskOf(1);
  for (const name of disk.list("/data"))
    if (/^(many-|orders-[02])/.test(name)) disk.removeTree(`/data/${name}`);
  await machines.start(1, ...ALONE);
  assert.partialDeepStrictEqual(await machines.lines("topic list"), [
    { damagedPartitions: Array.from({ length: 101 }, (_, partition) => partition) },
    { damagedPartitions: [0, 2] },
  ]);
  for (const topic of ["many", "orders"])
    assert.match((await machines.run(`topic describe ${topic}`)).stderr, /is damaged/);
  const produced = await machines.run("produce orders new --partition 0 --timeout 2s");
  assert.match(produced.stderr, /topic accept-loss/);
  assert.match(
    (await machines.run("consume orders --from earliest --idle 2s")).stderr,
    /topic accept-loss/,
  );
  assert.equal((await machines.run("topic accept-loss")).code, 2);
  assert.equal((await machines.run("topic accept-loss orders --all --yes")).code, 2);
  assert.match(
    (await machines.run("topic accept-loss --all")).stderr,
    /Give up 103 offsets of 103 partitions/,
  );
  const ofTopic = await machines.lines("topic accept-loss orders --yes");
  assert.deepEqual(
    ofTopic.map(({ name }) => name),
    ["orders-0", "orders-2"],
  );
  assert.equal((await machines.lines("topic accept-loss --all --yes")).length, 101);
  assert.equal(await values(machines), "0:old");
  await machines.ok("produce orders new --partition 0");
  assert.match(await health(machines), /^ok/);
});

/** Whole nodes whose metadata log or small files are damaged. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { DYNAMIC, Machines } from "./machines.fixture.ts";

const METADATA = "/data/__cluster_metadata-0";
const SEGMENT = `${METADATA}/00000000000000000000.log`;
const ONE_REPLICA = ["default.replication.factor=1", "min.insync.replicas=1"];
const ALONE = ["controller.quorum.voters=1@one:9093", ...ONE_REPLICA];

async function assertOrders(machines: Machines): Promise<void> {
  assert.equal((await machines.ok("consume orders -e -o raw")).trim(), "a");
  assert.deepEqual([...machines.failures], []);
}

test("the first controller of a dynamic quorum fetches its log again, and keeps its partitions", async () => {
  using machines = new Machines();
  await machines.startDynamic();
  await machines.ok("produce orders a --create");
  machines.kill(1);
  // The remaining snapshot of formatting names this node as the only voter.
  machines.diskOf(1).remove(SEGMENT);
  const { state } = await machines.start(1, DYNAMIC);
  await machines.until("the repair ends", () => state.roles.quorum.driver.damageRepaired === 1);
  await assertOrders(machines);
  const names = machines.diskOf(1).list("/data");
  assert.deepEqual(
    names.filter((name) => name.endsWith("-stray")),
    [],
  );
});

test("an only voter starts again when its file is put back, or when the loss is accepted", async () => {
  using machines = new Machines();
  const node = await machines.start(1, ...ALONE);
  await machines.ok("produce orders a --create");
  await machines.ok("topic create late-topic");
  await node.close();
  const disk = machines.diskOf(1);
  const position = disk.readFile(SEGMENT).indexOf("late-topic");
  const set = machines.settingsOf(1, ALONE).flatMap((setting) => ["--set", setting]);
  disk.flipBits(SEGMENT, position, 1);
  await assert.rejects(machines.start(1, ...ALONE), { code: "STORAGE_FILE_DAMAGED" });
  await machines.ok(["quorum", "recover", ...set, "--dry-run"], { on: 1 });
  // This one lacks the confirmation.
  assert.notEqual((await machines.run(["quorum", "recover", ...set], { on: 1 })).code, 0);
  disk.flipBits(SEGMENT, position, 1);
  await (await machines.start(1, ...ALONE)).close();
  disk.flipBits(SEGMENT, position, 1);
  await machines.ok(["quorum", "recover", ...set, "--yes"], { on: 1 });
  await machines.start(1, ...ALONE);
  await assertOrders(machines);
});

test("a running single node survives the deletion of its metadata folder and meta.properties", async () => {
  using machines = new Machines();
  const settings = ["controller.quorum.bootstrap.servers=one:9093", ...ONE_REPLICA];
  const { state } = await machines.start(1, ...settings);
  await machines.ok("produce orders a --create");
  machines.diskOf(1).removeTree(METADATA);
  machines.diskOf(1).remove("/data/meta.properties");
  await machines.until("the repair ends", () => state.roles.quorum.driver.damageRepaired === 1);
  await machines.start(1, ...settings);
  await assertOrders(machines);
});

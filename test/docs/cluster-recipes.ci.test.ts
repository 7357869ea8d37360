/** Runs the commands of docs/operate/clusters.md and docs/operate/restore.md. Those that need a shell are in test/real-time/docs. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { markedBlock } from "../../scripts/docs/marked-blocks.ts";
import { Operator } from "./operator.fixture.ts";
import { DATA } from "./recipes.fixture.ts";

const RECORDS = "a\nb\nc\n";

async function writeOrders(operator: Operator, flags = "-p 3"): Promise<void> {
  await operator.ok(`topic create orders ${flags}`);
  await operator.ok("produce orders -p 0", { input: RECORDS });
}

async function assertOrders(operator: Operator): Promise<void> {
  assert.equal(await operator.ok("consume orders -e -o raw"), RECORDS);
}

async function firstPartition(operator: Operator): Promise<{ leader: number; isr: number[] }> {
  const [topic] = await operator.lines("topic describe orders");
  const [first] = topic!["partitions"] as { leader: number; isr: number[] }[];
  return { leader: first!.leader, isr: first!.isr.toSorted((a, b) => a - b) };
}

async function votersOf(operator: Operator): Promise<unknown[]> {
  const nodes = await operator.lines("cluster");
  return nodes.filter(({ voter }) => voter === "in-sync").map(({ id }) => id);
}

test("a cluster of three starts, restarts node by node, and gains and loses a broker", async () => {
  using operator = new Operator();
  await operator.follow("start-cluster");
  await writeOrders(operator);
  assert.match(await operator.follow("ask-controllers"), /LeaderId: +[123]/);
  for (const id of [1, 2, 3]) {
    await operator.stop(id);
    await operator.follow("restart-node", id);
    assert.deepEqual((await firstPartition(operator)).isr, [1, 2, 3]);
  }

  const fourth = await operator.start(4, ...markedBlock("broker-settings").split("\n"));
  await operator.follow("add-node");
  await operator.follow("move-replicas");
  assert.deepEqual((await firstPartition(operator)).isr, [2, 3, 4]);
  await operator.follow("remove-broker");
  await fourth.close();
  await operator.follow("remove-broker");
  assert.equal(await operator.ok("cluster -o id"), "1\n2\n3\n");
  await assertOrders(operator);
});

test("a dynamic quorum grows to three voters, replaces a disk, and loses a voter", async () => {
  using operator = new Operator();
  operator.quorum = "dynamic";
  await operator.follow("first-controller");
  await operator.follow("join-controllers");
  await writeOrders(operator);
  operator.loseDisks(3);
  await operator.follow("replace-controller");
  assert.deepEqual(await votersOf(operator), [1, 2, 3]);
  await operator.follow("remove-controller");
  await operator.ok("cluster health --wait 1m");
  assert.deepEqual(await votersOf(operator), [2, 3]);
  await assertOrders(operator);
});

test("a node gets its replicas back after the loss of either of its disks, or of both", async () => {
  using operator = new Operator(`log.dirs=${DATA},/second`);
  await operator.follow("start-cluster");
  await writeOrders(operator);
  let losses = 0;
  for (const lost of [["/second"], [DATA], [DATA, "/second"]]) {
    operator.kill(3);
    for (const path of lost) operator.platformOf(3).disk.rename(path, `/lost-${losses++}`);
    await operator.follow("replace-disk");
    const folder = [DATA, "/second"]
      .map((path) => `${path}/orders-0`)
      .find((path) => operator.platformOf(3).disk.status(path) !== undefined);
    assert.ok(operator.platformOf(3).disk.status(`${folder}/${"0".repeat(20)}.log`)!.sizeBytes > 0);
  }
  await assertOrders(operator);
});

test("one surviving controller becomes a cluster of three again", async () => {
  using operator = new Operator();
  await operator.follow("start-cluster");
  await writeOrders(operator);
  operator.loseDisks(2, 3);
  await operator.stop(1);
  await operator.follow("recover-quorum");
  operator.quorum = "dynamic";
  await operator.follow("rebuild-quorum");
  assert.deepEqual(await votersOf(operator), [1, 2, 3]);
  await assertOrders(operator);
});

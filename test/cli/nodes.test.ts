/** Commands that show and change the nodes of a cluster, with several brokers in this process. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { testBroker, type TestBroker } from "../../src/testing/index.ts";
import { commandPlatform, jsonLines, moldauHere } from "./moldau.fixture.ts";

let cluster: TestBroker;
before(async () => {
  cluster = await testBroker({ brokers: 4, clock: "virtual", seed: 1 });
});
after(() => cluster.close());

async function moldau(...args: string[]): Promise<Record<string, unknown>[]> {
  const env = { MOLDAU_BOOTSTRAP: cluster.bootstrap, XDG_CONFIG_HOME: "/nonexistent" };
  const platform = commandPlatform(cluster.platform());
  const { code, stdout, stderr } = await moldauHere([...args, "-o", "ndjson"], { env, platform });
  assert.equal(code, 0, `moldau ${args.join(" ")}\n${stdout}${stderr}`);
  return jsonLines(stdout);
}

async function replicasOf(topic: string): Promise<number[][]> {
  const [described] = await moldau("topic", "describe", topic);
  return (described!["partitions"] as { replicas: number[]; isr: number[] }[]).map(
    ({ replicas, isr }) => {
      assert.equal(isr.length, replicas.length);
      return replicas.toSorted();
    },
  );
}

test("cluster shows each node with its roles and the lag of its replicas", async () => {
  await moldau("topic", "create", "shown", "-p", "4", "--replicas", "4");
  const nodes = await moldau("cluster");
  assert.deepEqual(
    nodes.map(({ id, roles, rack, replicas, outOfSync }) => [id, roles, rack, replicas, outOfSync]),
    [
      ...[1, 2, 3, 4].map((id) => [id, ["broker"], `rack-${((id - 1) % 3) + 1}`, 4, 0]),
      [100, ["controller"], null, 0, 0],
    ],
  );
  await moldau("topic", "delete", "shown", "--yes");
});

test("a topic gets more replicas, and moves to other brokers", async () => {
  await moldau("topic", "create", "orders", "--assign", "1/1");
  await moldau("topic", "alter", "orders", "--replicas", "2");
  assert.ok((await replicasOf("orders")).every((replicas) => replicas.length === 2));
  await moldau("topic", "move", "orders", "--to", "3,4");
  assert.deepEqual(await replicasOf("orders"), [
    [3, 4],
    [3, 4],
  ]);
});

test("a broker gets its share, and leaves the cluster again", async () => {
  await moldau("topic", "create", "shared", "--assign", Array(8).fill("1").join("/"));
  // A quarter of these replicas and the four of the test above.
  assert.equal((await moldau("broker", "add", "2", "--dry-run")).length, 3);
  await moldau("broker", "add", "2");
  assert.equal((await replicasOf("shared")).flat().filter((id) => id === 2).length, 3);
  await moldau("broker", "remove", "2");
  assert.ok(!(await replicasOf("shared")).flat().includes(2));
  await cluster.faults.stop({ broker: 2 });
  await moldau("broker", "remove", "2");
  const nodes = await moldau("cluster");
  assert.deepEqual(
    nodes.map(({ id }) => id),
    [1, 3, 4, 100],
  );
});

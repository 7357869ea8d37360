import assert from "node:assert/strict";
import { test } from "node:test";
import { REPEAT_WARNING_MS } from "../../src/server/node/controller-watch.ts";
import { SimulatedCluster } from "../../src/server/node/simulated-cluster.fixture.ts";
import { runSeed } from "../simulator/simulation.ts";
import { BROKERS, Orders } from "./orders.fixture.ts";

/** Takes the lines of the controller about brokers and partitions, without broker epochs. */
function takeChanges({ infos }: SimulatedCluster): string[] {
  const lines = infos.splice(0).filter((line) => /^9: (broker|orders)/.test(line));
  return lines.map((line) => line.slice("9: ".length).replace(/ in broker epoch \d+/, ""));
}

test("the controller logs the loss and the return of a leader, and repeats nothing when it restarts", () =>
  Orders.run({}, async (orders) => {
    const { cluster } = orders;
    takeChanges(cluster);
    orders.losePower(1);
    await cluster.until("broker 2 leads", () => orders.leader?.state.leader === 2);
    await orders.start(1);
    await orders.areEqual();
    const silence = "no heartbeat of broker 1 has arrived for 2000 ms";
    assert.deepEqual(takeChanges(cluster), [
      `broker 1 is fenced: ${silence}`,
      `orders-0 has the leader 2 in leader epoch 1 (was 1) and has the in-sync replicas [2,3] (were [1,2,3]): ${silence}`,
      "broker 1 is registered: broker 1 has restarted and does not report a clean shutdown",
      "broker 1 is unfenced: broker 1 sends heartbeats",
      "orders-0 has the in-sync replicas [2,3,1] (were [2,3]): broker 2, as the leader, has reported which replicas are in sync",
    ]);
    await orders.node(9).close();
    await cluster.start(9);
    await cluster.pause(3000);
    assert.deepEqual(takeChanges(cluster), []);
  }));

test("a reassignment is logged when it begins and when it ends", () =>
  Orders.run({}, async (orders) => {
    await orders.reassign([1, 2]);
    takeChanges(orders.cluster);
    await orders.reassign(BROKERS);
    await orders.areEqual();
    assert.match(
      takeChanges(orders.cluster).join("\n"),
      /^orders-0 begins a reassignment that adds the replicas \[3\].*: a client .*\norders-0 ends a reassignment with the replicas \[1,2,3\].*$/,
    );
  }));

test("a broker whose heartbeats are too rare says that it is fenced, and that it is unfenced again", () =>
  Orders.run({}, async ({ cluster }) => {
    await cluster.start(4, {
      roles: "broker",
      own: ["broker.heartbeat.interval.ms=4000", "broker.session.timeout.ms=9000"],
    });
    await cluster.until("two warnings", () => cluster.warnings.length >= 2);
    assert.match(
      cluster.warnings.join("\n"),
      /^4: this broker is fenced .*\n4: this broker is unfenced again$/,
    );
  }));

for (const roles of ["controller", "broker,controller"]) {
  test(`without a majority a broker and a ${roles} warn at intervals, and say when that ends`, () =>
    SimulatedCluster.run({ roles }, async (cluster) => {
      await cluster.start(4, { roles: "broker" });
      const leader = await cluster.elected();
      await cluster.pause(10_000);
      assert.equal(cluster.warnings.join(), "");
      const [other, left] = cluster.running.filter((node) => node !== leader && node.nodeId !== 4);
      const counts = (pattern: string): number[] =>
        [left!.nodeId, 4].map(
          (id) =>
            cluster.warnings.filter((line) => new RegExp(`^${id}: ${pattern}`).test(line)).length,
        );
      cluster.losePower(leader);
      cluster.losePower(other!);
      await cluster.pause(REPEAT_WARNING_MS + 15_000);
      await cluster.start(other!.nodeId);
      await cluster.pause(REPEAT_WARNING_MS);
      assert.deepEqual(
        counts("this node has had no active controller .* takes 2 of the voters 1@node-1:9093, "),
        [2, 2],
      );
      assert.deepEqual(counts("node . is the active controller, after"), [1, 1]);
    }));
}

test("a fencing that no majority has stored is logged as not known to be committed", () =>
  SimulatedCluster.run({ roles: "controller" }, async (cluster) => {
    await cluster.start(4, { roles: "broker" });
    const leader = await cluster.elected();
    const broker = cluster.running.find(({ nodeId }) => nodeId === 4)!;
    for (const node of cluster.running)
      if (node !== leader && node !== broker) cluster.losePower(node);
    await broker.close();
    await cluster.until("the leader resigns", () => !leader.quorum.isLeader);
    assert.deepEqual(
      cluster.infos.filter((line) => line.includes("is fenced")),
      [
        `${leader.nodeId}: broker 4 is fenced (proposed, but not known to be committed): broker 4 has asked to shut down`,
      ],
    );
  }));

test("a single node logs no change of its cluster, even after a crash", () =>
  SimulatedCluster.run({}, async (cluster) => {
    cluster.kill(cluster.running[0]!);
    await cluster.start(1);
    await cluster.pause(2 * REPEAT_WARNING_MS);
    await cluster.running[0]!.close();
    assert.deepEqual([cluster.infos, cluster.warnings], [[], []]);
  }));

test("the simulator's log has nodes and virtual times, and does not change the run", async () => {
  const lines: string[] = [];
  const options = { nodes: 3, steps: 5 };
  const logged = await runSeed(1, { ...options, log: (line) => void lines.push(line) });
  assert.deepEqual(logged, await runSeed(1, options));
  const times = lines.map((line) => /^(\S+) .* node=\d/.exec(line)?.[1] ?? assert.fail(line));
  assert.deepEqual(times, times.toSorted());
  assert.match(times[0]!, /^00:00:00/);
  assert.notEqual(times.at(-1), times[0]);
});

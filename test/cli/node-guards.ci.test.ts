/** The guards of the commands that move replicas and change nodes, and the other readers of a moving partition. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { createTopicLike } from "../../src/tools/admin/create-topic-like.ts";
import { ensureTopic } from "../../src/libraries/client/calls/ensure.ts";
import { Cluster } from "../../src/libraries/client/cluster/cluster.ts";
import { topic } from "../../src/libraries/client/topics/topic.ts";
import { ApiKey } from "../../src/common/protocol/apis.ts";
import type { DescribeQuorumResponse } from "../../src/common/protocol/messages/describe-quorum.ts";
import { DYNAMIC, Machines, STATIC } from "./machines.fixture.ts";

test("a voter stays if another one has just died, and the dead one can be removed", async () => {
  using machines = new Machines();
  await machines.startDynamic();
  machines.kill(3);
  for (const noun of ["quorum", "node"]) {
    const { stderr } = await machines.run(`${noun} remove 2 --yes --timeout 3s`);
    assert.match(stderr, /MLD3030 .* no majority.*: 3/);
  }
  assert.match((await machines.run("node remove 3")).stderr, /not survive[^]*confirmation needed/);
  assert.match((await machines.run("node remove 3 --yes")).stderr, /not part of the cluster/);
  assert.equal(await machines.ok("cluster -o id"), "1\n2\n");
  assert.match((await machines.run("node remove 2 --yes")).stderr, /Stop it/);
  await machines.nodes.get(2)!.close();
  assert.match((await machines.run("node remove 2")).stderr, /not part of the cluster/);
});

test("a broker is not called empty because the metadata lacks a topic", async () => {
  using machines = new Machines();
  let ignorant: number[] = [];
  machines.replaceRoute = (route) => ({
    ...route,
    handle(request, context, broker) {
      const hides = route.key === ApiKey.METADATA && ignorant.includes(broker.nodeId);
      return route.handle(
        hides ? { ...(request as object), topics: [] } : request,
        context,
        broker,
      );
    },
  });
  await machines.startAll([1, 2, 3], STATIC);
  await machines.ok("topic create single --assign 3");
  ignorant = [1];
  assert.match((await machines.run("broker remove 3 --timeout 2s")).stderr, /MLD3005 .* disagree/);
  ignorant = [1, 2, 3];
  assert.match((await machines.run("broker remove 3 --timeout 2s")).stderr, /MLD3030 .*: single/);
  ignorant = [];
  assert.match((await machines.run("node remove 3 --yes")).stderr, /voters are static/);
  assert.match((await machines.run("broker remove 3")).stderr, /still a voter/);
  assert.match(await machines.ok("cluster health --no-strict"), /Broker 3 is cordoned/);
  await machines.ok("node add 3");
  assert.doesNotMatch(await machines.ok("cluster health"), /moves-left/);
});

test("nothing is planned until a broker has fetched the committed metadata", async () => {
  using machines = new Machines();
  let lag = 1_000_000;
  machines.replaceRoute = (route) =>
    route.key !== ApiKey.DESCRIBE_QUORUM
      ? route
      : {
          ...route,
          async handle(request, context, broker) {
            const response = (await route.handle(
              request,
              context,
              broker,
            )) as DescribeQuorumResponse;
            const state = response.topics[0]!.partitions[0]!;
            Object.assign(state, { highWatermark: state.highWatermark + lag });
            return response;
          },
        };
  await machines.start(1, "controller.quorum.voters=1@one:9093");
  assert.match((await machines.run("broker remove 1 --timeout 3s")).stderr, /broker 1 is behind/);
  const balance = machines.ok("cluster balance");
  await machines.pause(1000);
  lag = 0;
  await balance;
});

test("all readers count a moving partition by its target, and its throttle gives way to the operator's", async (t) => {
  using machines = new Machines();
  await machines.startAll([1, 2, 3], STATIC);
  await machines.ok("topic create orders --assign 1");
  for (let batch = 0; batch < 4; batch++)
    await machines.ok("produce orders -X compression.type=none", {
      input: `${"x".repeat(700_000)}\n`,
    });
  await machines.ok("config set broker 2 follower.replication.throttled.rate=987654");
  await machines.ok("topic move orders --to 2 --throttle 1KiB --no-wait");
  const cluster = await Cluster.connect({
    platform: machines.platformOf(0),
    bootstrap: ["one:9092"],
  });
  t.after(() => cluster.close());
  assert.equal(
    (await ensureTopic(cluster, topic("orders", { replicationFactor: 1 }))).result,
    "unchanged",
  );
  await createTopicLike(cluster, { source: "orders", target: "copy" });
  await machines.ok("topic alter orders -p 2 --yes");
  const listed = await machines.lines("topic list");
  assert.deepEqual(
    listed.map(({ replicas, underReplicated }) => [replicas, underReplicated]),
    [
      [1, 0],
      [1, 0],
    ],
  );
  assert.match(await machines.ok("topic describe orders -o table"), /1 replica,/);
  const described = await machines.ok("kafka-topics --describe --topic orders");
  assert.match(described, /ReplicationFactor: 1\t[^]*Replicas: 2,1\t[^]*Replicas: \d\t/);
  await machines.ok("cluster cancel");
  assert.match(await machines.ok("broker configs 2 follower.replication.throttled.rate"), /987654/);
  assert.doesNotMatch(await machines.ok("kafka-topics --describe"), /throttled/);

  await machines.ok("topic move orders --to 3 --throttle 1KiB --no-wait");
  const successor = machines.run("topic move orders --to 3");
  await machines.pause(2000);
  await machines.ok("topic delete orders --yes");
  assert.match((await successor).stderr, /MLD3031 .* deleted/);
  assert.doesNotMatch(await machines.ok("broker configs 3 --set"), /throttled/);
});

test("moves between log directories are throttled, shown, cancelled and repeated", async () => {
  using machines = new Machines();
  const alone = ["controller.quorum.voters=1@one:9093", "min.insync.replicas=1"];
  await machines.start(1, ...alone, "log.dirs=/data,/second");
  await machines.ok("config set broker 1 cordoned.log.dirs=/second");
  await machines.ok("topic create orders --assign 1/1");
  for (let batch = 0; batch < 6; batch++) {
    await machines.ok(`produce orders -p ${batch % 2} -X compression.type=none`, {
      input: `${"x".repeat(700_000)}\n`,
    });
  }
  await machines.ok("config unset broker 1 cordoned.log.dirs");
  const balance = machines.run("cluster balance --throttle 1KiB");
  await machines.pause(3000);
  assert.match((await machines.run("cluster moves")).stderr, /from \/data to \/second/);
  await machines.ok("cluster cancel");
  assert.match((await balance).stderr, /with a throttle[^]*MLD3031/);
  assert.doesNotMatch((await machines.run("cluster moves")).stderr, /throttle/);
  assert.equal((await machines.lines("cluster balance")).length, 1);
  assert.deepEqual(await machines.lines("cluster balance"), []);
});

test("a change that stops writes says so, and the remedy lets them continue", async () => {
  using machines = new Machines();
  await machines.startAll([1, 2, 3], STATIC);
  const planOf = async (line: string): Promise<string> =>
    (await machines.run(`${line} --dry-run`)).stderr;
  await machines.ok("topic create single --assign 1");
  for (let batch = 0; batch < 4; batch++)
    await machines.ok("produce single", { input: "x".repeat(600_000) });
  const paused =
    /acks=all to single are refused during the copy.*topic alter single -c min.insync.replicas=1/;
  const move = "topic move single --to 2";
  for (const line of [move, "topic alter single --replicas 3", "broker remove 1"])
    assert.match(await planOf(line), paused, line);
  await machines.ok(`${move} --throttle 1KiB --no-wait`);
  assert.match(await planOf(move), paused);
  assert.match((await machines.run("produce single x --timeout 1s")).stderr, /NOT_ENOUGH_REPLICAS/);
  await machines.ok("topic alter single -c min.insync.replicas=1");
  await machines.ok("produce single x");
  assert.doesNotMatch(await planOf(move), paused);

  await machines.ok("topic create triple --assign 1,2,3");
  const raises = [
    "topic alter triple -c min.insync.replicas=3",
    "config set broker default min.insync.replicas=4",
  ];
  for (const line of raises) assert.match(await planOf(line), /to triple need all replicas/, line);
  await machines.nodes.get(3)!.close();
  for (const line of raises)
    assert.match(await planOf(line), /to triple are refused at once/, line);
});

test("neither an unknown node nor a node that has lost records is reported as done", async () => {
  using machines = new Machines();
  await machines.startDynamic();
  for (const line of ["node remove 33", "node replace 33 2", "node remove 33 --dry-run"]) {
    const { stderr } = await machines.run(line);
    assert.match(stderr, /has no node 33; its nodes are 1, 2, 3/);
    assert.doesNotMatch(stderr, /not part of the cluster/);
  }
  await machines.ok("topic create single --assign 3");
  await machines.ok("produce single x");
  machines.loseDisks(3);
  await machines.pause(12_000);
  assert.match((await machines.run("node remove 3 --yes")).stderr, /start it with a new one/);
  await machines.start(3, DYNAMIC);
  const replaced = await machines.run("node replace 3 --yes");
  assert.match(replaced.stderr, /MLD3030 node 3 is back, but .* single-0/);
  assert.equal((await machines.lines("cluster"))[2]?.["voter"], "in-sync");
  assert.match(
    (await machines.run("node remove 3 --yes --no-wait")).stderr,
    /single-0 is damaged on broker 3/,
  );
  await machines.ok("topic accept-loss single --partition 0 --yes");
  assert.match((await machines.run("node remove 3 --yes")).stderr, /Stop it/);
});

test("replacing an unknown node gives its successor no vote", async () => {
  using machines = new Machines();
  await machines.startDynamic();
  await machines.ok("quorum remove 3 --yes");
  await machines.pause(3000);
  assert.match((await machines.run("node replace 33 3 --yes")).stderr, /no node 33 to replace/);
});

test("a node that falls silent when it loses its vote has no throttle left, and is not called stopped", async () => {
  using machines = new Machines();
  const rates: (string | null)[] = [];
  machines.replaceRoute = (route) => ({
    ...route,
    handle(request, context, broker) {
      const leaving = machines.nodes.get(3);
      if (route.key === ApiKey.REMOVE_RAFT_VOTER && leaving !== undefined) {
        const { config } = leaving.broker;
        if (config.isExplicit("leader.replication.throttled.rate"))
          rates.push(config.text("leader.replication.throttled.rate"));
        machines.kill(3);
      }
      return route.handle(request, context, broker);
    },
  });
  await machines.startDynamic();
  await machines.ok("topic create single --assign 3");
  await machines.ok("produce single x");
  const { stderr } = await machines.run("node remove 3 --yes --throttle 1MiB");
  assert.match(
    stderr,
    /bootstrap\.servers[^]*If it still runs, stop it[^]*not part of the cluster/,
  );
  assert.deepEqual(rates, []);
});

test("brokers follow the quorum after all their bootstrap servers have left it", async () => {
  using machines = new Machines();
  await machines.startDynamic();
  const startBroker = (): Promise<unknown> =>
    machines.start(4, "process.roles=broker", "controller.quorum.bootstrap.servers=one:9093");
  await startBroker();
  const leaderAt = (id: number): number | undefined => machines.nodes.get(id)?.quorum.leaderId;
  await machines.ok("quorum remove 1 --yes -b two:9092");
  await machines.pause(10_000);
  assert.ok([2, 3].includes(leaderAt(2)!));
  assert.deepEqual([leaderAt(1), leaderAt(4)], [leaderAt(2), leaderAt(2)]);
  const [former, last] = leaderAt(2) === 2 ? [2, 3] : [3, 2];
  machines.kill(1, 4);
  await machines.ok(`quorum remove ${former} --yes -b two:9092`);
  await machines.pause(5000);
  machines.kill(former);
  await Promise.race([startBroker(), machines.pause(20_000)]);
  assert.equal(leaderAt(4), last);
});

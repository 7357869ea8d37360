import assert from "node:assert/strict";
import { test } from "node:test";
import { checkBalanced } from "./balance-checks.ts";
import { Command, run, startMoving } from "./command.ts";
import { checkDisks, checkFactors, checkRecords } from "./data-checks.ts";
import {
  cancelReplacement,
  cancelWithKafkaTool,
  deleteMovingTopic,
  moveToFullDisk,
  reuseId,
} from "./incidents.ts";
import { reassign } from "./kafka-tool.ts";
import { checkThrottleIsReported } from "./operator.ts";
import { bytesOn, checkEmpty, countRacks } from "./placement-checks.ts";
import { playScene, type Scene } from "./scene.ts";
import type { Layout, Site } from "./site.ts";
import { checkNoThrottle, throttlesOf } from "./throttles.ts";

const SLOW_REMOVAL = "broker remove 3 --yes --throttle 4KiB";
const TWO_DIRECTORIES = { directories: ["/data", "/more"] };
const EVERYWHERE = {
  records: [1, 1, 1],
  replicas: [
    [1, 2, 3],
    [2, 3, 1],
    [3, 1, 2],
  ],
};

function story(name: string, play: (scene: Scene) => Promise<void>, layout: Layout = {}): void {
  test(name, async () => {
    const { failure, trace } = await playScene({ seed: 1, layout }, async (scene) => {
      await play(scene);
      checkFactors(scene);
      checkDisks(scene);
      await checkRecords(scene);
    });
    assert.equal(failure, undefined, [failure, ...trace.milestones()].join("\n"));
  });
}

async function killBroker(site: Site, id: number): Promise<void> {
  site.kill(id);
  await site.untilFenced(id);
}

story(
  "a removal whose move is cancelled does not call the broker empty",
  async ({ site, model }) => {
    await model.create("orders", { records: [8], replicas: [[3]] });
    const removal = await startMoving(site, SLOW_REMOVAL);
    await run(site, "cluster cancel --yes");
    assert.notEqual(await removal.ended, 0);
    assert.doesNotMatch(removal.text, /no replicas now|"done"/);
    checkNoThrottle(site);
  },
);

story(
  "topics that are created during or after a removal do not stay on that broker",
  async ({ site, model }) => {
    const wide = { records: [1, 1, 1, 1, 1, 1], replicas: 1 };
    await model.create("orders", { records: [8], replicas: [[3]] });
    const removal = await startMoving(site, SLOW_REMOVAL);
    await model.create("during", wide);
    assert.match((await removal.succeeded()).text, /Broker 3 has no replicas now/);
    await model.create("after", wide);
    checkEmpty(site, 3);
    site.erase(3);
  },
);

story("repeating an interrupted removal keeps the replication factors", async ({ site, model }) => {
  await model.create("single", { records: [6], replicas: [[3]] });
  await model.create("double", { records: [6], replicas: [[3, 1]] });
  (await startMoving(site, SLOW_REMOVAL)).kill();
  await run(site, SLOW_REMOVAL);
  checkEmpty(site, 3);
  checkNoThrottle(site);
});

story(
  "the advice for a dead broker drops its replicas, and then it can be removed",
  async ({ site, model }) => {
    await model.create("orders", EVERYWHERE);
    await killBroker(site, 3);
    const refused = new Command(site, "broker remove 3 --yes");
    assert.notEqual(await refused.ended, 0);
    assert.match(refused.text, /topic alter orders --replicas 2/);
    await run(site, "topic alter orders --replicas 2");
    model.topics.get("orders")!.factors = [2];
    checkEmpty(site, 3);
    await run(site, "broker remove 3 --yes");
    assert.equal(site.image.brokers.has(3), false);
  },
);

story(
  "fewer replicas stay in different racks, and fewer than min.insync.replicas need a confirmation",
  async ({ site, model }) => {
    await model.create("orders", EVERYWHERE);
    await run(site, "topic alter orders -c min.insync.replicas=2");
    await run(site, "topic alter orders --replicas 2");
    model.topics.get("orders")!.factors = [2];
    for (const { replicas } of site.partitions()) assert.equal(countRacks(site, replicas), 2);
    const refused = new Command(site, "topic alter orders --replicas 1");
    assert.equal(await refused.ended, 2);
    assert.match(refused.stderr, /min\.insync\.replicas[^]*confirmation needed/);
  },
  { racks: ["a", "a", "b"] },
);

story("a move that waits for a dead broker names it, also in a pipe", async ({ site, model }) => {
  await model.create("orders", { records: [6], replicas: [[3]] });
  const move = await startMoving(site, "topic move orders --to 1 --throttle 4KiB");
  await killBroker(site, 3);
  await site.until(() => (/broker 3/i.test(move.stderr) ? undefined : "the move gives no reason"));
  await site.start(3);
  await move.succeeded();
});

story(
  "a throttle outlasts other moves, and is reported if it outlasts its own",
  async ({ site, model, throttles }) => {
    await model.create("large", { records: [12], replicas: [[1]] });
    await model.create("empty", { records: [0], replicas: [[3]] });
    throttles.isRequired = true;
    await run(site, "topic move large --to 2 --throttle 4KiB --no-wait");
    await run(site, "topic move empty --to 1 --throttle 4KiB");
    assert.ok(site.isMoving);
    assert.notDeepEqual(throttlesOf(site), []);
    await site.untilWhole();
    await checkThrottleIsReported(site);
  },
);

story(
  "verifying or cancelling a finished reassignment keeps the throttle of another move",
  async ({ site, model }) => {
    await model.create("large", { records: [12], replicas: [[1]] });
    await model.create("done", { records: [0], replicas: [[3]] });
    await run(site, "topic move large --to 2 --throttle 4KiB --no-wait");
    await site.until(() => (site.isMoving ? undefined : "nothing moves"));
    const before = throttlesOf(site);
    for (const action of ["--verify", "--cancel"])
      await reassign(site, action, [{ topic: "done", partition: 0, replicas: [3] }]).succeeded();
    assert.deepEqual(throttlesOf(site), before);
    await site.untilWhole();
  },
);

story(
  "only the rate of a dead broker outlasts a success, until that broker is back",
  async ({ site, model }) => {
    await model.create("orders", { records: [4], replicas: [[1]] });
    await model.create("empty", { records: [0], replicas: [[1]] });
    await run(site, "topic move orders --to 2 --throttle 4KiB --no-wait");
    await site.untilWhole();
    await killBroker(site, 2);
    assert.throws(() => checkNoThrottle(site), /replicas of orders/);
    await run(site, "topic move empty --to 3");
    checkNoThrottle(site);
    await site.start(2);
    await site.untilWhole();
    assert.throws(() => checkNoThrottle(site), /replicas of orders/);
    await checkThrottleIsReported(site);
  },
);

story("a dead broker is removed with a throttle", async ({ site, model, throttles }) => {
  await model.create("orders", { records: [4], replicas: [[3, 1]] });
  await killBroker(site, 3);
  throttles.isRequired = true;
  await run(site, SLOW_REMOVAL);
  checkEmpty(site, 3);
  checkNoThrottle(site);
});

story(
  "a removal that is killed as it unregisters a dead broker leaves no throttle",
  async ({ site, model }) => {
    await model.create("orders", { records: [1], replicas: [[3, 1]] });
    await killBroker(site, 3);
    const removal = new Command(site, SLOW_REMOVAL);
    await site.until(() => (site.image.brokers.has(3) ? "broker 3 is registered" : undefined));
    removal.kill();
    checkNoThrottle(site);
  },
);

story("further replicas are copied with a throttle", async ({ site, model, throttles }) => {
  await model.create("orders", { records: [4], replicas: [[1]] });
  throttles.isRequired = true;
  await run(site, "topic alter orders --replicas 2 --throttle 4KiB");
  model.topics.get("orders")!.factors = [2];
  assert.equal(site.world.trace.counts.get("throttled copies"), 1);
  checkNoThrottle(site);
});

story(
  "a new broker gets its share of the bytes, and the plan shows them",
  async ({ site, model }) => {
    const replicas = [[1], [2], [1], [2], [1], [2]];
    for (const [index, own] of replicas.entries())
      await model.create(`app-${index}`, { records: [0], replicas: [own] });
    await model.create("events", { records: replicas.map(() => 3), replicas });
    const plan = await run(site, "broker add 3 --dry-run -o table");
    await run(site, "broker add 3");
    assert.deepEqual(
      site.brokers.map((id) => Math.floor(bytesOn(site, id) / 1000)),
      [24, 24, 24],
    );
    assert.match(plan.text, /\d ki?B/i);
  },
);

story(
  "Kafka's tool cancels both kinds of moves and clears their throttles, also through a controller",
  async (scene) => {
    const { site, throttles } = scene;
    await cancelWithKafkaTool(scene, 1, 2);
    const broker = await site.startNew("broker");
    const moves = site
      .partitions()
      .map(({ topic, index }) => ({ topic, partition: index, replicas: [broker] }));
    throttles.isRequired = true;
    for (const move of moves)
      await reassign(site, "--execute --additional --throttle 1024", [move]).succeeded();
    const cancel = "--cancel --bootstrap-controller node-1:9093";
    const local = reassign(site, cancel, [{ ...moves[0]!, replicas: [1], log_dirs: ["/more"] }]);
    assert.notEqual(await local.ended, 0);
    assert.match(local.stderr, /with --bootstrap-server/);
    await reassign(site, cancel, [
      ...moves,
      { topic: "gone", partition: 0, replicas: [9] },
    ]).succeeded();
    await site.untilInService(broker);
    assert.equal(site.isMoving, false);
    checkNoThrottle(site);
  },
  TWO_DIRECTORIES,
);

story(
  "a list and a cancellation of moves name a broker that they could not ask",
  async ({ site }) => {
    await killBroker(site, 3);
    for (const line of ["cluster moves", "cluster cancel"])
      assert.match((await run(site, line)).text, /no answer from broker 3/);
    await site.start(3);
    await site.untilInService(3);
    assert.doesNotMatch((await run(site, "cluster cancel")).text, /no answer/);
  },
  TWO_DIRECTORIES,
);

story("the rate of a move outlives neither its topic nor its broker", async (scene) => {
  const { site, model } = scene;
  await deleteMovingTopic(scene, 1, 2);
  await run(site, `node add ${await reuseId(scene, 1)}`);
  checkNoThrottle(site);

  const ownRate = "config set broker 2 follower.replication.throttled.rate=";
  await run(site, `${ownRate}900000`);
  await model.create("orders", { records: [12], replicas: [[1]] });
  await run(site, "topic move orders --to 2 --throttle 1KiB --no-wait");
  await model.delete("orders");
  const remedy = /moldau (config set \S+ \S+ \S+)/.exec(
    (await run(site, "cluster cancel")).text,
  )?.[1];
  assert.equal(remedy, `${ownRate}1024`);
  await run(site, remedy);
  assert.doesNotMatch((await run(site, "cluster health --no-strict")).text, /moves-left/);
});

story(
  "the operator's cordon outlasts that of a removal, and a balance empties its directory",
  async ({ site, model }) => {
    await model.create("orders", { records: [1, 1, 1, 1], replicas: [[2], [2], [3], [3]] });
    for (const [id, paths] of [
      [3, "/more"],
      [3, "/data"],
      [2, "/more,/data"],
    ] as const) {
      await run(site, `config set broker ${id} cordoned.log.dirs=${paths}`);
      if (paths === "/data") {
        await run(site, "cluster balance");
        checkBalanced(site);
      }
      await run(site, `broker remove ${id}`);
      await assert.rejects(model.create("late", { records: [0], replicas: [[id]] }), /cordoned/);
      await new Command(site, `broker add ${id}`).ended;
      assert.equal(site.settingOf(id, "cordoned.log.dirs"), paths);
    }
    // Clusters store this value, so later versions must read it.
    await run(site, "broker remove 3");
    assert.equal(site.settingOf(3, "cordoned.log.dirs"), "/data  ,  /more");
  },
  TWO_DIRECTORIES,
);

story(
  "a cancelled replacement leaves the voters and the order of replicas as they were",
  async (scene) => {
    await cancelReplacement(scene, 3);
    const growth = reassign(scene.site, "--execute", [
      { topic: "t0", partition: 0, replicas: [3, 2, 1, 4] },
    ]);
    await growth.ended;
    assert.match(growth.stderr, /cordoned/);
  },
  { isDynamic: true },
);

story("a move names a disk that is full before or during the copy", (scene) =>
  moveToFullDisk(scene, 2, 1),
);

story(
  "cancelling a redirected move keeps no replica of the abandoned one",
  async ({ site, model }) => {
    await model.create("orders", { records: [12], replicas: [[1]] });
    for (const id of [2, 3])
      await run(site, `topic move orders --to ${id} --throttle 1KiB --no-wait`);
    await run(site, "cluster cancel");
    assert.deepEqual(site.partitions("orders")[0]?.replicas, [1]);
  },
);

story(
  "a node with a new disk is replaced only when it has caught up, and health fails until then",
  async ({ site, model }) => {
    await model.create("orders", { records: [12], replicas: [[1, 3]] });
    await run(site, "topic alter orders -c leader.replication.throttled.replicas=*");
    await run(site, "config set broker 1 leader.replication.throttled.rate=4096");
    site.erase(3);
    await site.start(3);
    await run(site, "topic alter orders --replicas 3 --no-wait");
    model.topics.get("orders")!.factors = [3];
    const health = new Command(site, "cluster health --no-strict");
    assert.match((await run(site, "node replace 3")).text, /broker 3 is catching up/);
    assert.ok(site.partitions("orders")[0]?.isr.includes(3));
    assert.match(health.text, /out of sync, on broker 3"/);
  },
);

story(
  "a node that is only a controller gets its vote back with a new disk, without its address",
  async ({ site }) => {
    await site.startNew("controller");
    await run(site, "node add 4@node-4:9093 --yes");
    site.erase(4);
    await site.start(4);
    assert.match((await run(site, "node replace 4 --yes")).text, /Node 4 is a voter/);
  },
  { isDynamic: true },
);

story(
  "a removal warns about the writes to a topic that has changed since its first plan",
  async ({ site, model }) => {
    await model.create("late", { records: [1], replicas: [[3]] });
    const removal = new Command(site, SLOW_REMOVAL);
    await site.until(() => (removal.text.includes("Plan:") ? undefined : "there is no plan"));
    await run(site, "topic alter late -c min.insync.replicas=2");
    assert.match((await removal.succeeded()).text, /acks=all to late are refused/);
  },
);

story("health counts the running moves beside a leftover throttle", async ({ site, model }) => {
  await model.create("small", { records: [0], replicas: [[3]] });
  await model.create("large", { records: [40], replicas: [[3]] });
  await run(site, `${SLOW_REMOVAL} --no-wait`);
  await site.sleep(5000);
  const { text } = await run(site, "cluster health --no-strict");
  assert.match(text.replaceAll("\n", " "), /still running.*repeat it/);
  assert.doesNotMatch(text, /cluster\scancel/);
  await run(site, "broker remove 3 --yes --throttle 10MiB");
  checkNoThrottle(site);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import type { SimConnection } from "../../src/common/platform/simulated/connection.ts";
import { ApiKey } from "../../src/common/protocol/apis.ts";
import { highWatermarks } from "../../src/libraries/streams/runtime/reading/log-bounds.ts";
import { LEAVE_MS } from "./bounds.fixture.ts";
import { input } from "./programs.ts";
import { Scene } from "./scene.fixture.ts";

function valuesOf(kafka: Kafka, partitions?: number[]): Set<string | null> {
  const values = new Set<string | null>();
  void kafka.consume(input, { partitions }).forEach(({ value }) => void values.add(value));
  return values;
}

test("a consumer leaves a former leader that was its only source of metadata", () =>
  Scene.run(async (scene) => {
    const values = valuesOf(await scene.connect(), [0]);
    await scene.write(0, "before");
    await scene.within(5_000, "the consumer has begun", () => values.has("before"));
    await scene.replaceFirstBroker();
    void scene.write(0, "after");
    await scene.within(LEAVE_MS, "the consumer has left", () => values.has("after"));
  }));

test("a producer with acks 1 leaves a former leader, which gives it no error", () =>
  Scene.run(async (scene) => {
    const producer = (await scene.connect()).producer({ acks: 1 });
    const send = (value: string) => producer.send(input, { key: "k", value, partition: 0 });
    await send("before");
    await scene.replaceFirstBroker();
    await send("lost");
    await scene.pause(LEAVE_MS);
    await send("after");
    const values = valuesOf(await scene.connect({ via: 2 }), [0]);
    await scene.within(5_000, "the new leader has the record", () => values.has("after"));
  }));

test("a stream program takes no end from a former leader, which would make a busy partition look quiet", () =>
  Scene.run(async (scene) => {
    const { cluster } = await scene.connect();
    const first = { topic: input.name, partition: 0 };
    await cluster.topic(input.name);
    await scene.replaceFirstBroker();
    await (
      await scene.connect({ via: 2, host: "other" })
    )
      .producer()
      .send(input, { key: "k", value: "", partition: 0 });
    const endOf = await highWatermarks(cluster, [first], new AbortController().signal);
    assert.equal(endOf(first), 1);
  }));

test("a leader that a new consumer cannot reach holds up no other partition", () =>
  Scene.run(async (scene) => {
    scene.cut("service", [3]);
    await scene.write(0, "a");
    const values = valuesOf(await scene.connect());
    await scene.within(15_000, "the first partition is read", () => values.has("a"));
  }));

for (const [fault, host, node] of [
  ["it cannot reach", "service", 2],
  ["has lost its leader", "node-1", 2],
] as const) {
  test(`a consumer returns to the leader from a follower in its rack that ${fault}`, () =>
    Scene.run(async (scene) => {
      await scene.write(0, "before");
      const values = valuesOf(await scene.connect({ rack: "rack-2" }), [0]);
      await scene.pause(3_000);
      scene.cut(host, [node]);
      void scene.write(0, "after");
      await scene.within(60_000, "the consumer has returned", () => values.has("after"));
    }));
}

test("after one timeout, a client replaces its idle connections that a NAT has forgotten", () =>
  Scene.run(async (scene) => {
    const { site } = scene;
    const producer = (await scene.connect()).producer();
    const send = (partition: number) => producer.send(input, { key: "k", value: "", partition });
    await Promise.all(site.partitions.map(send));
    for (const connection of site.world.network.connections())
      if (connection.localAddress === "service") connection.hold();
    await send(0);
    assert.ok(scene.hasWarned(/a broker is unavailable/), "the log must show the stall");
    await scene.pause(5_000);
    const beganMs = site.nowMs;
    await send(1);
    assert.ok(site.nowMs - beganMs < 1_000, `the next send took ${site.nowMs - beganMs} ms`);
  }));

test("a member does not wait for JoinGroup on an idle connection that a NAT has forgotten", () =>
  Scene.run(async (scene) => {
    const options = { group: "g", groupProtocol: "classic" } as const;
    const first = (await scene.connect()).consume(input, options);
    const joinedOn = new Set<SimConnection>();
    scene.site.world.network.requestWatchers.add((connection, [bytes]) => {
      if (Buffer.from(bytes!).readInt16BE(4) === ApiKey.JOIN_GROUP) joinedOn.add(connection);
    });
    void first.forEach(() => undefined);
    await scene.within(10_000, "the first member has joined", () => first.assignment.length === 3);
    await scene.pause(6_000);
    for (const connection of joinedOn) connection.hold();
    const second = (await scene.connect({ host: "other" })).consume(input, options);
    void second.forEach(() => undefined);
    await scene.within(20_000, "the group has rebalanced", () => second.assignment.length > 0);
  }));

test("a worker starts although its broker does not yet know the dead letter topic of another instance", () =>
  Scene.run(async (scene) => {
    const { cluster, world, observer } = scene.site;
    const { nodeId: active } = await cluster.elected();
    const lagging = active === 1 ? 2 : 1;
    const kafka = await scene.connect({ via: lagging });
    const releases = world.network
      .connections()
      .filter((one) => one.localAddress === `node-${lagging}` && one.remotePort === 9093)
      .map((one) => one.hold());
    const assignments = [[active]];
    await observer.admin.createTopic(
      { name: "g-dead", assignments, config: { "retention.ms": -1 } },
      { waitForLeaders: false },
    );
    const worker = kafka.worker(input, { group: "g" }, () => undefined);
    await scene.pause(500);
    for (const release of releases) release();
    await Promise.race([
      worker.done,
      scene.within(10_000, "it is ready", () => worker.status().ready),
    ]);
  }));

import assert from "node:assert/strict";
import { test } from "node:test";
import { streams } from "../../src/libraries/streams/index.ts";
import { MemoryFolder } from "../../src/libraries/streams/state/memory-folder.ts";
import { LAG_AGE_MS } from "./bounds.fixture.ts";
import { input, textTopic } from "./programs.ts";
import { Scene } from "./scene.fixture.ts";
import { BROKERS } from "./site.ts";

const WRONG_ADVICE = /raise timeoutMs|took too long/i;
const results = textTopic("results");

test("without brokers no lag is known, also after the partitions are lost", () =>
  Scene.run(async (scene) => {
    const kafka = await scene.connect();
    const consumer = kafka.consume(input);
    void consumer.forEach(() => undefined);
    const worker = kafka.worker(input, { group: "g" }, () => undefined);
    const app = streams("counter");
    app.stream(input).count("counts");
    const running = await app.start(kafka, { folder: new MemoryFolder("a").open() });
    const lags = () => [consumer.lag().current, worker.status().lag, running.status().figures.lag];
    const gauges = () =>
      [...kafka.cluster.metrics.consumers].filter((one) => one.knowsLag?.() === true);
    await scene.within(10_000, "all lags are 0", () => lags().every((lag) => lag === 0));
    assert.ok(consumer.atEnd && gauges().length > 0);
    scene.cut("service", [1, 2, 3]);
    for (let round = 0; round < 2; round++) {
      await scene.pause(LAG_AGE_MS);
      assert.deepEqual(lags(), [undefined, undefined, undefined]);
      assert.deepEqual([consumer.atEnd, gauges()], [false, []]);
    }
  }));

test("a consumer that reaches only a former leader does not know its lag", () =>
  Scene.run(async (scene) => {
    const consumer = (await scene.connect()).consume(input, { partitions: [0] });
    void consumer.forEach(() => undefined);
    await scene.within(5_000, "the lag is 0", () => consumer.lag().current === 0);
    scene.cut("service", [2, 3]);
    scene.cut("node-1", [2, 3]);
    await scene.pause(LAG_AGE_MS);
    assert.deepEqual([consumer.lag().current, consumer.lag().total], [undefined, 0]);
  }));

test("a stream program whose commits fail counts the records that it has read, and blames no size", () =>
  Scene.run(async (scene) => {
    const { site } = scene;
    const deadline = site.observer.cluster.deadline();
    const [group, transaction] = await deadline.retry(() =>
      Promise.all([
        site.coordinatorOf("copier", "group"),
        site.coordinatorOf("copier-a", "transaction"),
      ]),
    );
    const other = BROKERS.find((id) => id !== group && id !== transaction)!;
    await site.observer.admin.createTopic({ name: "single", assignments: [[group]] });
    await site.observer.admin.createTopic({ name: results.name, assignments: [[other]] });
    const app = streams("copier");
    app.stream(textTopic("single")).to(results);
    const running = await app.start(await scene.connect({ via: group }), {
      folder: new MemoryFolder("a").open(),
    });
    await scene.pause(3_000);
    scene.cut("service", [other]);
    await site.observer.producer().send("single", { key: "k", value: "x".repeat(1_000) });
    await scene.within(45_000, "a commit fails", () => scene.hasWarned(/a commit failed/));
    for (let look = 0; look < 15; look++) {
      assert.notEqual(running.status().figures.lag, 0);
      await scene.pause(1_000);
    }
    assert.equal(scene.hasWarned(WRONG_ADVICE), false, scene.warnings.join("\n"));
  }));

test("a stream program blames no size if its leader acknowledges late because a follower is slow", () =>
  Scene.run(async (scene) => {
    const { site } = scene;
    const { admin } = site.observer;
    await admin.createTopic({ name: "single", assignments: [[1]] });
    await admin.createTopic({ name: results.name, assignments: [[1, 2, 3]] });
    const app = streams("copier");
    app.stream(textTopic("single")).to(results);
    await app.start(await scene.connect(), { folder: new MemoryFolder("a").open() });
    const send = (value: string) => site.observer.producer().send("single", { key: "k", value });
    await send("first");
    await scene.pause(5_000);
    // The follower's fetches take seconds, so each step of the commit is slow and none is unanswered.
    site.world.network.shape("node-3", "node-1", { delayMs: [2_000, 2_000] });
    await send("x".repeat(1_000));
    await scene.within(90_000, "a commit fails", () => scene.hasWarned(/a commit failed/));
    assert.equal(scene.hasWarned(WRONG_ADVICE), false, scene.warnings.join("\n"));
  }));

for (const transactional of [false, true]) {
  test(`a call that waits for a dead connection gets no advice to raise its timeout, transactional: ${transactional}`, () =>
    Scene.run(async (scene) => {
      await scene.site.createTopic(results.name);
      const kafka = await scene.connect();
      let calls = 0;
      const record = { key: "k", value: "", partition: 0 };
      const options = { group: "g", timeoutMs: 20_000 };
      if (transactional)
        kafka.worker(input, { ...options, transactional }, (_, { send }) =>
          send(results, record).then(() => calls++),
        );
      else
        kafka.worker(input, options, () =>
          kafka
            .producer()
            .send(results, record)
            .then(() => calls++),
        );
      await scene.write(1, "a");
      await scene.within(10_000, "the first call has returned", () => calls === 1);
      await scene.pause(1_000);
      for (const one of scene.site.world.network.connections())
        if (one.localAddress === "service" && one.remoteAddress === "node-1") one.hold();
      await scene.write(1, "b");
      await scene.within(90_000, "the call returns", () =>
        scene.hasWarned(/a record failed and is retried/),
      );
      assert.equal(scene.hasWarned(WRONG_ADVICE), false, scene.warnings.join("\n"));
      assert.equal(scene.hasWarned(/still waiting for the brokers/), transactional);
    }));
}

/** What the note of a commit says about waiting keys, and what the next owner of the partition makes of it. */
import assert from "node:assert/strict";
import { testConsumer } from "../../consumer/consumer-scene.fixture.ts";
import { appendKeys, HeldWork, setKeys } from "../group/held-work.fixture.ts";
import { BY_KEY, takeOver, waiting } from "./take-over.fixture.ts";

testConsumer("a note ends after the last record that has begun", async (scene) => {
  setKeys(scene, "abaaaa");
  const work = await HeldWork.start(scene, BY_KEY);
  await work.finish(1);
  await work.commit();
  assert.partialDeepStrictEqual(work.note, { from: 0, to: 2, keys: [waiting("a", 0)] });
});

testConsumer("a note does not shrink when an earlier record begins", async (scene) => {
  setKeys(scene, "aaabbb");
  const work = await HeldWork.start(scene, BY_KEY);
  await work.finish(1, 0);
  await work.commit();
  assert.deepEqual([work.started, work.note?.to], ["0341", 5]);
  assert.deepEqual(work.note?.keys, [waiting("a", 1), waiting("b", 4)]);
});

testConsumer("a note ends before the first waiting key that it has no room for", async (scene) => {
  scene.append(0, ...Array<string>(197).fill("x"));
  const work = await HeldWork.start(scene, BY_KEY, { concurrency: 300 });
  await work.finish(202);
  await work.commit();
  assert.deepEqual([work.note?.to, work.note?.keys.length], [200, 200]);
});

testConsumer("a note names its keys in the order of their offsets", async (scene) => {
  setKeys(scene, "abacde");
  const work = await HeldWork.start(scene, BY_KEY);
  await work.finish(0, 2, 3, 4);
  await work.commit();
  assert.deepEqual(work.note?.keys, [waiting("b", 1), waiting("a", 2)]);
});

testConsumer(
  "the next owner runs only the waiting keys, each from its own offset",
  async (scene) => {
    setKeys(scene, "abcbab");
    const keys = [waiting("a", 0), waiting("b", 3)];
    const work = await takeOver(scene, { to: 6, keys }, { until: "end" });
    await work.finish(0, 1);
    await scene.pass(1_100);
    await work.finish(2, 3);
    await work.ended;
    assert.deepEqual([work.started, scene.committed], ["0345", 6]);
  },
);

testConsumer(
  "the next owner keeps the end of the note, and the time of a first failure",
  async (scene) => {
    setKeys(scene, "abcabc");
    const failing = waiting("b", 1, 5_000);
    const work = await takeOver(scene, { to: 6, keys: [waiting("a", 0), failing] });
    await work.fail(1);
    await work.finish(0);
    await work.commit();
    assert.partialDeepStrictEqual(work.note, { from: 1, to: 6, keys: [failing, waiting("a", 3)] });
  },
);

testConsumer("a new record waits behind the inherited ones of its key", async (scene) => {
  setKeys(scene, "abbbaa");
  const work = await takeOver(scene, { to: 4, keys: [waiting("a", 0, 5_000)] });
  assert.equal(work.started, "0");
  await work.finish(0);
  await scene.pass(1_100);
  await work.finish(1);
  assert.equal(work.started, "045");
});

testConsumer("a note that ends beyond the log skips no record", async (scene) => {
  setKeys(scene, "abcdef");
  const work = await takeOver(scene, { to: 7, keys: [waiting("a", 0)] }, { until: "end" });
  assert.equal(work.started, "012345");
});

testConsumer("after a truncation, the note does not cover the new records", async (scene) => {
  setKeys(scene, "abbbbb");
  appendKeys(scene, 0, "cad");
  const work = await HeldWork.start(scene, BY_KEY, { onOutOfRange: "earliest" });
  await work.finish(2, 3);
  await work.commit();
  assert.equal(work.note?.to, 9);
  scene.model.log("t").truncateTo(6, 1);
  scene.model.changed();
  await scene.pass(3_000);
  assert.equal(work.note?.to, 6);
  appendKeys(scene, 0, "e");
  await scene.pass(1_000);
  await work.finish(0);
  assert.equal(work.started, "01686");
});

testConsumer(
  "a truncation drops the waiting records after it, and no earlier one",
  async (scene) => {
    setKeys(scene, "aaaaaa");
    for (const keys of ["a", "aa"]) appendKeys(scene, 0, keys);
    const work = await HeldWork.start(scene, BY_KEY, { onOutOfRange: "earliest" });
    scene.model.log("t").truncateTo(7, 1);
    scene.model.changed();
    await scene.pass(3_000);
    await work.finish(0, 1, 2, 3, 4, 5, 6);
    assert.deepEqual([work.started, await work.commit()], ["0123456", 7]);
  },
);

testConsumer("new records of an inherited key take no room from other keys", async (scene) => {
  setKeys(scene, "abbbbb");
  const work = await takeOver(scene, { to: 6, keys: [waiting("a", 0)] }, { maxAtWork: 2 });
  for (const [call, key] of ["a", "a", "b"].entries()) {
    appendKeys(scene, 0, key);
    await scene.pass(1_100);
    await work.finish(call);
  }
  assert.equal(work.started, "0678");
});

for (const [state, sinceMs, started] of [
  ["healthy", 0, "01"],
  ["failing", 5_000, "0"],
] as const) {
  testConsumer(
    `inherited keys that are ${state} get ${started.length} of 2 slots`,
    async (scene) => {
      setKeys(scene, "abcdef");
      const keys = [waiting("a", 0, sinceMs), waiting("b", 1, sinceMs)];
      const work = await takeOver(scene, { to: 6, keys }, { concurrency: 2 });
      assert.equal(work.started, started);
    },
  );
}

testConsumer(
  "a key counts as waiting when it fails, and not while its call runs",
  async (scene) => {
    const work = await HeldWork.start(scene, BY_KEY);
    await work.fail(0);
    assert.equal(work.worker.status().waitingKeys, 1);
  },
);

testConsumer("a note has the second in which a key has first failed", async (scene) => {
  const work = await HeldWork.start(scene, BY_KEY);
  await scene.pass(5_000);
  const sinceMs = 1_000 * Math.floor(scene.cluster.platform.clock.nowMs() / 1_000);
  await work.fail(0);
  await work.commit();
  assert.equal(work.note?.keys[0]?.sinceMs, sinceMs);
});

testConsumer("an inherited key whose records were compacted no longer waits", async (scene) => {
  const work = await takeOver(scene, { to: 6, keys: [waiting("gone", 0, 5_000)] });
  const committed = await work.commit();
  assert.deepEqual([work.started, committed, work.worker.status().waitingKeys], ["", 6, 0]);
});

testConsumer("a key no longer waits after a success", async (scene) => {
  setKeys(scene, "aaaaaa");
  const work = await HeldWork.start(scene, BY_KEY, { retry: { delayMs: 100 } });
  await work.fail(0);
  await scene.pass(200);
  await work.finish(1);
  assert.deepEqual([work.started, work.worker.status().waitingKeys], ["001", 0]);
});

testConsumer("a key that catches up gets its next records at once", async (scene) => {
  setKeys(scene, "aaaaaa");
  const work = await takeOver(scene, { to: 6, keys: [waiting("a", 0)] }, { maxAtWork: 1 });
  for (const call of [0, 1, 2, 3, 4]) {
    await work.finish(call);
    await scene.pass(50);
  }
  assert.equal(work.started, "012345");
});

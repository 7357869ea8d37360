import assert from "node:assert/strict";
import {
  IDLE_MS,
  testConsumer,
  type ConsumerScene,
} from "../../consumer/consumer-scene.fixture.ts";
import { HeldWork, startWorker } from "../group/held-work.fixture.ts";

/** Counts the timers that the client sets from now on, and those of them that fire. */
function countTimers({ cluster }: ConsumerScene): { set: number; fired: number } {
  const { clock } = cluster.platform;
  const setTimer = clock.setTimer.bind(clock);
  const counts = { set: 0, fired: 0 };
  clock.setTimer = (delayMs, callback, ...rest) => {
    counts.set++;
    return setTimer(delayMs, () => (counts.fired++, callback()), ...rest);
  };
  return counts;
}

testConsumer("a hundred running calls cost only a few timers a second", async (scene) => {
  scene.append(0, ...Array<string>(94).fill("x"));
  const timers = countTimers(scene);
  const work = await HeldWork.start(scene, { order: "key" });
  await scene.pass(5_000);
  assert.equal(work.started.length, 100);
  assert.ok(timers.set < 100, `${timers.set} timers`);
});

testConsumer(
  "a worker that has ended leaves no timer that keeps the process alive",
  async (scene) => {
    const timers = countTimers(scene);
    await startWorker(scene, { until: "end" }, () => undefined).done;
    scene.cluster.close();
    await scene.pass(IDLE_MS);
    const { fired } = timers;
    await scene.pass(5_000);
    assert.equal(timers.fired, fired);
  },
);

testConsumer("a call that has returned is not reported as stuck", async (scene) => {
  const work = await HeldWork.start(scene, {}, { timeoutMs: 500 });
  await work.finish(0, 1, 2, 3, 4, 5);
  await scene.pass(3_000);
  assert.deepEqual(scene.logged(/has not returned/), []);
});

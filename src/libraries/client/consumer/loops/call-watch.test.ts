import assert from "node:assert/strict";
import { IDLE_MS, testConsumer, type ConsumerScene } from "../consumer-scene.fixture.ts";
import { HeldWork } from "./held-work.fixture.ts";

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
  const work = await HeldWork.start(scene, { concurrency: 100 });
  await scene.pass(5_000);
  assert.equal(work.started.length, 100);
  assert.ok(timers.set < 100, `${timers.set} timers`);
});

testConsumer(
  "a loop that has ended leaves no timer that keeps the process alive",
  async (scene) => {
    const timers = countTimers(scene);
    await scene.consume({ until: "end" }).forEach(() => undefined);
    scene.cluster.close();
    await scene.pass(IDLE_MS);
    const { fired } = timers;
    await scene.pass(5_000);
    assert.equal(timers.fired, fired);
  },
);

testConsumer("after a slow call, the event loop runs before the next one", async (scene) => {
  const events: unknown[] = [];
  await scene.consume({ until: "end" }).forEach(async ({ offset }) => {
    events.push(offset);
    if (offset !== 1) return;
    await scene.pass(1_500);
    scene.cluster.platform.clock.defer(() => events.push("other work"));
  });
  assert.deepEqual(events, [0, 1, "other work", 2, 3, 4, 5]);
});

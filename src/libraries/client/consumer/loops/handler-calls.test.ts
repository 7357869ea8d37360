import assert from "node:assert/strict";
import { FIRST, testConsumer } from "../consumer-scene.fixture.ts";
import { HeldWork } from "./held-work.fixture.ts";

for (const [commit, concurrency, expected] of [
  ["manual", 1, [1, 2, 3]],
  ["manual", 2, [0, 0, 0]],
  ["manual", "partition", [0, 1, 2]],
  ["processed", 1, [0, 1, 2]],
] as const) {
  testConsumer(
    `commit() within the first calls stores ${expected.join()} (commit: ${commit}, concurrency: ${concurrency})`,
    async (scene) => {
      const consumer = scene.consume({ group: "g", until: "end", commit });
      const stored: number[] = [];
      const work = async ({ offset }: { offset: number }): Promise<void> => {
        await consumer.commit();
        stored.push(scene.committed);
        if (offset === 0) await scene.pass(100);
      };
      await consumer.forEach(work, { concurrency });
      assert.deepEqual(stored.slice(0, 3), expected);
    },
  );
}

for (const [commit, expected] of [
  ["manual", 6],
  ["processed", 0],
] as const) {
  testConsumer(`commit() within a batch stores ${expected} (commit: ${commit})`, async (scene) => {
    const consumer = scene.consume({ group: "g", until: "end", commit });
    const stored: number[] = [];
    await consumer.forEachBatch(() => consumer.commit().then(() => stored.push(scene.committed)));
    assert.deepEqual(stored, [expected]);
  });
}

for (const state of ["is running", "waits for its retry"] as const) {
  testConsumer(`a commit that outlives its call passes no record that ${state}`, async (scene) => {
    const consumer = scene.consume({ group: "g", commit: "manual", retry: {} });
    const committed = Promise.withResolvers<unknown>();
    void consumer.forEach(({ offset }) => {
      if (offset === (state === "is running" ? 1 : 2))
        committed.resolve(scene.pass(100).then(() => consumer.commit()));
      if (offset < 2) return undefined;
      return state === "is running" ? scene.pass(1_000) : Promise.reject(new Error("failed"));
    });
    await committed.promise;
    assert.equal(scene.committed, 2);
  });
}

testConsumer("a call that has returned is not reported as stuck", async (scene) => {
  const work = await HeldWork.start(scene, {}, { maxPollIntervalMs: 1_000 });
  await work.finish(0, 1, 2, 3, 4, 5);
  await scene.pass(3_000);
  assert.deepEqual(scene.logged(/has not returned/), []);
});

for (const concurrency of [1, 2, "key"] as const) {
  testConsumer(
    `no call begins after the session may have ended (concurrency ${concurrency})`,
    async (scene) => {
      const consumer = scene.consume({ group: "g" });
      const started: number[] = [];
      const work = ({ offset }: { offset: number }): void => {
        started.push(offset);
        scene.member.loseIfExpired = () => (void scene.member.revoke([FIRST], "lost"), true);
      };
      void consumer.forEach(work, { concurrency });
      await scene.pass(100);
      assert.deepEqual(started, [0]);
    },
  );
}

testConsumer("slow calls for the records of a failed batch count as polling", async (scene) => {
  const consumer = scene.consume({ group: "g", until: "end", retry: {} });
  const hasPolled: boolean[] = [];
  await consumer.forEachBatch(async (batch) => {
    assert.equal(batch.length, 1);
    const { polls } = scene.member;
    await scene.pass(1_500);
    hasPolled.push(scene.member.polls > polls);
  });
  assert.deepEqual(hasPolled, Array(6).fill(true));
});

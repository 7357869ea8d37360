/** What a commit counts in advance of a crash, and how the next owner runs the records after that count. */
import assert from "node:assert/strict";
import { testConsumer, type ConsumerScene } from "../../consumer/consumer-scene.fixture.ts";
import { encodeCommitNote, parseCommitNote, type CrashNote } from "../../failures/commit-note.ts";
import { HeldWork, type Changes } from "./held-work.fixture.ts";

function startAfter(
  scene: ConsumerScene,
  crashes: CrashNote,
  options: Changes = {},
): Promise<HeldWork> {
  const commit = { offset: 0, metadata: encodeCommitNote({ crashes }) };
  return HeldWork.startAt(scene, commit, { retry: { delayMs: 60_000 }, ...options });
}

/** What the next owner would find if the process ended now. */
function stored({ member }: ConsumerScene): CrashNote | undefined {
  const text = member.stored.find(({ partition }) => partition === 0)?.metadata;
  return parseCommitNote(text)?.crashes;
}

for (const [count, started, suspects] of [
  [1, "012345", []],
  [2, "0", [[0, 1]]],
] as const) {
  testConsumer(
    `after ${count} crashes, the records ${started} begin, and the next crash is counted`,
    async (scene) => {
      const work = await startAfter(scene, { count, suspects: [] }, { order: "key" });
      assert.deepEqual([work.started, stored(scene)], [started, { count: count + 1, suspects }]);
    },
  );
}

testConsumer("no call begins before the commit that counts its crash", async (scene) => {
  const work = await HeldWork.start(scene, { order: "key" });
  const committing = Promise.withResolvers<void>();
  scene.member.commit = () => committing.promise;
  scene.append(1, "x", "y");
  await scene.pass(1_000);
  assert.equal(work.started, "012345");
  committing.resolve();
  await scene.pass();
  assert.equal(work.started, "012345xy");
});

testConsumer("a call that has thrown is no suspect of a later crash", async (scene) => {
  const work = await startAfter(scene, { count: 2, suspects: [] });
  await work.fail(0);
  assert.deepEqual(stored(scene), { count: 3, suspects: [] });
});

testConsumer(
  "after ten seconds without a crash, only a running call is still counted",
  async (scene) => {
    const work = await startAfter(scene, { count: 2, suspects: [] }, { order: "key" });
    await scene.pass(12_000);
    assert.deepEqual(stored(scene), { count: 3, suspects: [[0, 1]] });
    await work.finish(0);
    await work.commit();
    assert.deepEqual([work.started, stored(scene)], ["012345", undefined]);
  },
);

for (const [end, suspects] of [
  ["returns", undefined],
  ["throws", undefined],
  ["is given up by a stop", [[0, 1]]],
] as const) {
  testConsumer(
    `a suspect runs alone after the other records, and ${suspects ? "stays one" : "is cleared"} if it ${end}`,
    async (scene) => {
      const work = await startAfter(
        scene,
        { count: 1, suspects: [[0, 1]] },
        { order: "key", timeoutMs: 100_000 },
      );
      await work.finish(0, 1, 2, 3, 4);
      await scene.pass(60_000);
      scene.append(1, "x");
      await scene.pass(1_000);
      assert.deepEqual([work.started, stored(scene)?.suspects], ["123450", [[0, 2]]]);
      if (end === "returns") await work.finish(5);
      if (end === "throws") await work.fail(5);
      await work.worker.stop({ drainMs: 0 });
      assert.deepEqual(stored(scene), suspects && { count: 0, suspects });
    },
  );
}

for (const [count, started] of [
  [19, "0"],
  [20, ""],
] as const) {
  testConsumer(
    `with ${count} suspects, another record ${started ? "runs" : "waits"}`,
    async (scene) => {
      scene.append(0, ...Array<string>(20).fill("x"));
      const suspects = Array.from({ length: count }, (_, at) => [6 + at, 1] as const);
      const work = await startAfter(scene, { count: 2, suspects });
      assert.equal(work.started, started);
    },
  );
}

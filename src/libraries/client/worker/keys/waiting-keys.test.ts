/** How the keys that catch up share the slots with the other keys. */
import assert from "node:assert/strict";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { testConsumer } from "../../consumer/consumer-scene.fixture.ts";
import { brokerError } from "../../errors/errors.ts";
import { appendKeys, setKeys } from "../group/held-work.fixture.ts";
import { takeOver, waiting } from "./take-over.fixture.ts";

testConsumer(
  "with one slot, a key that catches up and the other keys take turns",
  async (scene) => {
    setKeys(scene, "aaaaaa");
    appendKeys(scene, 0, "bcde");
    const work = await takeOver(scene, { to: 6, keys: [waiting("a", 0)] }, { concurrency: 1 });
    await work.finish(0, 1, 2, 3, 4, 5, 6, 7, 8);
    assert.equal(work.started, "6071829345");
  },
);

testConsumer("each inherited key that has not failed gets its first call early", async (scene) => {
  setKeys(scene, "abcabc");
  appendKeys(scene, 0, "defg");
  const keys = [waiting("a", 0), waiting("b", 1), waiting("c", 2)];
  const work = await takeOver(scene, { to: 6, keys }, { concurrency: 1 });
  await work.finish(0, 1, 2, 3, 4, 5, 6, 7, 8);
  assert.equal(work.started, "6012738495");
});

testConsumer("a key that catches up keeps its slot for a second", async (scene) => {
  setKeys(scene, "abcaaa");
  appendKeys(scene, 0, "a");
  const keys = [waiting("a", 0), waiting("b", 1), waiting("c", 2)];
  const work = await takeOver(scene, { to: 7, keys }, { concurrency: 2 });
  await work.finish(0, 2);
  appendKeys(scene, 0, "d");
  await scene.pass(100);
  await work.finish(3, 4);
  assert.equal(work.started, "012345");
  await scene.pass(1_000);
  await work.finish(5);
  assert.equal(work.started, "0123457");
});

testConsumer(
  "keys that catch up do not wait for new records while slots are free",
  async (scene) => {
    setKeys(scene, "abcdef");
    const keys = "abcdef".split("").map((key, offset) => waiting(key, offset, 5_000));
    const work = await takeOver(scene, { to: 6, keys });
    assert.equal(work.started.length, 6);
  },
);

testConsumer(
  "a stop starts no key that waits for its turn, and keeps it in the note",
  async (scene) => {
    setKeys(scene, "abcdef");
    const keys = [waiting("a", 0), waiting("b", 1)];
    const work = await takeOver(scene, { to: 6, keys }, { concurrency: 1 });
    const stopped = work.worker.stop();
    await work.finish(0);
    await stopped;
    assert.deepEqual([work.started, work.note?.to, work.note?.keys], ["0", 6, [keys[1]]]);
  },
);

testConsumer("a key that waits for its turn runs after a transient error", async (scene) => {
  setKeys(scene, "abcdef");
  const keys = [waiting("a", 0), waiting("b", 1, 5_000), waiting("c", 2, 5_000)];
  const work = await takeOver(scene, { to: 6, keys }, { concurrency: 1 });
  scene.member.listener.onFailed(brokerError(ErrorCode.COORDINATOR_NOT_AVAILABLE, {}));
  for (const call of [0, 1, 2]) {
    await work.finish(call);
    await scene.pass(5_000);
  }
  assert.deepEqual([scene.logged(/starts again/).length, scene.committed], [1, 6]);
});

testConsumer(
  "a key that fails while it catches up leaves its turns to the others",
  async (scene) => {
    setKeys(scene, "abbbbb");
    appendKeys(scene, 0, "cdefgh");
    const keys = [waiting("a", 0), waiting("b", 1)];
    const work = await takeOver(scene, { to: 6, keys }, { concurrency: 1 });
    await work.finish(0);
    await work.fail(1);
    await work.finish(2, 3, 4, 5);
    assert.equal(work.started, "6017283");
  },
);

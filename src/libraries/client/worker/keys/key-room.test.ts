/** How the keys of a partition share `maxAtWork`, the number of records in memory. */
import assert from "node:assert/strict";
import { testConsumer, type ConsumerScene } from "../../consumer/consumer-scene.fixture.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import { topic } from "../../topics/topic.ts";
import { appendKeys, HeldWork, setKeys, startWorker } from "../group/held-work.fixture.ts";
import { BY_KEY, takeOver, waiting } from "./take-over.fixture.ts";

/** The key `a` has the even offsets below 24, and `b` the odd ones. `read` returns the offsets that were newly decoded. */
async function catchUp(
  scene: ConsumerScene,
  bSinceMs: number,
  bOffset = 1,
): Promise<{ work: HeldWork; read: () => Promise<number[]> }> {
  setKeys(scene, "ababab");
  appendKeys(scene, 0, "ab".repeat(9));
  const decoded = new Set<number>();
  const decode = (bytes: Uint8Array): string => (decoded.add(Number(String(bytes))), String(bytes));
  const encode = (text: string): Buffer => Buffer.from(text);
  const source = topic("t", { value: { name: "text", encode, decode } });
  const note = { to: 24, keys: [waiting("a", 0), waiting("b", bOffset, bSinceMs)] };
  const work = await takeOver(scene, note, { source, maxAtWork: 4 });
  let known = new Set<number>();
  const read = async (): Promise<number[]> => {
    await scene.pass(1_000);
    const added = decoded.difference(known);
    known = new Set(decoded);
    return [...added].sort((a, b) => a - b);
  };
  return { work, read };
}

testConsumer(
  "keys that catch up share maxAtWork, and a failing one gives its share up",
  async (scene) => {
    const { work, read } = await catchUp(scene, 0);
    assert.deepEqual(await read(), [0, 1, 2, 3]);
    await work.fail(1);
    await work.finish(0);
    assert.deepEqual(await read(), [4, 6, 8]);
  },
);

testConsumer("a key that recovers gets its share of maxAtWork back", async (scene) => {
  const { work, read } = await catchUp(scene, 5_000);
  assert.deepEqual(await read(), [0, 1, 2, 4, 6]);
  await work.finish(1);
  assert.deepEqual(await read(), [3, 5]);
});

testConsumer("a key gets all of maxAtWork when the other one has caught up", async (scene) => {
  const { work, read } = await catchUp(scene, 0, 23);
  assert.deepEqual(await read(), [0, 2, 23]);
  await work.finish(1, 0);
  assert.deepEqual(await read(), [4, 6, 8]);
});

testConsumer("a key with many slow calls makes room after five seconds", async (scene) => {
  setKeys(scene, "aaaaaa");
  appendKeys(scene, 0, "aaab");
  const work = await HeldWork.start(scene, BY_KEY, { maxAtWork: 4 });
  for (const call of [0, 1]) {
    await scene.pass(2_000);
    await work.finish(call);
  }
  assert.equal(work.started, "012");
  await scene.pass(2_500);
  assert.equal(work.started, "0129");
});

testConsumer("the records that a truncation has removed take no room", async (scene) => {
  const work = await HeldWork.start(scene, BY_KEY, { maxAtWork: 4, onOutOfRange: "earliest" });
  await work.finish(0, 1, 2, 3, 4, 5);
  for (const keys of ["a", "aa"]) appendKeys(scene, 0, keys);
  await scene.pass(1_000);
  scene.model.log("t").truncateTo(7, 1);
  appendKeys(scene, 0, "bcde");
  await scene.pass(3_000);
  assert.equal(work.started, "0123456789");
});

testConsumer("more running calls than a note can name give no warning", async (scene) => {
  scene.append(0, ...Array<string>(600).fill("x"));
  let calls = 0;
  startWorker(
    scene,
    { ...BY_KEY, concurrency: 300, maxAtWork: 300 },
    ({ offset }: ConsumerRecord) => {
      calls++;
      return offset <= 200 ? scene.pass(60_000) : undefined;
    },
  );
  await scene.pass(2_000);
  assert.deepEqual([calls, scene.logged(/a partition waits/)], [500, []]);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { batchOf } from "../storage.fixture.ts";
import { DamageScene, Model } from "./damaged-log.fixture.ts";

/** A stopped log with one segment, whose batches have `countOf` records. */
async function written(countOf: (index: number) => number): Promise<DamageScene> {
  const scene = new DamageScene(1, { segmentBytes: 1_000_000 });
  await scene.start();
  const nowMs = scene.world.clock.nowMs();
  for (let index = 0; index < 150; index++) {
    const batch = batchOf(countOf(index), { timestamp: nowMs + index });
    assert.equal(scene.log.appendAsLeader(batch, 0, { origin: "client", nowMs }).errorCode, 0);
  }
  await scene.stop();
  return scene;
}

const fileOf = (scene: DamageScene): Buffer =>
  Buffer.concat(scene.stored().map(({ bytes }) => bytes));

/** Overwrites blocks at their positions. The log must then report each changed batch, and serve all others. */
async function checkOverwritten(
  scene: DamageScene,
  blocks: readonly (readonly [position: number, bytes: Buffer])[],
): Promise<void> {
  await scene.start();
  const model = new Model(scene);
  await scene.stop();
  const file = scene.host.disk.open(model.batches[0]!.path, "write");
  for (const [position, bytes] of blocks) file.write(bytes, 0, bytes.length, position);
  file.close();
  model.noteLost();
  await scene.start();
  await scene.scrub();
  await model.check();
}

const ownCount = (index: number): number => 1 + (index % 3);

for (const blockBytes of [512, 4096]) {
  test(`valid batches in a block of ${blockBytes} bytes from another log count as damaged`, async () => {
    const foreign = fileOf(await written((index) => (index === 0 ? 6 : 2)));
    for (let position = 512; position <= 8192; position += 512) {
      const block = foreign.subarray(position, position + blockBytes);
      await checkOverwritten(await written(ownCount), [[position, block]]);
    }
  });
}

test("the batches between two distant zeroed blocks stay readable", async () => {
  const blocks = [512, 6144].map((position) => [position, Buffer.alloc(512)] as const);
  await checkOverwritten(await written(ownCount), blocks);
});

test("the batches between a zeroed block and a nearby wrong byte stay readable", async () => {
  for (const index of [2, 30]) {
    const scene = await written(ownCount);
    const { position, bytes } = scene.stored()[index]!;
    await checkOverwritten(scene, [
      [1536, Buffer.alloc(512)],
      [position + bytes.length - 1, Buffer.of(~bytes.at(-1)!)],
    ]);
  }
});

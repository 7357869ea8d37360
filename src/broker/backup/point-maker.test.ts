import assert from "node:assert/strict";
import { test } from "node:test";
import { ID, keyOf } from "../../backup/points/bucket-scene.fixture.ts";
import { pause } from "../../simulator/eventually.fixture.ts";
import { segmentOf } from "../../tiering/catalogue/segments.fixture.ts";
import { CoordinatorScene } from "./coordinator-scene.fixture.ts";
import { StepStatus } from "./step-messages.ts";

test("attempts of one broker take turns", () =>
  CoordinatorScene.run(async (scene) => {
    assert.deepEqual(
      (await Promise.all([scene.make(), scene.make()])).map(({ sequence }) => sequence),
      [1, 2],
    );
  }));

test("a point is built neither on a lost point nor on one with erased topics", () =>
  CoordinatorScene.run(async ({ bucket, maker }) => {
    const base = async (how: "fresh" | "cached") =>
      (await maker.plan(how, bucket.signal)).previous?.point.sequence;
    bucket.addPoint(1, { forgottenTopicIds: [ID] });
    bucket.addPoint(2);
    assert.equal(await base("cached"), 2);
    bucket.set(keyOf("contents", 2));
    assert.deepEqual([await base("cached"), await base("fresh")], [2, undefined]);
  }));

test("no segment is released by a listing whose newest point cannot be read", () =>
  CoordinatorScene.run(async ({ bucket, maker }) => {
    const segment = segmentOf(0, [0]);
    for (const sequence of [1, 3, 5, 7]) {
      bucket.set(keyOf("point", sequence));
      await maker.plan("cached", bucket.signal);
      assert.equal(await maker.neededSegments.keeps(segment), true);
    }
  }));

test("the time of the last complete point is found behind incomplete ones", () =>
  CoordinatorScene.run(async ({ bucket, maker }) => {
    bucket.addPoint(1, { timeMs: 7 });
    for (const [sequence, keeps, expected] of [
      [2, [1], 7],
      [3, [], undefined],
    ] as const) {
      bucket.addPoint(sequence, { keeps, areTransactionsWhole: false });
      await maker.plan("cached", bucket.signal);
      assert.equal(maker.completeTimeMs, expected);
    }
  }));

test("a requested point waits for another coordinator, but not for a bucket that denies access", () =>
  CoordinatorScene.run(async (scene) => {
    const { signal, bucket } = scene.bucket;
    scene.isBusy = true;
    scene.answer = () => (scene.isBusy ? { status: StepStatus.BUSY } : undefined);
    const making = scene.maker.makeComplete({ signal });
    await pause(scene.context.clock, 20_000);
    scene.isBusy = false;
    assert.equal((await making).point.sequence, 1);
    bucket.plan({ kind: "denied" });
    await assert.rejects(scene.maker.makeComplete({ signal }), { code: "BUCKET_DENIED" });
  }));

import assert from "node:assert/strict";
import { test } from "node:test";
import { holdPoint } from "../../backup/history/holds.ts";
import { ID, keyOf } from "../../backup/points/bucket-scene.fixture.ts";
import { sleep } from "../../../common/platform/waiting.ts";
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
    await sleep(scene.context.clock, 20_000);
    scene.isBusy = false;
    assert.equal((await making).point.sequence, 1);
    bucket.plan({ kind: "denied" });
    await assert.rejects(scene.maker.makeComplete({ signal }), { code: "BUCKET_DENIED" });
  }));

test("a requested point finds the gap between the frequent points of another coordinator", () =>
  CoordinatorScene.run(async (scene) => {
    const { clock } = scene.context;
    scene.answer = () => ({ status: StepStatus.BUSY });
    const making = scene.maker.makeComplete(scene.bucket);
    // The fourth attempt begins after 1.4 s, and its pause is two whole periods.
    await sleep(clock, 2200);
    scene.answer = () => undefined;
    for (let period = 0; period < 3; period++) {
      scene.isBusy = true;
      await sleep(clock, 500);
      scene.isBusy = false;
      await sleep(clock, 500);
    }
    assert.equal(scene.maker.newest?.point.sequence, 1);
    await making;
  }));

test("a requested point is given up after seven attempts", () =>
  CoordinatorScene.run(async (scene) => {
    scene.answer = (id) => (id === 1 ? { status: StepStatus.FAILED, failure: "disk" } : undefined);
    await assert.rejects(
      scene.maker.makeComplete(scene.bucket),
      /no complete recovery point can be made: broker 1 failed: disk/,
    );
    assert.equal(scene.steps.filter((step) => step === scene.steps[0]).length, 7);
    assert.ok(scene.context.clock.monotonicMs() >= 15_400, "the attempts must have pauses");
  }));

test("lost objects are reported, and the leaders avoid them and the packs of an erasure", () =>
  CoordinatorScene.run(async (scene) => {
    const { bucket, maker, context } = scene;
    const { signal } = bucket;
    const packs = [keyOf("pack", 1), keyOf("pack", 2)];
    await maker.removeOld(signal);
    bucket.addPoint(2, { packs });
    for (const pack of packs) await context.store.delete(pack);
    assert.deepEqual((await maker.plan("cached", signal)).missingKeys, []);
    await maker.removeOld(signal);
    assert.match(bucket.warnings.join(), /has lost \S+\.pack \(and 1 more\), so the next/);
    const avoided: string[] = [];
    scene.answer = (id, { missingKeys }) => {
      if (id === 1) avoided.push(...missingKeys);
    };
    await maker.makeComplete({ signal, avoidedPacks: ["erased"] });
    assert.deepEqual(avoided, [...packs, "erased"]);
  }));

test("only the holds of points that are gone are removed", () =>
  CoordinatorScene.run(async (scene) => {
    const { bucket, maker, context } = scene;
    await holdPoint(context.store, bucket.addPoint(1).key, { name: "audit" });
    const holds = bucket.keys(".hold");
    bucket.set("moldau/holds/gone.point.audit.hold");
    const { timeMs } = await scene.make();
    await maker.removeOld(bucket.signal);
    assert.deepEqual(
      [bucket.keys(".hold"), bucket.warnings, maker.completeTimeMs],
      [holds, [], timeMs],
    );
  }));

test("a new generation counts from 1, and is not built on the points of the former one", () =>
  CoordinatorScene.run(async ({ bucket, maker, context: { store } }) => {
    const { key } = bucket.addPoint(7, { generation: 0 });
    bucket.set(keyOf("point", 7, 0), await store.get(key));
    await store.delete(key);
    const { sequence, previous } = await maker.plan("fresh", bucket.signal);
    assert.deepEqual([sequence, previous], [1, undefined]);
  }));

import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ObjectStoreError, type ObjectStore } from "../../../common/platform/object-store.ts";
import { sleepInTask } from "../../tiering/tasks/sleep.ts";
import { encodeObject } from "../format/framing.ts";
import { draftKey } from "../format/keys.ts";
import { readPoint } from "../format/points.ts";
import { pointSchema } from "../format/schemas.ts";
import { BucketScene } from "./bucket-scene.fixture.ts";
import { publishPoint } from "./point-publication.ts";

/** The `clusterId` of the point shows which attempt has made it. */
function attempt(clusterId: string, generation = 2, sequence = 5) {
  const bytes = encodeObject(pointSchema, { clusterId });
  return { generation, sequence, bytes, lastKey: undefined };
}

async function publishedAttempts(scene: BucketScene): Promise<string[]> {
  const reads = scene.keys(".point").map((key) => readPoint(scene.context.store, key));
  return [...new Set((await Promise.all(reads)).map(({ clusterId }) => clusterId))];
}

test("attempts that overlap, or whose uploads fail and arrive late, agree on one point", () => {
  const upload = fc.record({ delayMs: fc.nat(300), isLate: fc.nat(5).map((draw) => draw === 0) });
  const property = fc.property(fc.array(upload, { minLength: 12, maxLength: 12 }), (uploads) =>
    BucketScene.run(async (scene, context) => {
      const arrivals = new Map<string, Promise<unknown>>();
      const put: ObjectStore["put"] = async (key, bytes) => {
        assert.ok(!arrivals.has(key), "no key may be uploaded twice");
        const { delayMs, isLate } = uploads[arrivals.size]!;
        const arrival = sleepInTask(context.clock, delayMs, scene.signal).then(() =>
          context.store.put(key, bytes),
        );
        arrivals.set(key, arrival);
        if (isLate) throw new ObjectStoreError("unavailable", "the upload is late");
        return arrival;
      };
      const store = Object.create(context.store, { put: { value: put } }) as ObjectStore;
      const winners: string[] = [];
      const publish = (name: string, through = store) =>
        publishPoint({ ...context, store: through }, attempt(name), scene.signal).then(
          () => winners.push(name),
          (error: Error) => assert.match(error.message, /is late|meanwhile|completed first/),
        );
      await Promise.all([publish("A"), publish("B").then(() => publish("C"))]);
      await Promise.all(arrivals.values());
      await publish("D", context.store);
      const published = await publishedAttempts(scene);
      assert.equal(published.length, 1);
      if (winners.length > 0) assert.deepEqual(winners, published);
    }),
  );
  return fc.assert(property, { seed: 1, numRuns: 150 });
});

/** A rival runs up to the upload of its point before the call `begin` of an attempt, and ends before the call `end`. */
function checkOverlap(begin: number, end: number): Promise<void> {
  return BucketScene.run(async (scene, context) => {
    const winners: string[] = [];
    const publish = (name: string, before: (method: string, key: string) => Promise<void>) => {
      const store = Object.create(context.store) as ObjectStore;
      for (const method of ["put", "get", "list", "delete"] as const) {
        const value = async (key: string, ...rest: unknown[]): Promise<unknown> => {
          await before(method, key);
          return Reflect.apply(context.store[method], context.store, [key, ...rest]);
        };
        Object.defineProperty(store, method, { value });
      }
      return publishPoint({ ...context, store }, attempt(name), scene.signal).then(
        () => winners.push(name),
        (error: Error) => assert.match(error.message, /meanwhile|completed first/),
      );
    };
    const begun = Promise.withResolvers<void>();
    const held = Promise.withResolvers<void>();
    const released = Promise.withResolvers<void>();
    const rival = publish("B", (method, key) => {
      if (method !== "put" || !key.endsWith(".point")) return begun.promise;
      held.resolve();
      return released.promise;
    });
    const advanceRival = async (call: number): Promise<void> => {
      if (call < begin) return;
      begun.resolve();
      if (call >= end) released.resolve();
      await (call >= end ? rival : Promise.race([rival, held.promise]));
    };
    let calls = 0;
    await publish("A", () => advanceRival(calls++));
    await advanceRival(Infinity);
    const published = await publishedAttempts(scene);
    assert.equal(published.length, 1, `the rival ran before the calls ${begin} and ${end}`);
    if (winners.length > 0) assert.deepEqual(winners, published);
  });
}

test("two attempts agree on one point, between whichever calls of one the other runs", async () => {
  for (let end = 0; end < 12; end++)
    for (let begin = 0; begin <= end; begin++) await checkOverlap(begin, end);
});

test("the next attempts complete a point whose upload has failed", () =>
  BucketScene.run(async (scene, context) => {
    for (const name of ["A", "B"]) {
      scene.calls.hold("put", { name: ".point" }).fail();
      await assert.rejects(publishPoint(context, attempt(name), scene.signal), /failed the call/);
    }
    await assert.rejects(publishPoint(context, attempt("C"), scene.signal), /completed first/);
    assert.deepEqual([await publishedAttempts(scene), scene.keys().length], [["A"], 1]);
  }));

for (const [name, other, stays] of [
  ["an earlier point", attempt("A", 2, 4), false],
  ["an earlier generation", attempt("A", 1, 9), false],
  ["the same point that is damaged", { ...attempt("A"), bytes: Buffer.from("damaged") }, false],
  ["a later point", attempt("A", 2, 6), true],
  ["a later generation", attempt("A", 3, 1), true],
] as const) {
  test(`a draft of ${name} is not published, and ${stays ? "stays" : "is deleted"}`, () =>
    BucketScene.run(async (scene, context) => {
      const { generation, sequence } = other;
      const draft = draftKey({ generation, sequence }, "00000007".padEnd(22, "z"), "draft");
      scene.set(draft, other.bytes);
      const key = await publishPoint(context, attempt("B"), scene.signal);
      assert.deepEqual(scene.keys(), stays ? [draft, key] : [key]);
    }));
}

test("a point counts although its draft cannot be deleted", () =>
  BucketScene.run(async (scene, context) => {
    scene.calls.hold("delete").fail();
    const key = await publishPoint(context, attempt("A"), scene.signal);
    assert.deepEqual([scene.keys(".point"), scene.keys(".draft").length], [[key], 1]);
  }));

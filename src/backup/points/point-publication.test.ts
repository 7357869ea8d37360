import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeObject } from "../format/framing.ts";
import { draftKey, pointKey } from "../format/keys.ts";
import { readPoint } from "../format/points.ts";
import { pointSchema } from "../format/schemas.ts";
import { BucketScene } from "./bucket-scene.fixture.ts";
import { publishPoint } from "./point-publication.ts";

/** The point of one attempt. Its `clusterId` shows which attempt has made it. */
function attempt(name: string, generation = 2, sequence = 5) {
  const [number, id] = [{ generation, sequence }, name.repeat(22)];
  const bytes = encodeObject(pointSchema, { ...number, clusterId: name });
  const keys = { key: pointKey(number, id), draft: draftKey(number, id) };
  return { ...number, ...keys, id, bytes, lastKey: undefined };
}

const [first, second, third] = [attempt("A"), attempt("B"), attempt("C")];

test("a point whose upload has failed keeps its number, so that its late arrival displaces nothing", () =>
  BucketScene.run(async (scene, context) => {
    for (const point of [first, second]) {
      scene.calls.hold("put", { name: first.key }).fail();
      await assert.rejects(publishPoint(context, point, scene.signal), /failed the call/);
    }
    await assert.rejects(publishPoint(context, third, scene.signal), /completed first/);
    assert.equal((await readPoint(context.store, first.key)).clusterId, "A");
    const next = { ...attempt("D", 2, 6), lastKey: first.key };
    await publishPoint(context, next, scene.signal);
    assert.deepEqual(scene.keys(), [first.key, next.key]);
  }));

test("a draft that arrives late does not displace the draft whose point may be on its way", () =>
  BucketScene.run(async (scene, context) => {
    scene.calls.hold("put", { name: first.draft }).fail();
    scene.calls.hold("put", { name: second.key }).fail();
    for (const point of [first, second])
      await assert.rejects(publishPoint(context, point, scene.signal), /failed the call/);
    scene.set(first.draft, first.bytes);
    await assert.rejects(publishPoint(context, third, scene.signal), /completed first/);
    assert.deepEqual(scene.keys(".point"), [second.key]);
  }));

for (const [name, other, stays] of [
  ["an earlier point", attempt("A", 2, 4), false],
  ["an earlier generation", attempt("A", 1, 9), false],
  ["the same point that is damaged", { ...first, bytes: Buffer.from("damaged") }, false],
  ["a later point", attempt("A", 2, 6), true],
  ["a later generation", attempt("A", 3, 1), true],
] as const) {
  test(`a draft of ${name} is not published, and ${stays ? "stays" : "is deleted"}`, () =>
    BucketScene.run(async (scene, context) => {
      scene.set(other.draft, other.bytes);
      await publishPoint(context, second, scene.signal);
      assert.deepEqual(scene.keys(), stays ? [other.draft, second.key] : [second.key]);
    }));
}

test("a point counts although its draft cannot be deleted", () =>
  BucketScene.run(async (scene, context) => {
    scene.calls.hold("delete").fail();
    await publishPoint(context, first, scene.signal);
    assert.deepEqual(scene.keys(), [first.draft, first.key]);
  }));

test("a cluster that has lost its claim publishes no draft", () =>
  BucketScene.run(async (scene, context) => {
    scene.set(first.draft, first.bytes);
    scene.isWritable = false;
    await assert.rejects(publishPoint(context, second, scene.signal), /claimed/);
    assert.deepEqual(scene.keys(), [first.draft]);
  }));

import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { epochAt, sharedWithSaved, type TopicVersion } from "./shared-offsets.ts";

/** A partition whose records have these leader epochs. */
function versionOf(epochOfOffset: readonly number[]): TopicVersion {
  const epochs = epochOfOffset.flatMap((epoch, startOffset) =>
    epoch === epochOfOffset[startOffset - 1] ? [] : { epoch, startOffset },
  );
  return { topicId: "a", sources: [], logs: [{ first: 0, end: epochOfOffset.length, epochs }] };
}

test("two versions of a partition share the offsets before one of them has continued in another epoch", async () => {
  const length = fc.nat(3);
  const steps = fc.array(fc.nat(1), { maxLength: 4 });
  await fc.assert(
    fc.property(steps, length, length, (rises, continued, rewritten) => {
      let epoch = 0;
      const common = rises.map((rise) => (epoch += rise));
      const old = [...common, ...Array.from({ length: continued }, () => epoch)];
      const restored = [...common, ...Array.from({ length: rewritten }, () => epoch + 1)];
      assert.deepEqual(sharedWithSaved(versionOf(old), versionOf(restored)), [common.length]);
      assert.deepEqual(sharedWithSaved(versionOf(restored), versionOf(old)), [common.length]);
      const [log] = versionOf(restored).logs;
      assert.deepEqual(
        restored.map((_, offset) => epochAt(log!, offset)),
        restored,
      );
    }),
  );
});

test("a restored topic shares the offsets that it got from its source, also if it has deleted them", () => {
  const source = versionOf([0, 0, 0, 0, 0, 0, 0, 0, 0]);
  const restored = {
    topicId: "b",
    sources: [{ topicId: "a", endOffsets: [5] }],
    logs: [{ first: 5, end: 7, epochs: [{ epoch: 0, startOffset: 5 }] }],
  };
  assert.deepEqual(sharedWithSaved(restored, source), [5]);
  assert.deepEqual(sharedWithSaved(source, restored), [5]);
});

test("a restored topic does not share the offsets that its source has written again, whatever its own later epochs are", () => {
  const restored = {
    ...versionOf([0, 0, 0, 0, 1, 1]),
    topicId: "b",
    sources: [{ topicId: "a", endOffsets: [4] }],
  };
  assert.deepEqual(sharedWithSaved(restored, versionOf([0, 0, 1, 1, 1, 1])), [2]);
});

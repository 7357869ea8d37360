import assert from "node:assert/strict";
import { test } from "node:test";
import { countOffsets, cutSpans, isInSpans, parseSpans, spansText } from "./offset-spans.ts";

test("spans are sorted and joined, and include their last offset", () => {
  const spans = parseSpans("1:40-, 0:8-9,0:17,0:5-7,0:6");
  assert.equal(spansText(spans), "0:5-9,0:17,1:40-");
  const offsets = Array.from({ length: 20 }, (_, offset) => offset);
  const inside = offsets.filter((offset) => isInSpans(spans, { partition: 0, offset }));
  assert.deepEqual(inside, [5, 6, 7, 8, 9, 17]);
  const cut = cutSpans(
    spans,
    [0, 1, 2].map((partition) => ({ partition, from: 9, until: 42 })),
  );
  assert.deepEqual([spansText(cut), countOffsets(cut)], ["0:9,0:17,1:40-41", 4]);
});

test("a text that is no list of spans is refused", () => {
  for (const text of ["5", "5-9", "0:9-5", "0:-5", "0:1,", "0:1.5", "a:1", " "])
    assert.throws(() => parseSpans(text), { code: "INVALID_ARGUMENT" }, text);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { changesBetween, withChange } from "./changes.fixture.ts";
import { compareRuns } from "./compare.fixture.ts";
import { knownLines, lineOf } from "./known-differences.fixture.ts";
import type { Plain } from "./normalise.fixture.ts";

const { plain } = fc.letrec<{ plain: Plain }>((tie) => ({
  plain: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, 0, 1, true, "", "a = b", "x".repeat(300)),
    fc.array(tie("plain"), { maxLength: 3 }),
    fc.dictionary(fc.constantFrom("a", "b.c", "d"), tie("plain"), { noNullPrototype: true }),
  ),
}));

test("the changes between two answers turn the one into the other", async () => {
  await fc.assert(
    fc.property(plain, plain, (from, to) => {
      assert.deepEqual(changesBetween(from, to).reduce(withChange, from), to);
    }),
  );
});

const known = knownLines(`
- reason: an example
  differences:
    - fields:
        topics[0].errorCode: { kafka: NONE, moldau: INVALID_REQUEST }
      requests:
        names: ["Metadata v1-2,4 first"]
`);

const usual = {
  scenario: "names",
  label: "Metadata v2 first",
  kafka: "NONE",
  moldau: "INVALID_REQUEST",
};

for (const [about, change, isKnown] of [
  ["exactly its place and values", {}, true],
  ["the last of its versions", { label: "Metadata v4 first" }, true],
  ["a version between them", { label: "Metadata v3 first" }, false],
  ["a longer label", { label: "Metadata v2 first again" }, false],
  ["another scenario", { scenario: "names of topics" }, false],
  ["another value of Apache Kafka", { kafka: "NONE_YET" }, false],
  ["another value of Moldau", { moldau: null }, false],
] as const) {
  test(`a known difference ${isKnown ? "explains" : "does not explain"} ${about}`, () => {
    const { scenario, label, kafka, moldau } = { ...usual, ...change };
    const run = (errorCode: Plain) => [
      { label, outcome: { topics: [{ errorCode }] }, request: () => null },
    ];
    const lines = compareRuns(scenario, run(kafka), run(moldau)).map(lineOf);
    assert.deepEqual(
      lines.map((line) => known.has(line)),
      [isKnown],
    );
  });
}

test("a known difference does not explain a later request with the same label", () => {
  const run = (errorCode: string) =>
    [1, 2].map(() => ({
      label: usual.label,
      outcome: { topics: [{ errorCode }] },
      request: () => null,
    }));
  const lines = compareRuns(usual.scenario, run(usual.kafka), run(usual.moldau)).map(lineOf);
  assert.deepEqual(
    lines.map((line) => known.has(line)),
    [true, false],
  );
});

import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { parse } from "yaml";
import { stringifyYaml } from "./yaml.ts";

test("nested data is printed in block style", () => {
  const value = [
    {
      name: "orders",
      partitions: [
        { id: 0, isr: [1, 2] },
        { id: 1, isr: [] },
      ],
      none: {},
    },
  ];
  assert.equal(
    stringifyYaml(value),
    [
      "- name: orders",
      "  partitions:",
      "    - id: 0",
      "      isr:",
      "        - 1",
      "        - 2",
      "    - id: 1",
      "      isr: []",
      "  none: {}",
      "",
    ].join("\n"),
  );
});

test("text that YAML would read as another type is quoted", () => {
  const texts = [
    "",
    "yes",
    "1.5",
    "a: b",
    "- x",
    "#c",
    "tab\t",
    " lead",
    "null",
    "plain text",
    "a:b",
  ];
  const lines = stringifyYaml(texts).trimEnd().split("\n");
  assert.deepEqual(lines, [
    '- ""',
    '- "yes"',
    '- "1.5"',
    '- "a: b"',
    '- "- x"',
    '- "#c"',
    '- "tab\\t"',
    '- " lead"',
    '- "null"',
    "- plain text",
    "- a:b",
  ]);
});

test("texts that a reader would cut, refuse or take for something else are quoted", () => {
  for (const [text, printed] of [
    ["order #12 is paid", '"order #12 is paid"'],
    ["order#12", "order#12"],
    ["<<", '"<<"'],
    ["=", '"="'],
    ["a\u007fb\u0085c\u009bd\u2028e", String.raw`"a\u007fb\u0085c\u009bd\u2028e"`],
    ["two\nlines", String.raw`"two\nlines"`],
    ["127.0.0.1:9092", '"127.0.0.1:9092"'],
    ['say "hi": now', String.raw`"say \"hi\": now"`],
    ["long ".repeat(30).trim(), "long ".repeat(30).trim()],
  ] as const) {
    assert.equal(stringifyYaml({ value: text }), `value: ${printed}\n`);
  }
});

test("numbers keep all their digits, and missing values are left out", () => {
  const shared = [1];
  const value = {
    big: 2n ** 63n - 1n,
    exact: JSON.rawJSON("12345678901234567890.10"),
    large: 1e21,
    unsigned: JSON.rawJSON("1E5"),
    none: Number.NaN,
    missing: undefined,
    twice: [shared, shared],
  };
  assert.equal(
    stringifyYaml(value),
    "big: 9223372036854775807\nexact: 12345678901234567890.10\nlarge: 1.0e+21\nunsigned: 1.0e+5\nnone: null\n" +
      "twice:\n  - - 1\n  - - 1\n",
  );
});

const pieces = [
  ..." #:-?,[]{}&*!|>'\"%@`\\\n\t=~.01eyn_".split(""),
  "<<",
  "\u007f",
  "\u0085",
  "\u2028",
  "\ufeff",
  "\ud800",
  "null",
  "---",
];
const texts = fc.oneof(
  fc.string({ unit: fc.constantFrom(...pieces), maxLength: 6 }),
  fc.string({ unit: "binary" }),
);
const { data } = fc.letrec((tie) => ({
  data: fc.oneof(
    { maxDepth: 3 },
    texts,
    fc.double({ noNaN: true, noDefaultInfinity: true }),
    fc.constantFrom(null, true, false),
    fc.array(tie("data"), { maxLength: 4 }),
    fc.dictionary(texts, tie("data"), { maxKeys: 4 }),
  ),
}));

test("readers of YAML 1.1 and 1.2 get back what JSON would give them", async () => {
  const property = fc.property(data, (value) => {
    const printed = stringifyYaml([value]);
    // The printable characters of YAML 1.1, without those that it takes for line breaks.
    assert.match(printed, /^[\n -~\u00a0-\u2027\u202a-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]*$/u);
    for (const version of ["1.1", "1.2"] as const) {
      assert.deepEqual(parse(printed, { version }), JSON.parse(JSON.stringify([value])), printed);
    }
  });
  await fc.assert(property, { numRuns: 150 });
});

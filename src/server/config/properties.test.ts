import assert from "node:assert/strict";
import { test } from "node:test";

import * as fc from "fast-check";

import { decodeProperties, formatProperties, parseProperties } from "./properties.ts";

/** What `java.util.Properties` makes of such texts. */
const CASES: readonly (readonly [string, Readonly<Record<string, string>>])[] = [
  ["a=b", { a: "b" }],
  ["a:b", { a: "b" }],
  ["a b", { a: "b" }],
  ["a = b ", { a: "b " }],
  ["  a\t:\t b", { a: "b" }],
  ["a==b", { a: "=b" }],
  ["a", { a: "" }],
  ["a=", { a: "" }],
  ["# a=b\n! c=d\n\n  # e=f\ng=h", { g: "h" }],
  ["a=b\r\nc=d\re=f", { a: "b", c: "d", e: "f" }],
  ["a=b\\\n   c", { a: "bc" }],
  ["a=b\\\\\nc=d", { a: "b\\", c: "d" }],
  ["a=b\\\n# c", { a: "b# c" }],
  ["a\\ b\\:c\\=d=e", { "a b:c=d": "e" }],
  ["a=\\t\\n\\u0041\\x", { a: "\t\nAx" }],
  ["a=1\na=2", { a: "2" }],
  [
    "listeners=PLAINTEXT://:9092,CONTROLLER://:9093",
    { listeners: "PLAINTEXT://:9092,CONTROLLER://:9093" },
  ],
  ["=b", { "": "b" }],
  ["a=b\\", { a: "b" }],
];

test("properties are parsed as in Java", () => {
  for (const [text, entries] of CASES) {
    assert.deepEqual(Object.fromEntries(parseProperties(text, "f")), entries, JSON.stringify(text));
  }
});

test("Latin-1 is accepted in comments, and refused in names and values", () => {
  const read = (text: string): unknown =>
    Object.fromEntries(parseProperties(decodeProperties(Buffer.from(text, "latin1"), "f"), "f"));
  assert.deepEqual(read("# café\na=\\u00e4\\ufffd\n! é"), { a: "ä\ufffd" });
  for (const entry of ["ä=b", "a=ä", "a=b\\\n# ä"]) {
    assert.throws(() => read(`# café\n${entry}`), {
      message: "line 2 of f is not valid UTF-8",
      remedy: /\\u00e4/,
    });
  }
});

test("a byte order mark within a file does not hide a setting", () => {
  assert.throws(() => decodeProperties(Buffer.from("\ufeffa=1\n\ufeffb=2\n"), "f"), {
    message: "line 2 of f begins with a byte order mark",
  });
});

test("any names and values survive writing and parsing", async () => {
  const entries = fc.dictionary(fc.string({ unit: "binary" }), fc.string({ unit: "binary" }));
  await fc.assert(
    fc.property(entries, fc.string(), (record, comment) => {
      const expected = new Map(Object.entries(record));
      assert.deepEqual(parseProperties(formatProperties(expected, comment), "f"), expected);
    }),
  );
});

test("a malformed escape is refused as in Java, and its value is not shown", () => {
  assert.throws(() => parseProperties("log.dirs=C:\\users\\me", "f"), {
    message: "f has a \\u without four hexadecimal digits after it",
  });
});

test("any text without such an escape can be parsed", async () => {
  const texts = fc.string({ unit: "binary" }).filter((text) => !text.includes("\\u"));
  await fc.assert(fc.property(texts, (text) => void parseProperties(text, "f")));
});

test("colons and equals signs in values are not escaped", () => {
  const text = formatProperties([["listeners", "PLAINTEXT://:9092"]], "node\nconfiguration");
  assert.equal(text, "# node\n# configuration\nlisteners=PLAINTEXT://:9092\n");
});

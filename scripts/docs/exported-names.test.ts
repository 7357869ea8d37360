import assert from "node:assert/strict";
import { join } from "node:path/posix";
import { test } from "node:test";
import { readExports } from "./exported-names.ts";

const folder = join("scripts", "docs", "fixtures", "exported-names");

const files = new Map(["index.ts", "classes.ts"].map((file) => [file, join(folder, file)]));
const exported = readExports(join(folder, "tsconfig.json"), files);

/** The names that a module exports, by name. */
function namesOf(file: string) {
  return new Map(exported.get(file)?.map((found) => [found.name, found]));
}

test("names are found through every kind of export, with their declarations", () => {
  const names = namesOf("index.ts");
  const inner = "function inner(a: string, b = 1): number;";
  assert.deepEqual(
    [...names].map(([name, { kind, doc, signature }]) => [name, kind, doc, signature]),
    [
      ["Either", "type", "", 'type Either = "a" | "b";'],
      [
        "Kind",
        "constant",
        "Kinds.",
        "const Kind = { a: 1 } as const;\ntype Kind = (typeof Kind)[keyof typeof Kind];",
      ],
      ["Shape", "interface", "", "interface Shape {\n  /** Wide. */\n  readonly width: number;\n}"],
      ["assistant", "function", "A helper.", "function helper(): void;"],
      ["helper", "function", "A helper.", "function helper(): void;"],
      ["inner", "function", "What it is.", inner],
      ["limit", "constant", "", "const limit = 5;"],
      ["outer", "function", "What it is.", inner],
      [
        "parse",
        "function",
        "Either way.",
        "function parse(text: string): string;\nfunction parse(bytes: Buffer): Buffer;",
      ],
    ],
  );
});

test("a class has its public members without bodies, and overloads are joined", () => {
  const counter = namesOf("classes.ts").get("Counter");
  assert.equal(counter?.signature, "class Counter extends Base implements Disposable");
  assert.deepEqual(
    counter?.members.map(({ name, doc, signature, isOverride }) => [
      name,
      doc,
      signature,
      isOverride,
    ]),
    [
      ["count", "How many.", "readonly count: number;", false],
      [
        "add",
        "Counts on.\n\n@throws RangeError when it is too much",
        "add(\n  by: number,\n  again: readonly { readonly times: number; readonly pauseMs: number }[],\n): Promise<void>;",
        false,
      ],
      [
        "parse",
        "Either way.",
        "parse(text: string): string;\nparse(bytes: Buffer): Buffer;",
        false,
      ],
      ["size", "", "override get size(): number;", true],
      ["Symbol.dispose", "", "[Symbol.dispose](): void;", false],
    ],
  );
});

test("a class lists the members of base classes that are not exported", () => {
  const child = namesOf("classes.ts").get("Child");
  assert.equal(child?.signature, "class Child extends Error");
  assert.deepEqual(
    child.members.map(({ signature }) => signature),
    ["oldest(): void;", "override replaced(): void;", "inherited(): void;", "own(): void;"],
  );
});

test("the parts of a name are its public members, also inherited ones, and its string literals", () => {
  const partsOf = (file: string, name: string) => [...namesOf(file).get(name)!.parts].sort();
  assert.deepEqual(partsOf("index.ts", "Shape"), [["width", "Wide."]]);
  assert.deepEqual(
    partsOf("index.ts", "Either").map(([name]) => name),
    ['"a"', '"b"'],
  );
  assert.deepEqual(
    partsOf("classes.ts", "Child").map(([name]) => name),
    ["inherited", "oldest", "own", "replaced"],
  );
});

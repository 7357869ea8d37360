import assert from "node:assert/strict";
import { test } from "node:test";
import { SimRandom } from "../platform/simulated/random.ts";
import { parseJson, withBigint } from "./json-parse.ts";
import { stringifyJson } from "./json-writer.ts";

const ID = "1790000000000000001";
const NUMBERS =
  `0 -1.5 9007199254740991 9007199254740992 -9007199254740993 ${ID} -${ID} ${ID}${ID} 1790000000000000000
  1.79e18 ${ID}.0 ${ID}e-3 0.${ID} 0e-${ID} 0E${ID}`.split(/\s+/);
/** Parts of strings that look like the JSON around a number. */
const PARTS = ['"', "\\", ":", ",", "[", "]", "{", "}", " ", "-", "a", "0", "€", ID, ID];
const NAMES = ["id", "1", "0", "__proto__", ID];

/** The text of a value is built from its parts, and so is the value that is expected. */
function generate(pick: <T>(list: readonly T[]) => T, depth: number): [string, unknown] {
  const space = (): string => pick(["", "", "", " ", "\n\t"]);
  const string = (): string => {
    const text = Array.from({ length: pick([0, 1, 3, 6]) }, () => pick(PARTS)).join("");
    return pick(PARTS) === "a" && pick(PARTS) === "a" ? `\0${pick(["0", text])}` : text;
  };
  const kind = pick(depth > 3 ? ["number", "string"] : ["number", "string", "array", "object"]);
  if (kind === "number") {
    const text = pick(NUMBERS);
    const isLarge = /^-?\d+$/.test(text) && !Number.isSafeInteger(Number(text));
    return [text, isLarge ? BigInt(text) : Number(text)];
  }
  if (kind === "string") {
    const value = string();
    return [JSON.stringify(value), value];
  }
  const items = Array.from({ length: pick([0, 1, 2, 4]) }, () => generate(pick, depth + 1));
  const spaced = items.map(([text]) => space() + text + space());
  if (kind === "array") return [`[${spaced.join()}]`, items.map(([, value]) => value)];
  const names = items.map(() => pick([pick(NAMES), string()]));
  return [
    `{${names.map((name, at) => `${space()}${JSON.stringify(name)}${space()}:${spaced[at]}`).join()}}`,
    Object.fromEntries(names.map((name, at) => [name, items[at]![1]])),
  ];
}

function isJson(parse: () => unknown): boolean {
  try {
    parse();
    return true;
  } catch (thrown) {
    assert.ok(thrown instanceof SyntaxError);
    return false;
  }
}

test("generated JSON is read with all its integers, written with them, and refused if JSON.parse refuses it", () => {
  const random = new SimRandom(1);
  const pick = <T>(list: readonly T[]): T => random.pick(list);
  for (let count = 0; count < 5_000; count++) {
    const [text, expected] = generate(pick, 0);
    const value = parseJson(text, withBigint);
    assert.deepEqual(value, expected, text);
    const integers = (json: string): unknown =>
      withoutDoubles(parseJson(json, withBigint), expected);
    assert.deepEqual(integers(stringifyJson(value)!), expected, text);
    const at = random.below(text.length);
    const damaged =
      text.slice(0, at) + pick([...PARTS, "", "."]) + text.slice(at + random.below(2));
    assert.equal(
      isJson(() => parseJson(damaged, withBigint)),
      isJson(() => JSON.parse(damaged)),
      damaged,
    );
  }
});

/** A double such as 1.79e18 is written as an integer. This turns it back where `expected` has a number. */
function withoutDoubles(value: unknown, expected: unknown): unknown {
  if (typeof expected === "number") return Number(value);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).map(
    ([name, field]) => [name, withoutDoubles(field, Object(expected)[name])] as const,
  );
  return Array.isArray(value) ? entries.map(([, item]) => item) : Object.fromEntries(entries);
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import * as fc from "fast-check";
import { byteString, bytesOf } from "../state/byte-string.ts";
import { decodePlainData, encodePlainData } from "./plain-data.ts";

test("plain data comes back as it was", async () => {
  const leaf = fc.oneof(
    fc.anything({
      withBigInt: true,
      withMap: true,
      withSet: true,
      withNullPrototype: true,
      stringUnit: "binary",
    }),
    fc.date({ noInvalidDate: true }),
    fc.uint8Array(),
    fc.constantFrom<unknown>(
      Buffer.from([255]),
      -0,
      "~",
      "\ud800",
      ["date", "1"],
      JSON.parse('{"__proto__":1}'),
    ),
  );
  await fc.assert(
    fc.property(fc.oneof(leaf, fc.array(leaf)), (value) => {
      assert.deepEqual(decodePlainData(byteString(bytesOf(encodePlainData(value)))), value);
    }),
  );
});

test("values that would come back changed are refused", () => {
  const cycle: unknown[] = [];
  cycle.push(cycle);
  for (const value of [
    /x/,
    () => 1,
    Symbol("x"),
    new (class Money {
      cents = 1;
    })(),
    cycle,
  ]) {
    assert.throws(() => encodePlainData({ value }), /cannot be stored without a codec/);
  }
});

test("stored plain data keeps its format, which is JSON wherever JSON is exact", () => {
  for (const [value, stored] of [
    [{ a: [1, "é", true, null] }, '{"a":[1,"\xc3\xa9",true,null]}'],
    [
      [undefined, -0, NaN, 1n],
      '~["array",[["undefined"],["number","-0"],["number","NaN"],["bigint","1"]]]',
    ],
    [{ at: new Date(5) }, '~["object",[["at",["date","5"]]]]'],
    [
      new Map([[Buffer.of(255), new Set([Uint8Array.of(1)])]]),
      '~["map",[[["buffer","/w=="],["set",[["bytes","AQ=="]]]]]]',
    ],
  ] as const) {
    assert.equal(encodePlainData(value), stored);
    assert.deepEqual(decodePlainData(stored), value);
  }
  assert.equal(encodePlainData(runInNewContext("({ a: 1 })")), '{"a":1}');
  const nested = (levels: number): string => "[".repeat(levels + 1) + "]".repeat(levels + 1);
  assert.equal(encodePlainData(JSON.parse(nested(500))), nested(500));
  assert.throws(() => encodePlainData(JSON.parse(nested(501))), /more than 500 levels/);
  assert.throws(() => encodePlainData(/x/), { message: /instance of RegExp/, remedy: /storedAs/ });
});

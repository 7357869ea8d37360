import assert from "node:assert/strict";
import { test } from "node:test";
import { gauge } from "../../../console/metrics/metric-family.ts";
import { Exposition, PIECE_CHARS } from "./exposition.ts";

test("the values of a metric stay together, in small pieces, and unknown values have no line", () => {
  const families = [gauge("a", "A.", ["n"]), gauge("b", "B.", ["n"])];
  const numbers = Array.from({ length: 10_000 }, (_, n) => n);
  const out = new Exposition();
  for (const n of numbers) for (const family of families) out.add(family, n, [n]);
  for (const unknown of [undefined, NaN, Infinity]) out.add(gauge("c", "C."), unknown);
  const pieces = out.pieces();
  assert.ok(pieces.every(({ length }) => length < PIECE_CHARS + 100));
  const lines = families.flatMap((one) => [one.head, ...numbers.map((n) => one.line([n], n))]);
  assert.equal(Buffer.concat(pieces).toString(), lines.join(""));
});

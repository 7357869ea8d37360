import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { LineSplitter } from "./lines.ts";
import { promisesSettled } from "../../../common/platform/simulated/clock.ts";

/** Splits a text that arrives in pieces of this size. */
function split(text: string, size: number, delimiter?: string): string[] {
  const bytes = Buffer.from(text);
  const splitter = new LineSplitter(delimiter === undefined ? undefined : Buffer.from(delimiter));
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += size) {
    for (const line of splitter.push(bytes.subarray(at, at + size))) lines.push(line.toString());
  }
  return [...lines, ...splitter.end().map((line) => line.toString())];
}

test("lines are complete wherever the input is split and however they end", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.stringMatching(/^[^\n\r;\0]*$/), { maxLength: 8 }),
      fc.integer({ min: 1, max: 7 }),
      fc.constantFrom("\n", "\r\n", "\r", ";", "\0\u0001"),
      (lines, size, end) => {
        const text = lines.map((line) => line + end).join("");
        assert.deepEqual(split(text, size, /[\r\n]/.test(end) ? undefined : end), lines);
      },
    ),
  );
});

test("a carriage return inside a line is part of it", () => {
  assert.deepEqual(split("10%\r20%\ndone\n", 4), ["10%\r20%", "done"]);
  assert.deepEqual(split("a\rb;c", 2, ";"), ["a\rb", "c"]);
});

test("long input with only carriage returns is split before its end", () => {
  const splitter = new LineSplitter(undefined);
  const piece = Buffer.from("a line\r".repeat(10_000));
  let count = 0;
  for (let i = 0; i < 20; i++) count += splitter.push(piece).length;
  assert.ok(count > 100_000);
});

for (const delimiter of [undefined, ";", "<end>"]) {
  const title = `a long line is not copied or searched again with each piece, delimiter ${delimiter ?? "not set"}`;
  // Reading the whole line for each piece would be 1 TiB.
  test(title, { timeout: 60_000 }, async ({ signal }) => {
    const pieces = 131_072;
    const piece = Buffer.alloc(128, "x");
    const splitter = new LineSplitter(delimiter === undefined ? undefined : Buffer.from(delimiter));
    for (let i = 0; i < pieces; i++) {
      assert.equal(splitter.push(piece).length, 0);
      // The timeout can end the test only between turns of the event loop.
      if (i % 1024 !== 0) continue;
      await promisesSettled();
      signal.throwIfAborted();
    }
    const lines = [...splitter.push(Buffer.from(`${delimiter ?? "\n"}next`)), ...splitter.end()];
    assert.deepEqual(
      lines.map(({ length }) => length),
      [pieces * piece.length, 4],
    );
  });
}

test("a record that is too long is refused before it fills the memory", () => {
  const splitter = new LineSplitter(undefined, 1_000);
  const fill = (): void => {
    for (;;) assert.deepEqual(splitter.push(Buffer.alloc(256, "x")), []);
  };
  assert.throws(fill, { code: "MLD2001", message: "a record is longer than 1000 bytes" });
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import { SteppedClock } from "../state/state.fixture.ts";
import { Outputs } from "./outputs.ts";

function bytesOf(field: string | Buffer | null): Uint8Array | null {
  return field === null ? null : new Uint8Array(Buffer.from(field));
}

test("a commit has the last update of each row and all other outputs, in their order", async () => {
  const part = fc.constantFrom("", "a", "aa");
  const anyRow = fc.option(
    fc.record({ sink: part, key: fc.option(part), slot: part }, { noNullPrototype: true }),
    { nil: undefined },
  );
  await fc.assert(
    fc.property(fc.array(anyRow, { size: "medium" }), (rows) => {
      const outputs = new Outputs({ clock: new SteppedClock(), wake() {} });
      rows.forEach((row, timestamp) =>
        outputs.add({ topic: "out", key: null, value: null, timestamp, headers: [] }, row),
      );
      const isKept = (at: number): boolean =>
        rows[at] === undefined ||
        rows.findLastIndex((row) => isDeepStrictEqual(row, rows[at])) === at;
      assert.deepEqual(
        [...outputs.take()].map(({ timestamp }) => timestamp),
        [...rows.keys()].filter(isKept),
      );
    }),
    { numRuns: 20 },
  );
});

test("outputs of any size come back with their bytes, without those that were undone", async () => {
  const bytes = fc.option(
    fc
      .tuple(fc.constantFrom(0, 1, 20, 500, 1_008, 70_000), fc.nat(255))
      .map(([size, fill]) =>
        fill % 2 === 0
          ? Buffer.alloc(size, fill)
          : String.fromCharCode(fill ** (fill % 3)).repeat(size),
      ),
  );
  await fc.assert(
    fc.property(fc.array(fc.tuple(bytes, bytes, fc.maxSafeNat(), fc.boolean())), (records) => {
      const outputs = new Outputs({ clock: new SteppedClock(), wake() {} });
      const expected = [];
      for (const [key, value, timestamp, isUndone] of records) {
        const output = {
          topic: `${timestamp}`,
          key,
          value,
          timestamp,
          headers: [{ key: "h", value: Buffer.from(`${timestamp}`) }],
        };
        outputs.mark();
        outputs.add(output);
        if (isUndone) outputs.undo();
        else expected.push({ ...output, key: bytesOf(key), value: bytesOf(value) });
      }
      assert.deepEqual([...outputs.take()], expected);
    }),
  );
});

test("an output that was refused or undone replaces no update, and leaves nothing behind", () => {
  const outputs = new Outputs({ clock: new SteppedClock(), wake() {}, recordBytesMax: () => 200 });
  const update = (value: string) =>
    outputs.add(
      { topic: "out", key: null, value, timestamp: 0, headers: [] },
      { sink: "sink", key: "k", slot: "" },
    );
  update("old");
  assert.throws(() => update("€".repeat(100)), { code: "MESSAGE_TOO_LARGE" });
  update("kept");
  outputs.mark();
  for (let count = 0; count < 100; count++) update("undone");
  outputs.undo();
  const taken = outputs.take();
  assert.equal(taken.length, 1);
  assert.deepEqual(
    [...taken].map(({ value }) => value),
    [bytesOf("kept")],
  );
});

test("text counts with its bytes against the limit of a topic", () => {
  const outputs = new Outputs({ clock: new SteppedClock(), wake() {}, recordBytesMax: () => 200 });
  const fits = (value: string | Buffer) =>
    outputs.fits({ topic: "out", key: null, value, timestamp: 0, headers: [] });
  for (let text = ""; text.length < 100; text += "€")
    assert.equal(fits(text), fits(Buffer.from(text)));
});

test("outputs keep their bytes while later commits reuse the memory of released ones", () => {
  const outputs = new Outputs({ clock: new SteppedClock(), wake() {} });
  const commit = (letter: string) => {
    const value = letter.repeat(1_000);
    for (let count = 0; count < 300; count++)
      outputs.add({ topic: "t", key: null, value, timestamp: 0, headers: [] });
    return outputs.take();
  };
  commit("a").release();
  for (const [letter, list] of Object.entries({ b: commit("b"), c: commit("c") }))
    assert.equal(
      Array.from(list, ({ value }) => Buffer.from(value!).toString()).join(""),
      letter.repeat(300_000),
    );
});

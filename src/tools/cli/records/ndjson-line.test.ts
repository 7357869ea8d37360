import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { NdjsonLine } from "./ndjson-line.ts";
import type { PrintableRecord } from "./printable.ts";
import { recordToJson } from "./record-json.ts";

const character = fc.oneof(
  fc.integer({ min: 0, max: 0xff }).map((code) => String.fromCharCode(code)),
  fc.constantFrom('"', "\\", "\n", "\0", "\ufeff", "\u2028", "\ufffd", "\ud800", "😀"),
);
const text = fc.string({ unit: character, maxLength: 80, size: "max" });
const bytes = fc.option(
  fc.oneof(
    text.map((one) => Buffer.from(one)),
    fc.nat(80).map((length) => Buffer.alloc(length)),
    fc.uint8Array().map((one) => Buffer.from(one)),
    // A cut character, a surrogate and an overlong form are not UTF-8.
    fc.constantFrom("f09f98", "eda080", "c080").map((hex) => Buffer.from(hex, "hex")),
  ),
);
const number = fc.oneof(
  fc.nat(),
  fc.maxSafeInteger(),
  fc.constantFrom(-1, 0, 9, 10, 99, 100, 1e9, 2 ** 31 - 1, 2 ** 31, 2 ** 63, -(2 ** 63)),
);
const record: fc.Arbitrary<PrintableRecord> = fc.record({
  topic: fc.constantFrom("orders", "a.b_c-d", "t".repeat(249)),
  partition: fc.constantFrom(0, 1, 2 ** 31 - 1),
  offset: number,
  timestamp: number,
  timestampType: fc.constant("CreateTime"),
  leaderEpoch: fc.constant(0),
  key: bytes,
  value: bytes,
  headers: fc.array(fc.record({ key: text, value: bytes }), { maxLength: 3 }),
});

const expected = (one: PrintableRecord): string => `${JSON.stringify(recordToJson(one))}\n`;

test("the lines have the bytes that JSON.stringify gives", async () => {
  const out = Buffer.alloc(100_000);
  await fc.assert(
    fc.property(fc.array(record, { maxLength: 6 }), (records) => {
      const line = new NdjsonLine();
      const end = records.reduce((at, one) => line.write(one, out, at) ?? assert.fail(), 0);
      assert.deepEqual(out.subarray(0, end), Buffer.from(records.map(expected).join("")));
    }),
    { numRuns: 300 },
  );
});

test("a line is written whole or is refused, however little room there is", async () => {
  await fc.assert(
    fc.property(record, fc.oneof(fc.constant(-1), fc.nat(1500)), (one, spareBytes) => {
      const wanted = Buffer.from(expected(one));
      const out = Buffer.alloc(3 + wanted.length + spareBytes);
      const end = new NdjsonLine().write(one, out, 3);
      if (end !== undefined) assert.deepEqual(out.subarray(3, end), wanted);
    }),
    { numRuns: 300 },
  );
});

/** Sends random numbers through everything that parses the JSON of records. The oracle works on their digits alone. */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { stringifyJson } from "../../src/tools/cli/output/listing.ts";
import { cellValue } from "../../src/tools/cli/records/csv/cell-value.ts";
import { parseRecordJson } from "../../src/tools/cli/records/parse-record-json.ts";
import { decoderOf, encoderOf } from "../../src/tools/cli/records/types.ts";
import { Masks } from "../../src/tools/console/messages/masks.ts";
import { parseJson } from "../../src/tools/console/page/state/json.ts";
import { encodeJson } from "../../src/tools/console/schemas/topic-schema.ts";
import { parseJsonSchema } from "../../src/common/schemas/json/json-format.ts";
import { parseComparisons } from "../../src/tools/selection/comparison.ts";
import { RecordDecoder } from "../../src/tools/selection/record-decoder.ts";
import { RecordFilter } from "../../src/tools/selection/record-filter.ts";

const digits = (maxLength: number) =>
  fc.string({
    unit: fc.constantFrom(..."00123456789999".split("")),
    minLength: 1,
    maxLength,
    size: "max",
  });
const exponent = fc
  .tuple(fc.constantFrom("e", "E+", "e-"), fc.oneof(fc.nat(30), fc.integer({ min: 300, max: 400 })))
  .map((parts) => parts.join(""));
const number = fc
  .tuple(
    fc.constantFrom("", "-"),
    digits(20).map((whole) => String(BigInt(whole))),
    fc.option(digits(20), { freq: 4 }),
    fc.oneof(fc.constant(""), fc.constant(""), exponent),
  )
  .filter(([, whole, fraction]) => /[1-9]/.test(whole + (fraction ?? "")))
  .map(
    ([sign, whole, fraction, power]) => `${sign}${whole}${fraction ? `.${fraction}` : ""}${power}`,
  );
/** The scanner looks at every 16th character, so the position matters. */
const padding = fc.nat(16).map((length) => "x".repeat(length));

/** The number times 10^500. */
function scaled(text: string): bigint {
  const [mantissa = "", power = "0"] = text.toLowerCase().split("e");
  const [whole = "", fraction = ""] = mantissa.split(".");
  return BigInt(whole + fraction.padEnd(500 + Number(power), "0"));
}

function numberIn(json: unknown): string {
  return /"n": ?([^,}\s]+)/.exec(String(json))?.[1] ?? "";
}

function recordOf(json: string) {
  const place = { topic: "orders", partition: 0, offset: 0, timestamp: 0 };
  return { ...place, key: null, value: Buffer.from(json), headers: [] };
}

const schema = parseJsonSchema("{}", []);
const writing = {
  id: 1,
  schema,
  text: { schemaType: "JSON", schema: "{}", references: [] },
} as const;

test("a number is written, imported and shown with all its digits", async () => {
  await fc.assert(
    fc.property(number, padding, (text, pad) => {
      const json = `{"pad":"${pad}","n":${text}}`;
      const cell = cellValue(text, ["number"], "point");
      const asWritten = {
        ndjson: parseRecordJson(`{"value":${json}}`, "line 1").value,
        "JSON Schema": encodeJson(writing, json),
        CSV: schema.encode({ n: cell }),
        page: JSON.stringify(parseJson(json)),
      };
      // Only 0.0000001 and smaller numbers may get an exponent.
      for (const [way, result] of Object.entries(asWritten)) {
        if (text.includes("0.000000")) assert.equal(scaled(numberIn(result)), scaled(text), way);
        else assert.equal(numberIn(result), text, way);
      }
      const record = recordOf(json);
      const byValue = {
        "--decode json": stringifyJson(decoderOf("json")(record.value).json),
        decoded: JSON.stringify(schema.decode(record.value)),
        masked: new Masks(["value.pad"]).of(record)?.contentOf(record).value,
      };
      for (const [way, result] of Object.entries(byValue))
        assert.equal(scaled(numberIn(result)), scaled(text), way);
    }),
    { numRuns: 500 },
  );
});

test("a number is told from one that differs in its last digit", async () => {
  await fc.assert(
    fc.property(number, padding, fc.nat(9), fc.boolean(), (text, pad, digit, isString) => {
      const other = text.replace(/\d(?=e|$)/i, String(digit));
      const record = recordOf(`{"pad":"${pad}","n":${isString ? `"${text}"` : text}}`);
      const [first, second] = [scaled(text), scaled(other)];
      const expected = { "<": first < second, "=": first === second, ">": first > second };
      for (const [operator, isMatch] of Object.entries(expected)) {
        const where = parseComparisons(`value.n ${operator} ${other}`);
        assert.equal(new RecordFilter({ where }, new RecordDecoder()).matches(record), isMatch);
      }
    }),
    { numRuns: 500 },
  );
});

test("a binary integer is printed with all its digits", async () => {
  const rounded = fc.tuple(fc.bigInt(-999n, 999n), fc.bigInt(0n, 53n)).map(([n, by]) => n << by);
  await fc.assert(
    fc.property(fc.oneof(rounded, fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n)), (integer) => {
      const { json } = decoderOf("int64")(encoderOf("int64")(String(integer)));
      assert.equal(stringifyJson(json).replaceAll('"', ""), String(integer));
    }),
  );
});

test("a line keeps its meaning if a tool has written its integers with a point", () => {
  const options = { encodeValue: encoderOf("int16") };
  const { partition, value } = parseRecordJson('{"partition":1.0,"value":7.0}', "line 1", options);
  assert.deepEqual([partition, value], [1, Buffer.of(0, 7)]);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { parseRecordJson } from "./parse-record-json.ts";
import { encoderOf } from "./types.ts";

/** Key, value and headers as text. */
function read(line: string): unknown[] {
  const { key, value, headers } = parseRecordJson(line, "line 1");
  const pairs = headers.map((header) => [header.key, header.value?.toString() ?? null]);
  return [key?.toString() ?? null, value?.toString() ?? null, ...pairs];
}

function refusal(line: string, pattern: RegExp): void {
  assert.throws(
    () => parseRecordJson(line, "line 1"),
    (thrown: { message: string; remedy?: string }) => {
      assert.match(`${thrown.message}\n${thrown.remedy}`, pattern);
      return true;
    },
  );
}

test("the output of kcat -J can be read", () => {
  const head = '"topic":"t","partition":1,"offset":2,"tstype":"create","ts":5,"broker":1';
  const line = `{${head},"headers":["a","1","a",null],"key":"ada","payload":"hello"}`;
  assert.deepEqual(read(line), ["ada", "hello", ["a", "1"], ["a", null]]);
  const { timestamp, partition, wasRead } = parseRecordJson(line, "line 1");
  assert.deepEqual([timestamp, partition, wasRead], [5, 1, true]);
  const map = `{${head},"headers":{"a":["1",null]},"key":null,"payload":null}`;
  assert.deepEqual(read(map), [null, null, ["a", "1"], ["a", null]]);
  refusal(`{${head},"key":null,"payload":{"a":1},"value_schema_id":7}`, /without -s avro/);
});

test("an unknown field is refused, so that a record does not become a tombstone", () => {
  refusal('{"key":"ada","vlaue":"x"}', /^line 1: there is no field "vlaue"\ndid you mean: value$/);
  refusal('{"Key":"ada","Value":"x"}', /there is no field "Key"\ndid you mean: key/);
  refusal('{"value":"x","transaction":"aborted"}', /the record was not committed/);
  refusal('{"key":"ada","body":"x"}', /there is no field "body"\na record has key, value/);
  refusal('{"key":"ada"}', /the record has no value\n.*"value":null/);
  refusal('{"key":"ada","value":"x","payload":"y"}', /payload and value are the same field/);
  refusal('{"value":"x","valueBase64":"eA=="}', /both value and valueBase64/);
  refusal('{"value":"x","headers":[{"key":"h","vlaue":"y"}]}', /no field "vlaue" in a header/);
  assert.deepEqual(read('{"key":"ada","value":null}'), ["ada", null]);
});

test("a broken line is refused with its cause", () => {
  refusal('{"key":"c" "value":"3"}', /this is not JSON: expected ',' or '}' after property value/);
  refusal('[{"value":"a"}]', /a record is an object.*\n.*jq -c .* '\.\[\]' an array/);
  refusal("{", /\n.*jq -c \. converts objects/);
  refusal('{"valueBase64":"%"}', /valueBase64 is not Base64/);
  refusal('{"value":"x","partition":"1"}', /partition must be a whole number, not "1"/);
});

test("a JSON value keeps its text, also numbers that JavaScript would round", () => {
  const value = '{"id":12345678901234567890,"price":1.5}';
  assert.deepEqual(read(`{"value":${value}}`), [null, value]);
  assert.deepEqual(read(`{"payload":${value},"key":12345678901234567}`), [
    "12345678901234567",
    value,
  ]);
});

test("keys and values are encoded with the given types", () => {
  const { key, value } = parseRecordJson('{"key":7,"value":"c0ff"}', "line 1", {
    encodeKey: encoderOf("int32"),
    encodeValue: encoderOf("hex"),
  });
  assert.deepEqual([key, value], [Buffer.from([0, 0, 0, 7]), Buffer.from([0xc0, 0xff])]);
});

test("a JSON key has the bytes that 0.5.0 gave it, and so its partition, unless that release rounded it", () => {
  const short = [
    ["1.0", "1"],
    ["12.50", "12.5"],
    ["1E3", "1000"],
    ["-0.0", "0"],
    ["-0", "0"],
    ["0.0000001", "1e-7"],
    ["12345678.5000000000", "12345678.5"],
  ] as const;
  const rounded = ["99999999.999999999", "1e400", "1e-400"].map((one) => [one, one] as const);
  for (const [written, stored] of [...short, ...rounded]) {
    for (const shape of ["N", '{"id":N,"text":"1.0"}', "[[N]]"]) {
      const key = shape.replace("N", written);
      assert.deepEqual(read(`{"key":${key},"value":2.50}`), [shape.replace("N", stored), "2.50"]);
      assert.equal(read(`{"key":${key},"value":"1234567890123456"}`)[0], key);
    }
  }
});

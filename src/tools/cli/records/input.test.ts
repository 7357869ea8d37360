import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { recordRunsIn } from "./input.ts";
import { PLAIN_INPUT as plain, RecordMaker, type InputOptions } from "./record-maker.ts";
import { encoderOf } from "./types.ts";

function made(line: string, options: Partial<InputOptions>) {
  const record = new RecordMaker({ ...plain, ...options }).line(Buffer.from(line), "it");
  assert.ok(record !== undefined);
  const { key, value, headers } = record;
  const text = (bytes: unknown): unknown => (Buffer.isBuffer(bytes) ? bytes.toString() : bytes);
  return { key: text(key), value: text(value), headers };
}

test("a line is split into headers, key and value", () => {
  const headers = { delimiter: "\\t", separator: ",", keySeparator: ":" };
  assert.deepEqual(made("v", {}), { key: null, value: "v", headers: undefined });
  assert.deepEqual(made("k=v=w", { keySeparator: "=" }), {
    key: "k",
    value: "v=w",
    headers: undefined,
  });
  assert.deepEqual(made("a:1,b:2\tk\tv", { headers, keySeparator: "\\t" }), {
    key: "k",
    value: "v",
    headers: [
      ["a", "1"],
      ["b", "2"],
    ],
  });
  assert.throws(() => made("no separator", { keySeparator: "=" }), { code: "MLD2001" });
  assert.deepEqual(made("alone", { keySeparator: "=", lenient: true }).value, "alone");
});

test("empty parts and null markers become null if the options say so", () => {
  assert.deepEqual(made("=", { keySeparator: "=", emptyIsNull: true }), {
    key: null,
    value: null,
    headers: undefined,
  });
  assert.deepEqual(made("k=NULL", { keySeparator: "=", nullMarker: "NULL" }).value, null);
  assert.equal(made("", {}).value, "");
});

test("keys and values are encoded, and invalid ones are refused with their line", () => {
  const options = {
    ...plain,
    keySeparator: ":",
    encodeKey: encoderOf("int32"),
    encodeValue: encoderOf("hex"),
  };
  const record = new RecordMaker(options).line(Buffer.from("7:c0ffee"), "line 1");
  assert.deepEqual(
    [record?.key, record?.value],
    [Buffer.from([0, 0, 0, 7]), Buffer.from("c0ffee", "hex")],
  );
  assert.throws(
    () => new RecordMaker(options).line(Buffer.from("x:00"), "line 2"),
    /line 2: "x" is not a whole number/,
  );
});

test("a folder is refused as a file of records", async () => {
  const folder = fileURLToPath(new URL(".", import.meta.url));
  const terminal = { stdin: Readable.from([]) };
  await assert.rejects(
    async () => {
      for await (const record of recordRunsIn(terminal, [folder], plain))
        assert.fail(String(record));
    },
    { code: "MLD1002", message: `cannot read ${folder}: it is a folder` },
  );
});

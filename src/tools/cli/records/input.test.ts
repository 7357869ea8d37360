import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { checkFiles, InputPosition, recordRunsIn, type HeldFiles } from "./input.ts";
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

/** They fill more than one block of held records. */
const LINES = 7_000;
const INPUTS: readonly (readonly [Partial<InputOptions>, (number: number) => string])[] = [
  [
    { keySeparator: ":", lenient: true, nullMarker: "-" },
    (n) => ["", `k${n}:`, `-:${n}`, `${n}:-`][n % 4]!,
  ],
  [
    { format: "csv", fromLine: 5 },
    (n) => (n === 0 ? `id,${"long name ".repeat(40)}` : `${n},"two\nlines"`),
  ],
  [
    { format: "ndjson" },
    (n) =>
      JSON.stringify({
        value: n === 7 ? "large".repeat(100_000) : { n },
        ...(n % 2 === 0 && { key: "é", partition: n % 3, timestamp: 1_700_000_000_000 + n }),
        ...(n % 3 === 0 && {
          headers: [
            { key: "a", value: null },
            { key: "a", value: `${n}` },
          ],
        }),
      }),
  ],
];

for (const [options, lineOf] of INPUTS) {
  const input = { ...plain, ...options };
  test(`checked files of ${input.format} give the same records and lines, also if only some are held`, async () => {
    using folder = fs.mkdtempDisposableSync(join(tmpdir(), "moldau-input-"));
    const file = join(folder.path, "input");
    const text = Array.from({ length: LINES }, (_, n) => `${lineOf(n)}\n`).join("");
    fs.writeFileSync(file, text);
    const files = [file, "-", file];
    const read = async (held?: HeldFiles): Promise<string> => {
      const position = new InputPosition();
      const stdin = Readable.from([`${lineOf(0)}\n${lineOf(1)}\n`]);
      const hash = createHash("sha256");
      for await (const run of recordRunsIn({ stdin }, files, input, position, held))
        for (const { key, value, headers = [], partition, timestamp } of run) {
          const numbers = [position.files.length, position.line, partition, timestamp];
          hash.update(
            JSON.stringify([
              numbers,
              ...[key, value, headers].flat(2).map((one) => one?.toString()),
            ]),
          );
        }
      return hash.digest("hex");
    };
    const expected = await read();
    for (const heldBytesMax of [1, Infinity]) {
      const held: HeldFiles = new Map();
      await checkFiles(
        files,
        input,
        { count: Infinity, check: () => undefined, heldBytesMax },
        held,
      );
      assert.ok(held.get(0)!.sizeBytes <= 1.25 * text.length + 8 * LINES);
      // Nothing is read twice.
      if (heldBytesMax === Infinity) fs.rmSync(file);
      assert.equal(await read(held), expected);
    }
  });
}

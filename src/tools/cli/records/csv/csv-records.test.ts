import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { utf8Chunks } from "../../../../common/core/text-encoding.ts";
import { parseSchema } from "../../../../common/schemas/parse-schema.ts";
import type { SchemaType } from "../../../../common/schemas/schema-format.ts";
import { PLAIN_INPUT, type InputOptions } from "../record-maker.ts";
import type { Encoder } from "../types.ts";
import { csvRecordRuns } from "./csv-records.ts";

/** Each record as its key, a blank and its value. */
async function read(
  input: string | Buffer,
  options: Partial<InputOptions> = {},
  chunkBytes = 65_536,
): Promise<string[]> {
  const bytes = Buffer.from(input);
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, index) =>
    bytes.subarray(index * chunkBytes, (index + 1) * chunkBytes),
  );
  const source = utf8Chunks(Readable.from(chunks), { name: "f" });
  const records: string[] = [];
  for await (const run of csvRecordRuns(source, "f", { ...PLAIN_INPUT, ...options }, { line: 0 })) {
    for (const { key, value } of run) records.push(`${String(key)} ${String(value)}`);
  }
  return records;
}

/** Encodes with a schema, and returns the JSON that a consumer would get. */
async function roundTrip(type: SchemaType, text: unknown): Promise<Encoder> {
  const schema = await parseSchema(type, typeof text === "string" ? text : JSON.stringify(text));
  const encode = (value: unknown): Buffer =>
    Buffer.from(JSON.stringify(schema.decode(schema.encode(value))));
  return Object.assign(encode, { schema: { outline: () => schema.outline(), encode } });
}

const TABLE = 'id,note\n007,"é,;\n""x"""\n8,\n';
const RECORDS = ['007 {"id":"007","note":"é,;\\n\\"x\\""}', '8 {"id":"8","note":""}'];
const csv = { keyColumn: "ID" };

test("the forms that spreadsheets save give the same records", async () => {
  const separated = (separator: string): string => TABLE.replace(/,(?!;)/g, separator);
  for (const form of [
    TABLE.trimEnd(),
    `\ufeff${separated(";")}`,
    separated("|"),
    separated(", "),
    `sep=:\r\n${separated(":")}`,
    Buffer.from(`\ufeff${separated("\t")}`, "utf16le"),
    TABLE.replace(/(?<!;)\n/g, "\r"),
    `\n,,\n${TABLE.replace(/(?<!;)\n/g, ",\r\n\r\n")},,\n`,
    TABLE.replace("id,note", '"id", note '),
  ]) {
    assert.deepEqual(await read(form, { csv }, 7), RECORDS, String(form));
  }
});

test("a title is refused with the flag that skips it", async () => {
  for (const title of ["Orders\n\n", "Orders,\n,\n", 'The "new" orders\r\nof May\r\n']) {
    await assert.rejects(read(title + TABLE), { remedy: /--header-line 3;/ });
    assert.deepEqual(await read(title + TABLE, { csv: { ...csv, headerLine: 3 } }), RECORDS);
  }
});

test("a title as wide as the table is recognised by the blank row below it", async () => {
  for (const [title, table] of [
    ["Report\n\n", "email\na@b\n"],
    ["Exported by,Ada\n,\n", TABLE],
    ["Exported:,2026-01-01\r\n\r\n", TABLE],
  ] as const) {
    await assert.rejects(read(title + table), { remedy: /--header-line 3;.*--header-line 1$/ });
    assert.deepEqual(await read(title + table, { csv: { headerLine: 3 } }), await read(table));
  }
  assert.equal((await read("a\n\nx\ny\n", { csv: { headerLine: 1 } })).length, 2);
  for (const table of ["a\n\n1\n2\n", "a\n\nx\n\ny\n", '"a\nb"\nx\ny\n']) {
    assert.equal((await read(table)).length, 2, table);
  }
});

test("ambiguous and malformed input is refused with its line and cause", async () => {
  const rows: [string | Buffer, RegExp, InputOptions["csv"]?][] = [
    ["a;b,c\nx;1,5\n", /may be "," or ";"/],
    ["ada,12\nbob,13\n", /line 1 .* not look like a header/],
    ["a,a\n", /two columns have the name "a"/],
    [",a\n0,x\n", /line 2 .* column 1 has a value, but no name/],
    ['a,b\r\n"x\r\ny",1\r\n2\r\n', /line 4 .* 1 cell, but the header has 2/],
    ["a,b\n1,2\nx,y,\n", /line 3 .* 3 cells/],
    ["a,b\n1,2\na,b\n", /line 3 .* repeats the header/],
    ['a,b\n1,"x\n2,y\n', /line 2 .* never closed/],
    ['a,b\n1,5" disk\n', /line 2 .* middle of a cell/],
    [Buffer.from("a,b\n1,é\n", "latin1"), /^line 2 of f is not valid UTF-8$/],
    ["PK\x03\x04\x14\0", /^line 1 of f has zero bytes/],
    ["a,b\n", /no column "ID"/, csv],
    ["a,b\n", /no line 3/, { headerLine: 3 }],
  ];
  for (const [input, message, flags = {}] of rows)
    await assert.rejects(read(input, { csv: flags }), { message });
});

test("flags settle ambiguous input, mark nulls and continue an import", async () => {
  const rows: [string, Partial<InputOptions>, string][] = [
    ["a;b,c\nx;1,5\n", { csv: { separator: ";" } }, 'null {"a":"x","b,c":"1,5"}'],
    ['a;"b,c"\nx;"1,5"\n', {}, 'null {"a":"x","b,c":"1,5"}'],
    ["a, b,c\nx, y,z\n", {}, 'null {"a":"x","b":" y","c":"z"}'],
    ["a\nx\n", {}, 'null {"a":"x"}'],
    ["__proto__,2026\nx,y\n", { csv: { headerLine: 1 } }, 'null {"__proto__":"x","2026":"y"}'],
    ["id,b\n,NA\n", { csv, nullMarker: "NA" }, 'null {"id":"","b":null}'],
    [TABLE, { csv, fromLine: 3, emptyIsNull: true }, '8 {"id":"8","note":null}'],
  ];
  for (const [input, options, record] of rows)
    assert.deepEqual(await read(input, options), [record]);
});

test("rows are streamed, wherever a chunk ends", async () => {
  const body = TABLE.slice(TABLE.indexOf("\n") + 1);
  const expected = Array.from({ length: 60 }, () => RECORDS).flat();
  assert.deepEqual(await read(TABLE + body.repeat(59), { csv }, 5), expected);
  const open = new Readable({ read: () => undefined });
  open.push(TABLE + body.repeat(59));
  const runs = csvRecordRuns(open, "f", PLAIN_INPUT, { line: 0 });
  const first = await runs.next();
  assert.ok(
    first.done !== true && [...first.value].length > 100,
    "records must come before the end",
  );
  await runs.return(undefined);
});

const AVRO = {
  type: "record",
  name: "R",
  fields: Object.entries({
    zip_code: "string",
    n: "int",
    x: ["null", "double"],
    ok: "boolean",
    tags: { type: "array", items: "int" },
  }).map(([name, type]) => ({ name, type })),
};

test("each format of schemas gives the cells their types", async () => {
  const properties = {
    zip_code: { type: "string" },
    n: { type: "integer" },
    x: { type: "number" },
    ok: { type: "boolean" },
  };
  const row = {
    properties,
    patternProperties: { "^t": { type: "array" } },
    additionalProperties: false,
  };
  const proto =
    "string zip_code = 1; int32 n = 2; double x = 3; bool ok = 4; repeated int32 tags = 5;";
  for (const encodeValue of [
    await roundTrip("AVRO", AVRO),
    await roundTrip("JSON", { anyOf: [{ type: "null" }, { $ref: "#/$defs/row" }], $defs: { row } }),
    await roundTrip("PROTOBUF", `syntax = "proto3"; message M { ${proto} }`),
  ]) {
    const options = { csv, encodeValue };
    assert.deepEqual(await read("id,Zip Code,n,x,ok,tags\nk,007,007,1.234,TRUE,[1]\n", options), [
      'k {"zip_code":"007","n":7,"x":1.234,"ok":true,"tags":[1]}',
    ]);
    await assert.rejects(read("id;x\nk;1.234\n", options), /line 2 .* column "x".*--decimal point/);
    await assert.rejects(read("id,zip_cod\n", options), { remedy: /rename it to "zip_code"/ });
    await assert.rejects(read("id,n,N\n", options), /both mean the field "n"/);
  }
  await assert.rejects(
    read(TABLE, { encodeValue: await roundTrip("AVRO", '"int"') }),
    /not one record/,
  );
});

test("Avro's logical types are read in their usual spelling", async () => {
  const fields = Object.entries({
    day: { type: "int", logicalType: "date" },
    at: { type: "long", logicalType: "timestamp-micros" },
    sum: { type: "bytes", logicalType: "decimal", precision: 6, scale: 2 },
  }).map(([name, type]) => ({ name, type }));
  const encodeValue = await roundTrip("AVRO", { ...AVRO, fields });
  const input = "day;at;sum\n1970-01-03;1970-01-01 01:00:01.000002+01;12,5\n";
  assert.deepEqual(await read(input, { encodeValue, csv: { decimal: "comma" } }), [
    'null {"day":2,"at":1000002,"sum":"12.50"}',
  ]);
});

test("the key has the type of its schema", async () => {
  for (const [schema, key] of [
    ['"string"', '"007"'],
    ['"long"', "7"],
    [{ ...AVRO, fields: [{ name: "n", type: "int" }] }, '{"n":7}'],
  ] as const) {
    const encodeKey = await roundTrip("AVRO", schema);
    assert.deepEqual(await read("id\n007\n", { csv, encodeKey }), [`${key} {"id":"007"}`]);
  }
});

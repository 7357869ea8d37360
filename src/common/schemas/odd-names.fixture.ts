/** Writes and reads records whose names, symbols and defaults look like code. */
import assert from "node:assert/strict";
import { parseSchema } from "./parse-schema.ts";

const IDENTIFIERS = [
  "__proto__",
  "constructor",
  "toString",
  "o",
  "v",
  "keys",
  "step0",
  "constants",
  "return",
];
// oxlint-disable-next-line no-template-curly-in-string -- this is the text under test
const TEXTS = [
  '"',
  "'",
  "`",
  "\\",
  "*/",
  "${missing()}",
  '"]; missing(); //',
  "\n",
  "\u2028",
  "0",
  "",
  "a b",
];

export async function checkOddNames(): Promise<void> {
  const record = (fields: object[]): string =>
    JSON.stringify({ type: "record", name: "R", fields });
  for (const name of [...IDENTIFIERS, ...TEXTS]) {
    const symbol = {
      name: "symbol",
      type: { type: "enum", name: "E", symbols: [name] },
      default: name,
    };
    const writer = await parseSchema("AVRO", record([{ name, type: "string" }]));
    const reader = await parseSchema(
      "AVRO",
      record([{ name, type: "string" }, symbol, { name: "text", type: "string", default: name }]),
    );
    const read = writer.decode(writer.encode({ [name]: "x" }), undefined, { reader });
    assert.deepEqual(read, { [name]: "x", symbol: name, text: name });
  }
  for (const name of IDENTIFIERS) {
    for (const label of ["", "optional"]) {
      const schema = await parseSchema(
        "PROTOBUF",
        `syntax = "proto3"; message M { ${label} string ${name} = 1; optional int32 absent = 2; }`,
      );
      assert.deepEqual(schema.decode(schema.encode({ [name]: "x" })), { [name]: "x" });
    }
  }
}

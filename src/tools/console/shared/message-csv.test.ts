import assert from "node:assert/strict";
import { test } from "node:test";
import { parseExactJson } from "../../../common/core/exact-json.ts";
import type { MessageRow, Payload } from "./message-api.ts";
import { csvLine } from "./message-csv.ts";
import { fieldsOf, readColumns, writeColumns } from "./message-fields.ts";

function payload(text: string, kind: Payload["kind"] = "text"): Payload {
  return { kind, text, bytes: text.length };
}

function messageOf(value: Payload, key = payload("k")): MessageRow {
  const headers = [{ key: "source", value: payload("web") }];
  return {
    partition: 0,
    offset: 7,
    timestamp: 0,
    timestampType: "CreateTime",
    key,
    value,
    headers,
  };
}

test("text that looks like a formula stays text, numbers stay numbers", () => {
  const json = payload(
    '{"note":"=1+1","total":-5,"id":12345678901234567890,"phone":"+49 1"}',
    "json",
  );
  const columns = ["value.note", "value.total", "value.id", "value.phone", "value.none"];
  const line = csvLine("orders", messageOf(json, payload("@SUM(A1)")), { columns }, parseExactJson);
  assert.match(line, /,1970-01-01 00:00:00\.000,'@SUM\(A1\),"\{""note"":/);
  assert.match(line, /source=web,'=1\+1,-5,12345678901234567890,'\+49 1,\r\n$/);
  for (const begin of ["=", "+", "-", "@", "\t"]) {
    const text = csvLine("t", messageOf(payload(`${begin}1`)), { columns: [] }, parseExactJson);
    assert.ok(text.includes(`,'${begin}1,`), JSON.stringify(text));
  }
});

test("a column is found below objects, lists and names with dots", () => {
  const json = payload('{"a":{"b":[{"c":1}]},"x.y":{"z":2}}', "json");
  const columns = [
    "value.a.b.0.c",
    "value.x.y.z",
    "headers.source",
    "key",
    "value.a.none",
    "other",
  ];
  const fields = fieldsOf(messageOf(json), columns, parseExactJson);
  assert.deepEqual(fields, [1, 2, "web", "k", undefined, undefined]);
  const odd = ["value.a,b", "value.100%", "value.%2C"];
  assert.deepEqual(readColumns(writeColumns(odd)), odd);
});

test("a binary key is written as lists show it", () => {
  const keys = { "AAAAAAAAABE=": "17", "//////////8=": "-1", "/wEC": "0xff0102" };
  for (const [base64, shown] of Object.entries(keys)) {
    const message = messageOf(payload("v"), payload(base64, "binary"));
    assert.equal(csvLine("t", message, { columns: [] }, parseExactJson).split(",")[5], shown);
  }
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { currentFields, listedFields, missingIn } from "./field-list.ts";

const current = await currentFields();

test("no output field of a command has disappeared or changed its type", () => {
  assert.deepEqual(missingIn(current, listedFields()), []);
});

test("every output field is in the list", () => {
  assert.deepEqual(missingIn(listedFields(), current), [], 'run "npm run docs"');
});

test("a field that is gone is reported with its command, also if the whole command is gone", () => {
  const listed = new Map([
    ["moldau lag", new Set(["group: text", "lag: integer"])],
    ["moldau tail", new Set(["key: any"])],
  ]);
  const left = new Map([["moldau lag", new Set(["group: text", "total: integer"])]]);
  assert.deepEqual(missingIn(left, listed), ["moldau lag: lag: integer", "moldau tail: key: any"]);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { fields, listOf, mapOf, optional, text, whole } from "./checks.ts";

const request = fields({
  name: text,
  count: optional(whole(1, 9, "The count")),
  brokers: optional(listOf(fields({ id: whole(0, 9) }))),
  config: optional(mapOf(text)),
});

test("a checked request has only the fields that are declared and given", () => {
  const given = { name: "", names: 1, brokers: [{ id: 0, rack: "a" }], config: { a: "b" } };
  assert.deepEqual(request(given), { name: "", brokers: [{ id: 0 }], config: { a: "b" } });
});

test("a refusal names the invalid field at any depth", () => {
  const refusals: readonly (readonly [object, string])[] = [
    [{ name: undefined }, '"name" must be a string.'],
    [{ count: null }, "The count takes a whole number from 1 to 9"],
    [{ count: "10" }, 'The count takes a whole number from 1 to 9, not "10"'],
    [{ count: "" }, 'The count takes a whole number from 1 to 9, not ""'],
    [{ brokers: {} }, '"brokers" must be an array.'],
    [{ brokers: [1] }, 'An item of "brokers" must be an object.'],
    [{ brokers: [{ id: 0.5 }] }, '"id" takes a whole number from 0 to 9, not "0.5"'],
    [{ config: [] }, '"config" must be an object.'],
    [{ config: { a: 1 } }, "The value of a must be a string."],
  ];
  for (const [wrong, message] of refusals) {
    assert.throws(() => request({ name: "orders", ...wrong }), { code: "BAD_REQUEST", message });
  }
});

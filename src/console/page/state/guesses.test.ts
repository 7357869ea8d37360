import assert from "node:assert/strict";
import { test } from "node:test";
import { readCondition } from "../../shared/conditions.ts";
import { literalNotes, rightFormOf } from "./guesses.ts";

test("a guessed condition gets its right form", () => {
  for (const [typed, form] of [
    ["value.status: failed", "value.status = failed"],
    ["value.status is not open", "value.status != open"],
    ["value.total between 100 and 200", "value.total >= 100 and value.total <= 200"],
    ['value.status like "fail%"', 'js: value.status?.includes("fail")'],
    ["value.status ~ fail", 'js: value.status?.includes("fail")'],
    ["value.status in (a, 'b')", 'js: ["a","b"].includes(String(value.status))'],
  ] as const)
    assert.equal(rightFormOf(typed), `Write ${form}.`);
});

test("an empty result says what was taken literally", () => {
  for (const [typed, hint] of [
    ["tea", /“tea” was searched as it is, in keys, values and headers.$/],
    ["status:failed", /write value.status = failed/],
    ["source", /write headers.source = …/],
    ["fail*", /no wildcard/],
    ["key = order-1*", /no wildcard/],
    ["value.status = failed,open", /makes no list/],
    ["-failed", /excludes nothing/],
    ["failed north", /one phrase/],
  ] as const)
    assert.match(literalNotes([readCondition(typed)], ["headers.source"]).join(), hint);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { conditionText, problemIn, readCondition } from "./conditions.ts";

test("typed text becomes the condition that it looks like", () => {
  for (const [typed, name, value] of [
    ["green tea", "search", "green tea"],
    ["this is it", "search", "this is it"],
    ['"a = b"', "search", "a = b"],
    ['"status":"paid"', "search", '"status":"paid"'],
    ["<order>", "search", "<order>"],
    ["key = order-7", "key", "order-7"],
    ["key=='a b'", "key", "a b"],
    ['key = {"id": 17}', "key", '{"id": 17}'],
    ["key = null", "where", "key = null"],
    ["key != a", "where", "key != a"],
    ["key = a and offset > 1", "where", "key = a and offset > 1"],
    ["partition=2", "partition", "2"],
    ['value.n is "5"', "where", 'value.n is "5"'],
    ["js: value.n > 1", "filter", "value.n > 1"],
    ["uncommitted", "uncommitted", "1"],
  ] as const) {
    assert.deepEqual(readCondition(typed), { name, value });
    assert.equal(problemIn({ name, value }), undefined, typed);
  }
});

test("a mistyped comparison is invalid, and is not searched as text", () => {
  for (const typed of [
    "total > 5",
    "value.n >",
    "key =",
    "partition = one",
    "= 5",
    "js:",
    "value.a = 1 or value.a = 2",
    "left out: all",
  ])
    assert.notEqual(problemIn(readCondition(typed)), undefined, typed);
});

test("the text of a word or a key reads as the same condition", () => {
  for (const name of ["search", "key"] as const) {
    for (const value of [
      "a",
      "a b",
      " a",
      "null",
      "uncommitted",
      "js: 1",
      "a=b",
      '"a"',
      "'a'",
      "a\nb",
      '{"a": 1}',
      "\\",
    ])
      assert.deepEqual(readCondition(conditionText({ name, value })), { name, value });
  }
});

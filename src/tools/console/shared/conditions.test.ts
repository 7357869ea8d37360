import assert from "node:assert/strict";
import { test } from "node:test";
import {
  chipsOf,
  conditionsIn,
  conditionText,
  problemIn,
  readCondition,
  rightForms,
} from "./conditions.ts";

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
    ["value.a is null", "where", "value.a = null"],
    ["value IS NOT NULL and key:a", "where", "value != null and key = a"],
    ['value.a = "b is null and key:c"', "where", 'value.a = "b is null and key:c"'],
    ["key:order:17", "key", "order:17"],
    ["partition: 1", "partition", "1"],
    ['"value.a is null"', "search", "value.a is null"],
    ["keyboard layout", "search", "keyboard layout"],
    ["uncommitted", "uncommitted", "1"],
    ["current rows", "rows", "current"],
    ["with replaced records", "rows", "all"],
    ['"current rows"', "search", "current rows"],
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

test("a guess that begins with a field is invalid, but an address keeps it as text", () => {
  const guesses = [
    " in (a, b)",
    " contains a",
    ' like "a%"',
    " ~ a",
    "~a",
    " between 1 and 2",
    " is a",
    " exists",
    ": a b",
  ];
  for (const field of [
    "value",
    "value.a",
    "value[0]",
    "key",
    "headers.a",
    "offset",
    "not value.a",
  ]) {
    for (const typed of guesses.map((guess) => field + guess)) {
      assert.notEqual(problemIn(readCondition(typed)), undefined, typed);
      const [kept] = chipsOf(conditionsIn([["search", typed]]));
      assert.deepEqual(readCondition(conditionText(kept!)), { name: "search", value: typed });
    }
  }
});

test("chips are the same if they are typed at once, one by one or into the address", () => {
  const parts = [
    "key = a",
    "key=='b c'",
    "key = null",
    "key != a",
    "partition = 1",
    "partition=2",
    "value.n > 0",
  ];
  for (const texts of parts.flatMap((a) => parts.flatMap((b) => parts.map((c) => [a, b, c])))) {
    const chips = chipsOf(texts.map(readCondition));
    if (["key", "partition"].some((kind) => chips.filter(({ name }) => name === kind).length > 1)) {
      const value = texts.join(" and ");
      assert.match(problemIn(readCondition(value))?.message ?? "", /only one key/);
      assert.deepEqual(chipsOf([{ name: "where", value }]), [{ name: "where", value }]);
      continue;
    }
    for (const conditions of [
      [readCondition(texts.join(" and "))],
      [readCondition(texts.join("&&"))],
      conditionsIn([["where", texts.join(" and ")]]),
      conditionsIn(texts.map((text) => ["where", text])),
      chips.map(conditionText).map(readCondition),
    ])
      assert.deepEqual(chipsOf(conditions), chips, texts.join());
  }
});

test("uncommitted is on for 1 and true, and off for 0 and false", () => {
  const given = ["1", "true", "0", "false"].map((value) => conditionsIn([["uncommitted", value]]));
  assert.deepEqual(
    given.map(([one]) => one?.value),
    ["1", "1", undefined, undefined],
  );
});

test("the bar takes a constant that is not plain only in quotes, and an address keeps it", () => {
  for (const constant of [
    "value.b",
    "key",
    "now-1d",
    "NULL",
    "None",
    "empty",
    "PA*",
    "c,d",
    "u;",
    "{a,b}",
  ]) {
    for (const start of ["value.a != ", "key = ", "key:", "offset > 1 and headers.a < "]) {
      const { name, value } = readCondition(start + constant);
      const [chip] = chipsOf(conditionsIn([[name, value]]));
      assert.match(problemIn(chip!)?.message ?? "", /literally only in quotes/, start + constant);
      assert.equal(problemIn(readCondition(`${start}"${constant}"`)), undefined);
    }
    assert.equal(problemIn({ name: "where", value: `value.a = ${constant}` }), undefined);
    assert.equal(conditionText({ name: "key", value: constant }), `key = "${constant}"`);
  }
  assert.match(problemIn(readCondition("value.a = value.b"))?.remedy ?? "", /js:/);
});

test("the advice of a refusal depends only on the field", () => {
  for (const typed of ["value.a is empty", "value.a:*", "-value.a:u", "value.a like 'P%D'"])
    assert.equal(rightForms(typed), rightForms("value.a"));
  assert.match(rightForms("value.a"), /^After value.a, .*= null/);
});

test("the advice for a name without a root names that field", () => {
  for (const [typed, field] of [
    ["region = north", "value.region"],
    ["keyword = key", "value.keyword"],
    ["items[0].price > 5", "value.items[0].price"],
    ["Value.total > 5", "value.total"],
    ["header.source = web", "headers.source"],
  ] as const) {
    const advice = `${problemIn(readCondition(typed))?.remedy} ${rightForms(typed)}`;
    assert.deepEqual(advice.match(/\w+\.[^\s,]+/g), [field, field], typed);
  }
});

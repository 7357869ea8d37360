import assert from "node:assert/strict";
import { test } from "node:test";
import { parseComparisons } from "./comparison.ts";
import { RecordDecoder } from "./record-decoder.ts";
import { RecordFilter } from "./record-filter.ts";
import type { Conditions, SelectableRecord } from "./selection.ts";

function recordOf(value: string | Buffer | null): SelectableRecord {
  const headers = [
    { key: "try.count", value: Buffer.from("1") },
    { key: "try.count", value: Buffer.from("12") },
    { key: "user", value: Buffer.from('{"name":"ada"}') },
  ];
  const bytes = value === null ? null : Buffer.from(value);
  const place = { topic: "orders", partition: 2, offset: 7, timestamp: 1000 };
  return { ...place, key: Buffer.from("42"), value: bytes, headers };
}

function filterOf(conditions: Conditions): RecordFilter {
  return new RecordFilter(conditions, new RecordDecoder());
}

test("each operator decides below, at and above its constant", () => {
  const accepted = { "=": [2], "!=": [1, 3], "<": [1], "<=": [1, 2], ">": [3], ">=": [2, 3] };
  for (const [operator, expected] of Object.entries(accepted)) {
    for (const quote of ["", '"']) {
      const filter = filterOf({ where: parseComparisons(`value.n${operator}${quote}2${quote}`) });
      const matches = (n: number): unknown =>
        filter.matches(recordOf(`{"n":${quote}${n}${quote}}`));
      assert.deepEqual([1, 2, 3].filter(matches), expected, `${operator}${quote}`);
    }
  }
});

test("a comparison reads every kind of field and constant", () => {
  const cases: [where: string, value: string | null, isMatch: boolean][] = [
    ["value.id = 9007199254740993", '{"id":9007199254740993}', true],
    ["value.id = 9007199254740993", '{"id":9007199254740992}', false],
    ["value.total > 100", '{"total":"100.01"}', true],
    ["value.total > 100", '{"total":"99.5"}', false],
    ["value.total == 1e2", '{"total":100.0}', true],
    ["value.total < -0.5", '{"total":-1}', true],
    ["value.total > .5", '{"total":0.75}', true],
    ["value.total > .5", '{"total":"0.25"}', false],
    ["value.total > -.5", '{"total":"-0.25"}', true],
    ["value.total = 5.", '{"total":5}', true],
    ["value.total = +5", '{"total":5}', true],
    ["value.total < 007", '{"total":5}', true],
    ["value.code = .5", '{"code":".5"}', true],
    ["value.phone = +420", '{"phone":"420"}', false],
    ["value.zip = 01234", '{"zip":"01234"}', true],
    ["value.zip = 1234", '{"zip":"01234"}', false],
    ["value.city = 'New York' AND value.paid === true", '{"city":"New York","paid":true}', true],
    ['value.note = "a and b" && value.n <> 1', '{"note":"a and b","n":1}', false],
    ["value.day >= 2026-01-31", '{"day":"2026-02-01T10:00"}', true],
    ["value.items[1].sku = b", '{"items":[{"sku":"a"},{"sku":"b"}]}', true],
    ["value.unit price = 3", '\uFEFF {"unit price":3}', true],
    ["value.a.b = 1", '{"a.b":1}', true],
    ["value.constructor != null", "{}", false],
    ["value.state != paid", "{}", true],
    ["value.state = null", '{"state":"null"}', false],
    ["value = null", null, true],
    ["value = done", "done", true],
    ["key = 42 and partition = 2 and offset < 8 and topic = orders", null, true],
    ["headers.try.count > 9 and headers.user.name = ada", null, true],
  ];
  for (const [where, value, isMatch] of cases) {
    const filter = filterOf({ where: parseComparisons(where) });
    assert.equal(filter.matches(recordOf(value)), isMatch, `${where} in ${value}`);
  }
});

test("a text that could be misunderstood is refused", () => {
  const texts = [
    "total > 1",
    "value.total",
    "value.total >",
    "value.a = 1 or value.b = 2",
    "value.a = 1 and",
    "value.a = 1 || value.b = 2",
    "value.city = New York",
    "value.items[*].sku = a",
    "value.a => 1",
    "value..a = 1",
    "value.a > null",
    "timestamp > 2026-01-31",
    "headers = a",
    "offset.a = 1",
    "value.a = “north”",
    String.raw`value.a = "\q"`,
    `value.a = ${"a".repeat(2000)}`,
  ];
  for (const text of texts)
    assert.throws(() => parseComparisons(text), { code: "INVALID_ARGUMENT" }, text);
});

test("the notes name the records that a comparison could not decide, and a misspelt field", async () => {
  const values = [
    '{"total":5}',
    '{"total":"many"}',
    "{}",
    '{"total":',
    Buffer.from([0, 0, 0, 0, 9]),
  ];
  const notesOf = async (where: string): Promise<string[]> => {
    const filter = filterOf({ where: parseComparisons(where) });
    for (const value of values) await filter.matches(recordOf(value));
    return filter.notes();
  };
  const [unreadable, words, ...others] = await notesOf("value.total > 1");
  assert.match(unreadable ?? "", /2 records in which value.total cannot be read/);
  assert.match(words ?? "", /1 record in which value.total is not a number/);
  assert.deepEqual(others, []);
  assert.match((await notesOf("value.totl > 1")).join(" "), /None .* has the field value.totl/);
  assert.deepEqual(await notesOf("key = 1"), []);
});

test("a text is found in any case, and a part of JSON with any spaces and escapes", () => {
  const cases: [text: string, value: string, isMatch: boolean][] = [
    ['"Total": 5', '{"total":5}', true],
    ['{"a":["x y"]', '{ "a" : [\n"x  y" ] }', true],
    ['"a":"x.y"', '{"a": "xzy"}', false],
    ['"a":"x y"', '{"a": "xy"}', false],
    ["TRY.count", "{}", true],
    ["münchen 😀", String.raw`{"city":"M\u00FCnchen \ud83d\ude00"}`, true],
    ['"url": "a/b"', String.raw`{"url":"a\/b"}`, true],
    ['say "hi"', String.raw`{"note":"say \"hi\""}`, true],
    ["ü", String.raw`{"path":"\\u00fc"}`, false],
  ];
  for (const [text, value, isMatch] of cases)
    assert.equal(filterOf({ text }).matches(recordOf(value)), isMatch, `${text} in ${value}`);
});

test("a short key whose schema is named in a header is not read as a number", async () => {
  const headers = [{ key: "__key_schema_id", value: Buffer.from("0000000007", "hex") }];
  for (const conditions of [{ key: Buffer.from("a") }, { where: parseComparisons("key = 609") }]) {
    const filter = filterOf(conditions);
    await filter.matches({ ...recordOf("{}"), key: Buffer.from("0261", "hex"), headers });
    assert.match(filter.notes().join(" "), /schema|fits none/);
  }
});

test("a search says that it could not decode records with a schema, but not binary numbers", async () => {
  const [framed, int64] = [
    Buffer.from("000000000702", "hex"),
    Buffer.from("0000000000000007", "hex"),
  ];
  for (const conditions of [{ key: Buffer.from("a") }, { text: "north" }, { pattern: /north/ }]) {
    for (const part of ["key", "value"]) {
      for (const bytes of [framed, int64]) {
        const filter = filterOf(conditions);
        assert.equal(await filter.matches({ ...recordOf("{}"), [part]: bytes }), false);
        const isSearched = part === "key" || !("key" in conditions);
        assert.equal(
          /in orders .*--registry/.test(filter.notes().join(" ")),
          isSearched && bytes === framed,
        );
      }
    }
  }
});

async function answerOf(where: string, ...values: string[]): Promise<[string[], string]> {
  const filter = filterOf({ where: parseComparisons(where) });
  const found = [];
  for (const a of values) if (await filter.matches(recordOf(JSON.stringify({ a })))) found.push(a);
  return [found, filter.notes().join(" ")];
}

test("a constant that is not plain keeps its result, and has a note unless it is in quotes", async () => {
  for (const constant of [
    "value.b",
    "headers.c",
    "now",
    "now-1d",
    "NULL",
    "missing",
    "PA*",
    "c,d",
  ]) {
    const [found, notes] = await answerOf(`value.a != ${constant}`, "x");
    assert.deepEqual(found, ["x"]);
    assert.match(notes, /was taken literally/, constant);
    assert.deepEqual(await answerOf(`value.a != "${constant}"`, "x"), [["x"], ""]);
  }
  for (const word of ["none", "nowhere", "key-7", "a+b@c.de", "köln", "-1e+3", "12:00", "/a/b_c"])
    assert.deepEqual(await answerOf(`value.a = ${word}`, "x", word), [[word], ""]);
});

test("times in strings are ordered as instants or by a prefix, and otherwise with a note", async () => {
  const times = ["2027-01-04T09:30:00Z", "2027-01-04T09:50:00.5Z"];
  for (const constant of [
    "2027-01-04T10:45:00+01:00",
    "'2027-01-04 09:45Z'",
    "2027-01-04T09:45",
    "2027-01-04T09:50:00Z",
  ])
    assert.deepEqual(await answerOf(`value.a > ${constant}`, ...times), [[times[1]], ""]);
  assert.deepEqual(await answerOf("value.a >= 2027-01-04", ...times), [times, ""]);
  for (const constant of [
    "'2027-01-04 09:45'",
    "yesterday",
    "04.01.2027",
    "2027-1-4",
    "'1799080000'",
  ])
    assert.match((await answerOf(`value.a < ${constant}`, ...times))[1], /does not fit the times/);
  for (const time of ["2027-01-04T09:30:00", "2027-01-04 09:30:00", "2027-01-04"])
    assert.match((await answerOf("value.a < 2027-01-04T09:45:00Z", time))[1], /does not fit/);
  assert.match((await answerOf("value.a = '2027-01-04 09:30'", ...times))[1], /fits none/);
});

/** The positions, ranges and conditions. Each front end gets those that it can express. */
import type { Question } from "./question.fixture.ts";

type Part = Omit<Question, "topic">;

/** The topics whose logs are awkward. Their records have timestamps from minute 0 to about minute 30. */
const LOGS = "outbox uneven pending compacted trimmed tiered offline clocks".split(" ");

const RANGES: readonly Part[] = [
  {},
  { from: { last: 1 } },
  { from: { last: 10 } },
  { from: { last: 500 } },
  { from: { last: 0 } },
  { until: { last: 2 } },
  { from: { last: 6 }, until: { last: 2 } },
  { from: { offset: 0 } },
  { from: { offset: 3 } },
  { from: { offset: 17 } },
  { from: { offset: 27 } },
  { from: { offset: 999 } },
  { until: { offset: 13 } },
  { until: { offset: 28 } },
  { from: { offset: 9 }, until: { offset: 23 } },
  { from: { minute: -10 } },
  { from: { minute: 10 } },
  { from: { minute: 16.5 } },
  { from: { minute: 45 } },
  { from: { minute: 100 } },
  { until: { minute: 12 } },
  { until: { minute: 100 } },
  { from: { minute: 5 }, until: { minute: 15 } },
  { from: { offset: 2 }, until: { minute: 18.5 } },
  { from: { minute: 4.5 }, until: { offset: 22 } },
];

const ORDER_7: Part = { key: "order-7", sql: "key = 'order-7'" };
const SOUTH = "value ->> 'region' = 'south'";

const MODES: readonly Part[] = [
  { partition: 0 },
  { partition: 1 },
  { uncommitted: true },
  { partition: 0, first: 3 },
  ORDER_7,
  { trace: "7".repeat(32), sql: "headers LIKE '%-777%'" },
  { where: "value.region = south", sql: SOUTH },
  { text: "SOUTH", sql: SOUTH },
];

function on(topic: string, ...parts: readonly Part[]): Question[] {
  return parts.map((part) => ({ topic, ...part }));
}

function withPartitions({ topic, partition }: Question): boolean {
  return partition !== 1 || (topic !== "outbox" && topic !== "tiered");
}

/** Each range on each awkward log, alone and in one of the modes. So each range and each log meets all modes. */
export const ALL_RANGES: readonly Question[] = LOGS.flatMap((topic, log) =>
  RANGES.flatMap((range, at) =>
    on(topic, range, { ...range, ...MODES[(log + at) % MODES.length] }),
  ),
).filter(withPartitions);

/** The ranges that meet the awkward place of each log. */
const CHOSEN_RANGES: readonly Question[] = [
  ...on("outbox", {}, { from: { last: 1 } }, { from: { last: 10 } }, { from: { offset: 13 } }),
  ...on("outbox", { from: { last: 2 }, uncommitted: true }, { partition: 0, first: 3 }),
  ...on(
    "uneven",
    { where: "value.region = south", sql: SOUTH },
    { until: { offset: 28 } },
    { from: { offset: 17 } },
  ),
  ...on("pending", {}, ORDER_7, { from: { last: 3 } }, { from: { minute: 10 } }),
  ...on("pending", { until: { minute: 12 } }),
  ...on("compacted", {}, { from: { last: 5 } }, { from: { offset: 27 } }, { from: { offset: 3 } }),
  ...on("trimmed", { from: { offset: 3 } }),
  ...on("tiered", { from: { minute: 10 } }, { from: { last: 15 } }),
  ...on("offline", {}, ORDER_7, { from: { minute: 10 } }, { partition: 0, from: { offset: 3 } }),
  ...on("clocks", { from: { minute: 10 } }, { from: { minute: 5 }, until: { minute: 15 } }),
  ...on("clocks", { ...ORDER_7, until: { minute: 12 } }),
  ...on("outbox", { partition: 5, orSays: /partition|outbox-5/i }),
];

const ABOUT_KEYS = /(?<!-)\bkeys?\b/i;
const OPERATORS = ["=", "!=", "<", "<=", ">", ">="];

function key(text: string, more: Part = {}): Part {
  return { key: text, sql: `key = '${text}'`, ...more };
}

/** A comparison of a field with a number, by its digits. */
function number(field: string, operator: string, constant: string): Part {
  const sql = `exact(value -> '${field}') ${operator} exact('${constant}')`;
  return { where: `value.${field} ${operator} ${constant}`, sql };
}

/** A constant that fits no value of its field. With `sql`, a front end may also understand what is meant. */
function unfit(field: string, constant: string, sql?: (operator: string) => string): Part[] {
  const orSays = new RegExp(`value\\.${field}|${constant}`);
  return OPERATORS.map((operator) => ({
    where: `value.${field} ${operator} ${constant}`,
    orSays,
    ...(sql && { sql: sql(operator) }),
  }));
}

function named(text: string, keys: string): Part {
  return { text, sql: `key IN ('${keys.replaceAll(" ", "', '")}')` };
}

const KOSTAS = "greek-upper greek-lower greek-escaped ΚΩΣΤΑΣ";
const ISTANBUL = "dotted-upper dotted-title dotted-lower";
const DIYARBAKIR = "dotless-upper dotless-title";
const AVRO_17 = "key ->> 'id' = 17";
const total = (operator: string): string => `exact(value -> 'text') ${operator} exact(1000)`;

/** Keys, comparisons and texts. */
export const CONDITIONS: readonly Question[] = [
  ...on(
    "long-keys",
    ...["17", "-17", "0", "9007199254740993"].flatMap((text) => [
      key(text, { orSays: ABOUT_KEYS }),
      key(text, { decode: "int64" }),
    ]),
    // These keys begin with a zero, as those with a schema do.
    key("17", { registry: true, orSays: ABOUT_KEYS }),
    { where: "key = 17", sql: "key = '17'", orSays: ABOUT_KEYS },
    { where: "key = 9007199254740993", decode: "int64", sql: "key = '9007199254740993'" },
    { where: "key < 0", decode: "int64", sql: "key = '-17'" },
    { text: "-17", decode: "int64", sql: "key = '-17'" },
    key("17", { decode: "int32", orSays: ABOUT_KEYS }),
  ),
  ...on(
    "clocks",
    { where: "offset >= 12 and partition = 1", sql: "offset >= 12 AND partition = 1" },
    { where: "headers.traceparent > 00-8", sql: "headers LIKE '%-888%'" },
    { where: "value.total = 2.250", sql: "value ->> 'total' = 2.25" },
    { where: "key != order-7", sql: "key != 'order-7'" },
    { text: "00-888", sql: "headers LIKE '%-888%'" },
    key("ORDER-7"),
    { where: "timestamp > 2026-01-31", orSays: /timestamp|2026/, sql: "true" },
    { where: "offset = first", orSays: /offset|first/ },
    { where: "partition != one", orSays: /partition|one/ },
  ),
  ...on("int-keys", key("17", { orSays: ABOUT_KEYS }), key("-17", { decode: "int32" })),
  ...on("double-keys", key("17.5", { orSays: ABOUT_KEYS }), key("0.1", { decode: "float64" })),
  ...on(
    "avro",
    { key: '{"id":17,"shop":"main"}', sql: AVRO_17 },
    { key: '{"id": 17, "shop": "main"}', sql: AVRO_17 },
    { key: '{ "shop": "main", "id": 17 }', sql: AVRO_17 },
    { key: '{"id": 9007199254740993, "shop": "main"}', sql: "key ->> 'id' = 9007199254740993" },
    { where: "key.id = 9007199254740993", sql: "key ->> 'id' = 9007199254740993" },
    { where: "value.paid = true", sql: "value ->> 'paid'" },
    { where: "value.state != DONE", sql: "value ->> 'state' != 'DONE'" },
    { where: "value.city = null", sql: "value ->> 'city' IS NULL" },
    { text: "κωσ", sql: "value ->> 'city' = 'ΚΩΣΤΑΣ'" },
    { text: "istanbul", sql: "value ->> 'city' = 'İSTANBUL'" },
    { grep: "Pra.a", sql: "value ->> 'city' = 'Praha'" },
    number("amount", "<", "100000000"),
    number("amount", "=", "99999999.999999999"),
    number("amount", ">", "12345678901234567890.123456788"),
    number("amount", "=", "200"),
    number("serial", ">=", "9007199254740993"),
    ...unfit("day", "2026-01-30", (operator) => `value ->> 'day' ${operator} '2026-01-30'`),
    ...unfit("at", "2026-01-31T12:00:00Z", (operator) => {
      return `unixepoch(value ->> 'at') ${operator} unixepoch('2026-01-31T12:00:00Z')`;
    }),
    ...unfit("weight", "0.1", (operator) => `round(value ->> 'weight', 5) ${operator} 0.1`),
    ...unfit("paid", "True", (operator) => `value ->> 'paid' ${operator} true`),
    ...unfit("amount", "1,000", (operator) => `exact(value -> 'amount') ${operator} exact(1000)`),
    ...unfit("serial", "north"),
    ...unfit("day", "2026-02-30"),
    { where: "value.state = done", sql: "false" },
    { where: "value.day = 20483", sql: "value ->> 'day' = '2026-01-30'" },
    { key: '{"id": 17.0, "shop": "main"}', sql: AVRO_17 },
    { key: "17", sql: "false" },
  ),
  ...on(
    "amounts",
    ...OPERATORS.flatMap((operator) => [
      number("amount", operator, "100000000"),
      number("amount", operator, "0.10000000000000001"),
      number("text", operator, "99999999.999999999"),
      number("id", operator, "9007199254740993"),
    ]),
    number("text", "=", "200"),
    number("id", "=", "18446744073709551615"),
    number("amount", "=", "12345678901234567890.123456789"),
    { where: "value.text > 1e3", sql: total(">") },
    { where: "value.day >= 2026-01-31", sql: "value ->> 'day' >= '2026-01-31'" },
    { text: "99999999.999999999", sql: "key IN ('d', 'f')" },
    { grep: "0\\.10+1", sql: "key = 'd'" },
    ...unfit("text", "1,000", total),
    ...unfit("text", "1_000", total),
    ...unfit("text", "north"),
    ...unfit("amount", "0,1"),
    ...unfit("paid", "1"),
    ...unfit("day", "20260131"),
    ...unfit("missing", "17"),
  ),
  ...on(
    "words",
    ...["ΚΩΣ", "κωσ", "κως", "ΚΩΣΤΑΣ", "κωστασ", "ΤΑΣ"].map((text) => named(text, KOSTAS)),
    ...["ΟΔΟΣ", "οδος ερμου"].map((text) => named(text, "greek-street")),
    ...["İSTANBUL", "istanbul", "İst"].map((text) => named(text, ISTANBUL)),
    ...["diyarbakır", "DİYARBAKIR", "bakır"].map((text) => named(text, DIYARBAKIR)),
    key("ΚΩΣΤΑΣ"),
    { where: "value.name = ΚΩΣΤΑΣ", sql: "value ->> 'name' = 'ΚΩΣΤΑΣ'" },
    { where: "value.name = İstanbul", sql: "value ->> 'name' = 'İstanbul'" },
    { grep: "^dot.*-upper$", sql: "key GLOB 'dot*-upper'" },
  ),
];

/** One condition of each kind. */
const CHOSEN_CONDITIONS: readonly Question[] = CONDITIONS.filter(
  (question) =>
    question.registry === undefined &&
    question.decode !== "int32" &&
    [
      "long-keys 17",
      'avro {"id": 17, "shop": "main"}',
      "avro value.day != 2026-01-30",
      "amounts value.text > 1,000",
      "amounts value.amount < 100000000",
      "words ΚΩΣ",
      "words diyarbakır",
      "words ^dot.*-upper$",
    ].includes(
      `${question.topic} ${question.key ?? question.where ?? question.text ?? question.grep}`,
    ),
);

export const CHOSEN: readonly Question[] = [...CHOSEN_RANGES, ...CHOSEN_CONDITIONS];

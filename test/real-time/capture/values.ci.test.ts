/** The keys, values and names of captured tables. The expected texts are a stored format. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import pg from "pg";
import { z } from "zod";
import { table, type TableTopic } from "../../../src/libraries/postgres/index.ts";
import { postgresForFile } from "../postgres/server.fixture.ts";
import { anyTable, CAPTURE_SERVER, CaptureScene } from "./capture-scene.fixture.ts";

const postgres = await postgresForFile({
  settings: {
    ...CAPTURE_SERVER.settings,
    timezone: "Asia/Kolkata",
    datestyle: "German",
    bytea_output: "escape",
    extra_float_digits: "0",
  },
});

const TYPES = `
  CREATE TYPE mood AS ENUM ('sad', 'so "so"'); CREATE TYPE pair AS (a int, b text);
  CREATE DOMAIN price AS numeric(30, 2); CREATE DOMAIN small AS int; CREATE DOMAIN counts AS small[];`;

const VALUES: readonly (readonly [type: string, input: string | null, json: string])[] = [
  ["boolean", "yes", "true"],
  ["smallint", "-7", "-7"],
  ["integer", null, "null"],
  ["bigint", "9007199254740993", '"9007199254740993"'],
  ["numeric", "11.730", '"11.730"'],
  ["numeric", "NaN", '"NaN"'],
  ["price", "1234567890123456789012.5", '"1234567890123456789012.50"'],
  ["real", "0.1", "0.1"],
  ["float8", "0.30000000000000004", "0.30000000000000004"],
  ["float8", "-Infinity", '"-Infinity"'],
  ["float8", "NaN", '"NaN"'],
  ["text", '\uFEFFa"\\\n😀,}', '"\uFEFFa\\"\\\\\\n😀,}"'],
  ["char(3)", "a", '"a  "'],
  ["date", "2020-01-02", '"2020-01-02"'],
  ["date", "0044-03-15 BC", '"-000043-03-15"'],
  ["date", "12345-01-02", '"+012345-01-02"'],
  ["timestamp", "2020-01-02 03:04:05.123456", '"2020-01-02T03:04:05.123456"'],
  ["timestamptz", "2020-01-02 03:04:05.000001+02", '"2020-01-02T01:04:05.000001Z"'],
  ["timestamptz", "infinity", '"infinity"'],
  ["time", "03:04:05.5", '"03:04:05.5"'],
  ["interval", "1 year 2 days 3.5 seconds", '"P1Y2DT3.5S"'],
  ["json", '{"a":\n1.10, "a": "],"}', '{"a": 1.10, "a": "],"}'],
  ["jsonb", '[12345678901234567890.10, {"b": null}]', '[12345678901234567890.10, {"b": null}]'],
  ["bytea", "\\x00ff10", '"AP8Q"'],
  ["uuid", "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11", '"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"'],
  ["mood", 'so "so"', '"so \\"so\\""'],
  ["pair", '(1,"a b")', '"(1,\\"a b\\")"'],
  ["int[]", "[0:1][1:2]={{1,2},{3,NULL}}", "[[1,2],[3,null]]"],
  ["text[]", '{"NULL",NULL,"","a,{b}\\"\\\\",c}', '["NULL",null,"","a,{b}\\"\\\\","c"]'],
  ["bigint[]", "{}", "[]"],
  ["timestamptz[]", '{"2020-01-02 03:04:05+00"}', '["2020-01-02T03:04:05Z"]'],
  ["jsonb[]", '{"{\\"a\\": 1}"}', '[{"a": 1}]'],
  ["bytea[]", '{"\\\\x00ff10"}', '["AP8Q"]'],
  ["mood[]", "{sad}", '["sad"]'],
  ["counts[]", '{"{1,2}","{3}"}', "[[1,2],[3]]"],
];

test("each type has one form in the copy, in the stream and beside a large value, whatever the server's settings", async () => {
  const names = VALUES.map((_, at) => `c${at}`);
  const columns = VALUES.map(([type], at) => `c${at} ${type}`);
  const inputs = VALUES.map(([, input]) => (input === null ? "NULL" : pg.escapeLiteral(input)));
  const large = randomBytes(10_000).toString("hex");
  const insert = (id: number): string =>
    `INSERT INTO things VALUES (${id}, 'hidden', ${inputs.join()}, '${large}')`;
  await using scene = await CaptureScene.open(
    postgres,
    `${TYPES} CREATE TABLE things (id int PRIMARY KEY, secret text, ${columns.join()}, large text); ${insert(1)}`,
  );
  await using running = scene.start([anyTable("things", ["large", "id", ...names])]);
  await running.caughtUp();
  await scene.run(`${insert(2)}; UPDATE things SET id = 3 WHERE id = 1`);
  await running.caughtUp();
  const cells = VALUES.map(([, , json], at) => `"c${at}":${json}`).join();
  const row = (id: number): string => `${id} {"id":${id},${cells},"large":"LARGE"}`;
  assert.deepEqual(
    (await scene.records("things")).map((record) => record.replace(large, "LARGE")),
    [`copy ${row(1)}`, `insert ${row(2)}`, "delete 1 null", `update ${row(3)}`],
  );
  assert.deepEqual(scene.warnings, []);
});

test("names stay text, and a composite key is a list of texts in the order of the key", async () => {
  const [schema, name] = ['My "schema".x', "Order'; DROP TABLE victim; --"];
  const columns = ['a"; DROP TABLE victim; --', "$1 ?", "__proto__", "select", "{a,b}\\"];
  const [first, second, ...rest] = columns.map(pg.escapeIdentifier);
  const sqlName = `${pg.escapeIdentifier(schema)}.${pg.escapeIdentifier(name)}`;
  await using scene = await CaptureScene.open(
    postgres,
    `CREATE TABLE victim (); CREATE SCHEMA ${pg.escapeIdentifier(schema)}; CREATE TABLE "User" (id text PRIMARY KEY);
    CREATE TABLE ${sqlName} (${first} text, ${second} bigint, ${rest.map((one) => `${one} int DEFAULT 1`).join()}, PRIMARY KEY (${second}, ${first}));
    INSERT INTO ${sqlName} SELECT 'it''s "' || n, n / 2 FROM generate_series(1, 100) AS n; INSERT INTO "User" VALUES ('')`,
  );
  const odd = anyTable(`${pg.escapeIdentifier(schema)}.${name}`, columns, { topic: "odd" });
  await using running = scene.start([odd, anyTable("public.User", ["id"])]);
  await running.caughtUp();
  await scene.run(`DELETE FROM ${sqlName} WHERE ${second} = 0; TABLE victim`);
  await running.caughtUp();
  const records = await Array.fromAsync(
    scene.kafka.consume(odd, { from: "earliest", until: "end" }),
  );
  assert.equal(new Set(records.map(({ key }) => key)).size, 100);
  const expected = [`it's "1`, "0", 1, 1, 1].map((value, at) => [columns[at], value]);
  assert.deepEqual(Object.entries(records[0]!.value!), expected);
  const key = JSON.stringify(["0", `it's "1`]);
  assert.deepEqual([records[0]!.key, records[100]!.key, records[100]!.value], [key, key, null]);
  assert.deepEqual(await scene.records("public.User"), ['copy  {"id":""}']);
});

test("a record has the time of its commit, and a reader validates each column and reads a new one as null", async () => {
  await using scene = await CaptureScene.open(
    postgres,
    "CREATE TABLE orders (id bigint PRIMARY KEY, at timestamptz)",
  );
  const columns = { id: z.coerce.bigint(), at: z.coerce.date() };
  await scene.once([table("orders", columns)]);
  await scene.run("INSERT INTO orders VALUES (9007199254740993, now())");
  const committedMs = Date.now();
  await scene.run("ALTER TABLE orders ADD note text DEFAULT 'new'");
  const orders = table("orders", {
    ...columns,
    note: z
      .string()
      .nullable()
      .refine(async () => true),
  });
  await scene.once([orders]);
  const options = { from: "earliest", until: "end" } as const;
  const [before, after] = await Array.fromAsync(scene.kafka.consume(orders, options));
  assert.partialDeepStrictEqual(before!.value, { id: 9007199254740993n, note: null });
  assert.ok(+before!.value!.at <= before!.timestamp && before!.timestamp <= committedMs);
  assert.equal(after!.value!.note, "new");
  await assert.rejects(
    Array.fromAsync(scene.kafka.consume(table("orders", { id: z.number() }), options)),
    /id: Invalid input: expected number, received string/,
  );
});

test("a schema of a string reads the records from before and after a change to bigint", async () => {
  await using scene = await CaptureScene.open(
    postgres,
    "CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (1)",
  );
  const orders = table("orders", { id: z.string() });
  await scene.once([orders]);
  await scene.run("ALTER TABLE orders ALTER id TYPE bigint");
  await scene.once([orders]);
  assert.deepEqual(await scene.records("orders"), ['copy 1 {"id":1}', 'copy 1 {"id":"1"}']);
  const read = (declared: TableTopic) =>
    Array.fromAsync(
      scene.kafka.consume(declared, { from: "earliest", until: "end" }),
      ({ value }) => value,
    );
  assert.deepEqual(await read(orders as never), [{ id: "1" }, { id: "1" }]);
  await assert.rejects(
    read(table("orders", { id: z.boolean() }) as never),
    /expected boolean, received number/,
  );
});

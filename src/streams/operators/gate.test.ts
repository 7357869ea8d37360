import assert from "node:assert/strict";
import { test } from "node:test";
import { json, topic } from "../../client/index.ts";
import { streams, testStreams, tumbling, type Stream, type Table } from "../index.ts";

type Numbers = Stream<string | null, number>;

/** Like a codec with a schema, this one needs a header. */
const hex = {
  name: "hex",
  schemaHeader: "__value_schema_id",
  encode: (value: number) => Buffer.from(value.toString(16)),
  decode: (bytes: Buffer) => Number.parseInt(String(bytes), 16),
};

function check(value: number): number {
  if (value % 3 === 0) throw new Error("bad");
  return value;
}

const sum = { start: () => 0, add: (all: number, value: number) => all + check(value) };
const FAILING: Record<string, (stream: Numbers, table: Table<string, number>) => unknown> = {
  aggregate: (stream) => stream.aggregate("x", sum),
  window: (stream) => stream.window(tumbling({ sizeMs: 10, graceMs: 9 })).aggregate("x", sum),
  process: (stream) => stream.process("x", { onRecord: (value) => void check(value) }),
  lookup: (stream, table) =>
    stream
      .lookup(table)
      .map(([value]) => check(value))
      .count("x"),
  "a branch without state": (stream) =>
    stream.map(check).to(topic("x", { key: "json", value: "json" })),
};

async function run(
  failing: string,
  key: "string" | "json",
  partitions: number | Record<string, number>,
) {
  const source = (name: string) => topic(name, { key: key as "string", value: hex });
  const app = streams("app", { onError: { deadLetter: "dead" } });
  const [stream, table] = [app.stream(source("a")), app.table(source("b"))];
  const counts = stream.count("counts");
  stream.to(source("copies"));
  stream.lookup(table).to(topic("pairs", { key: "string", value: json() }), { key: () => "" });
  FAILING[failing]!(stream, table);
  const driver = testStreams(app, { partitions });
  await driver.backlog(async () => {
    for (let at = 0; at < 16; at++) {
      const record = {
        key: `{"z": ${at % 4}, "a": 0}`,
        value: `0${at.toString(16)}`,
        timestamp: at >> 2,
        headers: { [hex.schemaHeader]: "7" },
      };
      for (const name of ["b", "a"]) await driver.send(name, record);
    }
  });
  const read = async (name: string) =>
    (await driver.read(name))
      .map(
        (record) =>
          `${String(record.key)} ${String(record.value)} ${[...record.headers]
            .map((header) =>
              /partition|offset/.test(header.key)
                ? header.key
                : `${header.key}=${String(header.value)}`,
            )
            .join()}`,
      )
      .sort();
  return {
    counts: await driver.rows(counts),
    copies: await read("copies"),
    pairs: await read("pairs"),
    dead: await read("dead"),
    dropped: driver.dropped.map(
      (record) => `${record.kind} ${record.step} ${record.source?.topic}`,
    ),
  };
}

for (const failing of Object.keys(FAILING)) {
  test(`a failure in ${failing} has the same effects and dead letters after a move`, async () => {
    for (const key of ["string", "json"] as const) {
      const direct = await run(failing, key, 1);
      assert.equal(direct.dead.length, 6);
      assert.deepEqual(await run(failing, key, { a: 2, b: 3 }), direct);
      assert.deepEqual(await run(failing, key, { a: 3, b: 2 }), direct);
    }
  });
}

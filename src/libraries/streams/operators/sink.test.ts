import assert from "node:assert/strict";
import { test } from "node:test";
import { json, topic } from "../../client/index.ts";
import { parseJson, rounded } from "../../../common/schemas/json-parse.ts";
import { stringifyJson } from "../../../common/schemas/json-writer.ts";
import { session, streams, testStreams } from "../index.ts";
import { a, aEvents, text } from "../task/task.fixture.ts";
import { WindowJson } from "./windows/window-json.ts";

test("a result without a key for a compacted topic fails its record, and not each commit", async () => {
  for (const policy of ["compact", "compact,delete"] as const) {
    const compacted = topic("compacted", { ...text, config: { "cleanup.policy": policy } });
    const app = streams("app", { onError: "skip" });
    app.stream(aEvents).to(compacted);
    const run = testStreams(app);
    await run.send(a, { value: "without" }, { key: "k", value: "with" });
    const values = (await run.read(compacted)).map(({ value }) => value);
    assert.deepEqual([values, run.dropped.map(({ kind }) => kind)], [["with"], ["failed"]]);
  }
});

test("a header marks merged sessions, and in a table the start of each window", async () => {
  const log = topic("log", { key: "string", value: json() });
  const table = topic("table", { key: "string", value: json(), tombstones: true });
  const slots = topic("slots", { key: "string", value: json(), tombstones: true });
  const app = streams("app");
  const stream = app.stream(aEvents);
  const updates = stream
    .window(session({ gapMs: 10, graceMs: 100 }))
    .count("visits")
    .updates();
  for (const output of [log, table]) updates.to(output);
  stream.map(() => ({ start: 1, end: 2, value: null })).to(slots);
  const run = testStreams(app);
  await run.send(a, { key: "k", value: "", timestamp: 5 }, { key: "k", value: "", timestamp: 7 });
  const marks = [];
  for (const output of [log, table, slots])
    marks.push(
      (await run.read(output))
        .map(({ headers }) => headers.text("moldau.streams.window") ?? "")
        .join(),
    );
  assert.deepEqual(marks, [",merged,", "5,merged,5", ","]);
});

test("the result of a window, and any value that resembles one, has the JSON of its codec", () => {
  const plain = { start: 1_800_000_000_000, end: 1_800_000_060_000, value: 1 };
  const { start, end } = plain;
  const fields = [0, -0, -1.5, 1e21, "1", null, undefined, new Set([1])];
  const values: unknown[] = [
    ...Object.keys(plain).flatMap((name) => fields.map((field) => ({ ...plain, [name]: field }))),
    { end, start, value: 1 },
    { ...plain, more: 1 },
    Object.assign([], plain),
    Object.defineProperty({ start, end }, "value", { value: 1 }),
    Object.defineProperty({ ...plain }, "toJSON", { value: () => 1 }),
    parseJson(`{"start":${start},"end":${end},"value":1.00000000000000000001}`, rounded),
  ];
  const json = new WindowJson();
  for (const value of values.flatMap((other) => [other, other, plain]))
    assert.equal(json.stringify(value) ?? stringifyJson(value), stringifyJson(value));
  assert.equal(json.stringify(plain), JSON.stringify(plain));
  assert.equal(json.stringify(Object.create(plain)), undefined);
  for (const name of Object.keys(plain)) {
    for (const number of [NaN, Infinity, Infinity]) {
      const value = { ...plain, [name]: number };
      assert.throws(() => json.stringify(value) ?? stringifyJson(value), /JSON cannot hold/);
    }
  }
});

test("the results of overlapping windows have their own JSON, however many windows alternate", () => {
  const json = new WindowJson();
  for (let windows = 1; windows < 40; windows++) {
    for (let turn = 0; turn < 4 * windows; turn++) {
      const at = turn % windows;
      const result = { start: at >> 1, end: 100 + (at & 1), value: turn % 3 };
      assert.equal(json.stringify(result) ?? stringifyJson(result), JSON.stringify(result));
    }
  }
});

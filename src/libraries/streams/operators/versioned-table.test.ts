import assert from "node:assert/strict";
import { test } from "node:test";
import { streams, testStreams } from "../index.ts";
import { a, b, out, records, show, Task, written } from "../task/task.fixture.ts";

function lookupWithGrace(keepRows: boolean) {
  const app = streams("app");
  app
    .stream(a)
    .lookup(app.table(b, { historyMs: 20 }), { name: "j", graceMs: 5, keepRows, orFirstRow: false })
    .map(([, row]) => show(row ?? null))
    .to(out);
  return app;
}

for (const [keepRows, rows, late] of [
  [false, ["null", "null", "null", "null"], 4],
  [true, ["null", '"p"', '"q"', "null"], 1],
] as const) {
  test(`with keepRows ${keepRows}, ${late} of 4 records are late if the table runs ahead of a quiet stream`, async () => {
    const run = testStreams(lookupWithGrace(keepRows));
    await run.send(a, ...records("early@9 x@10 y@12"));
    await run.send(b, ...records("p@10 q@12 r@13 s@100"));
    await run.restart();
    await run.send(b, ...records("t@200"));
    await run.send(a, ...records("late@13 z@300"));
    assert.deepEqual(await written(run), rows);
    assert.deepEqual(
      run.dropped.map(({ reason }) => reason.includes("keepRows: true")),
      Array.from({ length: late }, () => !keepRows),
    );
  });
}

test("only the version that a waiting record needs outlives the history, until the record has left", () => {
  const task = new Task(lookupWithGrace(true));
  const versions = () =>
    task.state
      .store("b-history")
      .scan("k")
      .map(({ time }) => time);
  task.send("a", "k", "x", 100);
  for (const time of [0, 100, 200, 300]) task.send("b", "k", "row", time);
  assert.deepEqual(versions(), [200, 100]);
  task.reach(200);
  task.send("b", "k", "row", 400);
  assert.deepEqual(versions(), [300]);
});

/** A row is its event time, and `-@2500` is a tombstone with that timestamp. */
const deletions: [name: string, changes: string, rowAt: Record<number, string | null>][] = [
  [
    "a row is inserted again before the timestamp of its tombstone",
    "2000@0 -@2500 2010@0",
    { 2005: "2000", 2010: "2010", 3000: "2010" },
  ],
  [
    "a repeated tombstone does not hide the next row",
    "2000@0 -@2500 -@2600 2010@0",
    { 3000: "2010" },
  ],
  ["a tombstone deletes a row with a later event time", "2000@0 -@5", { 2000: null }],
  ["a row stays valid until its tombstone", "2000@0 -@2500", { 2499: "2000", 2500: null }],
  [
    "a delayed older version does not undo a deletion",
    "2000@0 -@2500 1990@0",
    { 1995: "1990", 3000: null },
  ],
];

for (const [name, changes, rowAt] of deletions) {
  test(`with a time in the values, ${name}`, async () => {
    const app = streams("app");
    app
      .stream(a)
      .lookup(app.table(b, { historyMs: 100, time: Number }))
      .map(([, row]) => row ?? null)
      .to(out);
    const run = testStreams(app);
    for (const record of records(changes))
      await run.send(b, { ...record, value: record.value === "-" ? null : record.value });
    for (const time of Object.keys(rowAt)) await run.send(a, ...records(`x@${time}`));
    assert.deepEqual([await written(run), run.dropped], [Object.values(rowAt), []]);
  });
}

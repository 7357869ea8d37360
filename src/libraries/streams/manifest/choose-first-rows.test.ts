import assert from "node:assert/strict";
import { test } from "node:test";
import { planOf, streams } from "../app.ts";
import { outlineOf } from "../rebuild/rebuilt-plan.ts";
import { a, b } from "../task/task.fixture.ts";
import { withMoves } from "../topology/moved-sources.ts";
import { tablesWithoutFirstRows } from "./choose-first-rows.ts";

type Options = readonly (boolean | undefined)[];
type Previous = Parameters<typeof tablesWithoutFirstRows>[1];

/** Starts a program that has a lookup with each of the options, and returns which of them read first rows. */
function start(options: Options, previous: Previous) {
  const app = streams("app");
  const table = app.table(b).filter(() => true);
  for (const orFirstRow of options)
    app.stream(a).lookup(table, orFirstRow === undefined ? undefined : { orFirstRow });
  const declared = planOf(app);
  const withoutFirstRows = tablesWithoutFirstRows(declared, previous);
  const plan = withMoves(declared, [], { ...declared.order, withoutFirstRows });
  const reads = plan.steps
    .filter(({ kind }) => kind === "lookup")
    .map(({ firstRows }) => firstRows !== undefined);
  assert.equal(plan.globals.length, Number(reads.includes(true)));
  const topics = [
    { role: "changelog", name: "b", step: "b", topic: "t", partitions: 1, format: {} } as const,
  ];
  return { reads, manifest: { topics, steps: outlineOf(plan), withoutFirstRows } };
}

test("a lookup without orFirstRow keeps the value with which its table began", () => {
  for (const [first, later, expected] of [
    [[undefined], [undefined], [true]],
    [[], [undefined], [true]],
    [[true], [undefined], [true]],
    [[false], [undefined], [false]],
    [[false], [true], [true]],
    [[undefined], [false], [false]],
    [[false], [undefined, true], [false, true]],
    [
      [undefined, false],
      [undefined, false],
      [true, false],
    ],
  ] as const) {
    const second = start(later, start(first, undefined).manifest);
    assert.deepEqual([second.reads, start(later, second.manifest).reads], [expected, expected]);
  }
});

test("the state of 0.6.0 keeps its lookups, and a table without state gets the default", () => {
  for (const [ran, options] of [
    [[false], [undefined]],
    [[true], [undefined]],
    [
      [true, false],
      [true, undefined],
    ],
  ] as const) {
    const stored = { ...start(ran, undefined).manifest, withoutFirstRows: undefined };
    const upgraded = start(options, stored);
    assert.deepEqual([upgraded.reads, start(options, upgraded.manifest).reads], [ran, ran]);
    assert.deepEqual(start([undefined], { ...stored, steps: undefined }).reads, [false]);
    assert.deepEqual(start([undefined], { ...stored, topics: [] }).reads, [true]);
  }
});

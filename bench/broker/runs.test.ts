import assert from "node:assert/strict";
import { test } from "node:test";
import { rangeTable, type StoredRow } from "./runs.ts";

const produce = { name: "produce", unit: "MB/s" };
const wanted = { build: "new", runs: 3 };

function row(kafka: number | null, moldau: number, more: Partial<StoredRow> = {}): StoredRow {
  return { build: "new", name: "produce", kafka, moldau, isCompiling: false, ...more };
}

test("a row has the range of the last three runs of the build, and ratios compare within a run", () => {
  const stored = [
    row(1, 999),
    row(100, 150),
    row(200, 220),
    row(5, 5, { build: "old" }),
    row(300, 270),
  ];
  const { table, missing } = rangeTable([produce], stored, wanted);
  assert.deepEqual(table[1], ["produce", "MB/s", "100–300", "150–270", "0.90–1.5×"]);
  assert.deepEqual(missing, []);
});

test("a row with too few runs of the build is missing", () => {
  const stored = [
    row(1, 1, { build: "old" }),
    row(1, 1),
    row(1, 1),
    row(1, 1, { name: "consume" }),
  ];
  assert.deepEqual(rangeTable([produce], stored, wanted).missing, ["produce"]);
});

test("a run in which Kafka was still compiling does not count", () => {
  const stored = [row(100, 100, { isCompiling: true }), row(100, 100), row(100, 100)];
  assert.deepEqual(rangeTable([produce], stored, wanted).missing, ["produce"]);
});

test("a figure that only Moldau has gets no ratio", () => {
  const { table } = rangeTable([produce], [row(null, 1), row(null, 2), row(null, 3)], wanted);
  assert.deepEqual(table[1], ["produce", "MB/s", "–", "1.00–3.00", "–"]);
});

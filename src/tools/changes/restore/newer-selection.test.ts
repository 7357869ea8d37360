import assert from "node:assert/strict";
import { test } from "node:test";
import type { RecordView } from "../../../common/records/record-cursor.ts";
import type { LogPosition } from "../../../common/core/topic-partition.ts";
import { DISORDER_MS_MAX } from "../../selection/partition-ranges.ts";
import { isCutOff, SelectionPass, type NewerSelection } from "./newer-selection.ts";

const PLACES = [0, 1, 2, 3, 4];

function recordAt(offset: number, timestamp = offset, value: string | null = "v"): RecordView {
  return {
    offset,
    timestamp,
    sequence: -1,
    key: null,
    value: value === null ? null : Buffer.from(value),
    headers: [],
  };
}

const offset = (place: number): LogPosition => ({ kind: "offset", offset: place });
const time = (place: number): LogPosition => ({ kind: "time", timeMs: place });

async function select(
  selection: NewerSelection,
  records: readonly RecordView[],
): Promise<{ pass: SelectionPass; offsets: string }> {
  const pass = new SelectionPass("orders", selection);
  let offsets = "";
  for (const record of records) if (await pass.selects(0, record)) offsets += record.offset;
  return { pass, offsets };
}

for (const at of [offset, time]) {
  const cases: readonly [name: string, NewerSelection, selected: string, cutOff: string][] = [
    ["a start", { from: at(2) }, "234", ""],
    ["an end", { until: at(2) }, "01", "234"],
    ["a start before the end", { from: at(1), until: at(3) }, "12", "34"],
    ["an end before the start", { until: at(1), from: at(3) }, "034", "12"],
    ["a start at the end", { from: at(2), until: at(2) }, "", "234"],
    ["earliest as the start", { from: { kind: "earliest" }, until: at(2) }, "01", "234"],
    ["latest as the end", { from: at(2), until: { kind: "latest" } }, "234", ""],
  ];
  for (const [name, selection, selected, cutOff] of cases)
    test(`a selection by ${at.name} with ${name} keeps the records of its range`, async () => {
      const records = PLACES.map((place) => recordAt(place));
      assert.equal((await select(selection, records)).offsets, selected);
      assert.equal(PLACES.filter((place) => isCutOff(records[place]!, selection)).join(""), cutOff);
    });
}

test("a record is late only if its timestamp is out of order by more than the tolerance", async () => {
  const selectAfter = (disorderMs: number): ReturnType<typeof select> =>
    select({ from: time(5000) }, [recordAt(0, 5000), recordAt(1, 5000 - disorderMs)]);
  const [within, beyond] = [
    await selectAfter(DISORDER_MS_MAX),
    await selectAfter(DISORDER_MS_MAX + 1),
  ];
  assert.doesNotThrow(() => within.pass.checkLateRecords());
  assert.throws(() => beyond.pass.checkLateRecords(), /whether to keep 1 late record/);
});

const RECORDS = [recordAt(0, 1000), recordAt(1, 9000, null), recordAt(2, 2000)];
const WARNINGS: readonly [name: string, NewerSelection, isCompacted: boolean, RegExp[]][] = [
  ["nothing", { from: offset(0) }, true, [/leaves out no record/]],
  [
    "one record",
    { from: offset(1) },
    false,
    [/1 newer record, with the timestamp \S+:01\.000Z\.$/],
  ],
  ["a record of a compacted topic", { from: offset(1) }, true, [/1 newer/, /is compacted/]],
  ["a tombstone", { text: "v" }, false, [/1 newer/, /1 record without a value/]],
  ["a late record", { from: time(5000), late: "skip" }, false, [/2 newer/, /leaves out 1 late/]],
  ["no late record", { from: time(5000), late: "keep" }, false, [/1 newer/, /keeps 1 late/]],
];

for (const [name, selection, isCompacted, expected] of WARNINGS)
  test(`a selection that leaves out ${name} says just that`, async () => {
    const warnings = [...(await select(selection, RECORDS)).pass.warnings({ isCompacted })];
    assert.equal(warnings.length, expected.length, warnings.join("\n"));
    for (const [index, line] of expected.entries()) assert.match(warnings[index]!, line);
  });

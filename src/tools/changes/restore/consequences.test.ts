import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { METADATA_PREFIX } from "../../../libraries/client/admin/stream-programs/rebuild-offsets.ts";
import { encodeCommitNote } from "../../../libraries/client/failures/commit-note.ts";
import { ONLY_RECORDS } from "../../../common/core/counts/record-counts.ts";
import {
  consequencesOf,
  holdsState,
  messagesOf,
  rangesText,
  type Consequence,
  type LaterTopic,
  type Progress,
} from "./consequences.ts";

const END = 8;
const OFFSETS = Array.from({ length: END }, (_, offset) => offset);
const BILLING: Progress = {
  group: "billing",
  isShareGroup: false,
  partition: 0,
  offset: 15,
  metadata: "",
  finished: [],
};
const ORDERS: LaterTopic = {
  name: "orders",
  logs: [{ first: 0, end: 20 }],
  counts: [ONLY_RECORDS],
  shared: [10],
  openBatches: [],
  progress: [BILLING],
  restoresGroups: true,
  hasFirstRecords: true,
  isCompacted: false,
  canKeep: true,
};

/** The lost, the unprocessed and the passed records. A `≤` marks an upper bound. */
function numbersOf(lines: readonly Consequence[]): string[] {
  return ["records-newer", "group-unprocessed", "group-ahead"].map((wanted) => {
    const { count = 0, message = "" } = lines.find(({ kind }) => kind === wanted) ?? {};
    return `${message.includes(`up to ${count} `) ? "≤" : ""}${count}`;
  });
}

const anyPartition = fc.record({
  first: fc.oneof(fc.constant(0), fc.nat(END)),
  shared: fc.nat(END - 1),
  offset: fc.integer({ min: -1, max: END }),
  markers: fc.subarray(OFFSETS, { maxLength: 2 }),
  finished: fc.subarray(OFFSETS, { maxLength: 3 }),
});
const anyKind = fc.constantFrom("group", "saved share group", "running share group");

test("the numbers of a plan equal a count of the single records, or say that they are upper bounds", async () => {
  const anyPartitions = fc.array(anyPartition, { minLength: 1, maxLength: 2 });
  await fc.assert(
    fc.property(anyKind, anyPartitions, (kind, drawn) => {
      const truth = { lost: 0, unprocessed: 0, passed: 0, isKnown: kind !== "running share group" };
      const progress = drawn.map(({ first, shared, offset, markers, ...rest }, partition) => {
        const finishes = kind !== "group" && offset >= 0;
        const finished = rest.finished.filter((one) => finishes && one >= Math.max(first, offset));
        for (const one of OFFSETS.slice(shared)) {
          const isPassed = one < offset || finished.includes(one);
          if (one < first && isPassed) truth.isKnown = false;
          if (markers.includes(one)) {
            if (finished.length > 0) truth.isKnown = false;
            continue;
          }
          if (one >= first) truth.lost++;
          if (isPassed) truth.passed++;
          else if (one >= first) truth.unprocessed++;
        }
        const known =
          kind === "running share group"
            ? { lag: END - offset - finished.length }
            : { finished: finished.map((one) => ({ first: one, end: one + 1 })) };
        return { ...BILLING, partition, offset, ...known };
      });
      const lines = consequencesOf({
        ...ORDERS,
        progress,
        logs: drawn.map(({ first }) => ({ first, end: END })),
        shared: drawn.map(({ shared }) => shared),
        counts: drawn.map(({ markers }) => ({
          ...ONLY_RECORDS,
          between: (from, to) =>
            OFFSETS.slice(from, to).filter((one) => !markers.includes(one)).length,
        })),
      });
      const expected = [truth.lost, truth.unprocessed, truth.passed];
      for (const [index, text] of numbersOf(lines).entries()) {
        if (truth.isKnown || !text.startsWith("≤")) assert.equal(text, String(expected[index]));
        else assert.ok(Number(text.slice(1)) >= expected[index]!);
      }
    }),
    { numRuns: 1000 },
  );
});

const TORN = [{ partition: 0, first: 6, end: 10 }];
const sharing = (more: Partial<Progress>): Progress[] => [
  { ...BILLING, isShareGroup: true, ...more },
];
const CASES: readonly [name: string, change: Partial<LaterTopic>, numbers: string][] = [
  ["was not read", { counts: undefined }, "≤10 ≤5 ≤5"],
  ["has a share group that is ahead", { progress: sharing({ lag: 2 }) }, "10 2 8"],
  ["has a share group of unknown lag", { progress: sharing({ lag: null }) }, "10 ≤5 ≤10"],
  [
    "has a share group that has not begun",
    { progress: sharing({ offset: -1, lag: null }) },
    "10 10 0",
  ],
  ["has a share group at its start", { progress: sharing({ offset: 0, lag: 17 }) }, "10 ≤10 ≤3"],
  [
    "has a share group with few old jobs",
    { progress: sharing({ offset: 4, lag: 3 }) },
    "10 ≤3 ≤10",
  ],
  ["has a passed, torn transaction", { openBatches: TORN }, "≤14 ≤5 ≤9"],
  [
    "has a torn transaction that a group is reading",
    { openBatches: TORN, progress: [{ ...BILLING, offset: 7 }] },
    "≤14 ≤13 ≤1",
  ],
  [
    "has a torn transaction that a share group may have finished",
    { openBatches: TORN, progress: sharing({ offset: 7 }) },
    "≤14 ≤13 ≤4",
  ],
  [
    "has a torn transaction, and a group without offsets",
    { openBatches: TORN, progress: [], readers: ["billing"] },
    "≤14 ≤14 0",
  ],
  ["lacks the restored open transaction", { openBatches: TORN, shared: [5] }, "15 5 10"],
  [
    "has open transactions in partitions that have not grown or are missing",
    {
      logs: [...ORDERS.logs, { first: 0, end: 10 }],
      shared: [10, 10],
      openBatches: [1, 2].map((partition) => ({ ...TORN[0]!, partition })),
    },
    "10 5 5",
  ],
];

for (const [name, change, numbers] of CASES)
  test(`the plan has the closest numbers that are known for a topic that ${name}`, () => {
    assert.equal(numbersOf(consequencesOf({ ...ORDERS, ...change })).join(" "), numbers);
  });

test("each reader is named with its kind and its remedy, in the order of the names", () => {
  const lines = consequencesOf({
    ...ORDERS,
    progress: [
      { ...BILLING, group: "workers", isShareGroup: true, offset: 20 },
      { ...BILLING, group: "totals", offset: 20, metadata: `${METADATA_PREFIX}{}` },
      { ...BILLING, group: "totals", partition: 1, offset: 0 },
      { ...BILLING, offset: 11, metadata: encodeCommitNote({ deadLetterTopic: true })! },
      { ...BILLING, partition: 1, offset: 0 },
    ],
    readers: ["new"],
    unknownGroups: ["hidden"],
  });
  const expected = [
    /^orders loses 10 newer records\. /,
    /^Group "billing" has not processed 9 newer records /,
    /^Group "billing" has passed 1 record of orders that does not .* its dead letter topic.*again\.$/,
    /^It is unknown how many newer records of orders group "hidden" has passed/,
    /^Group "new" has not processed 10 newer records /,
    /^The stream program totals has passed 10 records .* that do not .*: moldau streams reset totals /,
    /^Share group "workers" has passed 10 records .*: moldau group reset workers /,
    /used again for other records: 10 to 19 in orders-0\./,
  ];
  assert.equal(lines.length, expected.length);
  for (const [index, line] of expected.entries()) assert.match(lines[index]!.message, line);
});

test("only partitions that have grown use their offsets again, and a topic without any loses nothing", () => {
  assert.deepEqual(consequencesOf({ ...ORDERS, shared: [20] }), []);
  const logs = [...ORDERS.logs, ...ORDERS.logs];
  const lines = consequencesOf({ ...ORDERS, logs, shared: [20, 19], progress: [], point: "1.9" });
  assert.match(
    messagesOf(lines).join("\n"),
    /1 newer record, which recovery point 1\.9 has\..*\n.*other records: 19 in orders-1\./,
  );
});

test("no command is advised if the newer offsets hold no record", () => {
  const [line] = consequencesOf({ ...ORDERS, counts: [{ ...ONLY_RECORDS, between: () => 0 }] });
  assert.equal(line?.message, "orders loses 0 newer records.");
});

test("a long list of offsets says how many partitions it leaves out", () => {
  const ranges = Array.from({ length: 12 }, (_, partition) => ({
    topic: "orders",
    partition,
    first: 0,
    end: 1,
  }));
  assert.match(rangesText(ranges), /, 0 in orders-9, and others in 2 more partitions$/);
});

test("a changelog holds state whichever of several programs it belongs to", () => {
  const topics = new Set(["a-manifest", "a-status", "b-manifest", "b-status"]);
  assert.deepEqual(
    ["a", "b", "c"].map((program) => holdsState(`${program}-sum-changelog`, topics)),
    [true, true, false],
  );
});

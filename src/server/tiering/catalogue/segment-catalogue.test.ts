import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { LogHistory } from "./log-history.ts";
import type { RemoteSegment, SegmentState } from "./remote-segment.ts";
import { SegmentCatalogue } from "./segment-catalogue.ts";
import { epochEntries, eventOf, ORDERS, segmentOf } from "./segments.fixture.ts";

function historyOf(epochs: readonly number[], logStartOffset = 0): LogHistory {
  const entries = epochEntries(epochs.slice(logStartOffset), logStartOffset);
  return { leaderEpochs: { entries }, logEndOffset: epochs.length };
}

function catalogueOf(segments: readonly RemoteSegment[]): SegmentCatalogue {
  const catalogue = new SegmentCatalogue(ORDERS);
  for (const segment of segments)
    for (const state of [0, 1] as const) catalogue.apply(eventOf(segment, state));
  return catalogue;
}

test("a segment takes only the allowed steps, and is read only when its copy is finished", async () => {
  const allowed = new Set(["undefined 0", "0 1", "0 2", "1 2", "2 3"]);
  await fc.assert(
    fc.property(fc.array(fc.constantFrom<SegmentState>(0, 1, 2, 3), { minLength: 8 }), (states) => {
      const catalogue = new SegmentCatalogue(ORDERS);
      const segment = segmentOf(0, [0, 0]);
      let expected: SegmentState | undefined;
      for (const state of states) {
        catalogue.apply(eventOf(segment, state));
        if (allowed.has(`${expected} ${state}`)) expected = state;
        assert.equal(catalogue.stateOf(segment.id), expected);
        assert.equal(catalogue.find(historyOf([0, 0]), 1) !== undefined, expected === 1);
        assert.equal(catalogue.sizeBytes, expected === 1 ? 2 : 0);
      }
    }),
  );
});

test("after any elections the ranges have exactly those records of the log that are in the bucket", async () => {
  const election = fc.record({
    from: fc.nat(),
    lost: fc.nat(4),
    written: fc.integer({ min: 1, max: 8 }),
  });
  const upload = fc.record({
    by: fc.nat(),
    start: fc.nat(),
    length: fc.integer({ min: 1, max: 9 }),
    fate: fc.nat(4),
  });
  await fc.assert(
    fc.property(
      fc.array(election, { minLength: 1 }),
      fc.array(upload, { minLength: 4 }),
      fc.nat(4),
      (elections, uploads, logStart) => {
        // Each log is the leader epoch of each of its offsets.
        const logs = [[0, 0, 0, 0, 0]];
        for (const { from, lost, written } of elections) {
          const before = logs[from % logs.length]!;
          logs.push([
            ...before.slice(0, Math.max(0, before.length - lost)),
            ...Array<number>(written).fill(logs.length),
          ]);
        }
        const copies = uploads.map(({ by, start, length, fate }) => {
          const source = logs[by % logs.length]!;
          const offset = start % source.length;
          return {
            source,
            segment: segmentOf(offset, source.slice(offset, offset + length)),
            isDeleted: fate === 0,
          };
        });
        const catalogue = catalogueOf(copies.map(({ segment }) => segment));
        for (const { segment, isDeleted } of copies)
          if (isDeleted) catalogue.apply(eventOf(segment, 2));
        const log = logs.at(-1)!;
        const ranges = [...catalogue.ranges(historyOf(log, logStart), 0)];
        for (let offset = logStart; offset < log.length + 9; offset++) {
          const has = (range: { startOffset: number; endOffset: number }): boolean =>
            range.startOffset <= offset && offset <= range.endOffset;
          const stored = copies.filter(({ segment, isDeleted }) => !isDeleted && has(segment));
          const right = stored
            .filter(({ source }) => source[offset] === log[offset])
            .map(({ segment }) => segment);
          const found = ranges.filter(has);
          assert.equal(catalogue.segmentsWith(offset).length, stored.length);
          assert.equal(found.length, Math.min(1, right.length));
          assert.ok(found.every(({ segment }) => right.includes(segment)));
        }
      },
    ),
  );
});

test("the highest offset stops before records that a replica could not get back whole", () => {
  const history = historyOf([0, 0, 0, 0, 1, 1, 1, 1]);
  const first = segmentOf(0, [0, 0]);
  const rows: [string, RemoteSegment[], number, number][] = [
    ["nothing", [], 0, -1],
    ["all left the disk", [first], 2, 1],
    ["overlap", [first, segmentOf(1, [0, 0, 0, 1])], 0, 4],
    ["a gap", [first, segmentOf(4, [1, 1])], 0, 1],
    ["a gap at the start", [segmentOf(4, [1, 1])], 0, -1],
    ["an end in another history", [first, segmentOf(2, [0, 0, 0])], 0, 1],
    ["a whole segment beside it", [first, segmentOf(2, [0, 0, 0]), segmentOf(2, [0])], 0, 2],
    ["an end beyond the log", [first, segmentOf(2, [0, 0, 1, 1, 1, 1, 1])], 0, 1],
  ];
  for (const [name, segments, localStart, expected] of rows) {
    assert.equal(catalogueOf(segments).highestOffset(history, localStart), expected, name);
  }
});

test("the catalogue remembers the last 256 deletions, and the highest expired offset", () => {
  const segments = Array.from({ length: 257 }, (_, index) => segmentOf(300 - index, [0]));
  const catalogue = catalogueOf(segments);
  assert.deepEqual([catalogue.expiredOffset, catalogue.lastDeletionMs], [-1, undefined]);
  for (const state of [2, 3] as const) {
    assert.equal(catalogue.isEmpty, false);
    for (const segment of segments) catalogue.apply(eventOf(segment, state));
  }
  assert.deepEqual(
    segments.slice(0, 2).map(({ id }) => catalogue.stateOf(id)),
    [undefined, 3],
  );
  assert.deepEqual(
    [catalogue.isEmpty, catalogue.expiredOffset, catalogue.lastDeletionMs],
    [true, 300, segments[0]!.eventTimestampMs],
  );
});

test("a catalogue with segments in any two states is not empty", () => {
  for (const steps of [
    [[0], [0, 1]],
    [[0], [0, 2]],
  ] as const) {
    const catalogue = catalogueOf([]);
    for (const states of steps) {
      const segment = segmentOf(0, [0]);
      for (const state of states) catalogue.apply(eventOf(segment, state));
    }
    assert.equal(catalogue.isEmpty, false);
  }
});

test("among whole segments with an offset, the first that reaches farthest is read", () => {
  const segments = [[0], [0, 0, 0], [0, 0, 0], [0, 0], [0, 0, 0, 0, 1]].map((epochs) =>
    segmentOf(0, epochs),
  );
  assert.equal(catalogueOf(segments).find(historyOf([0, 0, 0, 0, 0]), 0)?.segment, segments[1]);
});

test("an update to COPY_STARTED changes no state", () => {
  const [catalogue, segment] = [catalogueOf([]), segmentOf(0, [0])];
  for (const state of [0, 1, 2, 3] as const) {
    catalogue.apply(eventOf(segment, state));
    catalogue.apply({ kind: "update", segment, state: 0, brokerId: 1, eventTimestampMs: 0 });
    assert.equal(catalogue.stateOf(segment.id), state);
  }
});

test("a look-up touches only the segments near its offset", () => {
  const touched = new Set<number>();
  const segments = [3, 9, 0, 7, 1, 5, 8, 2, 6, 4].map((offset) => ({
    ...segmentOf(offset, [0]),
    get endOffset(): number {
      touched.add(offset);
      return offset;
    },
  }));
  const catalogue = catalogueOf(segments);
  for (const offset of [1, 5]) {
    touched.clear();
    catalogue.find(historyOf(Array<number>(10).fill(0)), offset);
    assert.deepEqual([...touched], [offset, offset + 1]);
  }
});

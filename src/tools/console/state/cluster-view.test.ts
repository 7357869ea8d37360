import assert from "node:assert/strict";
import { UNCOUNTED } from "../../../common/core/counts/record-counts.ts";
import { test } from "node:test";
import type { ClusterSample, GroupSample } from "../sampling/cluster-sample.ts";
import type { GroupRow } from "../shared/group-api.ts";
import { ClusterView } from "./cluster-view.ts";
import { Flow } from "./flow.ts";

interface Setting {
  readonly atMs: number;
  readonly ends: readonly number[];
  readonly starts?: readonly number[];
  readonly committed?: readonly (number | undefined)[];
  readonly members?: number;
  readonly memberStarts?: number;
  /** Partitions that members are assigned. */
  readonly reads?: readonly number[];
  readonly topicId?: string;
  readonly isUncounted?: boolean;
}

function sampleOf({
  atMs,
  ends,
  starts,
  committed,
  members = 1,
  memberStarts = 0,
  reads = [],
  topicId = "A",
  isUncounted = false,
}: Setting): ClusterSample {
  const groups: GroupSample[] =
    committed === undefined
      ? []
      : [
          {
            name: "billing",
            type: "classic",
            state: "Stable",
            members,
            starts: memberStarts,
            reads: new Map([["orders", reads]]),
            assignmentHash: "",
            committed: new Map([
              [
                "orders",
                new Map(
                  committed.flatMap((offset, partition) =>
                    offset === undefined ? [] : [[partition, offset] as const],
                  ),
                ),
              ],
            ]),
          },
        ];
  return {
    atMs,
    topics: [
      {
        name: "orders",
        topicId,
        isInternal: false,
        partitions: ends.map((endOffset, partition) => ({
          partition,
          leader: 1,
          leaderEpoch: 0,
          replicas: [1],
          isr: [1],
          startOffset: starts?.[partition] ?? 0,
          endOffset,
          ...(isUncounted && { counts: UNCOUNTED }),
        })),
      },
    ],
    groups,
  };
}

test("rates cover the last seconds, and fall to zero without new records", () => {
  const view = new ClusterView();
  view.apply(sampleOf({ atMs: 0, ends: [0, 0] }));
  view.apply(sampleOf({ atMs: 1000, ends: [100, 0] }));
  assert.equal(view.topicRow("orders")?.inRecords, 100);
  view.apply(sampleOf({ atMs: 2000, ends: [200, 100] }));
  assert.equal(view.topicRow("orders")?.inRecords, 150);
  assert.equal(view.partitionRate("orders", 0), 100);
  assert.equal(view.topicRow("orders")?.records, 300);
  for (let second = 3; second < 8; second++) {
    view.apply(sampleOf({ atMs: second * 1000, ends: [200, 100] }));
  }
  assert.equal(view.topicRow("orders")?.inRecords, 0);
});

test("a sample returns only changed and removed rows", () => {
  const view = new ClusterView();
  const first = view.apply(sampleOf({ atMs: 0, ends: [5], committed: [2] }));
  assert.deepEqual([first.topics.changed.length, first.groups.changed.length], [1, 1]);
  // The second sample adds the rates.
  view.apply(sampleOf({ atMs: 500, ends: [5], committed: [2] }));
  const same = view.apply(sampleOf({ atMs: 1000, ends: [5], committed: [2] }));
  assert.deepEqual([same.topics.changed, same.groups.changed], [[], []]);
  const gone = view.apply({ atMs: 2000, topics: [], groups: [] });
  assert.deepEqual([gone.topics.removed, gone.groups.removed], [["orders"], ["billing"]]);
});

test("lag does not count deleted records and is never negative", () => {
  const view = new ClusterView();
  view.apply(
    sampleOf({ atMs: 0, ends: [100, 50, 10], starts: [40, 0, 0], committed: [20, 60, undefined] }),
  );
  assert.equal(view.groupRow("billing")?.lag, 60);
  assert.equal(view.topicRow("orders")?.lag, 60);
  assert.equal(view.topicRow("orders")?.groups, 1);
});

test("without a committed offset, the lag of an assigned partition counts from its first record", () => {
  const view = new ClusterView();
  const neverCommits = { ends: [100, 50], starts: [40, 0], committed: [], reads: [0, 1] };
  view.apply(sampleOf({ atMs: 0, ...neverCommits }));
  assert.equal(view.groupRow("billing")?.lag, 110);
  assert.equal(view.topicRow("orders")?.lag, 110);
  view.apply(sampleOf({ atMs: 16_000, ...neverCommits }));
  assert.equal(view.groupRow("billing")?.isStuck, true);
});

test("a group that was idle is not stuck as soon as a record arrives", () => {
  const view = new ClusterView();
  const idle = sampleOf({ atMs: 0, ends: [5], committed: [5] });
  for (const atMs of [0, 1000, 60_000]) view.apply({ ...idle, atMs });
  const written = { ...sampleOf({ atMs: 0, ends: [6] }), groups: idle.groups };
  const stuck = [61_000, 75_999, 76_000].map((atMs) => {
    view.apply({ ...written, atMs });
    return view.groupRow("billing")?.isStuck;
  });
  assert.deepEqual(stuck, [false, false, true]);
});

test("a group falls behind only if its lag has grown for a minute", () => {
  const cases: readonly [string, (second: number) => number, firstAndLast: unknown[]][] = [
    ["steady growth", (second) => second, [80, 199]],
    ["slow growth", (second) => Math.floor(second * 0.9), [undefined, undefined]],
    ["a commit every seven seconds", (second) => 500 + (second % 7) * 50, [undefined, undefined]],
    ["one burst", (second) => (second < 90 ? 0 : 9000 - second), [undefined, undefined]],
    ["growth that is caught up", (second) => (second < 110 ? second : second % 2), [80, 109]],
    ["growth that stops", (second) => Math.min(second, 100), [80, 109]],
  ];
  for (const [name, lagAt, expected] of cases) {
    const view = new ClusterView();
    const warned = Array.from({ length: 200 }, (_, second) => second).filter((second) => {
      const committed = second * 10_000;
      view.apply(
        sampleOf({
          atMs: second * 1000,
          ends: [committed + lagAt(second)],
          committed: [committed],
        }),
      );
      return view.groupRow("billing")?.isFallingBehind;
    });
    assert.deepEqual([name, warned[0], warned.at(-1)], [name, ...expected]);
  }
});

test("a group with lag is stuck if it commits nothing for a while", () => {
  const view = new ClusterView();
  for (let second = 0; second <= 16; second++) {
    view.apply(sampleOf({ atMs: second * 1000, ends: [100 + second], committed: [50] }));
  }
  assert.equal(view.groupRow("billing")?.isStuck, true);
  assert.ok((view.groupRow("billing")?.lagTrend ?? 0) > 0.9);
  view.apply(sampleOf({ atMs: 17_000, ends: [117], committed: [51] }));
  assert.equal(view.groupRow("billing")?.isStuck, false);
});

test("a topic that was deleted and created again starts with new rates", () => {
  const view = new ClusterView();
  view.apply(sampleOf({ atMs: 0, ends: [1000] }));
  view.apply(sampleOf({ atMs: 1000, ends: [0], topicId: "B" }));
  assert.equal(view.topicRow("orders")?.inRecords, undefined);
  assert.equal(view.topicRow("orders")?.topicId, "B");
});

test("a rate after a quiet time covers the whole period between two slow samples", () => {
  const view = new ClusterView();
  const quiet = sampleOf({ atMs: 0, ends: [0] });
  for (const atMs of [5000, 10_000, 15_000]) view.apply({ ...quiet, atMs });
  view.apply(sampleOf({ atMs: 20_000, ends: [500] }));
  assert.equal(view.topicRow("orders")?.inRecords, 100);
});

test("among a thousand topics and groups, a sample reads only the partitions of those that changed", () => {
  const view = new ClusterView();
  let reads = 0;
  const partitions = Array.from({ length: 10 }, (_, partition) => ({
    partition,
    leader: 1,
    leaderEpoch: 0,
    replicas: [1],
    isr: [1],
    startOffset: 0,
    get endOffset() {
      reads++;
      return 10;
    },
  }));
  const topics = Array.from({ length: 1000 }, (_, index) => ({
    name: `topic-${index}`,
    topicId: `id-${index}`,
    isInternal: false,
    partitions,
  }));
  const groups = Array.from({ length: 1000 }, (_, index) => ({
    name: `group-${index}`,
    type: "classic" as const,
    state: "Stable",
    members: 1,
    reads: new Map(),
    assignmentHash: "",
    starts: 0,
    committed: new Map([[`topic-${index}`, new Map(partitions.map((p) => [p.partition, 5]))]]),
  }));
  const apply = (atMs: number): readonly number[] => {
    reads = 0;
    const changes = view.apply({ atMs, topics, groups });
    return [changes.topics.changed.length, changes.groups.changed.length];
  };
  assert.deepEqual(apply(0), [1000, 1000]);
  const readsOfAll = reads;
  assert.ok(
    readsOfAll >= 10_000 && readsOfAll <= 100_000,
    `${readsOfAll} reads of 10,000 partitions`,
  );
  // The rates of new rows need some samples to settle.
  for (const atMs of [4000, 8000, 12_000]) apply(atMs);
  assert.deepEqual([...apply(13_000), reads], [0, 0, 0]);
  topics[7] = { ...topics[7]! };
  apply(14_000);
  assert.ok(reads > 0 && reads <= readsOfAll / 1000, `${reads} reads for one topic`);
  assert.equal(view.groupRow("group-7")?.lag, 50);
});

test("unchanged objects create no rows and keep their rates", () => {
  const view = new ClusterView();
  const still = sampleOf({ atMs: 0, ends: [100], committed: [40] });
  view.apply(still);
  for (let second = 1; second <= 20; second++) view.apply({ ...still, atMs: second * 1000 });
  const { topics, groups } = view.apply({ ...still, atMs: 21_000 });
  assert.deepEqual([topics.changed, groups.changed], [[], []]);
  assert.equal(view.groupRow("billing")?.isStuck, true, "standing still is noticed all the same");
  const next = sampleOf({ atMs: 22_000, ends: [150], committed: [60] });
  assert.equal(view.apply(next).topics.changed[0]?.inRecords, 16.7);
  assert.equal(view.groupRow("billing")?.lag, 90);
  assert.equal(view.groupRow("billing")?.isStuck, false);
});

test("a group is restarting from its second start without progress, until no more follow", () => {
  const view = new ClusterView();
  const isRestartingAt = (atMs: number, memberStarts: number, offset = 20): boolean | undefined => {
    view.apply(sampleOf({ atMs, ends: [300], committed: [offset], members: 0, memberStarts }));
    return view.groupRows[0]?.isRestarting;
  };
  assert.equal(isRestartingAt(0, 5), false);
  assert.equal(isRestartingAt(20_000, 6), false);
  assert.equal(isRestartingAt(21_000, 7), true);
  assert.equal(isRestartingAt(90_000, 7), false);
  assert.equal(isRestartingAt(91_000, 8), true);
  assert.equal(isRestartingAt(92_000, 9, 21), false);
});

test("a row has changed when only the time of its oldest record has become known", () => {
  const view = new ClusterView();
  const apply = (atMs: number): readonly GroupRow[] =>
    view.apply(sampleOf({ atMs, ends: [300], committed: [20], members: 0 })).groups.changed;
  apply(1_000_000);
  apply(1_020_000);
  assert.deepEqual(apply(1_040_000), []);
  for (const { times } of view.nextRecords()) times.learn(0, 20, 5000);
  assert.deepEqual(
    apply(1_041_000).map(({ oldestMs }) => oldestMs !== undefined),
    [true],
  );
});

test("a topic is uneven only if it has too many records for that to be chance", () => {
  const skewOf = (ends: readonly number[]): number | undefined => {
    const view = new ClusterView();
    view.apply(sampleOf({ atMs: 0, ends: [0, 0, 0] }));
    view.apply(sampleOf({ atMs: 3000, ends }));
    return new Flow().next(view, []).topics[0]?.skew;
  };
  assert.deepEqual([skewOf([1, 0, 0]), skewOf([7, 1, 1]), skewOf([60, 0, 0])], [1, 1, 3]);
});

test("a group is stalled if one of its assigned partitions makes no progress", () => {
  for (const [reads, atMs, offset, expected] of [
    [[0, 1], 30_000, 5, true],
    [[0, 1], 29_999, 5, undefined],
    [[0, 1], 30_000, 6, undefined],
    [[1], 30_000, 5, undefined],
  ] as const) {
    const view = new ClusterView();
    view.apply(sampleOf({ atMs: 0, ends: [9, 9], committed: [5, 5], reads }));
    view.apply(sampleOf({ atMs, ends: [9, 9], committed: [offset, 8], reads }));
    assert.equal(view.groupRow("billing")?.isStalled, expected);
  }
});

test("last offsets that may be transaction markers do not make a group stuck", () => {
  for (const [isUncounted, committed, expected] of [
    [true, [8, 8], false],
    [true, [8, 7], true],
    [false, [8, 8], true],
  ] as const) {
    const view = new ClusterView();
    for (const atMs of [0, 60_000])
      view.apply(sampleOf({ atMs, ends: [9, 9], committed, isUncounted }));
    assert.equal(view.groupRow("billing")?.isStuck, expected);
  }
});

test("a connection whose rate counts offsets is marked as an upper bound", () => {
  for (const isUncounted of [true, false]) {
    const view = new ClusterView();
    const flow = new Flow();
    const edges = [0, 1].map((second) => {
      view.apply(sampleOf({ atMs: second * 1000, ends: [9], committed: [second], isUncounted }));
      return flow.next(view, []).edges[0];
    });
    assert.deepEqual(edges[1]?.upperBounds, isUncounted ? ["records"] : undefined);
  }
});

for (const [cause, progressOf] of Object.entries({
  "a long job": (done: number, end: number): Partial<GroupSample> => ({
    type: "share",
    shareLags: new Map([["orders", new Map([[0, end - done]])]]),
  }),
  "a waiting key": (doneSum: number): Partial<GroupSample> => ({ waiting: { keys: 1, doneSum } }),
}))
  test(`a group whose offset is held by ${cause} is stuck only if it finishes no other record`, () => {
    const view = new ClusterView();
    const isStuckAt = (second: number, done: number): boolean | undefined => {
      const end = 10 * second + 1;
      const sample = sampleOf({ atMs: 1_000 * second, ends: [end], committed: [0] });
      view.apply({ ...sample, groups: [{ ...sample.groups[0]!, ...progressOf(done, end) }] });
      return view.groupRow("billing")?.isStuck;
    };
    for (let second = 0; second <= 60; second++)
      assert.equal(isStuckAt(second, 10 * second), false);
    for (let second = 61; second < 80; second++) isStuckAt(second, 600);
    assert.equal(isStuckAt(80, 600), true);
  });

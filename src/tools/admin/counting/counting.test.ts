import assert from "node:assert/strict";
import { test } from "node:test";
import { buildBatch } from "../../../common/records/build.ts";
import type { FetchedBatches } from "../../../libraries/client/admin/fetch-batches.ts";
import { markBatches } from "./mark-batches.ts";
import { OffsetKind, OffsetMap } from "./offset-map.ts";
import { PartitionCounter, type LogToCount } from "./partition-counter.ts";
import {
  countRecords,
  ONLY_RECORDS,
  UNCOUNTED,
} from "../../../common/core/counts/record-counts.ts";
import type { TopicTraits } from "./topic-traits.ts";

/** `r` is a plain record, `a` one of the producer 10, `A` its marker, and `.` was compacted. */
function batches(log: string, from = 0, lastStableOffset = from + log.length): FetchedBatches {
  const built = log.split("").flatMap((letter, index) =>
    letter === "."
      ? []
      : [
          buildBatch([{ timestamp: 1, key: null, value: null }], {
            baseOffset: from + index,
            producerId: Number.parseInt(letter, 36),
            producerEpoch: 0,
            baseSequence: 0,
            isTransactional: letter !== "r",
            isControl: letter < "a",
          }),
        ],
  );
  return { records: Buffer.concat(built), abortedTransactions: null, lastStableOffset };
}

const PLAIN = { coordinatorEpoch: null, currentTransactionStartOffset: null };
const TRAITS = { mayRead: true, isCompacted: false, isTiered: false };

function counterOf(
  log: Partial<LogToCount>,
  traits: Partial<TopicTraits> = {},
  producers: Parameters<PartitionCounter["learnProducers"]>[0] = [
    { ...PLAIN, coordinatorEpoch: 0 },
  ],
): PartitionCounter {
  const place = { topic: "t", topicId: "id", partition: 0, leader: 0, leaderEpoch: 0 };
  const counter = new PartitionCounter({
    ...place,
    startOffset: 0,
    endOffset: 4,
    hasGroup: true,
    ...log,
  });
  counter.learnTraits({ ...TRAITS, ...traits }, 0);
  counter.learnProducers(producers, 0);
  counter.keepNewest(10_000);
  return counter;
}

test("markers, aborted records and removed records are gaps", () => {
  for (const [log, abortedAt, expected] of [
    ["rrrrrrrr", [], "rrrrrrr?"],
    ["..r.r", [], "--r-r???"],
    ["aaAr", [], "rr-r????"],
    ["abraBAa", [0], "-rr---r?"],
    ["aAaAaA", [4, 0], "--r---??"],
    ["aAaAaA", [2], "r---r-??"],
  ] as const) {
    const map = new OffsetMap();
    const abortedTransactions = abortedAt.map((firstOffset) => ({ producerId: 10, firstOffset }));
    const reached = markBatches(map, { ...batches(log), abortedTransactions }, { from: 0, to: 7 });
    const kinds = Array.from({ length: 8 }, (_, offset) => "?r-"[map.kindAt(offset)]).join("");
    assert.deepEqual([log, kinds, reached], [log, expected, expected.indexOf("?")]);
  }
});

test("the map agrees with a list at the borders of its pages, also beyond 32 bits", () => {
  const base = 2 ** 40;
  const map = new OffsetMap();
  const list = new Array<number>(5000).fill(OffsetKind.unread);
  const borders = [0, 4, 5, 1023, 1024, 1025, 2048, 3072, 3100, 3101, 5000];
  const compare = (): void => {
    for (const [from, to] of borders.flatMap((low) =>
      borders.map((high) => [low, high] as const),
    )) {
      const part = list.slice(from, to);
      const unread = part.lastIndexOf(OffsetKind.unread);
      assert.equal(
        map.countGaps(base + from, base + to),
        part.filter((kind) => kind === OffsetKind.gap).length,
      );
      assert.equal(
        map.lastUnread(base + from, base + to),
        unread < 0 ? undefined : base + from + unread,
      );
    }
  };
  for (const [from, to, kind] of [
    [5, 3100, OffsetKind.gap],
    [1000, 1030, OffsetKind.record],
  ] as const) {
    map.set(base + from, base + to, kind);
    list.fill(kind, from, to);
  }
  compare();
  map.forgetRecords();
  list.fill(OffsetKind.unread, 1000, 1030);
  compare();
  map.forgetBefore(base + 1024);
  list.fill(OffsetKind.unread, 0, 1024);
  compare();
});

test("a lag counts records, and is an upper bound if a share group has finished unknown offsets", () => {
  const counter = counterOf({ endOffset: 6 });
  counter.learnBatches(0, batches("aAaAaA"));
  for (const [counts, position, shareLag, records, isUpperBound] of [
    [counter.counts, undefined, undefined, 3, false],
    [counter.counts, 5, undefined, 0, false],
    [counter.counts, 9, undefined, 0, false],
    [counter.counts, 1, 5, 2, false],
    [counter.counts, 1, 4, 2, true],
    [counter.counts, 1, 0, 0, false],
    [ONLY_RECORDS, 1, 2, 2, false],
    [UNCOUNTED, 5, undefined, 1, true],
  ] as const) {
    const log = { startOffset: 0, endOffset: 6, counts };
    assert.deepEqual(countRecords(log, position, shareLag), { records, isUpperBound });
  }
});

test("only readable partitions that may have gaps are read, and little of tiered storage", () => {
  const tiered = (hasGroup: boolean) =>
    Object.assign(counterOf({ endOffset: 500, hasGroup }), { localStartOffset: 500 });
  for (const [name, counter, probe, fetch] of [
    ["transactional", counterOf({ startOffset: 1 }), 3, 1],
    ["long", counterOf({ endOffset: 50_000 }), 49_999, 48_999],
    [
      "first transaction",
      counterOf({}, {}, [PLAIN, { ...PLAIN, currentTransactionStartOffset: 0 }]),
      3,
      0,
    ],
    ["compacted", counterOf({}, { isCompacted: true }, [PLAIN]), 3, 0],
    ["expired producers", counterOf({}, {}, []), 3],
    ["plain", counterOf({}, {}, [PLAIN])],
    ["forbidden", counterOf({}, { mayRead: false })],
    ["offline", counterOf({ leader: -1 })],
    ["empty", counterOf({ startOffset: 4 })],
    ["tiered", tiered(true), 499, 400],
    ["tiered, without a group", tiered(false)],
  ] as const) {
    assert.deepEqual([name, counter.nextProbe(), counter.nextFetch()], [name, probe, fetch]);
  }
});

test("without producers, the last batch tells whether a partition is transactional", () => {
  for (const [last, fetch] of [["A", 0], ["r"], [""]] as const) {
    const counter = counterOf({}, {}, []);
    assert.equal(counter.counts, UNCOUNTED);
    counter.learnProbe(3, batches(last, 3, 4));
    assert.deepEqual(
      [counter.nextProbe(), counter.nextFetch(), counter.counts.isExact(0, 4)],
      [undefined, fetch, fetch === undefined],
    );
  }
});

test("the producers of a plain partition are checked again only after new records", () => {
  const counter = counterOf({}, {}, [PLAIN]);
  assert.equal(counter.needsProducers(9000), false);
  counter.log = { ...counter.log, endOffset: 5 };
  assert.deepEqual([counter.needsProducers(1999), counter.needsProducers(2000)], [false, true]);
});

test("offsets before the window make a count an upper bound", () => {
  const counter = counterOf({});
  counter.keepNewest(2);
  counter.learnBatches(counter.nextFetch()!, batches("aA", 2));
  const { counts } = counter;
  assert.deepEqual(
    [counter.nextFetch(), counts.between(0, 4), counts.isExact(1, 4), counts.isExact(2, 4)],
    [undefined, 3, false, true],
  );
});

test("a transaction that stays open makes a count an upper bound until it ends", () => {
  const counter = counterOf({});
  for (const [endOffset, from, log, isExact, isOpen] of [
    [3, 0, "aA", true, true],
    [5, 2, "", false, true],
    [6, 2, "abBA", true, false],
  ] as const) {
    counter.log = { ...counter.log, endOffset };
    assert.equal(counter.nextFetch(), from);
    counter.learnBatches(from, batches(log, from));
    assert.deepEqual(
      [counter.nextFetch(), counter.counts.isExact(0, endOffset), counter.hasOpenTransaction],
      [undefined, isExact, isOpen],
    );
  }
});

test("a compacted partition is counted again after five minutes", () => {
  const counter = counterOf({}, { isCompacted: true });
  counter.learnBatches(0, batches(".rrr"));
  const fetches = [299_999, 300_000].map((nowMs) => {
    counter.learnTraits({ ...TRAITS, isCompacted: true }, nowMs);
    return counter.nextFetch();
  });
  assert.deepEqual(fetches, [undefined, 1]);
  counter.learnBatches(1, batches(".rr", 1));
  assert.deepEqual([counter.counts.between(0, 4), counter.counts.isExact(0, 4)], [2, false]);
});

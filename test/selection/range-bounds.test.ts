/** The bounds of ranges, against a model of the logs. `test/awkward-topics` shows that each front end uses them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { listNames } from "../../src/common/core/quantity-text.ts";
import { SimRandom } from "../../src/common/platform/simulated/random.ts";
import type { LogPosition } from "../../src/common/core/topic-partition.ts";
import { Consumer } from "../../src/libraries/client/consumer/consumer.ts";
import { heldBackNotes } from "../../src/tools/console/messages/topic-bounds.ts";
import { offsetsWithin, resolvePositions } from "../../src/tools/selection/log-offsets.ts";
import {
  earlyRecordNotes,
  emptyRangeNotes,
  LATE_OFFSETS_MAX,
  rangeNotes,
  readOnFrom,
  resolveRanges,
} from "../../src/tools/selection/partition-ranges.ts";
import { numbers } from "../client/kit-scene.fixture.ts";
import { ALL, EARLIEST, last, LATEST, Logs, offset, type Entry, type Log } from "./logs.fixture.ts";

const DAY_MS = 86_400_000;

/** Whether a record lies at a position or after it. `shown` are all records of its log that a reader gets. */
function isFrom(at: LogPosition, record: Entry, shown: readonly Entry[]): boolean {
  if (at.kind === "offset") return record.offset >= at.offset;
  if (at.kind === "time") return record.timestamp >= at.timeMs;
  if (at.kind === "last") return shown.length - shown.indexOf(record) <= at.count;
  return at.kind === "earliest";
}

function shownOf({ entries, first, stableEnd }: Log, withUncommitted: boolean): Entry[] {
  return entries.filter(
    (one) => one.offset >= first && (withUncommitted || (!one.isAborted && one.offset < stableEnd)),
  );
}

function randomScript(random: SimRandom): string {
  const steps = numbers(3 + random.below(7)).map(
    () => `${["", "", "", "c", "a", "a", "o"][random.below(7)]}${random.below(6)}`,
  );
  // Retention does not pass an open transaction here.
  const open = steps.findIndex((step) => step.startsWith("o"));
  return steps.toSpliced(random.below(open < 0 ? 4 : open + 1), 0, "|").join(" ");
}

test("a list has exactly the records between its positions, and says if an open transaction hides its end", async () => {
  const random = new SimRandom(1, "logs");
  const scripts = ["", "1 2 |", "o1 2", "1 a2 a3", ...numbers(4).map(() => randomScript(random))];
  await using logs = await Logs.write(scripts);
  const positions = [EARLIEST, LATEST, ...[2, 5].map(offset), ...[0, 1, 3].map(last)];
  positions.push(logs.time(2), logs.time(4));
  for (const withUncommitted of [false, true]) {
    for (const [from, until] of positions.flatMap((a) => positions.map((b) => [a, b] as const))) {
      const request = { from, until, withUncommitted };
      const { offsets, selected } = await logs.read(request);
      const expected = logs.logs.map((log) =>
        shownOf(log, withUncommitted)
          .filter((one, _, shown) => isFrom(from, one, shown) && !isFrom(until, one, shown))
          .map((one) => one.offset),
      );
      assert.deepEqual(offsets, expected, JSON.stringify(request));
      if (until.kind === "time" || until.kind === "last") continue;
      const wanted = { earliest: 0, latest: Infinity, offset: 0 }[until.kind];
      const wantedEnd = until.kind === "offset" ? until.offset : wanted;
      const held = logs.logs.filter(
        ({ stableEnd, end }) => !withUncommitted && stableEnd < Math.min(end, wantedEnd),
      );
      assert.deepEqual(
        selected.ranges
          .filter((one) => heldBackNotes([one]).length > 0)
          .map(({ partition }) => logs.logs[partition]),
        held,
        JSON.stringify(request),
      );
    }
  }
});

test("a reader that waits begins before an open transaction, unless it has asked for a later offset or time", async () => {
  await using logs = await Logs.write(["0 o1 2 3"]);
  for (const [from, start] of [
    [LATEST, 1],
    [last(0), 1],
    [last(1), 0],
    [offset(3), 3],
    [logs.time(2), 2],
  ] as const) {
    const { ranges } = await logs.resolve({ from });
    assert.deepEqual([ranges[0]?.from, ranges[0]?.next], [start, start], JSON.stringify(from));
  }
});

test("a range that an open transaction may cut short fails, and any other one is complete", async () => {
  await using logs = await Logs.write(["1 2 o3 4 9"]);
  const options = { transactionWaitMs: 1_000 };
  const message = /orders-0 .* the transaction 0-3 is open from offset 2 on/;
  for (const request of [
    {},
    { until: offset(3) },
    { until: logs.time(5) },
    { from: last(1) },
    { from: offset(3) },
  ])
    await assert.rejects(logs.read(request, options), { code: "TRANSACTION_OPEN", message });
  assert.deepEqual((await logs.read({ until: offset(2) }, options)).offsets, [[0, 1]]);
  assert.deepEqual((await logs.read({ from: LATEST }, options)).offsets, [[]]);
  assert.deepEqual((await logs.read({ withUncommitted: true }, options)).offsets, [numbers(5)]);
});

test("a range of times looks for late records in a fixed number of offsets, and says where it has stopped", async () => {
  const later = (count: number): string => `9*${count}`;
  const [near, far] = [later(LATE_OFFSETS_MAX - 1), later(LATE_OFFSETS_MAX)];
  const scripts = [`1 ${near} 2 ${near} 3 ${far} 4 o4`, `1 ${far}`, `1 9 2 a${far} 9 o4`];
  await using logs = await Logs.write(scripts);
  const request = { ...ALL, until: logs.time(5) };
  const { offsets, notes, selected } = await logs.read(request);
  assert.deepEqual(offsets, [[0, LATE_OFFSETS_MAX, 2 * LATE_OFFSETS_MAX], [0], [0, 2]]);
  assert.equal(notes.length, 1);
  assert.match(notes[0]!, /may lack records .* has not read orders-0, orders-2 to the end/);
  const unread = await logs.resolve(request);
  assert.deepEqual(rangeNotes(request, unread), []);
  // A list that continues at a cursor moves the end forward, but never back or into an open transaction.
  const range = selected.ranges[0]!;
  const ends = [range.until, range.until, range.readableEnd];
  const moved = [0, range.until - LATE_OFFSETS_MAX, range.until].map(
    (cursor) => (readOnFrom(range, cursor), range.until),
  );
  assert.deepEqual(moved, ends);
});

test("a range that ends at an offset is not extended for late records, and lacks nothing", async () => {
  await using logs = await Logs.write(["5 6 7 8"]);
  const { offsets, notes, selected } = await logs.read({ from: logs.time(5), until: offset(2) });
  assert.deepEqual([offsets, notes], [[[0, 1]], []]);
  const range = selected.ranges[0]!;
  selected.accepts!(await logs.recordAt(3), range);
  assert.equal(range.until, 2);
});

test("a range of times counts the records that are more than a second early, and takes any record outside its offsets", async () => {
  await using logs = await Logs.write(["1 5 4 3.999 0 6", "5 1"]);
  const { offsets, selected } = await logs.read({ from: logs.time(5) });
  assert.deepEqual(offsets, [[1, 5], [0]]);
  assert.match(earlyRecordNotes(selected).join(), /leaves out 3 records/);
  assert.deepEqual(earlyRecordNotes(await logs.resolve({ from: logs.time(5) })), []);
  const early = await logs.recordAt(0);
  const taken = numbers(8).filter((at) =>
    selected.accepts!(Object.create(early, { offset: { value: at } }), selected.ranges[0]!),
  );
  assert.deepEqual(taken, [0, 6, 7]);
});

test("only a range that ends before it begins is called empty", () => {
  const time = (timeMs: number): LogPosition => ({ kind: "time", timeMs });
  const kinds = [offset, time, (place: number) => last(9 - place)];
  for (const [start, end] of kinds.flatMap((a) => kinds.map((b) => [a, b] as const))) {
    const notes = [4, 5, 6].map((at) =>
      emptyRangeNotes({ ...ALL, from: start(5), until: end(at) }),
    );
    assert.deepEqual(
      notes.map(({ length }) => length),
      [start === end ? 1 : 0, 0, 0],
    );
  }
});

test("a note lists ten names, and counts the others", () => {
  assert.equal(listNames(numbers(10).map(String)), "0, 1, 2, 3, 4, 5, 6, 7, 8, 9");
  assert.equal(listNames(numbers(12).map(String)), "0, 1, 2, 3, 4, 5, 6, 7, 8, 9 and 2 more");
});

test("a range has each chosen partition once, and refuses one that does not exist", async () => {
  await using logs = await Logs.write(["1", "1", "1"]);
  const chosen = await logs.read({ topics: ["orders", "orders"], partitions: [2, 0] });
  assert.deepEqual(chosen.offsets, [[0], [], [0]]);
  assert.equal(chosen.selected.ranges.length, 2);
  await assert.rejects(logs.resolve({ partitions: [0, 3] }), {
    message: "orders has no partition 3",
    remedy: "Choose from 0 to 2.",
  });
});

test("a partition without a leader is named at once, or awaited if the answer must be complete", async () => {
  await using logs = await Logs.write(["1", "1", "1"], { brokers: 3 });
  const { scene, kafka } = logs;
  const broker = (await kafka.admin.describeTopic("orders")).partitions[1]!.leader!;
  await scene.broker.faults.stop({ broker });
  await scene.pause(1_000);
  const beganMs = scene.broker.clock.nowMs();
  const { offsets, notes } = await logs.read({});
  assert.ok(scene.broker.clock.nowMs() - beganMs < 5_000);
  assert.deepEqual(offsets, [[0], [], [0]]);
  assert.deepEqual(notes, [
    "The answer lacks records of partitions that are unavailable: orders-1.",
  ]);
  const complete = resolveRanges(kafka.cluster, ALL, { mustBeComplete: true });
  await scene.pause(12_000);
  await scene.broker.faults.start({ broker });
  const { ranges, unavailable } = await complete;
  assert.deepEqual([ranges.length, unavailable], [3, []]);
});

test("a partition whose offsets are unknown is named, unless the caller must get an error", async () => {
  await using logs = await Logs.write(["1"]);
  const { faults } = logs.scene.broker;
  for (const [error, options, code] of [
    ["UNKNOWN_SERVER_ERROR", {}, undefined],
    ["OFFSET_NOT_AVAILABLE", {}, "TIMED_OUT"],
    ["UNKNOWN_SERVER_ERROR", { mustBeComplete: true }, "UNKNOWN_SERVER_ERROR"],
    ["TOPIC_AUTHORIZATION_FAILED", {}, "TOPIC_AUTHORIZATION_FAILED"],
  ] as const) {
    faults.answer("ListOffsets", error, { times: Infinity });
    const beganMs = logs.scene.broker.clock.nowMs();
    const resolving = resolveRanges(logs.kafka.cluster, ALL, options);
    if (code !== undefined) await assert.rejects(resolving, { code });
    else assert.match(rangeNotes(ALL, await resolving).join(), /unavailable: orders-0\.$/);
    assert.ok(logs.scene.broker.clock.nowMs() - beganMs < 11_000);
    faults.heal();
  }
  faults.answer("ListOffsets", "OFFSET_NOT_AVAILABLE", { times: Infinity });
  const stop = new AbortController();
  const stopped = assert.rejects(resolveRanges(logs.kafka.cluster, ALL, { signal: stop.signal }));
  await logs.scene.pause(1_000);
  stop.abort();
  await stopped;
});

test("a position is within its log, and the last records are found behind many aborted ones", async () => {
  await using logs = await Logs.write(["1 1 | 2 3 a4*300 c5 a6*40"]);
  const { end } = logs.logs[0]!;
  const before1970 = { kind: "time", timeMs: -1 } as const;
  for (const [at, expected] of [
    [offset(0), 2],
    [offset(9_999), end],
    [before1970, 2],
    [logs.time(1e9), end],
    [last(0), end],
    [last(1), 305],
    [last(2), 3],
    [last(4), 2],
    [last(9_999), 2],
  ] as const) {
    const queries = [{ topic: "orders", partition: 0, at }];
    const [found] = await resolvePositions(logs.kafka.cluster, queries);
    assert.equal(found?.offset, expected, JSON.stringify(at));
  }
});

test("the search for the last records reads only the end of a log, in few steps", async (t) => {
  await using logs = await Logs.write(["1*2000 a2*300"]);
  const steps = t.mock.method(Consumer.prototype, "close").mock;
  const polls = t.mock.method(Consumer.prototype, "poll").mock;
  const startOf = async (count: number): Promise<number | undefined> =>
    (await logs.resolve({ from: last(count) })).ranges[0]?.from;
  assert.deepEqual([await startOf(logs.logs[0]!.end), steps.callCount()], [0, 0]);
  assert.equal(await startOf(1), 1999);
  const read = (await Promise.all(polls.calls.map(({ result }) => result!))).flat();
  assert.ok(steps.callCount() < 10, `${steps.callCount()} steps`);
  assert.ok(read.length < 1000, `${read.length} records`);
});

test("the last records are never counted in offsets if they cannot be read", async () => {
  await using logs = await Logs.write(["1 2 3 c4"]);
  const { faults } = logs.scene.broker;
  const queries = [{ topic: "orders", partition: 0, at: last(2) }];
  faults.answer("Fetch", "TOPIC_AUTHORIZATION_FAILED");
  await assert.rejects(resolvePositions(logs.kafka.cluster, queries), {
    code: "TOPIC_AUTHORIZATION_FAILED",
  });
  faults.answer("Fetch", "NOT_LEADER_OR_FOLLOWER", { times: Infinity });
  await assert.rejects(resolvePositions(logs.kafka.cluster, queries, { timeoutMs: 1_000 }), {
    code: "TIMED_OUT",
  });
});

test("an offset is refused if it is a recent time, in seconds or milliseconds, and far beyond the end", async () => {
  await using logs = await Logs.write(["1"]);
  const { cluster } = logs.kafka;
  const nowMs = cluster.platform.clock.nowMs();
  for (const [days, unitMs, endShare, isRefused] of [
    [0, 1, 0, true],
    [0, 1_000, 0, true],
    [-14 * 365, 1_000, 0, true],
    [-16 * 365, 1_000, 0, false],
    [30, 1, 0, true],
    [32, 1, 0, false],
    [0, 1_000, 1 / 11, true],
    [0, 1_000, 1 / 9, false],
  ] as const) {
    const given = Math.floor((nowMs + days * DAY_MS) / unitMs);
    const end = Math.floor(given * endShare);
    const lookups = [{ topic: "orders", partition: 0, at: offset(given), first: 0, end }];
    const finding = offsetsWithin(cluster, lookups, {});
    if (!isRefused) assert.deepEqual(await finding, [end]);
    else await assert.rejects(finding, { remedy: new RegExp(`s@${given * unitMs}\\.`) });
  }
});

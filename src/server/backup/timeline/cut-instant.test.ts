import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { endAt, lastSafeInstant, type Growth } from "./cut-instant.ts";
import { decodeRuns, encodeRuns, runsBetween } from "./runs.ts";
import { RUNS_MAX, WatermarkRecorder } from "./watermark-recorder.ts";

const START_MS = 1_700_000_000_000;

/** A leader that commits one offset at a time. */
class Leader {
  readonly times: number[] = [];
  readonly commits: Growth["commits"][number][] = [];
  jumpMs = 0;
  #nowMs = START_MS;
  readonly #log = { highWatermark: 0, lastStableOffset: 0, logEndOffset: 0 };
  readonly #recorder: WatermarkRecorder;

  constructor(logEndOffset = 0) {
    this.#log.logEndOffset = logEndOffset;
    const clock = { nowMs: () => this.#nowMs + this.jumpMs, monotonicMs: () => this.#nowMs };
    this.#recorder = new WatermarkRecorder(clock, this.#log);
  }

  write(afterMs: number, producer?: string): this {
    this.#nowMs = START_MS + afterMs;
    if (producer !== undefined) this.commits.push({ producer, offset: this.times.length });
    this.#log.highWatermark = this.times.push(this.#nowMs);
    this.#recorder.note();
    return this;
  }

  growth(topic = "orders"): Growth {
    const stored = decodeRuns(encodeRuns(this.#recorder.since(0)));
    const runs = runsBetween(stored, { fromOffset: 0, toOffset: this.times.length });
    return { topic, fromOffset: 0, runs, commits: this.commits };
  }
}

function cut(
  partitions: Growth[],
  afterMs: number,
  skewMs = 0,
): { timeMs: number; ends: number[] } {
  const interval = { fromMs: START_MS, skewMs, partitions };
  const timeMs = lastSafeInstant(interval, START_MS + afterMs);
  return { timeMs, ends: partitions.map((growth) => endAt(interval, growth, timeMs)) };
}

test("a cut is the state of one instant, and has all markers of a transaction or none", async () => {
  const event = fc.tuple(fc.nat(2), fc.nat(20), fc.option(fc.nat(15), { freq: 2 }));
  const property = fc.property(
    fc.array(event, { maxLength: 60, size: "max" }),
    fc.nat(600),
    (events, afterMs) => {
      const leaders = [new Leader(), new Leader(), new Leader()];
      let atMs = 1;
      for (const [index, pauseMs, id] of events) {
        const isNew = leaders[index]!.commits.every(({ producer }) => producer !== `${id}`);
        leaders[index]!.write((atMs += pauseMs), isNew ? id?.toString() : undefined);
      }
      const isWhole = (timeMs: number): boolean => {
        const markers = leaders.flatMap(({ commits, times }) =>
          commits.map(({ producer, offset }) => ({ producer, isIn: times[offset]! <= timeMs })),
        );
        return markers.every((a) =>
          markers.every((b) => a.producer !== b.producer || a.isIn === b.isIn),
        );
      };
      let timeMs = START_MS + afterMs;
      while (!isWhole(timeMs)) timeMs--;
      const ends = leaders.map(({ times }) => times.filter((each) => each <= timeMs).length);
      assert.deepEqual(
        cut(
          leaders.map((leader) => leader.growth()),
          afterMs,
        ),
        { timeMs, ends },
      );
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 50 });
});

test("busy partitions keep few runs, and are cut within about a second", () => {
  const leaders = [70, 130].map((pauseMs) => {
    const leader = new Leader();
    for (let atMs = 1; atMs < 150_000; atMs += pauseMs) leader.write(atMs);
    return leader;
  });
  const partitions = leaders.map((leader) => leader.growth());
  assert.ok(partitions.every(({ runs }) => runs.length <= RUNS_MAX));
  for (let afterMs = 0; afterMs < 150_000; afterMs += 7001) {
    const { timeMs, ends } = cut(partitions, afterMs);
    assert.ok(START_MS + afterMs - timeMs <= 1024);
    assert.deepEqual(
      ends,
      leaders.map(({ times }) => times.filter((each) => each <= timeMs).length),
    );
  }
});

test("the times of a former leader and those before a jump of the clock are not guessed", () => {
  const jumped = new Leader().write(10);
  jumped.jumpMs = 1000;
  for (const leader of [new Leader(2).write(10).write(1020), jumped.write(20)]) {
    assert.deepEqual(cut([leader.growth()], 500), { timeMs: START_MS, ends: [0] });
    assert.deepEqual(cut([leader.growth()], 1020).ends, [2]);
  }
});

test("a skew of clocks puts no group ahead of its results, and no record ahead of its schema", () => {
  const offsets = (producer?: string): Growth =>
    new Leader().write(10).write(48, producer).growth("__consumer_offsets");
  assert.deepEqual(cut([offsets(), offsets("shop")], 50, 5).ends, [1, 2]);
  const schemas = new Leader().write(52).growth("_schemas");
  assert.deepEqual(cut([schemas, new Leader().write(49).growth()], 50, 5).ends, [0, 0]);
});

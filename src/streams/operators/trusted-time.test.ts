import assert from "node:assert/strict";
import { test } from "node:test";
import { streams, testStreams, tumbling } from "../index.ts";
import { a } from "../task/task.fixture.ts";
import { TrustedTime } from "./trusted-time.ts";

/** All times are in seconds, and the series starts at 100. */
const rows: [name: string, times: number[], wall: number | undefined, trusted: number][] = [
  ["a step of a minute counts at once", [160, 90], undefined, 160],
  ["a larger jump waits for the next record", [161], undefined, 100],
  ["a record near a jump confirms it", [900, 840], undefined, 900],
  ["a record far before a jump contradicts it", [900, 839], 2_000, 839],
  ["a record that contradicts a jump does not move time back", [900, 5], undefined, 100],
  ["a second jump confirms only the first", [900, 2_000], undefined, 900],
  ["the wall clock confirms a last jump", [900], 840, 900],
  ["a last jump ahead of the wall clock does not count", [900], 839, 100],
];

for (const [name, times, wall, trusted] of rows) {
  test(name, () => {
    const series = new TrustedTime(100_000);
    for (const time of times) series.observe(time * 1_000);
    if (wall !== undefined) series.confirmAt(wall * 1_000);
    assert.equal(series.time, trusted * 1_000);
  });
}

test("after a repartition, a record with a wrong clock makes records late only in its partition", async () => {
  const app = streams("app");
  const windows = tumbling({ sizeMs: 2, graceMs: 0 });
  app
    .stream(a)
    .flatMap((value) => [value, value])
    .keyBy("by", String)
    .window(windows)
    .count("s");
  const run = testStreams(app, { partitions: 3, startMs: 0 });
  await run.send(a, { key: "k", value: "bad", timestamp: 3_000_000 });
  await run.restart();
  const later = Array.from({ length: 30 }, (_, timestamp) => ({
    key: `k${timestamp}`,
    value: `v${timestamp}`,
    timestamp,
  }));
  await run.backlog(() => run.send(a, ...later));
  assert.equal(new Set(run.dropped.map(({ source }) => source?.partition)).size, 1);
});

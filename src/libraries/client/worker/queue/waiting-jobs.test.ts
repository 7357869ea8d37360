import assert from "node:assert/strict";
import { test } from "node:test";
import { WaitingJobs } from "./waiting-jobs.ts";

/** Failed jobs with the offsets from 0 on. `moves` gets the offset of each that should make way, and the time for which it must have failed. */
function failed(count: number, areReruns: boolean) {
  const moves: [offset: number, afterMs: number][] = [];
  const jobs = Array.from({ length: count }, (_, offset) => ({
    partition: { topic: "dead", partition: 3 },
    offset,
    moveIfFailingFor: (afterMs: number) => void moves.push([offset, afterMs]),
  }));
  const waiting = new WaitingJobs<(typeof jobs)[number]>();
  for (const job of jobs) waiting.of(areReruns).add(job);
  return { waiting, moves };
}

for (const [count, areReruns, stopsJobs, stopsReruns] of [
  [499, false, false, false],
  [500, false, true, false],
  [500, true, false, true],
] as const) {
  const kind = areReruns ? "reruns" : "jobs";
  test(`${count} waiting ${kind} stop ${count < 500 ? "nothing" : `only new ${kind}`}`, () => {
    const { waiting } = failed(count, areReruns);
    assert.deepEqual([waiting.isFull(false), waiting.isFull(true)], [stopsJobs, stopsReruns]);
  });
}

test("a rerun makes way if it is more than 1,000 offsets behind, after a second for each waiting one", () => {
  const { waiting, moves } = failed(3, true);
  waiting.makeWay(new Map([[3, 1_001]]));
  assert.deepEqual(moves, [[0, 3_000]]);
});

for (const [count, moved] of [
  [499, 0],
  [500, 500],
] as const) {
  test(`of ${count} waiting reruns at the end of their topic, ${moved} make way`, () => {
    const { waiting, moves } = failed(count, true);
    waiting.makeWay(new Map([[3, count]]));
    assert.equal(moves.length, moved);
  });
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { BatchRun } from "./checked-run.fixture.ts";

test("a log start that falls breaks the invariant", () => {
  const run = new BatchRun();
  run.acknowledge(run.batch(1), 0);
  run.partition.deletionAskedTo = 1;
  run.marks(0, { logStart: 1 });
  assert.equal(run.broken, undefined);
  run.marks(1, { logStart: 0 });
  assert.equal(run.broken, "log-start");
});

test("a log start that rises without deletion or retention breaks the invariant", () => {
  const run = new BatchRun();
  run.acknowledge(run.batch(1), 0);
  run.marks(0, { logStart: 2 });
  assert.equal(run.broken, "log-start");
});

test("retention may raise the log start over old records", () => {
  const run = new BatchRun();
  run.topic.retentionsMs.add(500);
  run.acknowledge(run.batch(1, { timestampMs: 1000 }), 0);
  run.timeMs = 1600;
  run.marks(0, { logStart: 2 });
  assert.equal(run.broken, undefined);
});

for (const how of ["clean", "kill", "power loss"] as const) {
  test(`a restart (${how}) that undoes an acknowledged deletion breaks the invariant`, () => {
    const run = new BatchRun();
    run.acknowledge(run.batch(1), 0);
    run.partition.deletionAskedTo = 1;
    run.emit({ kind: "deletion acknowledged", partition: run.partition, lowWatermark: 1 });
    run.restart(how, 2);
    assert.equal(run.broken, "log-start");
  });
}

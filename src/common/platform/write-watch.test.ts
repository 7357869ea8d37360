import assert from "node:assert/strict";
import { test } from "node:test";
import { SimClock } from "./simulated/clock.ts";
import { WRITE_WATCH_MS, WriteWatch } from "./write-watch.ts";

test("only bytes that leave count as progress, and the watch ends with the last of them", async () => {
  const clock = new SimClock();
  const connection = { pendingWriteBytes: 0, writeProgress: 0 };
  let count = 0;
  const watch = new WriteWatch(clock, () => count++);
  const write = (bytes: number): void => {
    connection.pendingWriteBytes += bytes;
    watch.written(connection, [Buffer.alloc(bytes)]);
  };
  const steps: readonly (readonly [() => unknown, number])[] = [
    [() => write(100), 0],
    [() => write(100), 0],
    [() => (connection.pendingWriteBytes -= 10), 1],
    [() => connection.writeProgress++, 2],
    [() => [write(100), (connection.pendingWriteBytes -= 10)], 3],
    [() => undefined, 3],
    [() => (connection.pendingWriteBytes = 0), 3],
  ];
  for (const [step, expected] of steps) {
    step();
    await clock.advance(WRITE_WATCH_MS);
    assert.equal(count, expected);
  }
  assert.equal(clock.waiting, 0);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { DefaultLogger } from "./default-logger.ts";

function open(): { logger: DefaultLogger; lines: string[]; time: { nowMs: number } } {
  const lines: string[] = [];
  const time = { nowMs: 0 };
  const sink = (line: string): void => void lines.push(line);
  return { logger: new DefaultLogger(sink, () => time.nowMs), lines, time };
}

test("a warning takes one line with the causes of its error, and an error has its stack", () => {
  const { logger, lines } = open();
  logger.warn("slow", { error: new Error("no\ndisk", { cause: new Error("EIO") }) });
  logger.error("failed", { error: new Error("no disk") });
  assert.match(lines[0]!, /^moldau: \S+ warn +slow error="no\\ndisk: EIO"\n$/);
  assert.match(lines[1]!, /^moldau: \S+ error failed .*\n +at /);
});

test("a message is written ten times a minute, and the last line says that more are left out", () => {
  const { logger, lines, time } = open();
  for (const nowMs of [0, 60_000, -3_600_000]) {
    time.nowMs = nowMs;
    for (let offset = 0; offset < 100; offset++) logger.warn(`record ${offset} is dropped`);
    logger.warn("another message");
    const notes = lines.splice(0).map((line) => line.includes("left out"));
    assert.deepEqual(notes, [...Array<boolean>(9).fill(false), true, false]);
  }
});

test("different warnings are limited too, and do not hide an error", () => {
  const { logger, lines } = open();
  for (let length = 1; length < 100; length++) logger.warn("x".repeat(length));
  logger.error("the program has stopped");
  assert.equal(lines.length, 61);
  assert.match(lines.at(-1)!, /has stopped/);
});

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { test } from "node:test";

const source = (path: string): string =>
  JSON.stringify(import.meta.resolve(`../../../src/${path}`));

/** Prints for each list of steps whether it would have ended the process. */
const PROGRAM = `
import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import { loggerOf } from ${source("libraries/client/diagnostics/logger.ts")};
import { warnOfFallback } from ${source("common/core/fallback.ts")};
import { toConsole } from ${source("common/core/standard-error.ts")};
let count = 0;
const steps = {
  log: () => loggerOf(undefined).warn("é"),
  given: () => loggerOf(console).warn("a line"),
  fallback: () => warnOfFallback(String(count++)),
  dropIn: () => toConsole("error", "a line"),
  console: () => console.error("a line"),
  write: () => process.stderr.write("a line"),
};
let hasEnded;
process.on("uncaughtException", () => (hasEnded = true));
await once(process.stdin.resume(), "end");
for (const list of process.argv.slice(1)) {
  hasEnded = false;
  for (const turn of list.split(", ")) {
    for (const step of turn.split(" ")) steps[step]();
    await setImmediate();
  }
  console.log(list + (hasEnded ? " ends" : ""));
}`;

const HARMLESS = [
  "log log, log",
  "fallback, fallback",
  "dropIn dropIn, dropIn",
  "given, given, given",
  "log, console",
];
const FATAL = ["log, write", "log write", "write log", "write dropIn"];

const TARGETS: Record<string, () => number | "pipe"> = {
  "a pipe without a reader": () => "pipe",
  "not open for writing": () => fs.openSync(import.meta.filename, "r"),
  ...(fs.existsSync("/dev/full") && { full: () => fs.openSync("/dev/full", "w") }),
};

for (const [name, open] of Object.entries(TARGETS)) {
  test(`only its own writes end a program whose standard error is ${name}`, async () => {
    const target = open();
    const args = ["--input-type=module", "-e", PROGRAM, ...HARMLESS, ...FATAL];
    const child = spawn(process.execPath, args, { stdio: ["pipe", "pipe", target] });
    if (target === "pipe") await once(child.stderr!.destroy(), "close");
    else fs.closeSync(target);
    child.stdin!.end();
    const [output] = await Promise.all([child.stdout!.toArray(), once(child, "close")]);
    const lines = output.join("").trimEnd().split("\n");
    assert.deepEqual(lines, [...HARMLESS, ...FATAL.map((list) => `${list} ends`)]);
  });
}

import assert from "node:assert/strict";
import { Console } from "node:console";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import pino from "pino";
import { silentLogger } from "../../../common/logging/logger.ts";
import { createLogger, loggerOf, type LoggerLike } from "./logger.ts";

/** Writes a line of each level, with and without fields. */
function writeAll(given: LoggerLike): void {
  const logger = loggerOf(given).child({ group: "billing" });
  logger.error("failed", { error: new Error("no disk") });
  logger.warn("slow", { reason: "busy" });
  logger.info("joined");
  logger.debug("heartbeat");
  logger.trace("state");
}

test("console gets each level, and trace prints no stack", () => {
  const stream = new PassThrough();
  writeAll(new Console(stream));
  const text = String(stream.read(stream.readableLength));
  assert.match(text, /^failed \{\n {2}group: 'billing',\n {2}error: Error: no disk/);
  assert.match(
    text,
    /slow \{ group: 'billing', reason: 'busy' \}\njoined \{ group: 'billing' \}\n/,
  );
  assert.match(text, /heartbeat/);
  assert.doesNotMatch(text, /state|Trace/);
  loggerOf(console);
});

test("pino gets details as fields, an error as err, and filters levels itself", () => {
  const lines: Record<string, unknown>[] = [];
  const write = (line: string): void => void lines.push(JSON.parse(line));
  const given = pino({ level: "info" }, { write });
  writeAll(given);
  assert.equal(loggerOf(given).isEnabled("debug"), false);
  assert.deepEqual(
    lines.map(({ level, msg, group }) => [level, msg, group]),
    [
      [50, "failed", "billing"],
      [40, "slow", "billing"],
      [30, "joined", "billing"],
    ],
  );
  assert.match(JSON.stringify(lines[0]?.["err"]), /no disk.*stack/);
});

test("logger functions get a message and details", () => {
  const lines: unknown[][] = [];
  const method =
    (level: string) =>
    (...rest: unknown[]): void =>
      void lines.push([level, ...rest]);
  const own = { error: method("e"), warn: method("w"), info: method("i"), debug: method("d") };
  loggerOf(own).info("one");
  loggerOf(own).warn("two", { reason: "busy" });
  loggerOf(own).trace("unheard");
  loggerOf({ ...own, trace: method("t") }).trace("heard");
  assert.deepEqual(lines, [
    ["i", "one"],
    ["w", "two", { reason: "busy" }],
    ["t", "heard"],
  ]);
});

test("a level creates a logger, a Moldau logger is used unchanged, and the default is silent", () => {
  assert.equal(loggerOf("info").isEnabled("info"), true);
  assert.equal(loggerOf("info").isEnabled("debug"), false);
  assert.equal(loggerOf("silent"), silentLogger);
  assert.equal(loggerOf(undefined).isEnabled("warn"), true);
  assert.equal(loggerOf(undefined).isEnabled("info"), false);
  const lines: string[] = [];
  const own = createLogger({ level: "warn", format: "json", sink: (line) => lines.push(line) });
  assert.equal(loggerOf(own), own);
  own.warn("slow", { reason: "busy" });
  own.info("quiet");
  assert.equal(lines.length, 1);
  assert.match(lines[0]!, /"reason":"busy".*"msg":"slow"/);
});

test("a logger with log in place of info gets each line as its only argument", () => {
  const calls: unknown[][] = [];
  const method =
    (name: string) =>
    (...all: unknown[]) =>
      void calls.push([name, ...all]);
  const given = { error: method("error"), warn: method("warn"), log: method("log") };
  writeAll(given);
  loggerOf(given).warn("retried", { error: new Error("a\nb", { cause: new Error("reset") }) });
  assert.match(calls[0]!.join(), /^error,failed group=billing error=Error: no disk\n +at /);
  assert.deepEqual(calls.slice(1), [
    ["warn", "slow group=billing reason=busy"],
    ["log", "joined group=billing"],
    ["warn", 'retried error="a\\nb: reset"'],
  ]);
});

test("a value that is no logger is refused with the accepted kinds", () => {
  const wrong: unknown[] = ["loud", {}, { error: console.error, warn: console.warn }, 3];
  for (const given of wrong) {
    assert.throws(() => loggerOf(given as LoggerLike), {
      code: "INVALID_ARGUMENT",
      remedy: /console, pino.*"info"/,
    });
  }
});

test("the default logger and a program's own one work where the console has no class Console", (t) => {
  t.mock.property(console, "Console", undefined);
  const messages: string[] = [];
  const note = (message: string): void => void messages.push(message);
  loggerOf({ error: note, warn: note, info: note, debug: note }).warn("late");
  assert.deepEqual(messages, ["late"]);
  assert.doesNotThrow(() => loggerOf(undefined));
});

test("an error of the program's logger goes to standard error, and not to the client", (t) => {
  const { mock } = t.mock.method(process.stderr, "write", () => true);
  const fail = (): never => assert.fail("no disk");
  for (const given of [
    { error: fail, warn: fail, info: fail, debug: fail },
    { error: fail, warn: fail, log: fail },
    createLogger({ level: "warn", sink: fail }),
  ]) {
    mock.resetCalls();
    loggerOf(given).child({ group: "billing" }).warn("slow");
    assert.match(String(mock.calls[0]?.arguments[0]), /slow.*the logger has thrown: no disk/);
  }
});

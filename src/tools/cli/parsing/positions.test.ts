import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { LogPosition } from "../../../common/core/topic-partition.ts";
import { parsePosition, parseTime } from "../../changes/input/position.ts";
import { parsePastTime } from "./past-time.ts";
import { problemOf } from "../terminal/problem.ts";

const NOW_MS = Date.UTC(2026, 0, 31, 12);

function position(text: string): LogPosition {
  return parsePosition(text, NOW_MS, "from");
}

test("a position can be written in several ways", () => {
  const expected: readonly (readonly [string, LogPosition])[] = [
    ["earliest", { kind: "earliest" }],
    ["beginning", { kind: "earliest" }],
    ["latest", { kind: "latest" }],
    ["end", { kind: "latest" }],
    ["0", { kind: "offset", offset: 0 }],
    ["9007199254740991", { kind: "offset", offset: Number.MAX_SAFE_INTEGER }],
    ["-10", { kind: "last", count: 10 }],
    ["s@1700000000000", { kind: "time", timeMs: 1_700_000_000_000 }],
    ["e@17", { kind: "time", timeMs: 17 }],
    ["90s", { kind: "time", timeMs: NOW_MS - 90_000 }],
    ["1h30m", { kind: "time", timeMs: NOW_MS - 5_400_000 }],
    ["7d", { kind: "time", timeMs: NOW_MS - 604_800_000 }],
    ["2026-01-31T12:00Z", { kind: "time", timeMs: NOW_MS }],
    ["2026-01-31 12:00:00.250+00:00", { kind: "time", timeMs: NOW_MS + 250 }],
    ["2026-01-31T12:00", { kind: "time", timeMs: new Date(2026, 0, 31, 12).getTime() }],
    ["2026-01-31", { kind: "time", timeMs: new Date(2026, 0, 31).getTime() }],
  ];
  for (const [text, meant] of expected) assert.deepEqual(position(text), meant, text);
});

test("text that is not a position is refused", () => {
  for (const text of [
    "",
    "soon",
    "1.5",
    "+3",
    "--3",
    "1x",
    "2026-13-01",
    "s@",
    "9007199254740992",
  ]) {
    assert.throws(() => position(text), { code: "BAD_REQUEST" }, text);
  }
});

test("offsets, counts and times are read as they are written", async () => {
  await fc.assert(
    fc.property(fc.maxSafeNat(), (number) => {
      assert.deepEqual(position(String(number)), { kind: "offset", offset: number });
      assert.deepEqual(position(`-${number}`), { kind: "last", count: number });
      assert.deepEqual(position(`s@${number}`), { kind: "time", timeMs: number });
    }),
  );
  const date = fc.date({ min: new Date(0), max: new Date("2999-12-31"), noInvalidDate: true });
  await fc.assert(
    fc.property(date, (time) => {
      assert.equal(parseTime(time.toISOString()), time.getTime());
    }),
  );
});

test("any other text gives a usage problem", async () => {
  await fc.assert(
    fc.property(fc.string(), (text) => {
      try {
        assert.ok(["earliest", "latest", "offset", "last", "time"].includes(position(text).kind));
      } catch (thrown) {
        assert.equal(problemOf(thrown).code, "MLD2001");
      }
    }),
  );
});

test("a time in the backup must exist, be in the past, and have one meaning", (context) => {
  const { TZ } = process.env;
  context.after(() => (TZ === undefined ? delete process.env["TZ"] : (process.env["TZ"] = TZ)));
  process.env["TZ"] = "America/New_York";
  const read = (text: string): string =>
    parsePastTime(text, Date.parse("2026-12-01T12:00Z"), "at").note;
  for (const [text, expected] of [
    ["2026-12-01T11:00", /future in the time zone America\/New_York/],
    ["2026-12-01T12:01Z", /future/],
    ["2026-02-29", /does not understand/],
    ["2026-04-31T12:00Z", /does not understand/],
    ["2026-04-30T12:60Z", /does not understand/],
    ["2026-04-30T12:00+25:00", /does not understand/],
    ["2026-04-30 12:00+25:00", /does not understand/],
    ["2026-03-08T02:30", /skipped or repeated/],
    ["2026-11-01T01:30", /skipped or repeated/],
    ["s@99999999999999999", /out of range/],
  ] as const)
    assert.throws(() => read(text), expected, text);
  assert.match(read("2026-11-01T00:30"), /New_York means 2026-11-01T04:30:00.000Z/);
  assert.match(read("2026-11-01 01:30-0500"), /means 2026-11-01T06:30:00.000Z/);
  assert.match(read("2024-02-29"), /means 2024-02-29T05:00/);
});

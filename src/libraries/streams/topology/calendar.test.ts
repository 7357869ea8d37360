import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { json } from "../../client/topics/codec.ts";
import { topic } from "../../client/topics/topic.ts";
import { streams } from "../app.ts";
import { testStreams } from "../testing/test-streams.ts";
import type { WindowResult } from "./api.ts";
import { Calendar } from "./calendar.ts";
import { calendar, TIME_MS_MAX } from "./windows.ts";

const HOUR_MS = 3_600_000;
const events = topic("events", { key: "string", value: json<number>() });
const results = topic("results", { key: "string", value: json<WindowResult<number>>() });

/** The start of an unusual day, and its hours. */
const DAYS = [
  ["Europe/Berlin", "2025-03-30T00:00+01:00", 23],
  ["Europe/Berlin", "2025-10-26T00:00+02:00", 25],
  ["America/Sao_Paulo", "2017-10-15T01:00-02:00", 23],
  ["America/Sao_Paulo", "2018-02-17T00:00-02:00", 25],
  ["America/Havana", "2020-11-01T00:00-04:00", 25],
  ["Australia/Lord_Howe", "2023-10-01T00:00+10:30", 23.5],
  ["Pacific/Apia", "2011-12-29T00:00-10:00", 24],
  ["Pacific/Apia", "2011-12-31T00:00+14:00", 24],
  ["Asia/Kathmandu", "2024-02-29T00:00+05:45", 24],
] as const;

test("a day lasts from its first moment to that of the next day", () => {
  for (const [timeZone, first, hours] of DAYS) {
    const start = Date.parse(first);
    const end = start + hours * HOUR_MS;
    for (const time of [start, end - 1])
      assert.deepEqual(new Calendar("day", timeZone).periodOf(time), { start, end }, first);
  }
});

test("the smallest and the largest time have a period", () => {
  for (const timeZone of ["Pacific/Kiritimati", "Asia/Tokyo"]) {
    for (const unit of ["day", "week", "month"] as const) {
      const periods = new Calendar(unit, timeZone);
      assert.equal(periods.periodOf(0).start, 0);
      const { start, end } = periods.periodOf(TIME_MS_MAX);
      assert(start <= TIME_MS_MAX && TIME_MS_MAX < end);
    }
  }
});

/** Names the period of a time by its local date, without any offsets. */
function labeller(unit: string, timeZone: string): (time: number) => string {
  const dates = new Intl.DateTimeFormat("sv", { timeZone });
  return (time) => {
    const date = new Date(dates.format(time));
    while (unit === "week" && date.getUTCDay() !== 1) date.setUTCDate(date.getUTCDate() - 1);
    return date.toISOString().slice(0, unit === "month" ? 7 : 10);
  };
}

test("windows group records by their local dates, also across a restart", () =>
  fc.assert(
    fc.property(
      fc.constantFrom(...DAYS),
      fc.constantFrom("day", "week", "month"),
      fc.array(fc.integer({ min: -100, max: 100 }), { minLength: 4 }),
      async ([timeZone, first], unit, halfHours) => {
        const times = halfHours.map((count) => Date.parse(first) + (count * HOUR_MS) / 2);
        const app = streams("app");
        const windows = calendar({ unit, timeZone, graceMs: 100 * HOUR_MS });
        app.stream(events).window(windows).count("n").final().to(results);
        const driver = testStreams(app);
        for (const timestamp of times) await driver.send(events, { key: "k", value: 1, timestamp });
        await driver.restart();
        await driver.advanceStreamTime(Date.parse(first) + 1_000 * HOUR_MS);
        const label = labeller(unit, timeZone);
        const counted = (await driver.read(results)).flatMap(({ value: { start, end, value } }) => {
          assert(label(start - 1) < label(start) && label(end - 1) < label(end));
          assert.equal(label(start), label(end - 1));
          return Array.from({ length: value }, () => label(start));
        });
        assert.deepEqual(counted, times.map(label).sort());
      },
    ),
    { numRuns: 30 },
  ));

test("a day closes after its grace period, and its result still counts for its month", async () => {
  const zone = { timeZone: "Europe/Berlin", graceMs: 5 };
  const app = streams("app");
  app
    .stream(events)
    .window(calendar({ unit: "day", ...zone }))
    .count("days")
    .final()
    .keyBy("all", () => "all")
    .window(calendar({ unit: "month", ...zone, graceMs: 0 }))
    .aggregate("months", { start: () => 0, add: (sum, day) => sum + day.value })
    .final()
    .to(results);
  const driver = testStreams(app);
  const end = Date.parse("2025-11-01T00:00+01:00");
  for (const offset of [-2, 4, -1, 5, -1])
    await driver.send(events, { key: "k", value: 1, timestamp: end + offset });
  assert.deepEqual(
    (await driver.read(results)).map(({ value }) => value),
    [{ start: Date.parse("2025-10-01T00:00+02:00"), end, value: 2 }],
  );
  assert.deepEqual(
    driver.dropped.map(({ kind, step }) => [kind, step]),
    [["late", "days"]],
  );
});

test("an unknown time zone is refused", () => {
  assert.throws(() => calendar({ unit: "day", timeZone: "Berlin", graceMs: 0 }), {
    code: "INVALID_TOPOLOGY",
    remedy: /Europe\/Berlin/,
  });
});

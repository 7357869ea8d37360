import assert from "node:assert/strict";
import { test } from "node:test";
import { settingValue } from "./settings.ts";

test("times and sizes are written in the unit of the setting", () => {
  for (const [name, typed, value] of [
    ["retention.ms", "3 days", "259200000"],
    ["retention.ms", "7d", "604800000"],
    ["retention.ms", "1 hour and 30 minutes", "5400000"],
    ["retention.ms", "-1", "-1"],
    ["retention.ms", "7", "7"],
    ["retention.ms", "soon", "soon"],
    ["retention.ms", "6M", "6M"],
    ["log.retention.hours", "2 weeks", "336"],
    ["segment.bytes", "10 MiB", "10485760"],
    ["segment.bytes", "1.5GB", "1500000000"],
    ["cleanup.policy", "7d", "7d"],
  ] as const) {
    assert.equal(settingValue(name, typed), value, `${name}=${typed}`);
  }
});

test("an amount that could mean two things, or that the unit cannot hold, is refused", () => {
  for (const [name, typed] of [
    ["retention.ms", "1,5 days"],
    ["retention.ms", "1 5 days"],
    ["retention.ms", "86,400"],
    ["segment.bytes", "1,5 GB"],
    ["log.retention.hours", "20 minutes"],
  ] as const) {
    assert.throws(() => settingValue(name, typed), { code: "BAD_REQUEST" }, `${name}=${typed}`);
  }
});

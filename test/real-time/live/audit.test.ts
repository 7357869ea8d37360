import assert from "node:assert/strict";
import { test } from "node:test";
import { audit } from "./audit.fixture.ts";
import type { History } from "./history.fixture.ts";

const versions = [
  { place: "0", json: "first", channel: "Rome" },
  { place: "1", json: "second", channel: "Rome" },
  { place: "2", json: "moved", channel: "Oslo" },
  { place: "3", json: "back", channel: "Rome" },
];
const none = new Map();
const drivers = new Map([["anna", versions]]);
const history: History = { drivers, accounts: none, orders: none, sales: none, windows: none };
const committedMs = new Map(versions.map(({ place }, index) => [place, 1000 * (index + 1)]));

function auditOf(values: (string | null)[], { stale = false, openedMs = 0, readMs = 0 } = {}) {
  const changes = values.map((json) => ({
    atMs: 0,
    view: "map",
    stale,
    rows: [["anna", json] as const],
  }));
  const selections = { map: { topic: "drivers", channel: "Rome" } } as const;
  return audit({ name: "page", selections, changes, openedMs, readMs }, { history, committedMs });
}

test("the audit accepts skipped values, a row that moves away, and old values that are stale", () => {
  assert.equal(auditOf([null, "first", null, "back"], { readMs: 60_000 }), 4);
  assert.equal(auditOf(["back", "first"], { stale: true, readMs: 60_000 }), 2);
});

test("the audit finds each kind of wrong row", () => {
  assert.throws(() => auditOf(["aborted"], { stale: true }), /never committed/);
  assert.throws(() => auditOf(["moved"], { stale: true }), /foreign/);
  assert.throws(() => auditOf(["second", "first"]), /older than before/);
  assert.throws(() => auditOf(["first", null, "second"]), /older than before/);
  assert.throws(() => auditOf(["back", null]), /older than before/);
  assert.throws(() => auditOf(["first"], { openedMs: 2001 }), /out of date/);
  assert.throws(() => auditOf([null], { readMs: 60_000 }), /out of date/);
});

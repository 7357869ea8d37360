import assert from "node:assert/strict";
import { test } from "node:test";
import { isContinuous } from "./recovery.ts";

const last = { lsn: 0x18n, time: 1, changes: 1 };
const note = { database: "shop", publication: "7", lsn: 0x20n, last, tables: {} };
const slot = { lsn: "0/10", isLost: false, endLsn: "0/30" };

for (const [when, stored, found, continues] of [
  ["the slot is behind the note", note, slot, true],
  ["the slot is at the note", note, { ...slot, lsn: "0/20" }, true],
  ["no transaction was published", { ...note, last: undefined }, slot, true],
  ["there is no note", undefined, slot, false],
  ["the note has no position", { ...note, lsn: undefined }, slot, false],
  ["the publication is new", { ...note, publication: "6" }, slot, false],
  ["the slot is missing", note, undefined, false],
  ["the slot has no position", note, { ...slot, lsn: null }, false],
  ["the slot is invalidated", note, { ...slot, isLost: true }, false],
  ["the slot is ahead of the note", note, { ...slot, lsn: "0/21" }, false],
  ["the log ends before the last published commit", note, { ...slot, endLsn: "0/18" }, false],
] as const) {
  test(`a capture ${continues ? "continues" : "repairs its topics"} if ${when}`, () => {
    assert.equal(isContinuous(stored, found, "7"), continues);
  });
}

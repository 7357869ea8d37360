import assert from "node:assert/strict";
import { test } from "node:test";
import type { GroupRow } from "../../../shared/group-api.ts";
import { trendNote } from "./trend-note.ts";

const group: GroupRow = {
  name: "billing",
  type: "consumer",
  state: "Stable",
  members: 1,
  topics: ["orders"],
  lag: 17,
  lagTrend: 0,
  isStuck: false,
  isRestarting: false,
  isLate: false,
};

test("a group with a small lag keeps up only if it has members and is not stuck", () => {
  assert.equal(trendNote(group), "keeps up");
  assert.equal(trendNote({ ...group, isStuck: true }), "steady");
  assert.equal(trendNote({ ...group, members: 0 }), "steady");
  assert.match(trendNote({ ...group, members: 0, lagTrend: 2 }), /falling behind/);
});

test("a group does not fall behind because some keys wait", () => {
  assert.equal(
    trendNote({ ...group, lagTrend: 40, waitingKeys: 3 }),
    "from the oldest waiting key",
  );
});

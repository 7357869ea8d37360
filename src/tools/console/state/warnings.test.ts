import assert from "node:assert/strict";
import { test } from "node:test";
import type { GroupRow } from "../shared/group-api.ts";
import { groupWarnings } from "./warnings.ts";

function group(name: string, changes: Partial<GroupRow>): GroupRow {
  const row = { name, type: "classic", state: "Stable", members: 1, topics: ["orders"] } as const;
  return {
    ...row,
    lag: 0,
    lagTrend: 0,
    isStuck: false,
    isRestarting: false,
    isLate: false,
    ...changes,
  };
}

function titlesOf(groupRows: readonly GroupRow[]): string[] {
  const sample = { atMs: 10_000_000, topics: [], groups: [] } as never;
  return groupWarnings({ sample, groupRows: [...groupRows] }).map(({ title }) => title);
}

test("a group in trouble comes before unused ones", () => {
  const unused = Array.from({ length: 1500 }, (_, index) =>
    group(`job-${index}`, { members: 0, lag: 300 + index, isStuck: true }),
  );
  const titles = titlesOf([...unused, group("fraud-check", { lag: 20, isStuck: true })]);
  assert.deepEqual(titles, ["Group fraud-check makes no progress", "1,500 groups have no members"]);
});

test("a group in a crash loop is not one of the unused groups", () => {
  const stuck = { members: 0, lag: 300, isStuck: true };
  const titles = titlesOf([group("job", stuck), group("fraud", { ...stuck, isRestarting: true })]);
  assert.deepEqual(titles, ["Group fraud makes no progress", "Group job has no members"]);
});

test("a group whose lag keeps growing is reported, a short peak is not", () => {
  const titles = titlesOf([
    group("analytics", { lag: 217_000, lagTrend: 40, isFallingBehind: true }),
    group("peak", { lag: 500, lagTrend: 400 }),
    group("steady", { lag: 9_000, lagTrend: 2 }),
  ]);
  assert.deepEqual(titles, ["Group analytics falls behind"]);
});

test("a group behind its limit is reported with the age of its next record", () => {
  const titles = titlesOf([
    group("report", { lag: 20, isLate: true, oldestMs: 10_000_000 - 40 * 60_000 }),
    group("nightly", { lag: 20, members: 0, isStuck: true, isLate: true, oldestMs: 0 }),
  ]);
  assert.deepEqual(titles, ["Group nightly is 2 h behind", "Group report is 40 min behind"]);
});

test("waiting keys are one warning, and the rerun group of a queue is none", () => {
  const failure = {
    topic: "orders",
    partition: 0,
    offset: 1,
    attempts: 3,
    sinceMs: 0,
    name: "Error",
    partitions: 1,
  };
  const titles = titlesOf([
    group("hooks", { lag: 900, isFallingBehind: true, failure, waitingKeys: 3 }),
    group("jobs", { type: "share" }),
    group("jobs.moldau-reruns", { type: "share", lag: 1, isStuck: true }),
  ]);
  assert.deepEqual(titles, ["Group hooks has 3 waiting keys"]);
});

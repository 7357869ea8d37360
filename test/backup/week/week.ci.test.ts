import assert from "node:assert/strict";
import { test } from "node:test";
import { runWeek } from "./week.ts";

for (const [kind, seed] of [
  ["bad deployment", 1],
  ["re-created topic", 16],
  ["lost cluster", 35],
] as const) {
  test(`the application works again after the incident "${kind}" of seed ${seed}`, async () => {
    const { failure, trace } = await runWeek(seed, { nodes: 1, incidents: 1, kinds: [kind] });
    assert.equal(failure, undefined, [...trace.milestones(), failure].join("\n"));
  });
}

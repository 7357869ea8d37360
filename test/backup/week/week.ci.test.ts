import assert from "node:assert/strict";
import { test } from "node:test";
import { runWeek } from "./week.ts";

for (const [kind, seed, nodes] of [
  ["re-created topic", 16, 1],
  ["lost cluster", 35, 1],
  ["emptied topic", 1, 3],
] as const) {
  test(`the application works again after the incident "${kind}" of seed ${seed}`, async () => {
    const { failure, trace } = await runWeek(seed, { nodes, incidents: 1, kinds: [kind] });
    assert.equal(failure, undefined, [...trace.milestones(), failure].join("\n"));
  });
}

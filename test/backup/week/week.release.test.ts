import assert from "node:assert/strict";
import { test } from "node:test";
import { INCIDENTS, runWeek } from "./week.ts";

for (const [index, kind] of Object.keys(INCIDENTS).entries()) {
  test(`the incident "${kind}" is undone, and its seed always gives the same run`, async () => {
    const options = { nodes: 1, incidents: 1, kinds: [kind] };
    const { failure, trace } = await runWeek(index + 1, options);
    assert.equal(failure, undefined);
    assert.equal((await runWeek(index + 1, options)).trace.hash(), trace.hash());
  });
}

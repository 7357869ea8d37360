import assert from "node:assert/strict";
import { test } from "node:test";
import { FAMILIES, generateScenario } from "./generate.ts";

test("the generator uses every operation", () => {
  const unused = new Set(FAMILIES.flat());
  for (let seed = 1; seed <= 500 && unused.size > 0; seed++)
    for (const { operation } of generateScenario(seed).steps)
      if (operation) unused.delete(operation);
  assert.deepEqual(
    [...unused].map(({ label }) => label),
    [],
  );
});

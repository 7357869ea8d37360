import assert from "node:assert/strict";
import { test } from "node:test";
import { readLayers } from "../checks/check-layers.ts";
import { countedModules, EXCLUDED_PATHS, sourceFilesIn } from "./parts.ts";

test("every module either counts for mutation tests or is excluded", () => {
  const counted = countedModules();
  for (const module of Object.keys(readLayers().modules)) {
    const path = `src/${module}`;
    assert.notEqual(counted.has(path), path in EXCLUDED_PATHS, path);
  }
});

test("every exclusion names existing source files and gives a reason", () => {
  for (const [path, reason] of Object.entries(EXCLUDED_PATHS)) {
    assert.notDeepEqual(sourceFilesIn(path), [], path);
    assert.notEqual(reason, "", path);
  }
});

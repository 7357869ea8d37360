import assert from "node:assert/strict";
import { test } from "node:test";
import { readLayers } from "../checks/check-layers.ts";
import { suiteOf } from "../test-runner/suites.ts";
import {
  countedModules,
  EXCLUDED_PATHS,
  isInPart,
  partOf,
  sourceFilesIn,
  testsIn,
} from "./parts.ts";

test("every module counts for mutation tests", () => {
  const counted = countedModules();
  assert.deepEqual(
    Object.keys(readLayers().modules).filter((module) => !counted.has(module)),
    [],
  );
});

test("every exclusion names existing source files and gives a reason", () => {
  for (const [path, reason] of Object.entries(EXCLUDED_PATHS)) {
    assert.notDeepEqual(sourceFilesIn(path), [], path);
    assert.notEqual(reason, "", path);
  }
});

test("a path may name a line or a range of lines", () => {
  const file = "src/common/core/lists.ts";
  const linesOf = (path: string): number[] => {
    const part = partOf(path);
    return [1, 2, 3, 4].filter((line) => isInPart(part, file, line));
  };
  assert.deepEqual([file, `${file}:2`, `${file}:2-3`, "src/server:2-3"].map(linesOf), [
    [1, 2, 3, 4],
    [2],
    [2, 3],
    [],
  ]);
});

test("the slow tests on the real clock judge mutants only if they are named, and those of a release never", () => {
  const folder = "test/real-time/capture";
  const suitesOf = (path: string): Set<string> => {
    const chosen = testsIn([path]).filter((file) => file.startsWith(folder));
    return new Set(chosen.map(suiteOf));
  };
  assert.deepEqual(["test", folder].map(suitesOf), [new Set(["quick"]), new Set(["quick", "ci"])]);
});

import { moduleOf } from "../checks/check-layers.ts";
import { filesBelow } from "../lib.ts";
import { isAtOrBelow } from "../test-runner/suites.ts";

/** Every source file in `src/` counts for `npm run task -- mutate`, unless it is listed here with a reason. */
export const EXCLUDED_PATHS: Readonly<Record<string, string>> = {
  "src/common/platform/simulated":
    "It is test code. The conformance suites compare it with the real platform.",
  "src/tools/console/page":
    "It runs in the browser, where the test process cannot switch a mutant on.",
};

/** The source files at or below a path, without tests, fixtures and benchmarks. */
export function sourceFilesIn(path: string): string[] {
  return filesBelow("src", ".ts").filter(
    (file) => isAtOrBelow(file, path) && !/\.(test|fixture|bench|fuzz|d)\./.test(file),
  );
}

/** The source files that count, by module. */
export function countedModules(): Map<string, string[]> {
  const excluded = Object.keys(EXCLUDED_PATHS);
  const files = sourceFilesIn("src").filter(
    (file) => !excluded.some((path) => isAtOrBelow(file, path)),
  );
  return Map.groupBy(files, (file) => moduleOf(file) ?? file);
}

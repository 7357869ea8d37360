import { moduleOf } from "../checks/check-layers.ts";
import { filesBelow } from "../lib.ts";
import { isAtOrBelow, suiteOf, testFiles } from "../test-runner/suites.ts";

const REAL_TIME = "test/real-time";

/** Source files, or some of their lines, whose mutants are counted together. */
export interface Part {
  readonly files: readonly string[];
  readonly lines?: readonly [first: number, last: number];
}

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

/** The part for a path in the clone, which may end with lines, as in `log.ts:10-25`. */
export function partOf(path: string): Part {
  const [, file, first, last = first] = /^(.+):(\d+)(?:-(\d+))?$/.exec(path) ?? [];
  if (file === undefined) return { files: sourceFilesIn(path) };
  return { files: sourceFilesIn(file), lines: [Number(first), Number(last)] };
}

export function isInPart({ files, lines }: Part, file: string, line: number): boolean {
  return files.includes(file) && (lines === undefined || (lines[0] <= line && line <= lines[1]));
}

/** The tests of `.ci/run` at or below some paths. Those on the real clock are slow, so they count only if a path names them. */
export function testsIn(paths: readonly string[]): string[] {
  const isChosenBy = (path: string, test: string): boolean =>
    isAtOrBelow(test, path) &&
    (suiteOf(test) === "quick" || !isAtOrBelow(test, REAL_TIME) || isAtOrBelow(path, REAL_TIME));
  return testFiles().filter(
    (test) =>
      ["quick", "ci"].includes(suiteOf(test)) && paths.some((path) => isChosenBy(path, test)),
  );
}

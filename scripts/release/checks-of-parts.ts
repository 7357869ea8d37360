/** Finds the files that only some parts of the release check run, so that their correction repeats only those parts. */
import { groups } from "../../test/interop/parts.ts";
import { importsOf, readSources, type SourceFile } from "../checks/check-layers.ts";
import { isAtOrBelow, suiteOf, testFiles } from "../test-runner/suites.ts";
import { partOfTest, parts, type Part } from "./parts.ts";

/** Only the groups of the interop suite import files of these folders. */
const INTEROP_CHECKS = /^test\/interop\/(groups|parts|tool-effects)\//;

/** The benchmarks write this page when the code is finished. No check reads it, but it is in the packed files. */
const FIGURES = "docs/reference/performance.md";

function checksOfGroup(group: string, sources: ReadonlyMap<string, SourceFile>): string[] {
  const reached = new Set([`test/interop/groups/${group}.ts`]);
  for (const path of reached) {
    const source = sources.get(path);
    for (const { target } of source === undefined ? [] : importsOf(source)) reached.add(target);
  }
  const tests = (groups.get(group) ?? []).flatMap(({ files = [] }) => files);
  return [...reached].filter((path) => INTEROP_CHECKS.test(path)).concat(tests);
}

function runsTest(name: string, { repeatedTests }: Part, file: string): boolean {
  if (partOfTest(file) === name) return true;
  return (
    repeatedTests !== undefined && isAtOrBelow(file, repeatedTests) && suiteOf(file) === "quick"
  );
}

/** Returns a function that tells whether a file can change the result of a part. All can, except the checks of other parts. */
export function readDependencies(): (part: string, path: string) => boolean {
  const sources = new Map(readSources().map((file) => [file.path, file]));
  const tests = testFiles();
  const checks = new Map<string, Set<string>>();
  for (const [name, part] of parts) {
    const interop =
      part.interopGroup === undefined ? [] : checksOfGroup(part.interopGroup, sources);
    const files = interop.concat(tests.filter((file) => runsTest(name, part, file)));
    checks.set(name, new Set(name === "package" ? [...files, FIGURES] : files));
  }
  const all = new Set([...checks.values()].flatMap((own) => [...own]));
  return (part, path) => !all.has(path) || (checks.get(part)?.has(path) ?? true);
}

/**
 * `npm test [-- PATH… ] [-t NAME]`: runs test files with Node's test runner, in one process for each core. Prints a line
 * per file, then the slowest files, each failure, and the counts.
 */
import { availableParallelism } from "node:os";
import { join, resolve } from "node:path";
import {
  pathInClone,
  printResult,
  readArguments,
  refuseUsage,
  root,
  wholeNumberOf,
} from "../lib.ts";
import { Coverage } from "./coverage.ts";
import type { FileResult } from "./file-result.ts";
import { CPU_BUDGETS_MS, isAtOrBelow, suiteOf, SUITES, testFiles } from "./suites.ts";
import { FIXED_SEED, inParallel, TestProcess } from "./test-process.ts";
import { runAtEachChange } from "./watch.ts";

/** A test file that runs longer is ended as hanging. */
const FILE_MS_MAX = 10 * 60_000;
/** These files share the cores with another part of the release check. */
const RELEASE_FILE_MS_MAX = 2 * FILE_MS_MAX;
const REASON_LINES_AT_ONCE = 12;
const SLOWEST_SHOWN = 10;
/** If more files of a suite are left out, only their number is printed. */
const LEFT_OUT_SHOWN = 20;

const USAGE = `Run tests with Node's test runner

Usage
  npm test [-- [PATH]… [options]]

Arguments
  [PATH]…  folders, or test files of any suite (default: all tests of the suite)

Options
  -t, --test NAME   run only tests whose name contains NAME; name their file too
  -s, --suite NAME  quick (NAME.test.ts, the default), ci (NAME.ci.test.ts) or release (NAME.release.test.ts)
      --seed N      use another seed for property tests (default: ${FIXED_SEED})
  -j, --jobs N      run N files at a time (default: one for each core)
      --bail        start no more files after one has failed
      --watch       run the tests again whenever a file changes, until Ctrl-C
      --coverage    report which lines of src the tests ran; PATHs in src narrow the report to their folders
  -h, --help        print this text

Examples
  npm test -- src/server/storage test/cli/topics.test.ts
  npm test -- test/cli/topics.test.ts -t "part of a name"
  npm test -- --suite ci test/real-time/browser
  npm test -- --watch --bail src/server/storage`;

const { positionals, values } = readArguments(USAGE, {
  test: { type: "string", short: "t", multiple: true },
  suite: { type: "string", short: "s", multiple: true, default: ["quick"] },
  seed: { type: "string", default: String(FIXED_SEED) },
  jobs: { type: "string", short: "j", default: String(Math.max(2, availableParallelism())) },
  bail: { type: "boolean", default: false },
  watch: { type: "boolean", default: false },
  coverage: { type: "boolean", default: false },
});
const seed = wholeNumberOf("--seed", values.seed, USAGE);
const jobs = wholeNumberOf("--jobs", values.jobs, USAGE);

const unknownSuite = values.suite.find((name) => !SUITES.some((suite) => suite === name));
if (unknownSuite !== undefined) refuseUsage(`there is no suite ${unknownSuite}`, USAGE);
const paths = positionals.map((path) => pathInClone(resolve(path)));

/** The test files at the given paths: the files to run, and the files of other suites. */
function chooseFiles(): { readonly chosen: string[]; readonly leftOut: string[] } {
  const found = testFiles().filter(
    (file) => paths.length === 0 || paths.some((path) => isAtOrBelow(file, path)),
  );
  const isChosen = (file: string): boolean =>
    paths.includes(file) || values.suite.includes(suiteOf(file));
  const chosen = found.filter(isChosen);
  const leftOut = found.filter((file) => !isChosen(file));
  const empty = paths.filter((path) => !chosen.some((file) => isAtOrBelow(file, path)));
  if (empty.length > 0) console.error(`no test files to run in ${empty.join(", ")}`);
  return { chosen, leftOut };
}

const countFiles = (count: number): string => (count === 1 ? "1 file" : `${count} files`);

function printLeftOut(leftOut: readonly string[]): void {
  for (const [suite, files] of Map.groupBy(leftOut, suiteOf)) {
    const command = suite === "interop" ? "npm run task -- interop" : `--suite ${suite}`;
    console.log(`left out: ${countFiles(files.length)} of the suite ${suite} (use ${command})`);
    if (paths.length === 0 || files.length > LEFT_OUT_SHOWN) continue;
    for (const file of files) console.log(`  ${file}`);
  }
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1).padStart(5)} s`;

function printSlowest(results: ReadonlyMap<string, FileResult>): void {
  const sorted = [...results].sort(([, a], [, b]) => b.wallMs - a.wallMs);
  const cpuMs = sorted.reduce((sum, [, result]) => sum + result.cpuMs, 0);
  console.log("\nThe slowest files, with their time and their CPU time:");
  for (const [file, result] of sorted.slice(0, SLOWEST_SHOWN)) {
    console.log(`  ${seconds(result.wallMs)} ${seconds(result.cpuMs)}  ${file}`);
  }
  console.log(`  ${seconds(performance.now())} ${seconds(cpuMs)}  all ${results.size} files\n`);
}

/** This is only a warning, because the time depends on the machine. */
function warnAboveBudgets(results: ReadonlyMap<string, FileResult>): void {
  for (const [suite, files] of Map.groupBy(results, ([file]) => suiteOf(file))) {
    const cpuMs = files.reduce((sum, [, result]) => sum + result.cpuMs, 0);
    const budgetMs = CPU_BUDGETS_MS[suite] ?? Infinity;
    if (cpuMs <= budgetMs) continue;
    console.log(
      `warning: the suite ${suite} took ${seconds(cpuMs)} of CPU time, and its budget is ${seconds(budgetMs)}\n`,
    );
  }
}

function printProblems(file: string, { failures, skipped }: FileResult): void {
  for (const { name, line, reason } of failures) {
    const place = line === undefined ? file : `${file}:${line}`;
    console.log(`✖ ${name} (${place})\n${reason.replace(/^/gm, "  ")}\n`);
  }
  if (failures.length > 0 && seed !== FIXED_SEED)
    console.log(`  repeat it: npm test -- --seed ${seed} ${file}\n`);
  for (const name of skipped) console.log(`✖ ${name} (${file})\n  no test may be skipped\n`);
}

const { chosen, leftOut } = chooseFiles();
if (chosen.length === 0) {
  printLeftOut(leftOut);
  process.exit(2);
}
if (values.watch) await runAtEachChange(process.argv.slice(2).filter((arg) => arg !== "--watch"));

const coverage = values.coverage ? new Coverage() : undefined;
const results = new Map<string, FileResult>();
let hasFailed = false;
await inParallel(jobs, chosen, async (files) => {
  using shared = new TestProcess({ env: coverage?.env ?? {} });
  for (const file of files) {
    if (values.bail && hasFailed) break;
    const order = { file: join(root, file), names: values.test, seed };
    const result = await shared.run(
      order,
      suiteOf(file) === "release" ? RELEASE_FILE_MS_MAX : FILE_MS_MAX,
    );
    results.set(file, result);
    const isOk = result.failures.length + result.skipped.length === 0;
    hasFailed ||= !isOk;
    const times = `${seconds(result.wallMs)} ${seconds(result.cpuMs)} CPU`;
    const state = isOk ? "ok    " : "FAILED";
    console.log(`${state} ${times} ${String(result.passed).padStart(5)} ${file}`);
    // The whole reasons come at the end, which an interrupted run never reaches.
    for (const { name, reason } of result.failures.slice(0, 1))
      console.log(`       ${name}: ${reason.split("\n", REASON_LINES_AT_ONCE).join("\n       ")}`);
  }
  await shared.end();
});

if (results.size > SLOWEST_SHOWN) printSlowest(results);
// Counting the lines that run slows the tests down.
if (coverage === undefined) warnAboveBudgets(results);
else console.log(await coverage.report(paths));
printLeftOut(leftOut);
if (results.size < chosen.length) {
  console.log(`left out: ${countFiles(chosen.length - results.size)} after a failure (--bail)`);
}
for (const [file, result] of results) printProblems(file, result);
const sumOf = (count: (result: FileResult) => number): number =>
  [...results.values()].reduce((sum, result) => sum + count(result), 0);
const skipped = sumOf((result) => result.skipped.length);
const [passed, failed] = [sumOf((one) => one.passed), sumOf((one) => one.failures.length)];
printResult(passed, failed, skipped);
if (passed === 0) process.exitCode = 1;

/**
 * `npm test [-- PATH… ] [-t NAME]`: runs every `*.test.ts`, or those below the given paths, with Node's test runner.
 * Prints a line per file, then each failure, then the counts.
 */
import { availableParallelism } from "node:os";
import { join, relative } from "node:path";
import { run, type EventData } from "node:test";
import { parseArgs } from "node:util";
import { filesBelow, printResult, root } from "./lib.ts";

/** A test file that runs longer is ended as hanging. */
const TEST_TIMEOUT_MS = 10 * 60_000;
/** These only compute, in simulated time. They run beside the others, whenever those wait, so they may take as long as all. */
const IN_BACKGROUND = /^src[\\/]simulator[\\/]seeds-/;
const BACKGROUND_TIMEOUT_MS = 30 * 60_000;
/** Saves a tenth of their time. */
const FEWER_COLLECTIONS = "--min-semi-space-size=32";

const USAGE = `Run tests with Node's test runner

Usage
  npm test [-- [PATH]… [options]]

Arguments
  [PATH]…  test files or folders (default: all tests)

Options
  -t, --test NAME  run only tests whose name contains NAME; name their file too
  -h, --help       print this text

Examples
  npm test -- src/storage test/cli/topics.test.ts
  npm test -- test/console/page.test.ts -t "part of a name"`;

function readArguments() {
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        test: { type: "string", short: "t", multiple: true },
        help: { type: "boolean", short: "h", default: false },
      },
    });
  } catch (thrown) {
    console.error(`${thrown instanceof Error ? thrown.message : String(thrown)}\n\n${USAGE}`);
    process.exit(2);
  }
}

const { positionals, values } = readArguments();
if (values.help) {
  console.log(USAGE);
  process.exit(0);
}
const wanted = positionals.map((path) => relative(root, join(process.cwd(), path)));
const files = ["src", "scripts", "test", "bench", "docker"]
  .flatMap((folder) => filesBelow(folder, ".test.ts"))
  .filter(
    (file) =>
      wanted.length === 0 || wanted.some((path) => file === path || file.startsWith(`${path}/`)),
  );

type Fail = EventData.TestFail;
const failures: Fail[] = [];
const counts = { passed: 0, failed: 0, skipped: 0 };

function summary({ file, counts: of, duration_ms: ms }: EventData.TestSummary): void {
  const failed = of.tests - of.passed - of.skipped - of.todo;
  if (file === undefined) {
    counts.passed += of.passed;
    counts.failed += failed;
    counts.skipped += of.skipped + of.todo;
    return;
  }
  const state = failed === 0 ? "ok    " : "FAILED";
  const seconds = (ms / 1000).toFixed(1).padStart(5);
  const name = relative(root, file);
  console.log(`${state} ${seconds} s ${String(of.passed).padStart(5)} ${name}`);
}

function describe(failure: Fail): string {
  const place =
    failure.file === undefined ? "" : ` (${relative(root, failure.file)}:${failure.line ?? 0})`;
  const error = failure.details.error;
  const cause =
    error.cause instanceof Error ? (error.cause.stack ?? error.cause.message) : error.message;
  return `\n✖ ${failure.name}${place}\n${cause.replace(/^/gm, "  ")}`;
}

/** The option of Node to load a file of this folder first. */
function importing(name: string): string {
  return `--import=${new URL(name, import.meta.url).href}`;
}

async function runFiles(
  chosen: readonly string[],
  timeout: number,
  nodeOptions: readonly string[] = [],
): Promise<void> {
  if (chosen.length === 0) return;
  const stream = run({
    files: chosen.map((file) => join(root, file)),
    concurrency: Math.max(2, availableParallelism()),
    timeout,
    execArgv: [importing("test-ends.ts"), ...nodeOptions],
    ...(values.test === undefined ? {} : { testNamePatterns: values.test }),
  });
  stream.on("test:summary", summary);
  stream.on("test:stdout", ({ message }) => process.stdout.write(message));
  stream.on("test:stderr", ({ message }) => process.stderr.write(message));
  stream.on("test:fail", (failure) => {
    // A suite or a file fails because of a test in it, which is reported by itself.
    if (failure.details.type !== "suite" && !isOfSubtests(failure)) failures.push(failure);
  });
  for await (const _event of stream);
}

if (files.length === 0) {
  console.error(`no test files in ${positionals.join(", ")}`);
  process.exitCode = 2;
} else {
  const background = files.filter((file) => IN_BACKGROUND.test(file));
  const others = files.filter((file) => !IN_BACKGROUND.test(file));
  await Promise.all([
    runFiles(others, TEST_TIMEOUT_MS),
    runFiles(background, BACKGROUND_TIMEOUT_MS, [
      importing("lowest-priority.ts"),
      FEWER_COLLECTIONS,
    ]),
  ]);
  for (const failure of failures) console.log(describe(failure));
  if (failures.length > 0) console.log("");
  printResult(counts.passed, counts.failed, counts.skipped);
}

function isOfSubtests(failure: Fail): boolean {
  const error: Error & { failureType?: unknown } = failure.details.error;
  return error.failureType === "subtestsFailed";
}

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { root } from "./cache.ts";
import type { Report } from "./report.ts";
import { run } from "./processes.ts";

const TIMEOUT_MS = 600_000;
/** Of what a run said at last. */
const OUTPUT_MAX = 2_000;

interface Result {
  readonly outcome: "ok" | "not ok" | "skipped";
  readonly title: string;
  /** What the runner says about it. */
  readonly details: string;
}

/** The tests in the runner's TAP. Of one with subtests, those that failed or were skipped, else the whole. */
function resultsIn(output: string): readonly Result[] {
  return output.split(/^(?= *(?:not )?ok \d+ - )/m).flatMap((part) => {
    const [, indent, verdict, title = "", skipped] =
      /^( *)(ok|not ok) \d+ - (.+?)( # (?:SKIP|TODO).*)?$/m.exec(part) ?? [];
    if (verdict === undefined) return [];
    if (indent !== "" && verdict === "ok" && skipped === undefined) return [];
    if (part.includes("failureType: 'subtestsFailed'")) return [];
    const outcome = skipped === undefined ? (verdict === "ok" ? "ok" : "not ok") : "skipped";
    return [{ outcome, title, details: part }];
  });
}

/**
 * Runs test files of this project with Node's runner, one after the other, and reports each test under the
 * name of a part. `env` tells them what to run against.
 */
export async function runNodeTests(
  report: Pick<Report, "pass" | "fail">,
  part: string,
  options: {
    readonly files: readonly string[];
    readonly env: Readonly<Record<string, string>>;
    readonly timeoutMs?: number;
  },
): Promise<void> {
  const { files, env, timeoutMs = TIMEOUT_MS } = options;
  // Node takes a name for a pattern, and says nothing about one that matches no file.
  const absent = files.find((file) => !existsSync(resolve(root, file)));
  if (absent !== undefined) throw new Error(`there is no test file ${absent}`);
  const args = ["--test", "--test-reporter=tap", "--test-concurrency=1", ...files];
  // With that variable a runner takes itself for a part of another one.
  const own = { ...env, NODE_TEST_CONTEXT: undefined };
  const outcome = await run(process.execPath, args, { cwd: root, env: own, timeoutMs });
  const results = resultsIn(outcome.stdout);
  for (const { outcome: verdict, title, details } of results) {
    const ms = Number(/duration_ms: ([\d.]+)/.exec(details)?.[1]);
    if (verdict === "ok") report.pass(part, title, ms);
    else
      report.fail(
        part,
        title,
        verdict === "skipped" ? `no test may be skipped\n${details}` : details,
      );
  }
  if (results.length === 0) throw new Error(`no test ran: ${outcome.stdout}${outcome.stderr}`);
  // Tests that never end, or a file that fails outside of its tests.
  const isTold = results.some(({ outcome: verdict }) => verdict === "not ok");
  if (outcome.code !== 0 && !isTold) {
    throw new Error(`the runner ended with ${outcome.code}: ${outcome.stderr.slice(-OUTPUT_MAX)}`);
  }
}

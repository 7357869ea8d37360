/** `npm run fuzz -- hunt --minutes N`: searches for new faults with seeds that no run has had. */
import { execFileSync, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { once as withLock } from "../setup/once.mjs";
import { pathInClone, readArguments, refuseUsage, root, run, wholeNumberOf } from "../lib.ts";
import {
  appendBatch,
  failuresOf,
  nextGenerator,
  readBatches,
  totalSeconds,
  type Batch,
} from "./batches.ts";
import { generators } from "./generators.ts";
import { isMachineIdle } from "./idle-machine.ts";
import { lowerPriority } from "./low-priority.ts";

/** The fixed seeds of the tests are far below. */
const NEW_SEED_MIN = 100_000;
const NEW_SEED_MAX = 1_000_000_000;
/** A batch that takes longer is ended, and counts as a failure. */
const BATCH_MS_MAX = 30 * 60_000;
/** Only these batches count for the shares, so that a new generator does not take a whole search to catch up. */
const RECENT_BATCHES = 100;
const FOLDER = join(root, ".cache", "hunt");
const RESULTS_FILE = join(FOLDER, "results.jsonl");
const CHECKOUT = join(FOLDER, "checkout");

const hasSessions = process.platform !== "win32";

const USAGE = `Search the last commit for faults with new seeds, at low priority and in a checkout of its own

Usage
  npm run fuzz -- hunt [GENERATOR]… --minutes N

Generators (default: all), with their weights
${Array.from(generators, ([name, { weight, about }]) => `  ${name.padEnd(13)} ${weight}  ${about}`).join("\n")}

Options
      --minutes N  begin no more batches of seeds after N minutes
      --report     search nothing, and print what all searches have found
  -h, --help       print this text`;

const { positionals, values } = readArguments(USAGE, {
  minutes: { type: "string" },
  report: { type: "boolean", default: false },
});
const unknown = positionals.find((name) => !generators.has(name));
if (unknown !== undefined) refuseUsage(`there is no generator ${unknown}`, USAGE);

const git = (cwd: string, ...args: string[]): string =>
  execFileSync("git", args, { cwd, encoding: "utf8" }).trim();

/** The search has its own files, so that work in the clone can continue, and each failure belongs to a commit. */
function checkOutLastCommit(): string {
  const commit = git(root, "rev-parse", "--short=8", "HEAD");
  if (!existsSync(CHECKOUT)) git(root, "init", "--quiet", CHECKOUT);
  git(CHECKOUT, "fetch", "--quiet", "--update-shallow", root, "HEAD");
  git(CHECKOUT, "checkout", "--quiet", "--force", "--detach", "FETCH_HEAD");
  if (git(root, "status", "--porcelain") !== "")
    console.log("The search leaves out the changes that are not committed.");
  return commit;
}

async function runBatch(commit: string, generator: string): Promise<Batch> {
  const seed = randomInt(NEW_SEED_MIN, NEW_SEED_MAX);
  const [script = "", ...flags] = generators.get(generator)?.command() ?? [];
  const args = ["--seed", `${seed}`, ...flags];
  const path = join(FOLDER, `${generator}-${seed}.log`);
  const beganMs = performance.now();
  await using log = await open(path, "w");
  // This variable names the bundle of the clone, and the checkout has its own.
  const { MOLDAU_BIN: _, ...env } = process.env;
  const child = spawn(process.execPath, ["scripts/run.mjs", script, ...args], {
    cwd: CHECKOUT,
    env,
    stdio: ["ignore", log.fd, log.fd],
    detached: hasSessions,
  });
  if (child.pid !== undefined) lowerPriority(child.pid);
  const ended = AbortSignal.any([stop.signal, AbortSignal.timeout(BATCH_MS_MAX)]);
  // The signal goes to the whole process group, so that no node of a real cluster stays behind.
  const end = (): void => {
    if (child.pid !== undefined) process.kill(hasSessions ? -child.pid : child.pid);
  };
  ended.addEventListener("abort", end);
  await once(child, "exit");
  ended.removeEventListener("abort", end);
  stop.signal.throwIfAborted();
  const output = readFileSync(path, "utf8");
  const start = script === "test" ? "npm test --" : `npm run fuzz -- ${script}`;
  const command = `${start} ${args.join(" ")}`;
  const failures = failuresOf(command, output, child.exitCode === 0);
  if (failures.length === 0) rmSync(path);
  return {
    time: new Date().toISOString(),
    commit,
    generator,
    seed,
    seconds: Math.round((performance.now() - beganMs) / 1000),
    result: ended.aborted ? "it did not end" : (output.trimEnd().split("\n").at(-1) ?? ""),
    failures,
    ...(failures.length > 0 && { output: pathInClone(path) }),
  };
}

async function search(minutes: number): Promise<void> {
  const commit = checkOutLastCommit();
  const setUp = await run(process.execPath, ["scripts/run.mjs", "sim", "--help"], {
    cwd: CHECKOUT,
  });
  if (setUp.code !== 0) throw new Error(`the checkout cannot be set up:\n${setUp.output}`);
  console.log(`Searching ${commit} for ${minutes} minutes, into ${pathInClone(RESULTS_FILE)}`);
  const endMs = performance.now() + minutes * 60_000;
  while (performance.now() < endMs && !stop.signal.aborted) {
    const isIdle = await isMachineIdle();
    stop.signal.throwIfAborted();
    const allowed = [...generators].filter(([name, { needsMachine }]) =>
      positionals.length > 0 ? positionals.includes(name) : !needsMachine || isIdle,
    );
    const recent = readBatches(RESULTS_FILE).slice(-RECENT_BATCHES);
    const name = nextGenerator(new Map(allowed), recent) ?? "";
    const batch = await runBatch(commit, name);
    appendBatch(RESULTS_FILE, batch);
    console.log(`${name.padEnd(13)} ${String(batch.seconds).padStart(4)} s  ${batch.result}`);
    for (const command of batch.failures) console.log(`  FAILED ${command}`);
  }
}

function report(): void {
  for (const [commit, batches] of Map.groupBy(readBatches(RESULTS_FILE), (one) => one.commit)) {
    const minutes = Math.round(totalSeconds(batches) / 60);
    const failed = batches.filter(({ failures }) => failures.length > 0);
    console.log(
      `\n${commit}: ${minutes} minutes, ${batches.length} batches, ${failed.length} with failures`,
    );
    for (const { failures, output } of failed)
      for (const command of failures) console.log(`  ${command}\n    its output is in ${output}`);
    const left = [...generators.keys()].filter((name) =>
      batches.every((one) => one.generator !== name),
    );
    if (left.length > 0) console.log(`  not run: ${left.join(", ")}`);
  }
}

// An interrupted batch has found nothing, so it is not recorded.
const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => stop.abort());

if (!values.report) {
  const text = values.minutes ?? refuseUsage("say how long to search, with --minutes", USAGE);
  const minutes = wholeNumberOf("--minutes", text, USAGE);
  mkdirSync(FOLDER, { recursive: true });
  try {
    // Two searches cannot share the checkout, so the second waits for the first.
    await withLock(
      `${CHECKOUT}.lock`,
      () => false,
      () => search(minutes),
    );
  } catch (thrown) {
    if (!stop.signal.aborted) throw thrown;
  }
}
report();

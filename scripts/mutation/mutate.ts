/**
 * `npm run task -- mutate [PATH…]`: makes small changes to the source, one at a time, and counts how many `npm test` notices.
 * Stryker makes the mutants. Its own runner is not used, because it cannot draw a sample, and because it would start a
 * process for each test file of each mutant.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { pathInClone, readArguments, refuseUsage, wholeNumberOf } from "../lib.ts";
import { caughtBefore, remember } from "./caught-mutants.ts";
import { drawSample, type Mutant } from "./mutants.ts";
import { countedModules, isInPart, partOf, testsIn, type Part } from "./parts.ts";
import { distanceOf, firstRun, testsFor, Trials, type Verdict } from "./trials.ts";
import { inParallel } from "../test-runner/test-process.ts";

const CAUGHT_PERCENT_MIN = 90;
const SHOWN_CHARACTERS_MAX = 140;

const USAGE = `Count how many small changes of the source the tests notice

Usage
  npm run task -- mutate [PATH]… [options]

Arguments
  [PATH]…  folders or files in src, or lines as in FILE:10-25 (default: all that scripts/mutation/parts.ts does not exclude)

Options
      --sample N    try N mutants (default: 400)
      --seed N      draw another sample (default: 1)
      --all         try every condition and assignment instead of a sample
      --again       try only the mutants that were not caught before, and count the others as caught
      --near        run only the tests in the folder of each source file, which is much quicker
      --tests PATH  run only the tests in this folder or file; may be repeated
      --seconds N   for each mutant, run tests in other folders for at most N CPU seconds (default: 10)
  -j, --jobs N      try N mutants at a time (default: one for each core)
  -h, --help        print this text

The longer tests in test/real-time run only if --tests names them. If one of them hangs, it may leave its servers running.
The command fails if less than ${CAUGHT_PERCENT_MIN} % are caught.`;

const { positionals, values } = readArguments(USAGE, {
  sample: { type: "string", default: "400" },
  seed: { type: "string", default: "1" },
  all: { type: "boolean", default: false },
  again: { type: "boolean", default: false },
  near: { type: "boolean", default: false },
  tests: { type: "string", multiple: true },
  seconds: { type: "string", default: "10" },
  jobs: { type: "string", short: "j", default: String(availableParallelism()) },
});
const size = values.all ? "all" : wholeNumberOf("--sample", values.sample, USAGE);
const seed = wholeNumberOf("--seed", values.seed, USAGE);
const farCpuMsMax = wholeNumberOf("--seconds", values.seconds, USAGE) * 1000;
const jobs = wholeNumberOf("--jobs", values.jobs, USAGE);

const parts = new Map<string, Part>(
  positionals.length === 0
    ? Array.from(countedModules(), ([name, files]) => [name, { files }] as const)
    : positionals.map(namedPart),
);
const sourceFiles = [...new Set(parts.values().flatMap(({ files }) => files))].sort();
const testPaths = values.tests?.map((path) => pathInClone(resolve(path))) ?? [""];

function namedPart(path: string): [name: string, part: Part] {
  const part = partOf(pathInClone(resolve(path)));
  if (part.files.length === 0) refuseUsage(`there is no source file in ${path}`, USAGE);
  return [path, part];
}

function shown(code: string): string {
  const line = code.replace(/\s+/g, " ");
  return line.length > SHOWN_CHARACTERS_MAX ? `${line.slice(0, SHOWN_CHARACTERS_MAX)}…` : line;
}

const isCaught = (verdict: Verdict): boolean => verdict === "caught" || verdict === "hangs";

function scoreOf(verdicts: readonly Verdict[]): string {
  const caught = verdicts.filter(isCaught).length;
  const percent = verdicts.length === 0 ? "" : `${((100 * caught) / verdicts.length).toFixed(1)} %`;
  return `${String(caught).padStart(4)} of ${String(verdicts.length).padEnd(4)} ${percent.padStart(7)}`;
}

const isWanted = (file: string, line: number): boolean =>
  parts.values().some((part) => isInPart(part, file, line));
const { population, mutants, sources } = await drawSample(sourceFiles, { size, seed, isWanted });
console.log(
  values.all
    ? `all ${population} mutants of conditions and assignments`
    : `${mutants.length} of ${population} mutants, drawn with seed ${seed}`,
);
const folder = mkdtempSync(join(tmpdir(), "moldau-mutants-"));
process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
for (const [file, text] of Object.entries(sources)) {
  mkdirSync(dirname(join(folder, file)), { recursive: true });
  writeFileSync(join(folder, file), text);
}

const isNear = (test: string): boolean =>
  Object.keys(sources).some((source) => distanceOf(test, source) < 2);
const tests = testsIn(testPaths).filter((test) => !values.near || isNear(test));
const passing = await firstRun(tests, { folder, jobs }, (file, reason) =>
  console.log(`${file} is left out, because it fails without a mutant: ${shown(reason)}`),
);

const caught = values.again ? caughtBefore() : new Set();
const verdicts = new Map<Mutant, Verdict>(
  mutants.filter(({ name }) => caught.has(name)).map((mutant) => [mutant, "caught"]),
);
const byFile = Map.groupBy(mutants, ({ file }) => file);
await inParallel(
  jobs,
  mutants.filter((mutant) => !verdicts.has(mutant)),
  async (mine) => {
    using trials = new Trials(folder);
    for (const mutant of mine) {
      const chosen = testsFor(mutant, byFile.get(mutant.file)!, passing, farCpuMsMax);
      const verdict = await trials.judge(mutant, chosen);
      verdicts.set(mutant, verdict);
      remember(mutant, isCaught(verdict));
      if (isCaught(verdict)) continue;
      const { file, line, original, replacement } = mutant;
      console.log(`${verdict}: ${file}:${line}\n  - ${shown(original)}\n  + ${shown(replacement)}`);
    }
  },
);

console.log("");
for (const [name, part] of parts) {
  const own = [...verdicts].filter(([{ file, line }]) => isInPart(part, file, line));
  console.log(`${scoreOf(own.map(([, verdict]) => verdict))}  ${name}`);
}
const all = [...verdicts.values()];
const hanging = all.filter((verdict) => verdict === "hangs").length;
console.log(`${scoreOf(all)}  caught in all; ${hanging} of these by a test that hangs`);
process.exitCode = 100 * all.filter(isCaught).length >= CAUGHT_PERCENT_MIN * all.length ? 0 : 1;

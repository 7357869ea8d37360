/** `npm run check`, which every commit must pass. `npm run lint` and `npm run typecheck` are parts of it. */
import { existsSync } from "node:fs";
import { availableParallelism } from "node:os";
import { resolve } from "node:path";
import {
  binary,
  filesBelow,
  pathInClone,
  printResult,
  programStep,
  readArguments,
  refuseUsage,
  root,
  runSteps,
  sourceFolders,
  type Step,
} from "../lib.ts";
import { isAtOrBelow } from "../test-runner/suites.ts";
import { checkAssertions } from "./check-assertions.ts";
import { checkLayers, readLayers, readSources, type SourceFile } from "./check-layers.ts";
import { checkPortability } from "./check-portability.ts";
import { checkSpreads } from "./check-spreads.ts";

const USAGE = `Check the sources

Usage
  npm run check [-- options]
  npm run lint [-- PATH…]

With PATHs, lint checks only these files and folders, and leaves out the search for unused files, exports and dependencies.

Options
  --no-tests    leave out npm test
  --only GROUP  run one group: lint (as npm run lint does), types (as npm run typecheck does) or tests
  -h, --help    print this text`;

const { positionals, values } = readArguments(USAGE, {
  "no-tests": { type: "boolean", default: false },
  only: { type: "string" },
});
if (positionals.length > 0 && values.only !== "lint") {
  refuseUsage("only npm run lint takes paths", USAGE);
}
const paths = positionals.map((given) => {
  const path = pathInClone(resolve(root, given));
  if (!existsSync(resolve(root, given))) refuseUsage(`there is no file or folder ${given}`, USAGE);
  if (!sourceFolders.some((folder) => isAtOrBelow(path, folder)))
    refuseUsage(`${given} is in none of the folders ${sourceFolders.join(", ")}`, USAGE);
  return path;
});
const linted = paths.length > 0 ? paths : sourceFolders;

let allSources: SourceFile[] | undefined;
const sources = (): SourceFile[] => (allSources ??= readSources());
const lintedSources = (): SourceFile[] =>
  sources().filter((file) => linted.some((path) => isAtOrBelow(file.path, path)));

// The type checker and the linter are Go programs, which are faster with fewer garbage collections.
process.env.GOGC ??= "400";

// Each of the four default checkers computes the shared types again, which pays off only with spare cores.
const checkers = availableParallelism() > 2 ? [] : ["--checkers", "1"];

const ownStep = (name: string, findProblems: () => string[]): Step => ({
  name,
  run: () => Promise.resolve(findProblems().join("\n")),
});

const unusedCodeSteps = [
  programStep("unused code", binary("knip"), []),
  programStep("code that only tests use", binary("knip"), ["--production"]),
];

const groups = {
  types: [
    programStep("types", binary("tsc"), ["-p", ".", ...checkers]),
    programStep("types of the page", binary("tsc"), ["-p", "src/tools/console/page"]),
    programStep("types of the shop's page", binary("tsc"), ["-p", "examples/stream-store/page"]),
    // A type that is valid but cannot be named in a declaration file would fail only in `npm pack`.
    programStep("declarations", binary("tsc"), [
      "-p",
      "tsconfig.build.json",
      ...checkers,
      "--noCheck",
      "--emitDeclarationOnly",
      "--outDir",
      ".cache/declarations",
    ]),
  ],
  lint: [
    programStep("lint", binary("oxlint"), ["--type-aware", ...linted]),
    // A cycle can lead through any folder, so this step always reads all sources.
    ownStep("layers", () => checkLayers(readLayers(), sources())),
    ownStep("spread arguments", () => checkSpreads(lintedSources())),
    ownStep("assertion messages", () => checkAssertions(lintedSources())),
    ownStep("portability", () =>
      checkPortability(
        lintedSources(),
        [...sourceFolders, "docs", "deploy"].flatMap((folder) => filesBelow(folder, "")),
      ),
    ),
    programStep("format", binary("oxfmt"), ["--check", ...linted]),
    ...(paths.length > 0 ? [] : unusedCodeSteps),
  ],
  tests: [programStep("tests", process.execPath, ["scripts/run.mjs", "test"])],
};
if (values.only !== undefined && !Object.hasOwn(groups, values.only)) {
  refuseUsage(`there is no group ${values.only}`, USAGE);
}
const chosen = (group: keyof typeof groups): Step[] =>
  (values.only ?? group) === group ? groups[group] : [];

const steps = [...chosen("types"), ...chosen("lint")];
const tests = values["no-tests"] ? [] : chosen("tests");

// The tests use every core themselves.
const failed =
  (await runSteps(steps, Math.min(2, availableParallelism()))) + (await runSteps(tests, 1));
printResult(steps.length + tests.length - failed, failed);

/**
 * `npm run check`: every commit must pass it. `--no-tests` leaves out `npm test`.
 */
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { checkAssertions } from "./check-assertions.ts";
import { checkLayers, readLayers, readSources } from "./check-layers.ts";
import { checkSpreads } from "./check-spreads.ts";
import { binary, printResult, programStep, runSteps, sourceFolders, type Step } from "../lib.ts";

const layers: Step = {
  name: "layers",
  run: () => Promise.resolve(checkLayers(readLayers(), readSources()).join("\n")),
};

const spreads: Step = {
  name: "spread arguments",
  run: () => Promise.resolve(checkSpreads(readSources()).join("\n")),
};

const assertions: Step = {
  name: "assertion messages",
  run: () => Promise.resolve(checkAssertions(readSources()).join("\n")),
};

const { values } = parseArgs({ options: { "no-tests": { type: "boolean", default: false } } });

// The type checker and the linter are Go programs, which are faster with fewer garbage collections.
process.env.GOGC ??= "400";

const steps: readonly Step[] = [
  layers,
  spreads,
  assertions,
  programStep("format", binary("oxfmt"), ["--check", ...sourceFolders]),
  programStep("types", binary("tsc"), ["-p", "."]),
  programStep("types of the page", binary("tsc"), ["-p", "src/console/page"]),
  programStep("lint", binary("oxlint"), ["--type-aware", ...sourceFolders]),
  programStep("types of the shop's page", binary("tsc"), ["-p", "examples/stream-store/page"]),
  // A type that is valid but cannot be named in a declaration file would fail only in `npm pack`.
  programStep("declarations", binary("tsc"), [
    "-p",
    "tsconfig.build.json",
    "--noCheck",
    "--emitDeclarationOnly",
    "--outDir",
    ".cache/declarations",
  ]),
  programStep("dependencies", binary("knip"), []),
  programStep("dependencies of the package", binary("knip"), ["--production"]),
];

const tests = values["no-tests"]
  ? []
  : [programStep("tests", process.execPath, ["scripts/run.mjs", "test"])];

// The tests use every core themselves.
const failed =
  (await runSteps(steps, Math.min(2, availableParallelism()))) + (await runSteps(tests, 1));
printResult(steps.length + tests.length - failed, failed);

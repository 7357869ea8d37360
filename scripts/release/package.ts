/** `npm run package [-- VERSION…]`: packs the packages, and checks them. */
import { printResult, readArguments, refuseUsage, runSteps } from "../lib.ts";
import { pack } from "./pack.ts";

const USAGE = `Pack moldau, moldau-client and moldau-kafkajs into .cache/package, and try them

Usage
  npm run package [-- NODE-VERSION… options]

Options
  --pack-only     make the packed files, and try nothing
  --only PATTERN  run the steps whose names match, with the files that an earlier run has left
  -h, --help      print this text`;

const { positionals, values } = readArguments(USAGE, {
  only: { type: "string" },
  "pack-only": { type: "boolean" },
});
const checks =
  values["pack-only"] === true
    ? []
    : (await import("./package-checks.ts")).packageChecks(positionals);
const pattern = new RegExp(values.only ?? "");
const steps = [{ name: "pack", run: pack }, ...checks].filter(({ name }) => pattern.test(name));
if (steps.length === 0) refuseUsage(`no step matches ${values.only}`, USAGE);
const failed = await runSteps(steps, 1);
printResult(steps.length - failed, failed);

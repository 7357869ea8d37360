/** `npm run streams-sql`: compares the generated programs of a range of seeds with SQL. */
import { printResult, readArguments, wholeNumberOf } from "../../../scripts/lib.ts";
import { generateScenario } from "./generate.ts";
import { reduceScenario } from "./reduce.ts";
import { describeScenario } from "./scenario.ts";
import { runScenario } from "./trial.ts";

const USAGE = `Compare generated stream programs with SQL

Usage
  npm run streams-sql [-- options]

Options
      --seed N   the first seed (default: 1)
      --seeds N  the number of seeds (default: 1)
      --reduce   make each failing program and its input smaller, and print them
  -h, --help     print this text`;

const { values } = readArguments(USAGE, {
  seed: { type: "string", default: "1" },
  seeds: { type: "string", default: "1" },
  reduce: { type: "boolean", default: false },
});
const first = wholeNumberOf("--seed", values.seed, USAGE);
const count = wholeNumberOf("--seeds", values.seeds, USAGE);

let failed = 0;
for (let seed = first; seed < first + count; seed++) {
  let scenario = generateScenario(seed);
  let verdict = await runScenario(scenario);
  if (verdict.problems.length === 0) continue;
  failed++;
  if (values.reduce) {
    scenario = await reduceScenario(scenario);
    verdict = await runScenario(scenario);
  }
  const lines = [
    ...verdict.problems,
    ...verdict.warnings.map((warning) => `warning: ${warning}`),
    ...(values.reduce ? describeScenario(scenario).split("\n") : []),
  ];
  console.log(`FAILED seed ${seed}\n  ${lines.join("\n  ")}`);
}
const { user, system } = process.cpuUsage();
const seconds = ((user + system) / 1e6 / count).toFixed(2);
console.log(`${seconds} s of CPU time for each seed`);
printResult(count - failed, failed);

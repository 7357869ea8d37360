/** `npm run streams-sql`: compares the generated programs of a range of seeds with SQL. */
import { runSeeds } from "../../../src/simulator/seed-runner.ts";
import { generateScenario } from "./generate.ts";
import { reduceScenario } from "./reduce.ts";
import { describeScenario } from "./scenario.ts";
import { runScenario } from "./trial.ts";

await runSeeds({
  script: "streams-sql",
  about: "Compare generated stream programs with SQL",
  options: { reduce: { about: "make each failing program and its input smaller, and print them" } },
  async play(seed, { reduce }) {
    let scenario = generateScenario(seed);
    let verdict = await runScenario(scenario);
    if (verdict.problems.length === 0) return { failure: undefined, details: [] };
    if (reduce) {
      scenario = await reduceScenario(scenario);
      verdict = await runScenario(scenario);
    }
    const details = [
      ...verdict.problems,
      ...verdict.warnings.map((warning) => `warning: ${warning}`),
      ...(reduce ? [describeScenario(scenario)] : []),
    ];
    return { failure: "in the comparison with SQL", details };
  },
});

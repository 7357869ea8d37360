/** `npm run fuzz -- streams-sql`: compares the generated programs of a range of seeds with SQL. */
import { runSeeds } from "../../simulator/seed-runner.ts";
import { generateRun, KINDS } from "./kinds.ts";

await runSeeds({
  script: "streams-sql",
  about: "Compare generated stream programs with SQL",
  options: {
    kinds: {
      about: "the kinds of runs, which take turns (default: all)",
      value: "LIST",
      choices: KINDS,
    },
    reduce: { about: "make each failing program and its input smaller" },
  },
  async play(seed, { kinds = [], reduce }) {
    const wanted = KINDS.filter((kind) => kinds.length === 0 || kinds.includes(kind));
    const kind = wanted[seed % wanted.length]!;
    let run = generateRun(kind, seed);
    let verdict = await run.play();
    const [problem] = verdict.problems;
    if (problem !== undefined && reduce) {
      run = await run.reduce(problem);
      verdict = await run.play();
    }
    return {
      failure: problem === undefined ? undefined : "in the comparison with SQL",
      details: [
        ...verdict.problems,
        ...verdict.warnings.map((warning) => `warning: ${warning}`),
        run.description,
      ],
      flags: [`--kinds ${kind}`, ...(reduce ? ["--reduce"] : [])],
      reached: new Map(verdict.reached?.map((name) => [name, 1])),
    };
  },
});

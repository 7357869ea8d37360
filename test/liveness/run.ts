/** `npm run fuzz -- liveness --seed N [--seeds N]`: keeps one fault for ever, and checks that a service resumes. */
import { print, resultOfStory, runSeeds } from "../simulator/seed-runner.ts";
import { ALL_FAULTS } from "./faults.ts";
import { runKeptFault } from "./kept-fault.ts";
import { ALL_PROGRAMS } from "./programs.ts";

await runSeeds({
  script: "liveness",
  about: "Keep one fault for ever, and check that the healthy rest resumes and reports the truth",
  options: {
    fault: { about: "take turns among these faults:", value: "LIST", choices: ALL_FAULTS },
    with: { about: "run only these programs:", value: "LIST", choices: ALL_PROGRAMS },
    seconds: { about: "watch the fault for at least this long", value: "N" },
    times: { about: "print for each seed when the programs have resumed" },
    log: { about: "print the log of the programs" },
  },
  async play(seed, given) {
    const faults = ALL_FAULTS.filter((name) => given.fault?.includes(name) ?? true);
    const { violations, trace } = await runKeptFault({
      seed,
      fault: faults[seed % faults.length]!,
      programs: ALL_PROGRAMS.filter((name) => given.with?.includes(name) ?? true),
      seconds: given.seconds,
      log: given.log && print,
    });
    const result = resultOfStory({ failure: violations[0], trace });
    if (given.times && (given.seeds ?? 1) > 1 && violations.length === 0)
      for (const line of result.details) print(line);
    return { ...result, details: [...violations.slice(1), ...result.details] };
  },
});

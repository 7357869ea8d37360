/** `npm run fuzz -- moves --seed N [--seeds N]`: runs generated sequences of the commands that move replicas. */
import { print, resultOfStory, runSeeds } from "../simulator/seed-runner.ts";
import { ALL_JOBS, runSequence } from "./sequence.ts";

const JOB_COUNT = 4;
const ALL_KINDS = Object.keys(ALL_JOBS);

await runSeeds({
  script: "moves",
  about:
    "Add, remove and replace the nodes of a simulated cluster, and check what the commands report",
  options: {
    jobs: { about: `the jobs of each seed (default: ${JOB_COUNT})`, value: "N" },
    log: { about: "print the log of the nodes" },
    with: { about: "choose only from these jobs:", value: "LIST", choices: ALL_KINDS },
  },
  async play(seed, { jobs = JOB_COUNT, with: kinds = ALL_KINDS, log }) {
    return resultOfStory(await runSequence({ seed, jobs, kinds, ...(log && { log: print }) }));
  },
});

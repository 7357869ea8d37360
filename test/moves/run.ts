/** `npm run moves -- --seed N [--seeds N]`: runs generated sequences of the commands that move replicas. */
import { runSeeds } from "../seed-runner.ts";
import { ALL_JOBS, runSequence } from "./sequence.ts";

await runSeeds({
  script: "moves",
  about:
    "Add, remove and replace the nodes of a simulated cluster, and check what the commands report",
  counts: { jobs: { about: "the jobs of each seed", default: 4 } },
  kinds: Object.keys(ALL_JOBS),
  kindsTitle: "Jobs",
  play: (story) => runSequence(story),
});

/** `npm run fuzz -- week --seed N [--seeds N]`: runs generated weeks of an operator. */
import { print, resultOfStory, runSeeds } from "../../simulator/seed-runner.ts";
import { INCIDENT_COUNT, INCIDENTS, runWeek } from "./week.ts";

const ALL_KINDS = Object.keys(INCIDENTS);

await runSeeds({
  script: "week",
  about: "Make mistakes in a simulated cluster, and undo them as Moldau advises",
  options: {
    nodes: { about: "1 or 3 (default: 1)", value: "N", choices: [1, 3] },
    incidents: { about: `the incidents of each week (default: ${INCIDENT_COUNT})`, value: "N" },
    log: { about: "print the log of the nodes" },
    with: { about: "choose only from these incidents:", value: "LIST", choices: ALL_KINDS },
  },
  async play(seed, { nodes = 1, incidents = INCIDENT_COUNT, with: kinds = ALL_KINDS, log }) {
    const options = { nodes, incidents, kinds, ...(log && { log: print }) };
    return resultOfStory(await runWeek(seed, options));
  },
});

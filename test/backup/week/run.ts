/** `npm run week -- --seed N [--seeds N]`: runs generated weeks of an operator. */
import { runSeeds } from "../../seed-runner.ts";
import { INCIDENT_COUNT, INCIDENTS, runWeek } from "./week.ts";

await runSeeds({
  script: "week",
  about: "Make mistakes in a simulated cluster, and undo them as Moldau advises",
  counts: {
    nodes: { about: "1 or 3", default: 1, choices: [1, 3] },
    incidents: { about: "the incidents of each week", default: INCIDENT_COUNT },
  },
  kinds: Object.keys(INCIDENTS),
  kindsTitle: "Incidents",
  play: (story) => runWeek(story.seed, story),
});

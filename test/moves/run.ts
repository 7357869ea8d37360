/** `npm run moves -- --seed N [--seeds N]`: runs generated sequences of the commands that move replicas. */
import process from "node:process";
import { parseArgs } from "node:util";
import { JOBS } from "./jobs.ts";
import { runSequence } from "./sequence.ts";

const USAGE = `Add, remove and replace the nodes of a simulated cluster, and check what the commands report

Usage
  npm run moves -- [options]

Options
      --seed N      the first seed (default: 1)
      --seeds N     the number of seeds (default: 1)
      --jobs N      the jobs of each seed (default: 4)
      --with KINDS  choose only from these jobs, separated by commas
      --log         print the log of the nodes
  -h, --help        print this text

Jobs
  ${Object.keys(JOBS).join("\n  ")}`;

const { values } = parseArgs({
  options: {
    jobs: { type: "string", default: "4" },
    seed: { type: "string", default: "1" },
    seeds: { type: "string", default: "1" },
    with: { type: "string" },
    help: { type: "boolean", short: "h", default: false },
    log: { type: "boolean", default: false },
  },
});
const [first, seeds, jobs] = [Number(values.seed), Number(values.seeds), Number(values.jobs)];
const kinds = values.with?.split(",") ?? Object.keys(JOBS);
const isWrong =
  kinds.some((kind) => !Object.hasOwn(JOBS, kind)) ||
  [first, seeds, jobs].some((number) => !Number.isSafeInteger(number) || number < 1);
if (isWrong || values.help) {
  print(USAGE);
  process.exit(isWrong ? 2 : 0);
}

const reached: Record<string, number> = {};
let failed = 0;
for (let seed = first; seed < first + seeds; seed++) {
  const { failure, trace } = await runSequence({
    seed,
    jobs,
    kinds,
    ...(values.log && { log: print }),
  });
  for (const [event, times] of trace.counts) reached[event] = (reached[event] ?? 0) + times;
  if (seeds === 1 || failure !== undefined) print(trace.milestones().join("\n"));
  if (failure !== undefined) {
    failed++;
    print(`seed ${seed} fails: ${failure}`);
    const choice = values.with === undefined ? "" : ` --with "${values.with}"`;
    print(`  repeat it: npm run moves -- --seed ${seed} --jobs ${jobs}${choice}`);
  }
}
const counts = Object.entries(reached).map(([event, times]) => `${times} ${event}`);
print(`reached in ${process.uptime().toFixed(1)} s: ${counts.join(", ")}`);
print(`${seeds - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;

function print(text: string): void {
  process.stdout.write(`${text.trimEnd()}\n`);
}

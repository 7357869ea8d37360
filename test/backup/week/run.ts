/** `npm run week -- --seed N [--seeds N]`: runs generated weeks of an operator. */
import process from "node:process";
import { parseArgs } from "node:util";
import { INCIDENT_COUNT, INCIDENTS, runWeek } from "./week.ts";

const KINDS = Object.keys(INCIDENTS);
const USAGE = `Make mistakes in a simulated cluster, and undo them as Moldau advises

Usage
  npm run week -- [options]

Options
      --seed N       the first seed (default: 1)
      --seeds N      the number of seeds (default: 1)
      --nodes N      1 or 3 (default: 1)
      --incidents N  the incidents of each week (default: ${INCIDENT_COUNT})
      --with KINDS   choose only from these incidents, separated by commas
      --log          print the log of the nodes
  -h, --help         print this text

Incidents
  ${KINDS.join("\n  ")}`;

const print = (text: string): void => void process.stdout.write(`${text.trimEnd()}\n`);

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    seeds: { type: "string", default: "1" },
    nodes: { type: "string", default: "1" },
    incidents: { type: "string", default: String(INCIDENT_COUNT) },
    with: { type: "string" },
    log: { type: "boolean" },
    help: { type: "boolean", short: "h" },
  },
});
const [first, count] = [Number(values.seed), Number(values.seeds)];
const [nodes, incidents] = [Number(values.nodes), Number(values.incidents)];
const kinds = values.with?.split(",") ?? KINDS;
const isValid =
  [first, count, incidents].every((number) => Number.isSafeInteger(number) && number > 0) &&
  [1, 3].includes(nodes) &&
  kinds.every((kind) => KINDS.includes(kind));
if (values.help === true || !isValid) {
  print(USAGE);
  process.exit(isValid ? 0 : 2);
}

const totals = new Map<string, number>();
let failed = 0;
let virtualMs = 0;
for (let seed = first; seed < first + count; seed++) {
  const { failure, trace } = await runWeek(seed, {
    nodes,
    incidents,
    kinds,
    ...(values.log === true && { log: print }),
  });
  virtualMs += trace.nowMs;
  for (const [name, times] of trace.counts) totals.set(name, times + (totals.get(name) ?? 0));
  if (failure !== undefined || count === 1) print(trace.milestones().join("\n"));
  if (failure === undefined) continue;
  failed++;
  const choice = values.with === undefined ? "" : ` --with "${values.with}"`;
  print(`seed ${seed} fails: ${failure}`);
  print(
    `  repeat it: npm run week -- --seed ${seed} --nodes ${nodes} --incidents ${incidents}${choice}`,
  );
}
print(`${(virtualMs / 3_600_000).toFixed(1)} hours simulated in ${process.uptime().toFixed(1)} s`);
print(`reached: ${Array.from(totals, ([name, times]) => `${times} ${name}`).join(", ")}`);
print(`${count - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;

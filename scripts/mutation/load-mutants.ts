/** For `node --import`: a test process loads the switched sources instead of those of the clone. */
import { existsSync, readFileSync } from "node:fs";
import { registerHooks } from "node:module";
import { join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { isMainThread, Worker } from "node:worker_threads";
import { root } from "../lib.ts";
import { AT_LOAD, PLAN_VARIABLE, type MutationPlan } from "./mutation-plan.ts";

const { folder, active }: MutationPlan = JSON.parse(process.env[PLAN_VARIABLE] ?? "");

/** Counts by mutant. Switched code counts under `perTest[currentTestId]`, or under `static` without a test. */
type Hits = Record<string, number>;
const mutantCoverage: { static: Hits; perTest: Record<string, Hits> } = { static: {}, perTest: {} };
Object.assign(globalThis, { __stryker__: { activeMutant: active?.id, mutantCoverage } });

globalThis.takeReachedMutants = () => {
  const atLoad = Object.keys(mutantCoverage.perTest["load"] ?? {});
  const reached = [...Object.keys(mutantCoverage.static), ...atLoad.map((id) => AT_LOAD + id)];
  Object.assign(mutantCoverage, { static: {}, perTest: {} });
  return reached;
};

registerHooks({
  load(url, context, nextLoad) {
    const path = url.startsWith("file:") ? relative(root, fileURLToPath(url)) : "";
    const switched = join(folder, path);
    if (!path.startsWith("src") || !existsSync(switched)) return nextLoad(url, context);
    const text = readFileSync(switched, "utf8");
    const source = `__stryker__.currentTestId = "load";${text}\n;__stryker__.currentTestId = undefined;`;
    return { format: "module-typescript", source, shortCircuit: true };
  },
});

// A mutant can loop for ever. The limit is on CPU time, so that a busy machine does not count as a catch.
if (active !== undefined && isMainThread) {
  const watch = `setInterval(() => {
    const { user, system } = process.cpuUsage();
    if (user + system > ${active.cpuMsMax * 1000}) process.kill(process.pid, "SIGKILL");
  }, 250);`;
  new Worker(watch, { eval: true, execArgv: [] }).unref();
}

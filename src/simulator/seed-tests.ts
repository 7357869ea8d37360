import assert from "node:assert/strict";
import { once } from "node:events";
import { after, test } from "node:test";
import { Worker } from "node:worker_threads";
import { STEPS } from "./run-options.ts";
import type { SeedOrder } from "./seed-worker.ts";
import type { RunResult } from "./simulation.ts";

/** Number of seeds in `npm test`. For more: `npm run sim -- --seed 1 --seeds 10000`. */
export const SEEDS = 200;

/** Half of the default: many short runs of a cluster reach more than a few long ones. */
const CLUSTER_STEPS = 150;

let worker: Worker | undefined;
after(() => worker?.terminate());

/** In the thread of the tests a run takes a third longer, because Node's test runner follows each promise. */
async function runInWorker(order: SeedOrder): Promise<RunResult> {
  worker ??= new Worker(new URL("./seed-worker.ts", import.meta.url), { execArgv: [] }).on(
    "error",
    () => (worker = undefined),
  );
  worker.postMessage(order);
  const [result] = (await once(worker, "message")) as [RunResult];
  return result;
}

async function holds(seed: number, nodes = 1): Promise<void> {
  const steps = nodes > 1 ? CLUSTER_STEPS : STEPS;
  const { violation, step, recent } = await runInWorker({ seed, nodes, steps });
  const broken = violation === undefined ? "" : `${violation.checker}: ${violation.message}`;
  const cluster = nodes > 1 ? ` --nodes ${nodes} --steps ${steps}` : "";
  const command = `npm run sim -- --seed ${seed}${cluster}`;
  assert.equal(
    broken,
    "",
    `at step ${step}; repeat it: ${command}\n${recent.slice(-10).join("\n")}`,
  );
}

/** A test for each seed from `first` to `last`. Two files share them, so that they can run in parallel. */
export function testSeeds(first: number, last: number): void {
  for (let seed = first; seed <= last; seed++) {
    test(`every invariant holds under seed ${seed}`, () => holds(seed));
  }
}

/** The same for clusters of several nodes. */
export function testClusterSeeds(nodes: number, first: number, last: number): void {
  for (let seed = first; seed <= last; seed++) {
    test(`every invariant holds with ${nodes} nodes under seed ${seed}`, () => holds(seed, nodes));
  }
}

/** A test for a seed that has found a bug. */
export function testKnownSeed(seed: number, found: string): void {
  test(`every invariant holds under seed ${seed}, which found: ${found}`, () => holds(seed));
}

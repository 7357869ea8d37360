import assert from "node:assert/strict";
import { test } from "node:test";
import { STEPS } from "../run-options.ts";
import { planFor, runSeed } from "../simulation.ts";

/** Half of the default: many short runs of a cluster reach more than a few long ones. */
const CLUSTER_STEPS = 150;
const STREAMS_STEPS = 80;

async function assertInvariants(
  seed: number,
  nodes: number,
  { streams = false, tiering = false } = {},
): Promise<void> {
  const clusterSteps = streams ? STREAMS_STEPS : CLUSTER_STEPS;
  const steps = nodes > 1 || tiering ? clusterSteps : STEPS;
  const { violation, step, recent } = await runSeed(seed, { nodes, steps, streams, tiering });
  const broken = violation === undefined ? "" : `${violation.checker}: ${violation.message}`;
  const command = `npm run fuzz -- sim --seed ${seed} --nodes ${nodes} --steps ${steps}${streams ? " --streams" : ""}${tiering ? " --tiering" : ""}`;
  assert.equal(
    broken,
    "",
    `at step ${step}; repeat it: ${command}\n${recent.slice(-10).join("\n")}`,
  );
}

interface Seeds {
  readonly nodes: number;
  readonly streams?: boolean;
  readonly tiering?: boolean;
  /** Leaves out the seeds without damaged files. */
  readonly damage?: boolean;
  readonly first: number;
  readonly last: number;
}

/** Declares a test for each seed. */
export function testSeeds({
  nodes,
  streams = false,
  tiering = false,
  damage = false,
  first,
  last,
}: Seeds): void {
  const size = nodes === 1 ? "one node" : `${nodes} nodes`;
  const cluster = `${size}${streams ? " and a stream program" : ""}${tiering ? " and a bucket" : ""}${damage ? " and damaged files" : ""}`;
  for (let seed = first; seed <= last; seed++) {
    if (damage && !planFor(seed, { nodes, tiering }).hasDamage) continue;
    test(`every invariant holds with ${cluster} under seed ${seed}`, () =>
      assertInvariants(seed, nodes, { streams, tiering }));
  }
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { ALL_FAULTS } from "./faults.ts";
import { runKeptFault } from "./kept-fault.ts";
import { ALL_PROGRAMS } from "./programs.ts";

const SEEDS_OF_A_FAULT = 2;

// The command gives each seed the same fault.
for (let seed = 1; seed <= SEEDS_OF_A_FAULT * ALL_FAULTS.length; seed++) {
  const fault = ALL_FAULTS[seed % ALL_FAULTS.length]!;
  test(`all programs resume in time and report the truth with the fault "${fault}", seed ${seed}`, async () => {
    const { violations } = await runKeptFault({ seed, fault, programs: ALL_PROGRAMS });
    assert.deepEqual(violations, [], `repeat it: npm run fuzz -- liveness --seed ${seed}`);
  });
}

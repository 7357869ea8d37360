import assert from "node:assert/strict";
import { test } from "node:test";
import { runKeptFault } from "./kept-fault.ts";

const CASES = [
  { seed: 1, fault: "broker and nodes", programs: ["share group", "worker", "kafkajs consumer"] },
  { seed: 2, fault: "frozen instance", programs: ["classic group"] },
] as const;

for (const options of CASES) {
  test(`a service resumes in time and reports the truth with the fault "${options.fault}"`, async () => {
    const { violations } = await runKeptFault(options);
    assert.deepEqual(violations, []);
  });
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { FAMILIES } from "./generate.ts";
import { START_MS, type InputEvent, type Scenario, type Step } from "./scenario.ts";
import { runScenario } from "./trial.ts";

/** A program in which each step reads the step before it, and the last step is the output. */
function chain(calls: readonly [label: string, size: number][], events: InputEvent[]): Scenario {
  const source = { name: "in0", keyFormat: "string", isOrdered: true } as const;
  const steps: Step[] = [{ ...source, operation: undefined, inputs: [], shape: "stream", size: 1 }];
  for (const [label, size] of calls) {
    const operation = FAMILIES.flat().find((candidate) => candidate.label === label)!;
    const name = `s${steps.length}`;
    const inputs = steps.slice(-1);
    steps.push({ ...source, name, operation, inputs, shape: operation.output, size });
  }
  const placement = { partitions: 3, partitioner: "murmur2", encoding: "first" } as const;
  return {
    seed: 1,
    topics: [{ ...source, ...placement, role: "stream", hasTimeInValue: false }],
    events,
    steps,
    outputs: steps.slice(-1),
    deployment: {
      instances: 1,
      liveEvents: 0,
      callbackMs: 0,
      latencyMs: 0,
      commitMs: 100,
      waitsFromStart: false,
    },
  };
}

function event(key: number, afterMs: number): InputEvent {
  const time = START_MS + afterMs;
  return { topic: "in0", key, value: 1, time, writtenMs: time };
}

test("if the result of a window re-creates a deleted row, the remedy of the warning gives the rows of SQL", async () => {
  const scenario = chain(
    [
      ["final hopping count", 1],
      ["keyBy", 5],
      ["toTable", 1],
    ],
    [event(4, 850), event(2, 950), event(0, 970), event(0, 980)],
  );
  const { problems, remedies } = await runScenario(scenario);
  assert.deepEqual(problems, []);
  assert.deepEqual(remedies, ['"a step got a record out of order"']);
});

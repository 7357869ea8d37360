import assert from "node:assert/strict";
import { test } from "node:test";
import { CoordinatorScene } from "./coordinator-scene.fixture.ts";
import { LastPoint } from "./last-point.ts";
import { Step } from "./step-messages.ts";
import { StepServer } from "./step-server.ts";

const prepare = {
  step: Step.PREPARE,
  attemptId: "a",
  coordinatorId: 1,
  generation: 1,
  sequence: 2,
  contentsKey: null,
  missingKeys: [],
  timeMs: 0,
};

for (const [name, attemptId, sequence, areTransactionsWhole, makesOwn] of [
  ["succeeds", "b", 2, true, false],
  ["fails", "b", 1, true, true],
  ["is incomplete", "b", 2, false, true],
  ["began before the stop", "a", 2, true, true],
] as const) {
  test(`a stopping broker makes ${makesOwn ? "its own" : "no"} point if that of another broker ${name}`, () =>
    CoordinatorScene.run(async ({ context, maker, bucket }) => {
      const steps = new StepServer(context, () => true);
      await steps.serve(prepare);
      const making = new LastPoint(context, maker, steps).make(bucket.signal);
      await steps.serve({ ...prepare, attemptId });
      bucket.addPoint(sequence, { areTransactionsWhole });
      await steps.serve({ ...prepare, attemptId, step: Step.END });
      await making;
      assert.equal(bucket.keys(".point").length, makesOwn ? 2 : 1);
    }));
}

/** Which records share a batch, and what becomes of a batch that is not full yet. */
import assert from "node:assert/strict";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { testConsumer, type ConsumerScene } from "../../consumer/consumer-scene.fixture.ts";
import { startWorker, type Changes } from "./held-work.fixture.ts";

const WAITING = { batch: { max: 100, withinMs: 5_000 } } as const;

function collect(scene: ConsumerScene, options: Changes) {
  const batches: string[] = [];
  const worker = startWorker(scene, options, (records: { value: unknown }[]) => {
    batches.push(records.map(({ value }) => String(value)).join(""));
  });
  return { batches, worker };
}

for (const [batch, expected] of [
  [{ max: 4 }, ["0123", "45"]],
  [{ maxBytes: 1 }, ["0", "1", "2", "3", "4", "5"]],
  [{ maxBytes: 3 }, ["012", "345"]],
] as const) {
  testConsumer(`a batch ends at its limit ${JSON.stringify(batch)}`, async (scene) => {
    const { batches, worker } = collect(scene, { batch, until: "end" });
    await worker.done;
    assert.deepEqual(batches, expected);
  });
}

testConsumer("no commit passes the records of a batch that waits to be filled", async (scene) => {
  const { batches } = collect(scene, WAITING);
  await scene.pass(4_000);
  assert.deepEqual([batches, scene.committed], [[], 0]);
  await scene.pass(3_000);
  assert.deepEqual([batches, scene.committed], [["012345"], 6]);
});

for (const lost of [["a"], ["a", "b"]]) {
  testConsumer(
    `a truncation takes ${lost.length} lost records out of a waiting batch`,
    async (scene) => {
      scene.append(0, ...lost);
      const { batches } = collect(scene, { ...WAITING, onOutOfRange: "earliest" });
      await scene.pass(100);
      scene.model.log("t").truncateTo(6, 1);
      scene.append(0, "x", "y", "z");
      await scene.pass(7_000);
      assert.deepEqual([batches, scene.committed], [["012345xyz"], 9]);
    },
  );
}

testConsumer("a waiting batch gets its call before an error ends the worker", async (scene) => {
  const { batches, worker } = collect(scene, WAITING);
  await scene.pass(100);
  scene.model.faults.partition = () => ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  await assert.rejects(worker.done, { code: "TOPIC_AUTHORIZATION_FAILED" });
  assert.deepEqual([batches, scene.committed], [["012345"], 6]);
});

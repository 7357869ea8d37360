import assert from "node:assert/strict";
import { test } from "node:test";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import { at, QueueScene } from "./queue-scene.fixture.ts";
import { TransactionOffsets } from "./transaction-offsets.ts";

interface Parts {
  readonly scene: QueueScene;
  readonly offsets: TransactionOffsets;
  /** It is read up to 20, and committed up to 10. */
  readonly partition: AssignedPartition;
}

function offsetsTest(name: string, work: (parts: Parts) => Promise<void> | void): void {
  test(name, () =>
    QueueScene.run({}, (scene) =>
      work({
        scene,
        offsets: new TransactionOffsets(scene.core, scene.queue),
        partition: scene.own(),
      }),
    ),
  );
}

for (const [event, expected, happen] of [
  [
    "a break has put its records back",
    20,
    ({ scene, partition }) => scene.core.putBack(partition, 12),
  ],
  ["the program has read on", 25, ({ partition }) => (partition.position = 25)],
  ["the program has moved back", 12, ({ scene, partition }) => scene.core.seek(partition, 12)],
  [
    "the partition was revoked after a break",
    12,
    ({ scene, partition }) => {
      scene.core.putBack(partition, 12);
      scene.core.remove([partition]);
    },
  ],
  [
    "the log has lost its records",
    12,
    ({ scene, partition }) => {
      partition.reads.truncate(12, 1);
      scene.core.putBack(partition, 12);
    },
  ],
  ["nothing else has happened", 20, () => undefined],
] satisfies [string, number, (parts: Parts) => unknown][]) {
  offsetsTest(
    `after a transaction has committed 20, reading continues at ${expected} if ${event}`,
    (parts) => {
      const { scene, offsets, partition } = parts;
      partition.reads.add(scene.topicId, 1, 10, 20);
      const offered = offsets.offer([{ ...at(20), leaderEpoch: 1 }]);
      happen(parts);
      const { position, seeks } = partition;
      offsets.committed([at(5, 1), ...offered]);
      assert.equal(partition.position, expected);
      assert.equal(partition.seeks > seeks, position !== expected, "a seek drops running records");
      assert.equal(partition.progress.committed.offset, partition.isGone ? 10 : 20);
    },
  );
}

for (const [name, offered, stable, expected, requests] of [
  ["no transaction", undefined, 20, -1, []],
  ["a transaction whose offset the group has", 20, 20, 20, ["fetch 0"]],
  ["a transaction whose offset the group lacks", 20, 10, -1, ["fetch 0"]],
  ["a transaction of a group without offsets", 20, undefined, -1, ["fetch 0"]],
  ["a transaction that repeats the former offset", 10, 10, -1, []],
] as const) {
  offsetsTest(
    `a failed call with ${name} has committed ${expected}`,
    async ({ scene, offsets, partition }) => {
      const { signal } = new AbortController();
      if (offered !== undefined) partition.progress.offer(at(offered));
      if (stable === undefined) scene.stored.clear();
      else scene.stored.set(0, at(stable));
      assert.equal(await offsets.committedByLastCall(partition, signal), expected);
      assert.equal(partition.progress.committed.offset, Math.max(10, expected));
      if (expected >= 0)
        assert.equal(await offsets.committedByLastCall(partition, signal), expected);
      assert.deepEqual(await scene.requestsAfter(), requests);
    },
  );
}

offsetsTest(
  "an unknown outcome is asked for with growing pauses, until the signal is aborted",
  async ({ scene, offsets, partition }) => {
    const stop = new AbortController();
    partition.progress.offer(at(20));
    scene.fetchErrors.push(...Array.from({ length: 100 }, () => new Error("unavailable")));
    const asking = offsets.committedByLastCall(partition, stop.signal);
    const [first, later] = [await scene.requestsAfter(2_000), await scene.requestsAfter(2_000)];
    assert.ok(
      later.length > 0 && later.length < first.length - 1,
      `${first.length}, ${later.length}`,
    );
    stop.abort();
    assert.equal(await asking, undefined);
  },
);

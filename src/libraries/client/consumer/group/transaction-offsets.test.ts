import assert from "node:assert/strict";
import { test } from "node:test";
import { failedTransactions } from "../../reading/failed-transactions.ts";
import { TransactionReads } from "../../reading/transaction-reads.ts";
import type { ConsumerLoop } from "../core/consumer-core.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import { at, QueueScene } from "./queue-scene.fixture.ts";
import { TransactionOffsets } from "./transaction-offsets.ts";

const BEHIND =
  "the offsets of a transaction leave out records that the program has got; if it has their results, these will be written twice";
const REPEATED =
  "an earlier transaction has committed the whole batch or record of this call, so a crash would not run the rest again";
const SKIPPING =
  "a transaction has failed, and the next commit includes earlier records; if only the failed one had their results, these are lost";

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

function startLoop(scene: QueueScene, state: Partial<ConsumerLoop>, undone = Infinity): void {
  scene.member.work(new Map([[0, undone]]));
  Object.assign(scene.core.loop!, state);
}

/** Runs a transaction's function that has got the records from this offset on. */
function reading(partition: AssignedPartition, offset: number, work: () => unknown): void {
  const reads = new TransactionReads();
  reads.add({ readAgain: () => undefined }, partition, offset);
  reads.during(work);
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

for (const [name, offset, isConcurrent, endOffset, firstRead, warnings] of [
  ["the position", 20, true, undefined, undefined, 0],
  ["an earlier offset of a concurrent loop", 15, true, undefined, undefined, 1],
  ["an offset before the end of the calling batch", 15, true, 18, undefined, 1],
  ["the end of the calling batch", 15, true, 15, undefined, 0],
  ["an earlier offset of a sequential loop", 15, false, undefined, undefined, 0],
  ["the offset 0", 0, false, undefined, undefined, 0],
  ["the offset of the first record that it has read", 15, false, undefined, 15, 1],
  ["the offset after the first record that it has read", 15, false, undefined, 14, 0],
] as const) {
  offsetsTest(
    `transactions that get ${name} cause ${warnings > 0 ? "one" : "no"} warning`,
    ({ scene, offsets, partition }) => {
      startLoop(scene, { isConcurrent, caller: endOffset && { partition, endOffset } });
      const offerTwice = () => [offsets.offer([at(offset)]), offsets.offer([at(offset)])];
      if (firstRead === undefined) offerTwice();
      else reading(partition, firstRead, offerTwice);
      assert.equal(scene.member.logged(BEHIND).length, warnings);
    },
  );
}

for (const isChosen of [false, true]) {
  for (const firstRead of [10, 11]) {
    offsetsTest(
      `after a failure at 10, a transaction that reads from ${firstRead} ${firstRead > 10 ? "warns once" : "does not warn"} (chosen offset: ${isChosen})`,
      ({ scene, offsets, partition }) => {
        partition.progress.taken(10);
        failedTransactions.count++;
        const given = [at(isChosen ? 11 : 20)];
        reading(partition, firstRead, () => offsets.watch(isChosen ? given : offsets.offer(given)));
        assert.equal(scene.member.logged(SKIPPING).length, firstRead - 10);
      },
    );
  }
}

offsetsTest("chosen offsets of other partitions are ignored", ({ offsets, partition }) => {
  offsets.watch([at(5, 1), at(15)])();
  assert.equal(partition.progress.lastOffer?.isCommitted, true);
});

for (const [first, isCommitted, isCaller, warnings] of [
  [20, true, true, 1],
  [15, true, true, 0],
  [20, false, true, 0],
  [20, true, false, 0],
] as const) {
  offsetsTest(
    `a transaction with the offset 20 after one with ${first} causes ${warnings > 0 ? "a" : "no"} warning (committed: ${isCommitted}, from the call: ${isCaller})`,
    ({ scene, offsets, partition }) => {
      startLoop(scene, {
        caller: { partition: isCaller ? partition : scene.own(1), endOffset: 20 },
      });
      const onCommitted = offsets.watch([at(first)]);
      if (isCommitted) onCommitted();
      offsets.watch([at(20)]);
      assert.equal(scene.member.logged(REPEATED).length, warnings);
    },
  );
}

/** What a program does in calls with batches of four records. A number is a committed transaction with that many results. */
type Step = number | "open" | "chosen" | "failure" | "return";

for (const [steps, expected] of [
  [[], "no"],
  [["open"], "no"],
  [["open", "failure"], "no"],
  [["chosen", "failure"], "no"],
  [[4], "no"],
  [["failure", 4], "no"],
  [[1], "perhaps"],
  [[4, "failure"], "perhaps"],
  [[1, "failure"], "yes"],
  [[4, 4], "yes"],
  [[1, "open"], "yes"],
  [[1, "return", 1], "no"],
  [[1, "return", 1, "failure"], "perhaps"],
  [["return", 1], "perhaps"],
  [["open", "return", 1], "perhaps"],
  [[1, 1, "return", 4], "yes"],
  [[1, 1, "return", "open"], "no"],
] satisfies [Step[], string][]) {
  offsetsTest(
    `whether a failed batch has records that were committed without results, after [${steps.join(", ")}]: ${expected}`,
    ({ scene, offsets, partition }) => {
      startLoop(scene, { caller: { partition, endOffset: 20 } });
      const send = (records: number) => offsets.watch(offsets.offer([at(20)]), { records });
      for (const step of steps) {
        if (typeof step === "number") send(step)();
        else if (step === "open") send(1);
        else if (step === "chosen") offsets.watch([at(12)], { records: 1 })();
        else if (step === "failure") failedTransactions.count++;
        else {
          offsets.batchSucceeded(partition);
          partition.progress.forgetOffer();
        }
      }
      assert.equal(offsets.hasPassedRecords(partition, 4), expected);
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
      if (offered !== undefined) offsets.watch([at(offered)]);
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
    offsets.watch([at(20)]);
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

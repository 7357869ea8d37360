import assert from "node:assert/strict";
import { queryObjects } from "node:v8";
import { SimRandom } from "../../../../common/platform/simulated/random.ts";
import { RetryLater } from "../../failures/handler-errors.ts";
import {
  FIRST,
  SECOND,
  testConsumer,
  type ConsumerScene,
} from "../../consumer/consumer-scene.fixture.ts";
import { AssignedPartition } from "../../consumer/state/assigned-partition.ts";
import { appendKeys, HeldWork, setKeys, startWorker } from "../group/held-work.fixture.ts";

type Given = { readonly partition: number; readonly offset: number; readonly key: unknown };

const BY_KEY = { order: "key" } as const;
/** A retry comes after 800 to 1,200 ms. */
const RETRIED = { retry: { delayMs: 1_000 } } as const;

testConsumer("a rebalance waits for the calls of its own partitions only", async (scene) => {
  scene.append(1, "x", "y");
  const work = await HeldWork.start(scene, { concurrency: 10 });
  let isRevoked = false;
  void scene.member.revoke([FIRST], "rebalance").then(() => (isRevoked = true));
  await scene.pass(100);
  assert.equal(isRevoked, false);
  await work.finish(0);
  assert.deepEqual([isRevoked, scene.committed, work.started], [true, 1, "0x"]);
});

for (const end of ["rebalance", "close"] as const) {
  const begin = (scene: ConsumerScene, work: HeldWork): Promise<void> =>
    end === "close" ? work.worker.stop() : scene.member.revoke([FIRST], "rebalance");

  testConsumer(`a ${end} starts no record, and notes those that are done`, async (scene) => {
    setKeys(scene, "aabbaa");
    const work = await HeldWork.start(scene, BY_KEY);
    const ending = begin(scene, work);
    await work.finish(1, 0);
    await ending;
    assert.deepEqual([work.started, scene.committed], ["02", 1]);
    assert.partialDeepStrictEqual(work.note, {
      to: 3,
      keys: [{ offset: 1 }],
    });
  });

  testConsumer(
    `a ${end} ends when the last running call fails, without its retry`,
    async (scene) => {
      const work = await HeldWork.start(scene, {}, RETRIED);
      let hasEnded = false;
      void begin(scene, work).then(() => (hasEnded = true));
      await work.fail(0);
      await scene.pass(10);
      assert.equal(hasEnded, true);
      await scene.pass(2_000);
      assert.deepEqual([work.started, scene.committed], ["0", 0]);
    },
  );
}

for (const when of ["before", "during"] as const) {
  testConsumer(`a shutdown starts no record after a rate limit ${when} it`, async (scene) => {
    setKeys(scene, "aabbbb");
    const work = await HeldWork.start(scene, BY_KEY, RETRIED);
    if (when === "before") await work.postpone(1, 60_000);
    void work.worker.stop();
    if (when === "during") await work.postpone(1, 60_000);
    await work.finish(0);
    await scene.pass(10);
    assert.deepEqual([work.started, scene.member.hasLeft, scene.committed], ["02", true, 1]);
  });
}

testConsumer(
  "a record that waits for its retry leaves its slot to another partition",
  async (scene) => {
    scene.append(1, "x", "y");
    const work = await HeldWork.start(scene, {}, RETRIED);
    await work.fail(0);
    await scene.pass(1_500);
    assert.equal(work.started, "0x");
  },
);

testConsumer("a failing key gives its share of maxAtWork to the others", async (scene) => {
  setKeys(scene, "aabcde");
  const work = await HeldWork.start(
    scene,
    { ...BY_KEY, maxAtWork: 2 },
    { retry: { delayMs: 9_000 } },
  );
  await work.fail(0);
  await scene.pass(1_000);
  assert.deepEqual([work.started, scene.logged(/maxAtWork/)], ["023", []]);
});

testConsumer("a retry outlasts the loss of another partition", async (scene) => {
  const work = await HeldWork.start(scene, {}, RETRIED);
  await work.fail(0);
  await scene.member.revoke([SECOND], "lost");
  await scene.pass(1_200);
  assert.equal(work.started, "00");
});

for (const [options, slots] of [
  [{}, 1],
  [{ concurrency: 10 }, 2],
  [{ ...BY_KEY, concurrency: 5, maxAtWork: 5 }, 5],
] as const) {
  for (const seed of [1, 2, 3]) {
    testConsumer(
      `failures and pauses cost no record, order or slot (${JSON.stringify(options)}, seed ${seed})`,
      async (scene) => {
        const random = new SimRandom(seed);
        const lastDone = new Map<string, number>();
        const counts = { running: 0, most: 0, done: 0, unordered: 0 };
        let isCalm = false;
        const work = async ({ partition, offset, key }: Given): Promise<void> => {
          counts.most = Math.max(counts.most, ++counts.running);
          await scene.pass(isCalm ? 100 : random.below(30));
          counts.running--;
          if (!isCalm && random.chance(0.3))
            throw random.chance(0.2) ? new RetryLater("busy", { afterMs: 20 }) : new Error("no");
          const lane = `${partition} ${slots === 5 ? (key === null ? offset : String(key)) : ""}`;
          if (offset <= (lastDone.get(lane) ?? -1)) counts.unordered++;
          lastDone.set(lane, offset);
          counts.done++;
        };
        startWorker(scene, { ...options, retry: { delayMs: 30, delayMaxMs: 60 } }, work);
        await scene.pass();
        for (let round = 0; round < 30; round++) {
          appendKeys(scene, random.below(2), random.pick(["aa", "ab", "ba", "ca"]));
          await scene.pass(random.below(150));
        }
        await scene.pass(5_000);
        assert.deepEqual([counts.done, counts.unordered, counts.most <= slots], [66, 0, true]);

        [isCalm, counts.most] = [true, 0];
        for (const partition of [0, 1]) appendKeys(scene, partition, "abcdefgh");
        await scene.pass(3_000);
        assert.deepEqual([counts.done, counts.most], [82, slots]);
      },
    );
  }
}

testConsumer("records behind a failing key leave the slots to other partitions", async (scene) => {
  const work = await HeldWork.start(
    scene,
    { ...BY_KEY, maxAtWork: 6 },
    { retry: { delayMs: 9_000 } },
  );
  await work.finish(0, 1, 2, 3, 4, 5);
  appendKeys(scene, 0, "a");
  await scene.pass(10);
  await work.fail(6);
  appendKeys(scene, 0, "aabaaaaaa");
  await scene.pass(10);
  await work.finish(7);
  scene.append(1, "u", "v", "w", "x", "y", "z");
  await scene.pass(1_000);
  assert.equal(work.started, "01234569uvwxyz");
});

testConsumer(
  "a rate limit holds up the records of other keys, until its time is over",
  async (scene) => {
    setKeys(scene, "aabbbb");
    const work = await HeldWork.start(scene, BY_KEY, RETRIED);
    await work.postpone(1, 5_000);
    await work.finish(0);
    await scene.pass(4_900);
    assert.equal(work.started, "02");
    await scene.pass(200);
    assert.match(work.started, /1/);
  },
);

for (const end of ["close", "rebalance"] as const) {
  for (const when of ["before", "after"] as const) {
    testConsumer(`a ${end} ends the wait of all records that fail ${when} it`, async (scene) => {
      scene.append(0, ..."6789ab".split(""));
      const consume = { until: "end", retry: { delayMs: 60_000 } } as const;
      const work = await HeldWork.start(scene, BY_KEY, consume);
      const calls = Array.from({ length: 12 }, (__, call) => call);
      if (when === "before") await work.fail(...calls);
      if (end === "close") void work.worker.stop();
      else void scene.member.revoke([FIRST], "rebalance");
      if (when === "after") await work.fail(...calls);
      if (end === "rebalance") void work.worker.stop();
      await work.ended;
      assert.deepEqual([work.started.length, scene.nowMs < 5_000], [12, true]);
    });
  }
}

testConsumer(
  "a shutdown ends the loop at once, although a rate limit holds it up",
  async (scene) => {
    const work = await HeldWork.start(scene, {}, RETRIED);
    await work.postpone(0, 60_000);
    await Promise.all([work.worker.stop(), work.ended]);
    assert.ok(scene.nowMs < 1_000);
  },
);

for (const end of ["rebalance", "close"] as const) {
  testConsumer(`a ${end} does not start an earlier record that has failed`, async (scene) => {
    setKeys(scene, "aabbbb");
    const work = await HeldWork.start(scene, BY_KEY, RETRIED);
    void (end === "close" ? work.worker.stop() : scene.member.revoke([FIRST], "rebalance"));
    await scene.pass();
    await work.fail(0);
    await scene.pass(2_000);
    assert.equal(work.started, "02");
  });
}

testConsumer("a retry that gets the slot of another one counts as polling", async (scene) => {
  scene.append(1, "x");
  const work = await HeldWork.start(scene, {}, RETRIED);
  await work.fail(0, 1);
  await scene.pass(1_300);
  const { polls } = scene.member;
  await work.fail(2);
  await scene.pass(1_000);
  assert.deepEqual([work.started.length, scene.member.polls > polls], [4, true]);
});

testConsumer("partitions that the group has taken away do not pile up in memory", async (scene) => {
  const before = queryObjects(AssignedPartition, { format: "count" });
  let calls = 0;
  startWorker(scene, { batch: { max: 4, withinMs: 2_000 } }, () => calls++);
  await scene.pass(1_600);
  for (let round = 0; round < 60; round++) {
    // The last two records still wait for their batch to fill.
    await scene.member.revoke([FIRST], "lost");
    await scene.pass(2_000);
    // So many losses would count as crashes, after which the records of a batch run singly.
    scene.member.stored = scene.member.stored.map((one) => ({ ...one, metadata: "" }));
    scene.append(0, "a", "b", "c", "d");
    await scene.member.assign([FIRST]);
    await scene.pass(1_600);
  }
  assert.equal(calls, 61);
  // The list of batches in process is swept only now and then, and keeps up to 16 of them.
  const kept = queryObjects(AssignedPartition, { format: "count" }) - before;
  assert.ok(kept <= 20, `${kept} partitions`);
});

for (const reason of ["rebalance", "lost"] as const) {
  testConsumer(
    `partitions with a failing record do not pile up in memory (${reason})`,
    async (scene) => {
      const before = queryObjects(AssignedPartition, { format: "count" });
      startWorker(scene, { retry: { delayMs: 60_000 } }, () => Promise.reject(new Error("failed")));
      for (let round = 0; round < 100; round++) {
        await scene.pass(600);
        await scene.member.revoke([FIRST], reason);
        await scene.member.assign([FIRST]);
      }
      const kept = queryObjects(AssignedPartition, { format: "count" }) - before;
      assert.ok(kept <= 20, `${kept} partitions`);
    },
  );
}

testConsumer(
  "after a truncation, a waiting key begins with its first new record",
  async (scene) => {
    appendKeys(scene, 0, "aaaa");
    const work = await HeldWork.start(scene, { ...BY_KEY, maxAtWork: 2, until: "end" }, RETRIED);
    await work.finish(0, 1, 2, 3, 4, 5);
    await work.fail(6);
    await scene.pass(2_000);
    // The group's reader is at its end, so only the second reader sees the new log.
    scene.model.log("t").truncateTo(6, 1);
    appendKeys(scene, 0, "aaaa");
    await work.finish(7);
    await scene.pass(3_000);
    assert.equal(work.started, "012345666");
  },
);

testConsumer("in the order of keys, afterMs holds up only its key", async (scene) => {
  setKeys(scene, "aabbbb");
  const work = await HeldWork.start(scene, BY_KEY, RETRIED);
  await work.postpone(1, 5_000, false);
  await work.finish(0);
  await scene.pass(4_900);
  assert.equal(work.started, "021");
  await scene.pass(200);
  assert.equal(work.started, "0212");
});

for (const [concurrency, retries] of [
  [1, 1],
  [4, 2],
  [5, 3],
] as const) {
  testConsumer(`retries that hang take ${retries} of ${concurrency} slots`, async (scene) => {
    const work = await HeldWork.start(scene, { ...BY_KEY, concurrency }, RETRIED);
    await work.fail(0, 1, 2, 3, 4, 5);
    await scene.pass(2_000);
    assert.equal(work.started.length, 6 + retries);
    scene.append(1, ..."vwxyz".split(""));
    await scene.pass(600);
    assert.equal(work.started.length, 6 + concurrency);
  });
}

import assert from "node:assert/strict";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { brokerError, clientError } from "../../errors/errors.ts";
import { FIRST, testConsumer } from "../../consumer/consumer-scene.fixture.ts";
import { HeldWork, setKeys, startWorker } from "./held-work.fixture.ts";

for (const [options, atFirst, afterFirstCall] of [
  [{}, "0", "01"],
  [{ order: "key", concurrency: 3 }, "024", "0241"],
  [{ concurrency: 10 }, "0x", "0x1"],
  [{ order: "key" }, "0245x", "0245x1"],
  [{ order: "key", maxAtWork: 3 }, "02x", "02x1"],
] as const) {
  testConsumer(
    `a worker with ${JSON.stringify(options)} starts the records ${atFirst}`,
    async (scene) => {
      setKeys(scene, "aaba--");
      scene.append(1, "x");
      const work = await HeldWork.start(scene, options);
      assert.deepEqual(
        [work.started, work.worker.isAtWork, await work.commit()],
        [atFirst, true, 0],
      );
      await work.finish(0);
      assert.deepEqual([work.started, await work.commit()], [afterFirstCall, 1]);
    },
  );
}

testConsumer("a record waits for the newest earlier record with its key", async (scene) => {
  setKeys(scene, "aaaaaa");
  const work = await HeldWork.start(scene, { order: "key", maxAtWork: 2 });
  await work.finish(0, 1);
  assert.equal(work.started, "012");
});

for (const order of [
  [1, 2],
  [2, 1],
]) {
  testConsumer(
    `after the calls ${order.join(" and ")} fail, the commit stays at 1`,
    async (scene) => {
      const work = await HeldWork.start(scene, { order: "key", concurrency: 3 });
      await work.fail(...order);
      await work.finish(0, 3, 4, 5);
      await work.worker.stop();
      assert.deepEqual([scene.member.hasLeft, scene.committed], [true, 1]);
    },
  );
}

testConsumer(
  "a record that waits for its key is not started after a failure, and is not lost",
  async (scene) => {
    setKeys(scene, "aabbbb");
    const work = await HeldWork.start(scene, { order: "key" });
    await work.fail(1);
    await work.finish(0);
    await work.finish(2);
    assert.deepEqual([work.started, await work.commit()], ["021", 2]);
  },
);

testConsumer(
  "records that wait for their key are dropped after a loss of the partition",
  async (scene) => {
    setKeys(scene, "aaaaaa");
    const work = await HeldWork.start(scene, { order: "key" });
    await scene.member.revoke([FIRST], "lost");
    await work.finish(0);
    assert.deepEqual([work.started, work.worker.isAtWork], ["0", false]);
  },
);

for (const concurrency of [1, 2]) {
  testConsumer(
    `stop() waits until ${concurrency} running calls have ended, and commits them`,
    async (scene) => {
      const work = await HeldWork.start(scene, { order: "key", concurrency });
      void work.worker.stop();
      await scene.pass(100);
      assert.equal(scene.member.hasLeft, false);
      await work.finish(...[0, 1].slice(0, concurrency));
      assert.deepEqual([scene.member.hasLeft, scene.committed], [true, concurrency]);
      assert.equal(await work.ended, undefined);
    },
  );

  testConsumer(`work may return any value (concurrency ${concurrency})`, async (scene) => {
    const results = [null, undefined, 1, "text", {}, Promise.resolve()];
    const options = { order: "key", concurrency, until: "end" } as const;
    await startWorker(scene, options, ({ offset }: { offset: number }) => results[offset]).done;
    assert.equal(scene.committed, 6);
  });
}

for (const end of ["close", "close that gives up"] as const) {
  for (const finished of [[], [2, 3]]) {
    testConsumer(
      `a ${end} with ${finished.length} records done behind an unfinished one commits them in its note`,
      async (scene) => {
        const work = await HeldWork.start(scene, { order: "key" }, { retry: { delayMs: 60_000 } });
        await work.finish(0, ...finished);
        if (end === "close that gives up") await work.worker.stop({ drainMs: 0 });
        await work.fail(1, 2, 3, 4, 5);
        await Promise.all([work.worker.stop(), work.ended]);
        const { to, keys = [] } = work.note ?? {};
        const unfinished = [1, 2, 3, 4, 5].filter((offset) => !finished.includes(offset));
        assert.deepEqual([to, keys.map(({ offset }) => offset)], [6, unfinished]);
      },
    );
  }
}

testConsumer(
  "an error of the group ends a loop whose last record waits for a retry",
  async (scene) => {
    const work = await HeldWork.start(
      scene,
      { order: "key" },
      { until: "end", retry: { delayMs: 60_000 } },
    );
    await work.finish(0, 1, 2, 3, 4);
    await work.fail(5);
    scene.member.listener.onFailed(clientError("INVALID_ARGUMENT", "the group has failed"));
    assert.deepEqual([await work.ended, scene.nowMs < 5_000], ["the group has failed", true]);
  },
);

for (const [order, before, after] of [
  ["partition", [0], "0112345"],
  ["key", [0, 2], "0151234"],
] as const) {
  testConsumer(
    `after a transient error, only the unfinished records run again (order ${order})`,
    async (scene) => {
      setKeys(scene, "abbbbc");
      const work = await HeldWork.start(scene, { order, retry: { delayMs: 60_000 } });
      await work.finish(...before);
      await work.fail(1);
      scene.member.listener.onFailed(brokerError(ErrorCode.COORDINATOR_NOT_AVAILABLE, {}));
      await scene.pass(5_000);
      assert.equal(scene.logged(/starts again/).length, 1);
      const calls = work.started.length;
      for (let call = calls - 1; call < work.started.length; call++) {
        await work.finish(call);
        await scene.pass(100);
      }
      assert.deepEqual([work.started, await work.commit()], [after, 6]);
    },
  );
}

testConsumer("a stop by the signal commits the finished records in its note", async (scene) => {
  const stop = new AbortController();
  const consume = { signal: stop.signal, retry: { delayMs: 60_000 } };
  const work = await HeldWork.start(scene, { order: "key" }, consume);
  await work.fail(0);
  await work.finish(1, 2, 3, 4, 5);
  stop.abort();
  await work.ended;
  assert.partialDeepStrictEqual(work.note, { from: 0, to: 6, keys: [{ offset: 0 }] });
});

testConsumer("after a crash, each call is committed at once for ten seconds", async (scene) => {
  const work = await HeldWork.start(scene, {});
  await work.finish(0);
  const committed = [scene.committed];
  await scene.member.revoke([FIRST], "lost");
  await work.finish(1);
  await scene.member.assign([FIRST]);
  await scene.pass(600);
  await work.finish(2);
  committed.push(scene.committed);
  await scene.pass(10_100);
  await work.finish(3, 4);
  assert.deepEqual([...committed, scene.committed], [0, 1, 2]);
});

for (const order of ["partition", "key"] as const) {
  testConsumer(
    `no call begins after the session may have ended (order ${order})`,
    async (scene) => {
      const started: number[] = [];
      startWorker(scene, { order }, ({ offset }: { offset: number }) => {
        started.push(offset);
        scene.member.loseIfExpired = () => (void scene.member.revoke([FIRST], "lost"), true);
      });
      await scene.pass(100);
      assert.deepEqual(started, [0]);
    },
  );
}

testConsumer("slow calls for the records of a failed batch count as polling", async (scene) => {
  const hasPolled: boolean[] = [];
  await startWorker(scene, { until: "end", batch: true }, async (batch: unknown[]) => {
    assert.equal(batch.length, 1);
    const { polls } = scene.member;
    await scene.pass(1_500);
    hasPolled.push(scene.member.polls > polls);
  }).done;
  assert.deepEqual(hasPolled, Array(6).fill(true));
});

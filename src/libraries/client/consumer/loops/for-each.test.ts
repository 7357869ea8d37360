import assert from "node:assert/strict";
import { clientError } from "../../errors.ts";
import { FIRST, IDLE_MS, polled, testConsumer } from "../consumer-scene.fixture.ts";
import { HeldWork, setKeys } from "./held-work.fixture.ts";

for (const [options, atFirst, afterFirstCall] of [
  [{}, "0", "01"],
  [{ concurrency: 3 }, "012", "0123"],
  [{ concurrency: "partition" }, "0x", "0x1"],
  [{ concurrency: "key" }, "0245x", "0245x1"],
  [{ concurrency: "key", maxAtWork: 3 }, "02", "021"],
] as const) {
  testConsumer(
    `forEach with ${JSON.stringify(options)} starts the records ${atFirst}`,
    async (scene) => {
      setKeys(scene, "aaba--");
      scene.append(1, "x");
      const work = await HeldWork.start(scene, options);
      assert.deepEqual(
        [work.started, work.consumer.isAtWork, await work.commit()],
        [atFirst, true, 0],
      );
      await assert.rejects(polled(work.consumer), { code: "INVALID_ARGUMENT" });
      await work.finish(0);
      assert.deepEqual([work.started, await work.commit()], [afterFirstCall, 1]);
    },
  );
}

testConsumer("a record waits for the newest earlier record with its key", async (scene) => {
  setKeys(scene, "aaaaaa");
  const work = await HeldWork.start(scene, { concurrency: "key", maxAtWork: 2 });
  await work.finish(0, 1);
  assert.equal(work.started, "012");
});

for (const order of [
  [1, 2],
  [2, 1],
]) {
  testConsumer(
    `after the calls ${order.join(" and ")} fail, the next loop begins at 1`,
    async (scene) => {
      const work = await HeldWork.start(scene, { concurrency: 3 });
      await work.fail(...order);
      await work.finish(0);
      assert.deepEqual([await work.ended, work.started], [`call ${order[0]}`, "012"]);
      await scene.pass(IDLE_MS);
      assert.deepEqual([scene.member.hasLeft, scene.committed], [true, 1]);
      assert.equal(await polled(work.consumer, 100, 1000), "12345");
    },
  );
}

testConsumer(
  "a record that waits for its key is not started after a failure, and is not lost",
  async (scene) => {
    setKeys(scene, "aabbbb");
    const work = await HeldWork.start(scene, { concurrency: "key" });
    await work.fail(1);
    await work.finish(0);
    assert.deepEqual([await work.ended, work.started], ["call 1", "02"]);
    assert.equal(await polled(work.consumer, 100, 1000), "12345");
  },
);

for (const change of ["seek", "loss of the partition"]) {
  testConsumer(`records that wait for their key are dropped after a ${change}`, async (scene) => {
    setKeys(scene, "aaaaaa");
    const work = await HeldWork.start(scene, { concurrency: "key" });
    if (change === "seek") work.consumer.seek(FIRST, 6);
    else void scene.member.revoke([FIRST], "lost");
    await scene.pass();
    await work.finish(0);
    assert.deepEqual([work.started, work.consumer.isAtWork], ["0", false]);
  });
}

for (const order of [
  [0, 2],
  [2, 0],
]) {
  testConsumer(
    `a failure from before a seek does not undo it (calls ${order.join(", ")})`,
    async (scene) => {
      const work = await HeldWork.start(scene, { concurrency: 2 });
      work.consumer.seek(FIRST, 4);
      await work.finish(1);
      await scene.pass(500);
      await work.fail(...order);
      await work.ended;
      assert.equal(await work.commit(), 4);
      assert.equal(await polled(work.consumer, 100, 1000), "45");
    },
  );
}

testConsumer(
  "after a seek back, a commit does not pass records that are processed again",
  async (scene) => {
    const work = await HeldWork.start(scene, { concurrency: 10 });
    await work.finish(0, 1, 2, 3, 5);
    work.consumer.seek(FIRST, 2);
    await scene.pass(500);
    assert.deepEqual([work.started, await work.commit()], ["0123452345", 2]);
    await work.finish(9, 8, 7, 6);
    assert.equal(await work.commit(), 4);
    await work.finish(4);
    assert.equal(await work.commit(), 6);
  },
);

for (const concurrency of [1, 2]) {
  testConsumer(
    `close() waits until ${concurrency} running calls have ended, and commits them`,
    async (scene) => {
      const work = await HeldWork.start(scene, { concurrency });
      void work.consumer.close();
      await scene.pass(100);
      assert.equal(scene.member.hasLeft, false);
      await work.finish(...[0, 1].slice(0, concurrency));
      assert.deepEqual([scene.member.hasLeft, scene.committed], [true, concurrency]);
      assert.equal(await work.ended, undefined);
    },
  );

  testConsumer(`work may return any value (concurrency ${concurrency})`, async (scene) => {
    const results = [null, undefined, 1, "text", {}, Promise.resolve()];
    await scene
      .consume({ group: "g", until: "end" })
      .forEach(({ offset }) => results[offset], { concurrency });
    assert.equal(scene.committed, 6);
  });
}

for (const end of ["close", "close that gives up", "loss"] as const) {
  for (const finished of [[], [2, 3]]) {
    testConsumer(
      `a ${end} with ${finished.length} records done behind an unfinished one says once how many run again`,
      async (scene) => {
        const work = await HeldWork.start(
          scene,
          { concurrency: 6 },
          { retry: { delayMs: 60_000 } },
        );
        await work.finish(0, ...finished);
        if (end === "loss") await scene.member.revoke([FIRST], "lost");
        else if (end === "close that gives up") await work.consumer.close({ drainMs: 0 });
        await work.fail(1, 2, 3, 4, 5);
        await Promise.all([work.consumer.close(), work.ended]);
        assert.deepEqual(
          scene.logged(/will run again/),
          finished.length === 0 ? [] : [{ group: "g", records: 2, unfinished: "t-0@1" }],
        );
      },
    );
  }
}

for (const event of ["seek", "failure", "close without a group"] as const) {
  testConsumer(`a ${event} causes no warning of repeated records`, async (scene) => {
    const consume = event === "close without a group" ? { group: undefined } : {};
    const work = await HeldWork.start(scene, { concurrency: 2 }, consume);
    await work.finish(1);
    if (event === "seek") work.consumer.seek(FIRST, 5);
    else if (event === "failure") await work.fail(0, 2);
    else await work.consumer.close({ drainMs: 0 });
    assert.deepEqual(scene.logged(/will run again/), []);
  });
}

testConsumer(
  "a loop until the end follows a seek during its last call, and then ends at once",
  async (scene) => {
    const work = await HeldWork.start(scene, { concurrency: 10 }, { until: "end" });
    await work.finish(0, 1, 2, 3, 4);
    const { polls } = scene.member;
    await scene.pass(2_500);
    assert.ok(scene.member.polls >= polls + 2);
    work.consumer.seek(FIRST, 4);
    await scene.pass(500);
    assert.equal(work.started, "01234545");
    const beganMs = scene.nowMs;
    await work.finish(5, 6, 7);
    await work.ended;
    assert.deepEqual([scene.nowMs - beganMs < 50, scene.committed], [true, 6]);
  },
);

testConsumer(
  "an error of the group ends a loop whose last record waits for a retry",
  async (scene) => {
    const work = await HeldWork.start(
      scene,
      { concurrency: 10 },
      { until: "end", retry: { delayMs: 60_000 } },
    );
    await work.finish(0, 1, 2, 3, 4);
    await work.fail(5);
    scene.member.listener.onFailed(clientError("INVALID_ARGUMENT", "the group has failed"));
    assert.deepEqual([await work.ended, scene.nowMs < 5_000], ["the group has failed", true]);
  },
);

for (const state of ["waits for records", "waits for a retry", "is at maxAtWork"] as const) {
  testConsumer(
    `another loop takes over from one that ${state}, and misses no record`,
    async (scene) => {
      const options =
        state === "is at maxAtWork" ? ({ concurrency: "key", maxAtWork: 2 } as const) : {};
      const work = await HeldWork.start(scene, options, { retry: { delayMs: 60_000 } });
      if (state === "waits for records") await work.finish(0, 1, 2, 3, 4, 5);
      else await work.fail(0);
      if (state === "is at maxAtWork") await work.finish(1);
      let seen = "";
      void work.consumer.forEach(({ value }) => ((seen += String(value)), scene.pass(200)));
      scene.append(0, "6");
      await scene.pass(2_000);
      assert.equal(seen, state === "waits for records" ? "6" : "0123456");
      assert.match(String(await work.ended), /another loop/);
      await scene.pass(IDLE_MS);
      assert.deepEqual([scene.member.hasLeft, scene.nowMs < 5_000], [false, true]);
    },
  );
}

testConsumer(
  "forEachBatch takes no further batch while its call runs, or after an error",
  async (scene) => {
    const consumer = scene.consume({ group: "g" });
    scene.append(1, "x");
    const events: string[] = [];
    const work = async (batch: { value: unknown }[]): Promise<void> => {
      events.push(batch.map(({ value }) => String(value)).join(""));
      await scene.pass(100);
      events.push("end");
      if (events.length > 2) throw new Error("failed");
    };
    await assert.rejects(consumer.forEachBatch(work, { max: 2 }), /failed/);
    assert.match(events.join(), /^01,end,(23|x),end$/);
  },
);

testConsumer("a stop by the signal says how many finished records run again", async (scene) => {
  const stop = new AbortController();
  const consume = { signal: stop.signal, retry: { delayMs: 60_000 } };
  const work = await HeldWork.start(scene, { concurrency: "key" }, consume);
  await work.fail(0);
  await work.finish(1, 2, 3, 4, 5);
  stop.abort();
  await work.ended;
  assert.deepEqual(scene.logged(/run again/), [{ group: "g", records: 5, unfinished: "t-0@0" }]);
});

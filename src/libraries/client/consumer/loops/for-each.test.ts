import assert from "node:assert/strict";
import { PassThrough } from "node:stream";
import { pipeline } from "node:stream/promises";
import { FIRST, testConsumer } from "../consumer-scene.fixture.ts";

for (const commit of ["manual", "processed"] as const) {
  testConsumer(
    `commit() within forEach includes the record of the call (commit: ${commit})`,
    async (scene) => {
      const consumer = scene.consume({ group: "g", until: "end", commit });
      const stored: number[] = [];
      await consumer.forEach(() => consumer.commit().then(() => stored.push(scene.committed)));
      assert.deepEqual(stored, [1, 2, 3, 4, 5, 6]);
    },
  );

  testConsumer(
    `commit() within forEachBatch includes only the batch of the call (commit: ${commit})`,
    async (scene) => {
      scene.append(1, "x");
      const consumer = scene.consume({ group: "g", until: "end", commit });
      const stored: number[][] = [];
      await consumer.forEachBatch(async (batch) => {
        await consumer.commit();
        stored.push([
          batch.length,
          scene.member.stored.reduce((sum, { offset }) => sum + offset, 0),
        ]);
      });
      assert.deepEqual(stored, [
        [6, 6],
        [1, 7],
      ]);
    },
  );
}

for (const loop of ["forEach", "forEachBatch", "for await", "batches"] as const) {
  testConsumer(`${loop} gets no record after the session may have ended`, async (scene) => {
    const consumer = scene.consume({ group: "g" });
    let calls = 0;
    const work = (): void => {
      calls++;
      scene.member.loseIfExpired = () => (void scene.member.revoke([FIRST], "lost"), true);
    };
    const read = async (): Promise<void> => {
      if (loop === "forEach") await consumer.forEach(work);
      else if (loop === "forEachBatch") await consumer.forEachBatch(work, { max: 1 });
      else
        for await (const _ of loop === "batches" ? consumer.batches({ max: 1 }) : consumer) work();
    };
    void read();
    await scene.pass(100);
    assert.equal(calls, 1);
  });
}

testConsumer("the options of a worker are refused with the way to it", async (scene) => {
  const refused = { code: "INVALID_ARGUMENT", remedy: /kafka\.worker/ };
  const consumer = scene.consume();
  for (const options of [
    { retry: {} },
    { deadLetter: "dead" },
    { concurrency: 2 },
    { maxAtWork: 2 },
  ]) {
    assert.throws(() => scene.consume({ group: "g", ...options }), refused);
    for (const method of ["forEach", "forEachBatch"] as const)
      await assert.rejects(
        Reflect.apply(consumer[method], consumer, [() => undefined, options]),
        refused,
      );
  }
});

testConsumer("a pipeline refuses a consumer before it has read a record", async (scene) => {
  const consumer = scene.consume({ group: "g" });
  const stages = [
    new PassThrough({ objectMode: true }),
    new PassThrough({ objectMode: true }),
  ] as const;
  await assert.rejects(pipeline(consumer, ...stages), {
    code: "INVALID_ARGUMENT",
    remedy: /forEach/,
  });
  assert.equal(scene.memberships.made.length, 0);
});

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

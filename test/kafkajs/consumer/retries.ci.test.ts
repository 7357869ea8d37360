import assert from "node:assert/strict";
import { test } from "node:test";
import { DEAD, programOf, startRetryScene, STYLES } from "./retries.fixture.ts";
import { GROUP, handler, TOPIC, watchEvents } from "./scene.fixture.ts";

const failures = { retry: { attempts: 2, delayMs: 500 }, deadLetter: DEAD };

for (const style of STYLES) {
  test(`a poison record becomes a letter, and runs again at its first position for its group only: ${style}`, async () => {
    await using scene = await startRetryScene();
    const records = ["a", "poison", "b", "poison"].map((value) => ({ value, headers: { h: "1" } }));
    await scene.broker.topic(TOPIC).produce(...records);
    let isRepaired = false;
    const seen = { [GROUP]: new Map<string, string>(), other: new Map<string, string>() };
    for (const groupId of [GROUP, "other"] as const) {
      const consumer = scene.consumer({ groupId, failures });
      const program = programOf(style, consumer, (message, place) => {
        const { offset, timestamp, key, value, headers } = message;
        const shown = JSON.stringify({ ...place, timestamp, key, value, headers });
        assert.equal(seen[groupId].get(offset) ?? shown, shown);
        seen[groupId].set(offset, shown);
        if (String(value) === "poison" && !isRepaired) throw new TypeError("no total");
      });
      await scene.run(consumer, program);
    }
    await scene.until("all is committed", async () => (await scene.committed())[0] === 4);
    const { admin } = scene.client;
    await scene.until("both groups have their letters", async () => {
      return (await scene.broker.topic(DEAD).records()).length === 4;
    });
    assert.deepEqual(await scene.letters(), ["0@1", "0@3"]);
    isRepaired = true;
    const first = new Map(seen[GROUP]);
    for (const one of Object.values(seen)) one.clear();
    await scene.pass(2_000);
    await admin.rerunDeadLetters(GROUP, { record: { topic: TOPIC, partition: 0, offset: 1 } });
    await scene.until("the rerun is done", () => scene.hasLetters(1));
    assert.deepEqual([[...seen[GROUP]], seen.other.size], [[["1", first.get("1")]], 0]);
    assert.deepEqual(await scene.committed(), [4]);
  });
}

for (const commits of ["automatic", "when due", "named"] as const) {
  for (const [order, failMs, succeedMs] of [
    ["after", 3_000, 0],
    ["before", 0, 200],
  ] as const) {
    test(`no commit passes a parallel record that fails ${order} a later one is resolved: ${commits}`, async () => {
      await using scene = await startRetryScene(2);
      await scene.produce(3, 0);
      let attempts = 0;
      await scene.run(scene.consumer({ failures }), {
        autoCommit: commits === "automatic",
        autoCommitThreshold: 1,
        partitionsConsumedConcurrently: 2,
        async eachBatch({ batch, resolveOffset, commitOffsetsIfNecessary }) {
          const { topic, partition } = batch;
          const work = batch.messages.map(async ({ offset }) => {
            await scene.pass(offset === "1" ? failMs : succeedMs * Number(offset));
            if (offset === "1") throw new Error(`attempt ${++attempts}`);
            resolveOffset(offset);
            const partitions = [{ partition, offset: String(Number(offset) + 1) }];
            const named = { topics: [{ topic, partitions }] };
            await commitOffsetsIfNecessary(commits === "named" ? named : undefined);
          });
          await Promise.all(work);
        },
      });
      // The end of a batch of another partition commits all partitions.
      await scene.produce(1, 1);
      const beganMs = scene.clock.monotonicMs();
      for (let offset = -1; offset < 3; await scene.pass(100)) {
        offset = (await scene.committed())[0]!;
        if (offset > 1) assert.deepEqual(await scene.letters(), ["0@1"]);
        assert.ok(scene.clock.monotonicMs() - beganMs < 30_000, "the commit is stuck");
      }
      assert.equal(attempts, 3);
    });
  }
}

for (const autoCommit of [true, false]) {
  test(`a handler that resolves the last offset of each chunk runs once and commits: autoCommit ${autoCommit}`, async () => {
    await using scene = await startRetryScene();
    await scene.produce(6);
    const sizes: number[] = [];
    await scene.run(scene.consumer({ failures }), {
      autoCommit,
      eachBatchAutoResolve: false,
      async eachBatch({ batch, resolveOffset, commitOffsetsIfNecessary, uncommittedOffsets }) {
        sizes.push(batch.messages.length);
        for (const last of ["2", "5"]) {
          resolveOffset(last);
          await commitOffsetsIfNecessary(uncommittedOffsets());
        }
      },
    });
    await scene.until("all is committed", async () => (await scene.committed())[0] === 6);
    assert.deepEqual([sizes, await scene.letters()], [[6], []]);
  });
}

for (const [style, count] of [
  ["message", 0],
  ["batch", 1],
  ["manual message", 1],
] as const) {
  test(`a healthy group names its empty dead letter topic: ${style}, ${count} records`, async () => {
    await using scene = await startRetryScene();
    if (count > 0) await scene.produce(count);
    const consumer = scene.consumer({ failures });
    await scene.run(
      consumer,
      programOf(style, consumer, () => undefined),
    );
    await scene.pass(5_000);
    const { topics, causes } = await scene.client.admin.deadLetters({ group: GROUP });
    assert.deepEqual([topics, causes], [[DEAD], []]);
  });
}

test("an outage costs giveUpMax letters, is reported in the commit, and delays no other partition, rebalance or stop", async () => {
  await using scene = await startRetryScene(2);
  await scene.produce(6, 0);
  let isOutage = true;
  const eachMessage = handler(({ partition }: { partition: number }) => {
    if (partition === 0 && isOutage) throw new RangeError("gateway 17 is down");
  });
  const retry = { attempts: 2, delayMs: 1_000, delayMaxMs: 3_600_000 };
  const start = async () => {
    const consumer = scene.consumer({ failures: { retry, deadLetter: DEAD } });
    await scene.run(consumer, { eachMessage });
    return consumer;
  };
  const first = await start();
  const events = watchEvents(first, "CRASH", "REBALANCING");
  await scene.pass(80_000);
  await scene.produce(3, 1);
  await scene.pass(2_000);
  assert.deepEqual([await scene.committed(), events], [[3, 3], []]);
  const { offset, name, message, heldBy, attempts = 0 } = (await scene.note())?.failure ?? {};
  assert.deepEqual([offset, name, message, heldBy], [3, "RangeError", undefined, "giveUpMax"]);
  const beganMs = scene.clock.monotonicMs();
  await start();
  await first.disconnect();
  assert.ok(scene.clock.monotonicMs() - beganMs < 5_000);
  await scene.until("the next owner continues the count", async () => {
    return ((await scene.note())?.failure?.attempts ?? 0) > attempts;
  });
  assert.deepEqual(await scene.letters(), ["0@0", "0@1", "0@2"]);
  isOutage = false;
  await start();
  await scene.until("all is committed", async () => (await scene.committed())[0] === 6);
  assert.equal(await scene.note(), undefined);
});

test("the first commit with a note does not pass the fetched records", async () => {
  await using scene = await startRetryScene(2);
  await scene.produce(3, 0);
  await scene.produce(1, 1);
  const consumer = scene.consumer({ failures: {} });
  const program = programOf("manual message", consumer, (_, { partition }) => {
    if (partition === 0) throw new Error("down");
  });
  await scene.run(consumer, program);
  await scene.until("the failure is reported", async () => (await scene.note())?.failure);
  assert.deepEqual(await scene.committed(), [0, 1]);
});

test("a pause holds a retry back, and a seek ends the wait", async () => {
  await using scene = await startRetryScene();
  await scene.produce(3);
  const consumer = scene.consumer({ failures: { retry: { delayMs: 5_000 } } });
  const calls: string[] = [];
  await scene.run(consumer, {
    async eachMessage({ message: { offset }, pause }) {
      if (calls.push(offset) === 1) pause();
      if (offset === "0") throw new Error("down");
    },
  });
  await scene.pass(20_000);
  assert.deepEqual(calls, ["0"]);
  consumer.resume([{ topic: TOPIC }]);
  await scene.pass(100);
  consumer.seek({ topic: TOPIC, partition: 0, offset: "2" });
  await scene.pass(1_000);
  assert.deepEqual([calls, await scene.committed()], [["0", "0", "2"], [3]]);
});

for (const style of ["message", "manual message", "batch"] as const) {
  test(`the results of transactions appear once, whenever the handler throws: ${style}`, async () => {
    await using scene = await startRetryScene();
    await scene.broker.topic("out").create({ partitions: 1 });
    await scene.produce(4);
    const kafka = scene.kafka("copier");
    const producer = kafka.producer({ transactionalId: "copier" });
    const consumer = kafka.consumer({ groupId: GROUP, failures });
    await using _ = {
      [Symbol.asyncDispose]: () => consumer.disconnect().then(() => producer.disconnect()),
    };
    await producer.connect();
    const aborts = new Map([
      ["1", 1],
      ["3", 2],
    ]);
    const program = programOf(
      style === "batch" ? style : "message",
      consumer,
      async ({ offset }, { topic, partition }) => {
        const transaction = await producer.transaction();
        await transaction.send({ topic: "out", messages: [{ value: offset }] });
        const partitions = [{ partition, offset: String(Number(offset) + 1) }];
        await transaction.sendOffsets({ consumerGroupId: GROUP, topics: [{ topic, partitions }] });
        const left = aborts.get(offset) ?? 0;
        aborts.set(offset, left - 1);
        await (left > 0 ? transaction.abort() : transaction.commit());
        if (left > 0 || offset === "2") throw new Error("failed");
      },
    );
    await scene.run(consumer, { ...program, autoCommit: style !== "manual message" });
    await scene.until("all is committed", async () => (await scene.committed())[0] === 4);
    assert.deepEqual(await scene.letters(), ["0@3"]);
    await scene.pass(2_000);
    await scene.client.admin.rerunDeadLetters(GROUP, { all: true });
    await scene.until("the rerun is done", () => scene.hasLetters(0));
    const results = await scene.broker.topic("out").records();
    assert.equal(results.map(({ value }) => String(value)).join(), "0,1,2,3");
    assert.ok(!scene.warnings.some((line) => line.includes("earlier records")));
  });
}

for (const type of ["REBALANCE_IN_PROGRESS", "UNKNOWN"]) {
  test(`a chunk whose transaction is committed does not run again after an error: ${type}`, async () => {
    await using scene = await startRetryScene();
    await scene.produce(4);
    const kafka = scene.kafka("copier");
    const producer = kafka.producer({ transactionalId: "copier" });
    const consumer = kafka.consumer({ groupId: GROUP, failures });
    await using _ = {
      [Symbol.asyncDispose]: () => consumer.disconnect().then(() => producer.disconnect()),
    };
    await producer.connect();
    const starts: string[] = [];
    await scene.run(consumer, {
      async eachBatch({ batch, resolveOffset, uncommittedOffsets }) {
        if (starts.push(batch.messages[0]!.offset) > 1) return;
        const transaction = await producer.transaction();
        resolveOffset("2");
        await transaction.sendOffsets({ consumerGroupId: GROUP, ...uncommittedOffsets() });
        await transaction.commit();
        throw Object.assign(new Error("failed"), { type });
      },
    });
    await scene.until("all is committed", async () => (await scene.committed())[0] === 4);
    assert.deepEqual(starts, ["0", "3"]);
  });
}

test("a fenced producer crashes the consumer, and gives no record up", async () => {
  await using scene = await startRetryScene();
  await scene.produce(1);
  const consumer = scene.consumer({ failures });
  const events = watchEvents(consumer, "CRASH");
  const fields = { type: "INVALID_PRODUCER_EPOCH", retriable: false };
  await scene.run(consumer, {
    eachMessage: () => Promise.reject(Object.assign(new Error("fenced"), fields)),
  });
  await scene.until("it has crashed", () => events.length > 0);
  assert.deepEqual(await scene.letters(), []);
});

test("a request for a topic that the member does not read becomes a letter again", async () => {
  await using scene = await startRetryScene();
  await scene.produce(1);
  const first = scene.consumer({ failures });
  await scene.run(first, { eachMessage: () => Promise.reject(new Error("bad")) });
  await scene.until("it is a letter", async () => (await scene.committed())[0] === 1);
  await first.disconnect();
  await scene.client.admin.rerunDeadLetters(GROUP, { all: true, topic: DEAD });
  await scene.broker.topic("billing-events").create({ partitions: 1 });
  const second = scene.consumer({ failures });
  const assigned: string[] = [];
  second.on(second.events.GROUP_JOIN, ({ payload }) => {
    assigned.push(Object.keys(payload.memberAssignment).join());
  });
  await second.subscribe({ topic: /billing-.*/, fromBeginning: true });
  await second.run({ eachMessage: handler(() => assigned.push("a call")) });
  await scene.until("it is a letter again", async () => (await scene.letters()).length === 2);
  assert.deepEqual(assigned, ["billing-events"]);
  const { causes } = await scene.client.admin.deadLetters({ group: GROUP, topic: DEAD });
  assert.partialDeepStrictEqual(causes, [{ message: "bad", dead: 1 }]);
});

test("an option or a dead letter topic that would lose records is refused", async () => {
  await using scene = await startRetryScene();
  const name = "KafkaJSNonRetriableError";
  const misspelt: object = { deadLeter: DEAD };
  assert.throws(() => scene.consumer({ failures: misspelt }), { name, message: /deadLeter/ });
  assert.throws(() => scene.consumer({ failures: { retry: { attempts: 3 } } }), {
    name,
    message: /would be lost/,
  });
  await scene.client.admin.createTopic({ name: "table", config: { "cleanup.policy": "compact" } });
  for (const [deadLetter, message] of [
    ["missing", /does not exist/],
    ["table", /has cleanup.policy=compact/],
    [TOPIC, /come back forever/],
  ] as const) {
    const consumer = scene.consumer({ failures: { deadLetter } });
    await assert.rejects(consumer.subscribe({ topic: TOPIC }), { name, message });
  }
});

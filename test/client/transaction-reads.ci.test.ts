import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { Consumer } from "../../src/client/consumer/consumer.ts";
import type { Kafka } from "../../src/client/kafka.ts";
import { silentLogger } from "../../src/logging/logger.ts";
import { testBroker, type TestBroker } from "../../src/testing/index.ts";

interface Scene {
  readonly broker: TestBroker;
  readonly kafka: Kafka;
  readonly warnings: readonly string[];
  readonly consumer: Consumer<"in">;
  /** Copies up to two records in a transaction, and throws `failure` after that. Returns those of each attempt. */
  readonly copy: (failure?: (attempt: number) => Error | undefined) => Promise<string[][]>;
  readonly copied: () => Promise<string[]>;
}

async function start(t: TestContext): Promise<Scene> {
  const broker = await testBroker({ clock: "virtual" });
  t.after(() => broker.close());
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const kafka = await broker.connect({ logger: { ...silentLogger, warn } });
  await kafka.admin.createTopics([
    { name: "in", partitions: 1 },
    { name: "out", partitions: 1 },
  ]);
  for (const value of ["a", "b", "c", "d"]) await kafka.producer().send("in", { value });
  const consumer = kafka.consume("in", { group: "copies", commit: "manual", from: "earliest" });
  return {
    broker,
    kafka,
    warnings,
    consumer,
    async copy(failure = () => undefined) {
      const attempts: string[][] = [];
      await kafka.transaction("copier", async (transaction) => {
        const records = await consumer.poll(1_000, { max: 2 });
        attempts.push(records.map(({ value }) => String(value)));
        await transaction.sendAll(
          "out",
          records.map(({ value }) => ({ value })),
        );
        await transaction.commitOffsets(consumer);
        const thrown = failure(transaction.attempt);
        if (thrown !== undefined) throw thrown;
      });
      return attempts;
    },
    async copied() {
      const values: string[] = [];
      for await (const { value } of kafka.consume("out", { until: "end" })) {
        values.push(String(value));
      }
      return values;
    },
  };
}

test("records of an aborted transaction are read again", async (t) => {
  const { copy, copied } = await start(t);
  await assert.rejects(copy(() => new Error("a bug of the program")));
  assert.deepEqual(await copy(), [["a", "b"]]);
  assert.deepEqual(await copy(), [["c", "d"]]);
  assert.deepEqual(await copied(), ["a", "b", "c", "d"]);
});

test("the next attempt of a transaction gets the records of the last one", async (t) => {
  const { broker, copy, copied } = await start(t);
  broker.faults.answer("EndTxn", "TRANSACTION_ABORTABLE", { times: 1 });
  assert.deepEqual(await copy(), [
    ["a", "b"],
    ["a", "b"],
  ]);
  await copy();
  assert.deepEqual(await copied(), ["a", "b", "c", "d"]);
});

test("a loop in a transaction that fails reads its records again", async (t) => {
  const { kafka, consumer } = await start(t);
  const readTwo = async (): Promise<string[]> => {
    const values: string[] = [];
    for await (const { value } of consumer) {
      values.push(String(value));
      if (values.length === 2) return values;
    }
    return values;
  };
  const failing = kafka.transaction("copier", async () => {
    await readTwo();
    throw new Error("a bug of the program");
  });
  await assert.rejects(failing, /a bug/);
  assert.deepEqual(await readTwo(), ["a", "b"]);
});

test("after a commit whose outcome is unknown, reading continues at the committed offset", async (t) => {
  const { broker, copy, copied } = await start(t);
  broker.faults.answerAfter("EndTxn", "REQUEST_TIMED_OUT", { times: Infinity });
  await assert.rejects(copy(), { fatal: true });
  broker.faults.heal();
  assert.deepEqual(await copy(), [["c", "d"]]);
  assert.deepEqual(await copied(), ["a", "b", "c", "d"]);
});

test("without a committed offset it continues at the records of the failed transaction", async (t) => {
  const { broker, copy, copied } = await start(t);
  broker.faults.answer("EndTxn", "REQUEST_TIMED_OUT", { times: Infinity });
  await assert.rejects(copy(), { fatal: true });
  broker.faults.heal();
  assert.deepEqual(await copy(), [["a", "b"]]);
  await copy();
  assert.deepEqual(await copied(), ["a", "b", "c", "d"]);
});

for (const [end, next] of [
  ["abort", ["a", "b"]],
  ["commit", ["c", "d"]],
] as const) {
  test(`after a function that calls ${end} and then throws, reading continues at ${next[0]}`, async (t) => {
    const { kafka, consumer, copy, warnings } = await start(t);
    const failing = kafka.transaction("copier", async (transaction) => {
      await consumer.poll(1_000, { max: 2 });
      await transaction.commitOffsets(consumer);
      await transaction[end]();
      throw new Error("a bug of the program");
    });
    await assert.rejects(failing, /a bug/);
    assert.deepEqual([await copy(), warnings], [[next], []]);
  });
}

for (const reaction of ["reads on", "seeks back", "tries again"]) {
  const count = reaction === "reads on" ? 1 : 0;
  test(`a loop that ${reaction} after a failed transaction gets ${count} warnings`, async (t) => {
    const { kafka, consumer, warnings } = await start(t);
    let calls = 0;
    const commit = (): Promise<void> =>
      kafka.transaction("copier", async (transaction) => {
        if (calls++ === 0) throw new Error("a bug of the program");
        await transaction.commitOffsets(consumer);
      });
    for await (const record of consumer) {
      if (String(record.value) === "c") continue;
      await commit().catch(async () => {
        if (reaction === "seeks back") consumer.seek(record, record.offset);
        if (reaction === "tries again") await commit();
      });
      if (String(record.value) === "d") break;
    }
    assert.equal(warnings.filter((text) => text.includes("earlier records")).length, count);
  });
}

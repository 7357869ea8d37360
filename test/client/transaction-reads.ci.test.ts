import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { Consumer } from "../../src/libraries/client/consumer/consumer.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import type { Transaction } from "../../src/libraries/client/producer/transactions/transaction.ts";
import type { ConsumerRecord } from "../../src/libraries/client/reading/consumer-record.ts";
import { SimRandom } from "../../src/common/platform/simulated/random.ts";
import { silentLogger } from "../../src/common/logging/logger.ts";
import { testBroker, type TestBroker } from "../../src/testing/index.ts";

interface Scene {
  readonly broker: TestBroker;
  readonly kafka: Kafka;
  readonly warnings: string[];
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

for (const kind of ["records", "batches"]) {
  test(`an iterator over ${kind} that outlives a transaction gives each attempt the same records`, async (t) => {
    const { broker, kafka, consumer, copied } = await start(t);
    const iterator =
      kind === "records" ? consumer[Symbol.asyncIterator]() : consumer.batches({ max: 1 });
    for (let round = 0; round < 2; round++) {
      broker.faults.answer("EndTxn", "TRANSACTION_ABORTABLE", { times: 1 });
      await kafka.transaction("copier", async (transaction) => {
        const next = await iterator.next();
        assert.ok(next.done !== true);
        for (const { value } of [next.value].flat()) await transaction.send("out", { value });
        await transaction.commitOffsets(consumer);
      });
    }
    await iterator.return?.();
    assert.deepEqual(await copied(), ["a", "b"]);
  });
}

type Work = (transaction: Transaction) => Promise<void>;

const WAYS: Readonly<Record<string, (kafka: Kafka, work: Work) => Promise<void>>> = {
  "a function": (kafka, work) => kafka.transaction("copier", work),
  "a function that aborts and returns": (kafka, work) =>
    kafka.transaction("copier", (transaction) =>
      work(transaction).catch(() => transaction.abort()),
    ),
  async "begin and abort"(kafka, work) {
    await using producer = kafka.transactionalProducer("copier");
    const transaction = await producer.begin();
    await work(transaction).then(
      () => transaction.commit(),
      () => transaction.abort(),
    );
  },
  async "begin and a new producer"(kafka, work) {
    const transaction = await kafka.transactionalProducer("copier").begin();
    await work(transaction);
    await transaction.commit();
  },
};

/** The reactions to a failure at record b, each with the committed results. Only reading on is refused. */
const REACTIONS = [
  ["reads on", "a"],
  ["names the record in the next transaction", "abcd"],
  ["commits the record", "acd"],
  ["seeks past it", "acd"],
  ["seeks back", "abcd"],
  ["tries again", "abcd"],
] as const;

for (const [way, transact] of Object.entries(WAYS)) {
  test(`with ${way}, a loop gets no duplicates, and skips no record by accident`, async (t) => {
    const { broker, kafka, copied } = await start(t);
    const writer = await broker.connect();
    for (const [reaction] of REACTIONS) {
      await using consumer = kafka.consume("in", {
        group: reaction,
        commit: "manual",
        until: "end",
      });
      let calls = 0;
      let records: ConsumerRecord[] = [];
      const work: Work = async (transaction) => {
        for (const { value } of records) await transaction.send("out", { value });
        if (++calls === 2) throw new Error("a bug of the program");
        await transaction.commitOffsets(consumer, records.length > 1 ? { records } : {});
      };
      for await (const record of consumer) {
        records.push(record);
        await transact(writer, work).catch((thrown: unknown) =>
          assert.match(String(thrown), calls === 2 ? /a bug/ : /in-0@1, which it does not name/),
        );
        if (calls === 2) {
          if (reaction === "names the record in the next transaction") continue;
          if (reaction === "commits the record") await consumer.commit();
          if (reaction === "seeks past it") consumer.seek(record, record.offset + 1);
          if (reaction === "seeks back") consumer.seek(record, record.offset);
          if (reaction === "tries again") await transact(writer, work);
        }
        records = [];
      }
    }
    assert.equal((await copied()).join(""), REACTIONS.map(([, results]) => results).join(""));
  });
}

test("a transaction commits exactly the records that it names, and refuses any gap", async (t) => {
  const { kafka } = await start(t);
  // Each record is followed by the marker of its transaction.
  for (const value of "efgh") await kafka.transaction("writer", (one) => one.send("in", { value }));
  for (let seed = 0; seed < 10; seed++) {
    const random = new SimRandom(seed);
    const group = `group-${seed}`;
    await using consumer = kafka.consume("in", { group, commit: "manual" });
    const all: ConsumerRecord[] = [];
    while (all.length < 8) all.push(...(await consumer.poll(1_000)));
    await assert.rejects(
      kafka.transaction("copier", (one) => one.commitOffsets(consumer)),
      { remedy: /\{ records \}/ },
    );
    for (let done = 0; done < all.length;) {
      const from = Math.max(0, done + random.pick([0, 0, 0, -1, 1]));
      const records = all.slice(from, from + random.between(1, 3)).filter(() => random.chance(0.8));
      const isRight = records.every((record, index) => record === all[done + index]);
      const committing = kafka.transaction("copier", (one) =>
        one.commitOffsets(consumer, { records }),
      );
      await (isRight ? committing : assert.rejects(committing, { code: "INVALID_ARGUMENT" }));
      if (isRight) done += records.length;
      const [stored] = await kafka.admin.groupOffsets(group);
      assert.equal(stored?.offset ?? 0, (all[done - 1]?.offset ?? -1) + 1);
    }
  }
});

test("after a break, a transaction must name its records", async (t) => {
  const { kafka, consumer, copy } = await start(t);
  const readOne = (isNamed: boolean) =>
    kafka.transaction("copier", async (transaction) => {
      const records: ConsumerRecord[] = [];
      for await (const record of consumer) if (records.push(record) === 1) break;
      await transaction.commitOffsets(consumer, isNamed ? { records } : {});
    });
  await assert.rejects(readOne(false), /a loop was left/);
  await readOne(true);
  assert.deepEqual(await copy(), [["b", "c"]]);
});

import assert from "node:assert/strict";
import { after, test } from "node:test";
import {
  failureOfCommit,
  marksDeadLetterTopic,
} from "../../../src/libraries/client/failures/commit-note.ts";
import {
  readLetterEntry,
  rerunRequestFor,
} from "../../../src/libraries/client/failures/letter-headers.ts";
import { json, topic, type ConsumeOptions, type ConsumerRecord } from "../../../src/index.ts";
import { silentLogger, type LogFields } from "../../../src/common/logging/logger.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { onKafka, startTarget, uniqueName } from "../target.fixture.ts";

const target = await startTarget();
after(() => target.close());
const warnings: (LogFields & { message: string })[] = [];
const warn = (message: string, fields?: LogFields): void =>
  void warnings.push({ ...fields, message });
const kafka = await target.connect({ logger: { ...silentLogger, warn } });

/** A topic with a partition for each string, whose letters are the keys and values, and a group with a dead letter topic. */
async function open(...partitions: string[]) {
  const group = uniqueName("failures");
  const source = topic(group, { key: "string", value: "string", partitions: partitions.length });
  const dead = topic(`${group}.dead`, { partitions: 1, config: { "retention.ms": -1 } });
  await kafka.admin.ensure([source, dead]);
  const records = partitions.flatMap((values, partition) =>
    values.split("").map((value) => ({ key: value, value, partition })),
  );
  await kafka.producer().sendAll(source, records);
  // Kafka's coordinator learns of a topic after its clients, but before they see the next one.
  if (onKafka) await kafka.admin.ensure(topic(`after-${group}`, { partitions: 1 }));
  const entries = () => readAll(kafka.consume(dead, { until: "end" }));
  const commitOf = async (name = source.name) =>
    (await kafka.admin.groupOffsets(group)).find(
      (one) => one.topic === name && one.partition === 0,
    );
  return {
    group,
    source,
    dead,
    entries,
    commitOf,
    consume: (options: ConsumeOptions = {}) =>
      kafka.consume(source, { group, deadLetter: dead, until: "end", ...options }),
    letters: async () => (await entries()).map(({ value }) => String(value)).join(""),
    failure: (attempts = 1) =>
      eventually(target.clock, "the failure is reported", async () => {
        const commit = await commitOf();
        const failure = commit && failureOfCommit(commit);
        return (failure?.attempts ?? 0) >= attempts ? failure : undefined;
      }),
    rerun: async () => kafka.producer().sendAll(dead.name, (await entries()).map(rerunRequestFor)),
  };
}

/** A function for `forEach` that notes its calls, and throws for capital letters. */
function handler() {
  const work = ({ value }: { readonly value: unknown }): void => {
    work.calls += String(value);
    if (/[A-Z]/.test(String(value)))
      throw new TypeError(`card 4711 of "${String(value)}" is declined`);
  };
  work.calls = "";
  return work;
}

function until(what: string, holds: () => boolean): Promise<unknown> {
  return eventually(target.clock, what, () => holds() || undefined);
}

for (const groupProtocol of ["classic", "consumer"] as const) {
  test(`a record is retried in order, becomes a letter, and runs again on request (${groupProtocol})`, async () => {
    const scene = await open("aXb");
    const options = { groupProtocol, retry: { attempts: 3, delayMs: 10 } };
    const attempts: number[] = [];
    const work = handler();
    await scene.consume(options).forEach((record) => (attempts.push(record.attempt), work(record)));
    assert.deepEqual([work.calls, attempts], ["aXXXb", [1, 1, 2, 3, 1]]);
    const { origin, errorStack, ...letter } = readLetterEntry((await scene.entries())[0]!.headers)!;
    assert.match(errorStack ?? "", /retries\.ci\.test/);
    assert.deepEqual(
      [letter.group, letter.attempts, letter.errorName, letter.error, origin?.offset],
      [scene.group, 3, "TypeError", 'card 4711 of "X" is declined', 1],
    );
    assert.ok(marksDeadLetterTopic((await scene.commitOf(scene.dead.name))?.metadata));

    await scene.rerun();
    const other = handler();
    await scene
      .consume({ groupProtocol, group: `${scene.group}-other`, from: "latest" })
      .forEach(other);
    const reruns: unknown[] = [];
    await scene.consume(options).forEach((one) => reruns.push([one.topic, one.value, one.origin]));
    assert.deepEqual([reruns, other.calls], [[[scene.dead.name, "X", origin]], ""]);
  });

  test(`a group with a pattern runs its requests, whether it matches their topic or not (${groupProtocol})`, async () => {
    for (const end of ["$", "(\\.dead)?$"]) {
      const { group, dead, rerun } = await open("X");
      const options = {
        group,
        groupProtocol,
        deadLetter: dead,
        until: "end",
        retry: { attempts: 1 },
      } as const;
      const work = handler();
      await kafka.consume(new RegExp(`^${group}${end}`), options).forEach(work);
      await rerun();
      await kafka.consume(new RegExp(`^${group}${end}`), options).forEach(work);
      assert.equal(work.calls, "XX");
    }
  });
}

test("a commit says why a record fails, and the next owner continues the count", async () => {
  const scene = await open("aXb", "cd");
  const work = handler();
  const first = scene.consume({ retry: { delayMs: 600_000 } });
  const running = first.forEach(work);
  const { sinceMs, ...failure } = await scene.failure();
  assert.deepEqual(failure, {
    offset: 1,
    attempts: 1,
    name: "TypeError",
    message: "card … of … is declined",
  });
  await until("the other partition continues", () => work.calls.includes("cd"));
  assert.equal(first.isAtWork, false);
  await first.close();
  await running;

  const second = scene.consume({ retry: { delayMs: 600_000, reportMessage: false } });
  const next = second.forEach(work);
  assert.deepEqual(await scene.failure(2), { offset: 1, attempts: 2, sinceMs, name: "TypeError" });
  second.seek({ topic: scene.group, partition: 0 }, 2);
  await next;
  const { offset, metadata } = (await scene.commitOf())!;
  assert.deepEqual([offset, metadata, await scene.letters()], [3, "", ""]);
});

test("after giveUpMax letters in a row, a partition retries until a record succeeds", async () => {
  const scene = await open("ABCDEf");
  const work = handler();
  let isOutage = true;
  const running = scene
    .consume({ retry: { attempts: 2, delayMs: 10, delayMaxMs: 100 } })
    .forEach((record) => (isOutage || record.value === "E") && work(record));
  const { offset, heldBy } = await scene.failure(5);
  assert.deepEqual([offset, heldBy, await scene.letters()], [3, "giveUpMax", "ABC"]);
  isOutage = false;
  await running;
  assert.equal(await scene.letters(), "ABCE");
});

test("giveUpMax counts neither reruns, nor records with a limit of 1, nor undecodable ones", async () => {
  const scene = await open("ABC");
  const retry = { delayMs: 10, giveUpMax: 1 };
  await scene.consume({ retry: { ...retry, attempts: () => 1 } }).forEach(handler());
  await scene.rerun();
  await scene.consume({ retry: { ...retry, attempts: 2 } }).forEach(handler());
  const sizes = (await scene.entries()).map(({ headers }) => headers.size);
  assert.equal(sizes.at(-1), sizes[0], "a letter must not grow with each rerun");
  const options = {
    group: `${scene.group}-json`,
    until: "end",
    retry,
    deadLetter: scene.dead,
  } as const;
  await kafka.consume(topic(scene.group, { value: json() }), options).forEach(() => assert.fail());
  assert.equal(await scene.letters(), "ABC".repeat(4));
});

test("a faulty function for attempts gives no record up", async () => {
  for (const attempts of [() => Number.NaN, () => 0, () => assert.fail()]) {
    const scene = await open("a");
    await scene
      .consume({ retry: { attempts, delayMs: 1 } })
      .forEach(({ attempt }) => assert.equal(attempt, 7));
    assert.equal(await scene.letters(), "");
  }
});

test("by key, only the failed key waits, until the partition is maxAtWork records past it", async () => {
  const scene = await open("XaXbcd", "efghi");
  const work = handler();
  const consumer = scene.consume({ retry: { delayMs: 600_000 } });
  const running = consumer.forEach(work, { concurrency: "key", maxAtWork: 4 });
  await scene.failure();
  await until("the other partition continues", () => work.calls.includes("i"));
  await consumer.close();
  await running;
  assert.deepEqual(
    [work.calls.split("").sort().join(""), (await scene.commitOf())?.offset],
    ["Xabefghi", 0],
  );
});

test("records that wait leave the buffer to other partitions", async () => {
  const scene = await open("", "");
  const send = (partition: number, value: string) =>
    kafka.producer().send(scene.source, { partition, value: value.repeat(3_000) });
  for (let count = 0; count < 4; count++) await send(0, "X");
  const sizes = { prefetchMaxBytes: 8_000, fetchPartitionMaxBytes: 8_000 };
  const consumer = scene.consume({ ...sizes, until: undefined, retry: { delayMs: 600_000 } });
  const work = handler();
  const running = consumer.forEach(work);
  await scene.failure();
  await send(1, "a");
  await until("the other partition continues", () => work.calls.endsWith("a"));
  await consumer.close();
  await running;
});

test("a paused partition gets no retry, and the signal ends a back-off", async () => {
  const scene = await open("X");
  const stop = new AbortController();
  const consumer = scene.consume({ signal: stop.signal, retry: { delayMs: 10 } });
  const work = handler();
  const running = consumer.forEach((record) => (consumer.pause(), work(record)));
  await scene.failure();
  await sleep(target.clock, 200);
  assert.equal(work.calls, "X");
  consumer.resume();
  await scene.failure(2);
  stop.abort();
  await running;
  assert.deepEqual([work.calls, (await scene.commitOf())?.offset], ["XX", 0]);
});

test("the records of a failed batch are passed singly, or end the loop without retries", async () => {
  const scene = await open("abXcdef");
  const batches: string[] = [];
  const work = (records: ConsumerRecord<unknown, string>[]): void => {
    batches.push(records.map(({ value }) => value).join(""));
    records.splice(0).forEach(handler());
  };
  const plain = scene.consume({ deadLetter: undefined });
  await assert.rejects(plain.forEachBatch(work, { max: 2 }), TypeError);
  await assert.rejects(plain.forEachBatch(work, { max: 2 }), TypeError);
  await plain.close();
  await scene.consume({ retry: { attempts: 2, delayMs: 1 } }).forEachBatch(work, { max: 3 });
  assert.deepEqual([batches.join(), await scene.letters()], ["ab,Xc,Xc,Xcd,X,X,c,d,ef", "X"]);
});

test("transactions write each result once, also after an abort and an error after the commit", async () => {
  const scene = await open("aXbcY");
  const output = topic(`${scene.group}-out`, { value: "string", partitions: 1 });
  await kafka.admin.ensure(output);
  const consumer = scene.consume({ commit: "manual", retry: { attempts: 2, delayMs: 10 } });
  warnings.length = 0;
  await consumer.forEachBatch(async (records) => {
    await kafka.transaction(scene.group, async (transaction) => {
      for (const { value } of records) await transaction.send(output, { value });
      await transaction.commitOffsets(consumer);
      records.forEach(handler());
    });
    if (records[0]?.value === "b") throw new Error("after the commit");
  });
  const written = await readAll(kafka.consume(output, { until: "end" }));
  assert.deepEqual(
    [
      written.map(({ value }) => value).join(""),
      await scene.letters(),
      (await scene.commitOf())?.offset,
    ],
    ["abc", "XY", 5],
  );
  assert.deepEqual(
    warnings.filter(({ message }) => /transaction has failed|twice/.test(message)),
    [],
  );
});

test("a program that reads on after failed transactions is told each time how many records it has passed", async () => {
  const scene = await open("");
  for (const value of "aXbYZc")
    await kafka.transaction(scene.group, (transaction) =>
      transaction.send(scene.source, { value }),
    );
  const consumer = scene.consume({ commit: "manual", deadLetter: undefined });
  warnings.length = 0;
  for await (const record of consumer) {
    const running = kafka.transaction(scene.group, async (transaction) => {
      handler()(record);
      await transaction.commitOffsets(consumer);
    });
    await running.catch(() => undefined);
  }
  assert.deepEqual(
    warnings.map(({ records }) => records),
    [1, 2],
  );
});

test("with manual commits, a note keeps the program's metadata, and a letter passes no uncommitted record", async () => {
  const scene = await open("abXc");
  const consumer = scene.consume({ commit: "manual", retry: { attempts: 2, delayMs: 1_500 } });
  await consumer.forEach(async (record) => {
    const place = { topic: record.topic, partition: 0, offset: 1, leaderEpoch: -1 };
    if (record.value === "a") await consumer.commit([{ ...place, metadata: "mine" }]);
    handler()(record);
  });
  const { offset, metadata } = (await scene.commitOf())!;
  assert.deepEqual([offset, metadata, await scene.letters()], [1, "mine", "X"]);
});

for (const retry of [undefined, {}]) {
  test(`commit(record) stops at an unfinished record, and a later commit makes up for it (${retry ? "with" : "without"} retry)`, async () => {
    const scene = await open("abcd");
    const consumer = scene.consume({ commit: "manual", deadLetter: undefined, retry });
    const slow = Promise.withResolvers<void>();
    let committed = 0;
    const running = consumer.forEach(
      async (record) => {
        if (record.value === "b") await slow.promise;
        await consumer.commit(record);
        committed++;
      },
      { concurrency: "key" },
    );
    await until("the others have committed", () => committed === 3);
    const before = (await scene.commitOf())?.offset;
    slow.resolve();
    await running;
    assert.deepEqual([before, (await scene.commitOf())?.offset], [1, 4]);
  });
}

test("a missing dead letter topic fails the start", async () => {
  const scene = await open("a");
  await assert.rejects(
    scene.consume({ deadLetter: uniqueName("dead") }).forEach(handler()),
    /does not exist/,
  );
});

test("options and loops with which a record could be lost are refused", async () => {
  const refused = { code: "INVALID_ARGUMENT" };
  for (const options of [
    { retry: {} },
    { deadLetter: "dead" },
    { group: "g", deadLetter: "orders" },
    { group: "g", retry: { attempts: 3 } },
    { group: "g", retry: { attempts: () => 3 } },
    { group: "g", deadLetter: "dead", retry: { giveUpMax: 0 } },
  ])
    assert.throws(() => kafka.consume("orders", options), refused);
  await using consumer = kafka.consume("orders", { group: "g", retry: {} });
  assert.throws(() => consumer[Symbol.asyncIterator](), refused);
  assert.throws(() => consumer.batches(), refused);
  assert.throws(() => consumer.readable(), refused);
  assert.throws(() => consumer.readableStream(), refused);
  await assert.rejects(consumer.poll(0), refused);
});

async function readAll<T>(records: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const record of records) all.push(record);
  return all;
}

test("letters and notes have the messages of an error's causes", async () => {
  const scene = await open("a");
  const refused = new Error("connect ECONNREFUSED ::1:80");
  const error = new TypeError("fetch failed", { cause: new AggregateError([refused]) });
  refused.cause = error;
  const running = scene.consume({ retry: { attempts: 2, delayMs: 2_000 } }).forEach(() => {
    throw error;
  });
  assert.match((await scene.failure()).message ?? "", /^fetch failed: connect ECONNREFUSED \D*$/);
  await running;
  const letter = readLetterEntry((await scene.entries())[0]!.headers);
  assert.equal(letter?.error, "fetch failed: connect ECONNREFUSED ::1:80");
});

for (const way of ["commit", "transaction"] as const) {
  test(`the mark of the dead letter topic survives the program's metadata in a ${way}`, async () => {
    const scene = await open("Xa");
    const run = async (work: (record: { readonly value: unknown }) => void): Promise<void> => {
      await using consumer = scene.consume({ commit: "manual", retry: { attempts: 1 } });
      await consumer.forEach(async (record) => {
        work(record);
        const { topic, partition, offset } = record;
        const offsets = [
          { topic, partition, offset: offset + 1, leaderEpoch: -1, metadata: "own" },
        ];
        if (way === "commit") await consumer.commit(offsets);
        else
          await kafka.transaction(scene.group, (one) =>
            one.commitOffsets({ metadata: consumer.groupMetadata(), offsets }),
          );
      });
    };
    await run(handler());
    await scene.rerun();
    await run(() => undefined);
    const commit = await scene.commitOf(scene.dead.name);
    assert.deepEqual(
      [commit?.offset, marksDeadLetterTopic(commit?.metadata), (await scene.commitOf())?.metadata],
      [2, true, "own"],
    );
  });
}

for (const concurrency of ["key", 2] as const) {
  for (const isChosen of [false, true]) {
    test(`offsets in a transaction end a loop with concurrency ${concurrency} (chosen: ${isChosen})`, async () => {
      const scene = await open("a");
      await using consumer = scene.consume({ commit: "manual", retry: { attempts: 1 } });
      const running = consumer.forEach(
        ({ topic, partition }) =>
          kafka.transaction(scene.group, (one) => {
            const offsets = [{ topic, partition, offset: 1, leaderEpoch: -1 }];
            return one.commitOffsets(
              isChosen ? { metadata: consumer.groupMetadata(), offsets } : consumer,
            );
          }),
        { concurrency },
      );
      await assert.rejects(running, { code: "INVALID_ARGUMENT", message: /with concurrency/ });
      assert.deepEqual([await scene.letters(), await scene.commitOf()], ["", undefined]);
    });
  }
}

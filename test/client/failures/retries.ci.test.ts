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
import { json, topic, type ConsumerRecord } from "../../../src/index.ts";
import { silentLogger, type LogFields } from "../../../src/common/logging/logger.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { onKafka, startTarget, uniqueName } from "../target.fixture.ts";
import { planWorker, type Changes } from "../worker/planned-worker.fixture.ts";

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
    plan: (options: Changes = {}) =>
      planWorker(kafka, source, { group, deadLetter: dead, until: "end", ...options }),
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

/** A function that notes its calls, and throws for capital letters. */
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
    await scene.plan(options).run((record) => (attempts.push(record.attempt), work(record)));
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
    await scene.plan({ groupProtocol, group: `${scene.group}-other`, from: "latest" }).run(other);
    const reruns: unknown[] = [];
    await scene.plan(options).run((one) => reruns.push([one.topic, one.value, one.origin]));
    assert.deepEqual([reruns, other.calls], [[[scene.source.name, "X", origin]], ""]);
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
      await planWorker(kafka, new RegExp(`^${group}${end}`), options).run(work);
      await rerun();
      await planWorker(kafka, new RegExp(`^${group}${end}`), options).run(work);
      assert.equal(work.calls, "XX");
    }
  });
}

test("a commit says why a record fails, and the next owner continues the count", async () => {
  const scene = await open("aXb", "cd");
  const work = handler();
  const first = scene.plan({ retry: { delayMs: 600_000 } });
  const running = first.run(work);
  const { sinceMs, cause, ...failure } = await scene.failure();
  assert.deepEqual(failure, {
    offset: 1,
    attempts: 1,
    name: "TypeError",
  });
  await until("the other partition continues", () => work.calls.includes("cd"));
  assert.equal(first.isAtWork, false);
  await first.stop();
  await running;

  const second = scene.plan({ retry: { delayMs: 600_000 } });
  const next = second.run(work);
  assert.deepEqual(await scene.failure(2), {
    offset: 1,
    attempts: 2,
    sinceMs,
    name: "TypeError",
    cause,
  });
  await second.stop();
  await next;
  await scene.plan().run(() => undefined);
  const { offset, metadata } = (await scene.commitOf())!;
  assert.deepEqual([offset, metadata, await scene.letters()], [3, "", ""]);
});

test("after giveUpMax letters in a row, a partition retries until a record succeeds", async () => {
  const scene = await open("ABCDEf");
  const work = handler();
  let isOutage = true;
  const running = scene
    .plan({ retry: { attempts: 2, delayMs: 10, delayMaxMs: 100 } })
    .run((record) => (isOutage || record.value === "E") && work(record));
  const { offset, heldBy } = await scene.failure(5);
  assert.deepEqual([offset, heldBy, await scene.letters()], [3, "giveUpMax", "ABC"]);
  isOutage = false;
  await running;
  assert.equal(await scene.letters(), "ABCE");
});

test("giveUpMax counts neither reruns, nor records with a limit of 1, nor undecodable ones", async () => {
  const scene = await open("ABC");
  const retry = { delayMs: 10, giveUpMax: 1 };
  await scene.plan({ retry: { ...retry, attempts: () => 1 } }).run(handler());
  await scene.rerun();
  await scene.plan({ retry: { ...retry, attempts: 2 } }).run(handler());
  const sizes = (await scene.entries()).map(({ headers }) => headers.size);
  assert.equal(sizes.at(-1), sizes[0], "a letter must not grow with each rerun");
  const options = {
    group: `${scene.group}-json`,
    until: "end",
    retry,
    deadLetter: scene.dead,
  } as const;
  await planWorker(kafka, topic(scene.group, { value: json() }), options).run(() => assert.fail());
  assert.equal(await scene.letters(), "ABC".repeat(4));
});

test("a faulty function for attempts gives no record up", async () => {
  for (const attempts of [() => Number.NaN, () => 0, () => assert.fail()]) {
    const scene = await open("a");
    await scene
      .plan({ retry: { attempts, delayMs: 1 } })
      .run(({ attempt }) => assert.equal(attempt, 7));
    assert.equal(await scene.letters(), "");
  }
});

test("by key, only the failed key waits, also beyond maxAtWork records", async () => {
  const scene = await open("XaXbcd", "efghi");
  const work = handler();
  const worker = scene.plan({ retry: { delayMs: 600_000 } });
  const running = worker.run(work, { order: "key", maxAtWork: 4 });
  await scene.failure();
  await until("the other partition continues", () => work.calls.length === 10);
  await worker.stop();
  await running;
  assert.deepEqual(
    [work.calls.split("").sort().join(""), (await scene.commitOf())?.offset],
    ["Xabcdefghi", 0],
  );
});

test("records that wait leave the buffer to other partitions", async () => {
  const scene = await open("", "");
  const send = (partition: number, value: string) =>
    kafka.producer().send(scene.source, { partition, value: value.repeat(3_000) });
  for (let count = 0; count < 4; count++) await send(0, "X");
  const sizes = { prefetchMaxBytes: 8_000, fetchPartitionMaxBytes: 8_000 };
  const worker = scene.plan({ ...sizes, until: undefined, retry: { delayMs: 600_000 } });
  const work = handler();
  const running = worker.run(work);
  await scene.failure();
  await send(1, "a");
  await until("the other partition continues", () => work.calls.endsWith("a"));
  await worker.stop();
  await running;
});

test("the records of a failed batch are halved, and those of forEachBatch come again", async () => {
  const scene = await open("abXcdef");
  const batches: string[] = [];
  const work = (records: ConsumerRecord<unknown, string>[]): void => {
    batches.push(records.map(({ value }) => value).join(""));
    records.splice(0).forEach(handler());
  };
  const plain = kafka.consume(scene.source, { group: scene.group });
  await assert.rejects(plain.forEachBatch(work, { max: 2 }), TypeError);
  await assert.rejects(plain.forEachBatch(work, { max: 2 }), TypeError);
  await plain.close();
  await scene.plan({ retry: { attempts: 2, delayMs: 1 } }).runBatches(work, { max: 3 });
  assert.deepEqual([batches.join(), await scene.letters()], ["ab,Xc,Xc,Xcd,Xc,X,X,c,d,ef", "X"]);
});

test("transactions write each result once, also after an abort", async () => {
  const scene = await open("aXbcY");
  const output = topic(`${scene.group}-out`, { value: "string", partitions: 1 });
  await kafka.admin.ensure(output);
  const worker = scene.plan({ transactional: true, retry: { attempts: 2, delayMs: 10 } });
  warnings.length = 0;
  await worker.runBatches(async (records, { send }) => {
    for (const { value } of records) await send(output, { value });
    records.forEach(handler());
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
});

test("options with which a record could be lost are refused", () => {
  for (const options of [
    { deadLetter: "orders" },
    { deadLetter: false, retry: { attempts: 3 } },
    { deadLetter: false, retry: { attempts: () => 3 } },
    { retry: { giveUpMax: 0 } },
  ] as const)
    assert.throws(() => kafka.worker("orders", { group: "g", ...options }, handler()), {
      code: "INVALID_ARGUMENT",
    });
});

async function readAll<T>(records: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const record of records) all.push(record);
  return all;
}

test("letters have the messages of an error's causes, and notes only the id of their cause", async () => {
  const scene = await open("a");
  const refused = new Error("connect ECONNREFUSED ::1:80");
  const error = new TypeError("fetch failed", { cause: new AggregateError([refused]) });
  refused.cause = error;
  const running = scene.plan({ retry: { attempts: 2, delayMs: 2_000 } }).run(() => {
    throw error;
  });
  const { message, cause } = await scene.failure();
  await running;
  const { causes } = await kafka.admin.deadLetters({ group: scene.group });
  assert.deepEqual([message, cause], [undefined, causes[0]?.id]);
  const letter = readLetterEntry((await scene.entries())[0]!.headers);
  assert.equal(letter?.error, "fetch failed: connect ECONNREFUSED ::1:80");
});

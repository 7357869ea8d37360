/** Listing, running again and discarding the dead letters of a group. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { planLetterAction } from "../../src/tools/changes/groups/dead-letters.ts";
import { applySingle } from "../../src/tools/changes/single-change.ts";
import type { RerunOptions } from "../../src/libraries/client/admin/dead-letters/act-on-letters.ts";
import {
  LetterScan,
  type OpenEntry,
} from "../../src/libraries/client/admin/dead-letters/letter-scan.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import type { RawRecord } from "../../src/libraries/client/producer/records/producer-record.ts";
import { actionsIn, letter, markTopic, noteFailure } from "./dead-letters.fixture.ts";
import { KitScene, numbers } from "./kit-scene.fixture.ts";

const group = "billing";
const topic = "dead";

/** A group with the dead letter topic `dead`, which has these letters. */
async function open(
  t: TestContext,
  letters: readonly RawRecord[],
  configs: Record<string, number> = {},
): Promise<{ scene: KitScene; kafka: Kafka }> {
  const scene = await KitScene.open();
  t.after(() => scene[Symbol.asyncDispose]());
  const kafka = await scene.connect();
  await kafka.admin.createTopic({ name: "orders", partitions: 1 });
  await kafka.admin.createTopic({ name: topic, partitions: 2, configs });
  await markTopic(kafka, { group, topic });
  await kafka.producer().sendAll(topic, letters);
  return { scene, kafka };
}

/** Each cause as `message dead/queued`. */
async function causesOf({ admin }: Kafka): Promise<string[]> {
  const { causes } = await admin.deadLetters({ group });
  return causes.map(({ message, dead, queued }) => `${message} ${dead}/${queued}`).sort();
}

test("letters are listed by cause, each record once, beside the records that fail now", async (t) => {
  const { kafka } = await open(t, [
    letter({ offset: 1 }),
    letter({ offset: 1 }),
    letter({ offset: 2, partition: 1 }),
    letter({ offset: 3, name: "TypeError", error: 'no field "total"' }),
    letter({ offset: 4, group: "shipping" }),
    { partition: 0, value: "no letter" },
  ]);
  const failure = { offset: 0, attempts: 12, sinceMs: 5, name: "GatewayError", message: "down" };
  await noteFailure(kafka, { group, topic: "orders", ...failure });
  const list = await kafka.admin.deadLetters({ group });
  assert.deepEqual(list.failing, [{ topic: "orders", partition: 0, ...failure }]);
  assert.deepEqual(await causesOf(kafka), ["card … declined 2/0", "no field … 1/0"]);
  assert.deepEqual(list.causes[1]?.example, {
    letter: { topic, partition: 0, offset: 2 },
    origin: { topic: "orders", partition: 0, offset: 3 },
    message: 'no field "total"',
  });
  const all = await kafka.admin.deadLetters({ topic });
  assert.deepEqual(
    all.causes.map((one) => [one.group, one.dead, one.queued]),
    [
      [group, 2, null],
      [group, 1, null],
      ["shipping", 1, null],
    ],
  );
  assert.equal(all.unrecognized, 1);
  await assert.rejects(kafka.admin.deadLetters({ group: "biling" }), {
    code: "GROUP_ID_NOT_FOUND",
  });
});

test("a letter is dead, queued, done, dead again and discarded, and other groups keep theirs", async (t) => {
  const { kafka } = await open(t, [
    letter({ offset: 1 }),
    letter({ offset: 1, group: "shipping" }),
  ]);
  const { admin } = kafka;
  const rerun = async (options: RerunOptions): Promise<number> =>
    (await admin.rerunDeadLetters(group, options)).letters;
  assert.equal(await rerun({ all: true, dryRun: true }), 1);
  assert.deepEqual(await admin.listTransactions(), []);
  assert.equal(await rerun({ all: true }), 1);
  assert.deepEqual(await causesOf(kafka), ["card … declined 0/1"]);
  assert.equal(await rerun({ all: true }), 0);
  assert.equal((await admin.discardDeadLetters(group, { all: true })).letters, 0);
  await markTopic(kafka, { group, topic, offset: 3 });
  assert.deepEqual(await causesOf(kafka), []);
  await kafka.producer().send(topic, letter({ offset: 1, error: "again" }));
  assert.deepEqual(await causesOf(kafka), ["again 1/0"]);
  assert.equal((await admin.discardDeadLetters(group, { all: true })).letters, 1);
  assert.equal(await rerun({ all: true }), 0);
  assert.deepEqual(await actionsIn(kafka, topic), ["rerun billing 1", "discard billing 1"]);
  assert.equal((await admin.deadLetters({ topic })).causes[0]?.group, "shipping");
  assert.deepEqual(
    (await admin.topicOffsets("orders")).map(({ latest }) => latest),
    [0],
  );
});

test("a cause, a record or the ends of a list choose the letters", async (t) => {
  const letters = [1, 2].map((offset) => letter({ offset }));
  const { kafka } = await open(t, [...letters, letter({ offset: 3, error: "other" })]);
  const { admin } = kafka;
  const { causes, ends } = await admin.deadLetters({ group });
  await kafka.producer().send(topic, letter({ offset: 4 }));
  await admin.rerunDeadLetters(group, { record: { topic: "orders", partition: 0, offset: 2 } });
  await admin.discardDeadLetters(group, { cause: causes[0]?.id, before: ends });
  assert.deepEqual(await actionsIn(kafka, topic), ["rerun billing 2", "discard billing 1"]);
  for (const options of [{}, { all: false }, { all: true, cause: "12345678" }, { cause: "" }])
    await assert.rejects(admin.discardDeadLetters(group, options), { code: "INVALID_ARGUMENT" });
});

test("only a topic that the group has marked is written", async (t) => {
  const { kafka } = await open(t, [letter({ offset: 1, group: "jobs" })]);
  await kafka.admin.alterGroupOffsets("jobs", [{ topic, partition: 0, offset: 0 }]);
  for (const [name, options] of [
    ["jobs", {}],
    ["jobs", { topic }],
    [group, { topic: "orders" }],
  ] as const) {
    const rerun = kafka.admin.rerunDeadLetters(name, { all: true, ...options });
    await assert.rejects(rerun, { code: "INVALID_ARGUMENT", message: /run.* letters again/ });
  }
});

test("a letter that is shortened, or too large for its request, stays dead and stops no other", async (t) => {
  const { kafka } = await open(t, [letter({ offset: 1 }), letter({ offset: 2, truncated: true })]);
  const value = kafka.cluster.platform.random.bytes(5_000);
  await kafka.producer().sendAll(topic, [letter({ offset: 3, value }), letter({ offset: 4 })]);
  await kafka.admin.alterConfigs({ type: "topic", name: topic }, { "max.message.bytes": 2_000 });
  const { letters, shortened, tooLarge } = await kafka.admin.rerunDeadLetters(group, { all: true });
  assert.deepEqual([letters, shortened, tooLarge], [2, 1, 1]);
  assert.deepEqual(await actionsIn(kafka, topic), ["rerun billing 1", "rerun billing 4"]);
  assert.equal((await kafka.admin.discardDeadLetters(group, { all: true })).letters, 2);
});

test("a letter that was too large to name its group is listed for each group", async (t) => {
  const headers = { "moldau.deadletter.topic": "orders" };
  const { kafka } = await open(t, [{ value: "large", headers }]);
  const [cause] = (await kafka.admin.deadLetters({ group })).causes;
  assert.deepEqual([cause?.group, cause?.dead, cause?.shortened], [null, 1, 1]);
  assert.equal((await kafka.admin.rerunDeadLetters(group, { all: true })).letters, 0);
});

const MANY = numbers(1_200).map((offset) => letter({ offset, partition: offset % 2 }));

async function assertQueuedOnce(kafka: Kafka): Promise<void> {
  const actions = await actionsIn(kafka, topic);
  assert.deepEqual([actions.length, new Set(actions).size], [MANY.length, MANY.length]);
}

test("an interrupted rerun reports its progress, and its repetition queues the rest", async (t) => {
  const { kafka } = await open(t, MANY);
  const stop = new AbortController();
  let queued = 0;
  const interrupted = kafka.admin.rerunDeadLetters(group, {
    all: true,
    signal: stop.signal,
    onProgress({ letters }) {
      queued = letters;
      if (letters > 0) stop.abort();
    },
  });
  await assert.rejects(interrupted, { code: "CANCELLED" });
  assert.equal((await actionsIn(kafka, topic)).length, queued);
  const shares: number[] = [];
  const rest = await kafka.admin.rerunDeadLetters(group, {
    all: true,
    onProgress: ({ share }) => shares.push(share),
  });
  assert.equal(rest.letters, MANY.length - queued);
  assert.deepEqual(
    shares,
    shares.toSorted((a, b) => a - b),
  );
  assert.equal(shares.at(-1), 1);
  await assertQueuedOnce(kafka);
});

test("a second run fences the first, and each letter is queued once", async (t) => {
  const { scene, kafka } = await open(t, MANY);
  const other = await scene.connect();
  let second: Promise<unknown> | undefined;
  const first = kafka.admin.rerunDeadLetters(group, {
    all: true,
    onProgress({ letters }) {
      if (letters > 0) second ??= other.admin.rerunDeadLetters(group, { all: true });
    },
  });
  await assert.rejects(first, { code: "PRODUCER_FENCED", message: /another rerun or discard/ });
  await second;
  await assertQueuedOnce(kafka);
});

test("a run aborts the transaction of a killed run, and waits for that of another producer", async (t) => {
  const { scene, kafka } = await open(t, [letter({ offset: 1 }), letter({ offset: 2 })]);
  const foreign = await kafka.transactionalProducer("foreign").begin();
  await foreign.send(topic, letter({ offset: 9, group: "shipping" }));
  await using earlier = kafka.transactionalProducer("moldau-dead-letters-billing");
  await earlier.transaction((one) => one.send(topic, letter({ offset: 1, action: "rerun" })));
  await (await earlier.begin()).send(topic, letter({ offset: 2, action: "rerun" }));
  await assert.rejects(kafka.admin.rerunDeadLetters(group, { all: true, timeoutMs: 2_000 }), {
    code: "TIMED_OUT",
    message: /an open transaction hides the dead letters in dead-0 from offset 2 on/,
  });
  const rerun = kafka.admin.rerunDeadLetters(group, { all: true });
  await scene.pause(1_000);
  await foreign.abort();
  assert.equal((await rerun).letters, 1);
  assert.deepEqual(await actionsIn(kafka, topic), ["rerun billing 1", "rerun billing 2"]);
});

test("windows of any size find the last entry of each record", async (t) => {
  const { kafka } = await open(t, []);
  const { random } = kafka.cluster.platform;
  const actions = [undefined, undefined, "rerun", "discard"];
  const entries = numbers(120).map(() => ({
    offset: random.below(40),
    action: actions[random.below(4)],
  }));
  const records = entries.map(({ offset, action }) =>
    letter({ offset, ...(action && { action }) }),
  );
  await kafka.producer().sendAll(topic, records);
  const queuedFrom = 80;
  const expected = [...new Map(entries.map(({ offset }, at) => [offset, at])).values()]
    .filter(
      (at) =>
        entries[at]?.action === undefined || (entries[at].action === "rerun" && at >= queuedFrom),
    )
    .sort((a, b) => a - b);
  for (const windowBytesMax of [1, 500, Infinity]) {
    const scan = new LetterScan(kafka.cluster, { group, call: {}, windowBytesMax });
    const range = { topic, partition: 0, first: 0, end: entries.length, queuedFrom };
    const found: (readonly OpenEntry[])[] = [];
    for await (const some of scan.openEntries([range])) found.push(some);
    assert.deepEqual(
      found.flat().map(({ record }) => record.offset),
      expected,
    );
    const held = Math.max(...found.map(({ length }) => length));
    assert.ok(held <= Math.ceil(windowBytesMax / 64), "a window must stay within its memory");
  }
});

test("causes beyond the limit are counted, and can be discarded", async (t) => {
  const word = (count: number): string =>
    count.toString().replaceAll(/\d/g, (digit) => "ghijklmnop"[+digit]!);
  const { kafka } = await open(
    t,
    numbers(1_005).map((offset) => letter({ offset, error: word(offset) })),
  );
  const { causes, unlisted } = await kafka.admin.deadLetters({ group });
  assert.deepEqual([causes.length, unlisted], [1_000, 5]);
  assert.equal((await kafka.admin.discardDeadLetters(group, { all: true })).letters, 1_005);
});

test("the dead letter topic adds no lag, and a reset moves it only by name and keeps its mark", async (t) => {
  const { kafka } = await open(t, [letter({ offset: 1 })]);
  const { admin } = kafka;
  await kafka.producer().sendAll("orders", [{ value: "a" }, { value: "b" }]);
  await admin.resetGroupOffsets(group, "earliest", { topics: ["orders"] });
  assert.equal((await admin.groupLag(group)).lag, 2);
  const moved = async (topics?: string[]): Promise<string[]> =>
    (await admin.resetGroupOffsets(group, "latest", { topics })).map((one) => one.topic);
  assert.deepEqual(await moved([topic]), [topic, topic]);
  assert.deepEqual(await moved(), ["orders"]);
});

test("a record is chosen by its topic, its partition and its offset together", async (t) => {
  const origins = ["orders", "refunds"].flatMap((source) =>
    [0, 1].flatMap((partition) => [1, 2].map((offset) => ({ topic: source, partition, offset }))),
  );
  const { kafka } = await open(
    t,
    origins.map((origin) => letter({ ...origin, error: JSON.stringify(origin) })),
  );
  for (const [index, record] of origins.entries()) {
    const action = index % 2 === 0 ? "discardDeadLetters" : "rerunDeadLetters";
    const { letters, messages } = await kafka.admin[action](group, { record });
    assert.deepEqual([letters, messages[0]?.message], [1, JSON.stringify(record)]);
  }
});

test("a cause has the counts, the times and the newest letter of all partitions", async (t) => {
  const { scene, kafka } = await open(t, []);
  const nowMs = Math.floor(scene.broker.clock.nowMs());
  const letters = [30, 10, 50, 40, 20].map((ageMs, offset) => ({
    ...letter({ offset, partition: offset < 3 ? 0 : 1 }),
    timestamp: nowMs - ageMs,
  }));
  await kafka.producer().sendAll(topic, letters);
  assert.partialDeepStrictEqual((await kafka.admin.deadLetters({ group })).causes, [
    { dead: 5, firstMs: nowMs - 50, lastMs: nowMs - 10, example: { origin: { offset: 1 } } },
  ]);
  await kafka.admin.rerunDeadLetters(group, { all: true });
  assert.deepEqual(await causesOf(kafka), ["card … declined 0/5"]);
  await kafka.admin.resetGroupOffsets(group, { offset: 4 }, { topics: [topic] });
  assert.deepEqual(await causesOf(kafka), ["card … declined 0/2"]);
});

test("the ends of a list or a dry run protect the letters that an open transaction has hidden", async (t) => {
  const { kafka } = await open(t, [
    letter({ offset: 1 }),
    ...[2, 3, 4].map((offset) => letter({ offset, partition: 1 })),
  ]);
  const { admin } = kafka;
  const transaction = await kafka.transactionalProducer("foreign").begin();
  await transaction.send(topic, letter({ offset: 5 }));
  await kafka.producer().send(topic, letter({ offset: 6 }));
  const { ends } = await admin.deadLetters({ group });
  const dryRun = await admin.discardDeadLetters(group, { all: true, dryRun: true });
  assert.deepEqual([dryRun.letters, dryRun.ends], [4, ends]);
  await transaction.commit();
  const discard = async (before: typeof ends): Promise<number> =>
    (await admin.discardDeadLetters(group, { all: true, before })).letters;
  assert.equal(await discard(ends.filter(({ partition }) => partition === 1)), 3);
  assert.equal(await discard(ends), 1);
  assert.deepEqual(await causesOf(kafka), ["card … declined 2/0"]);
});

test("a refused write is reported with its own error, and its letters stay dead", async (t) => {
  const { scene, kafka } = await open(t, [letter({ offset: 1 })]);
  for (const action of ["rerunDeadLetters", "discardDeadLetters"] as const) {
    const code = "TOPIC_AUTHORIZATION_FAILED";
    scene.broker.faults.answer("Produce", code);
    await assert.rejects(kafka.admin[action](group, { all: true }), { code });
    assert.deepEqual(await causesOf(kafka), ["card … declined 1/0"]);
  }
});

test("whole messages are counted over all partitions, and the most frequent comes first", async (t) => {
  const { kafka } = await open(
    t,
    [500, 404, 503, 404, 503, 404].map((status, offset) =>
      letter({ offset, partition: offset % 2, error: `status ${status}` }),
    ),
  );
  const { messages } = await kafka.admin.discardDeadLetters(group, { all: true });
  assert.deepEqual(messages, [
    { message: "status 404", letters: 3 },
    { message: "status 503", letters: 2 },
    { message: "status 500", letters: 1 },
  ]);
});

test("the letters of an outage run again without those of bad requests", async (t) => {
  const { kafka } = await open(
    t,
    [503, 400, 503, 401].map((status, offset) =>
      letter({ offset, error: `order ${400 + offset}: the gateway answered ${status}` }),
    ),
  );
  const { causes } = await kafka.admin.deadLetters({ group });
  const outage = causes.find(({ message }) => message.endsWith("503")) ?? assert.fail();
  await kafka.admin.rerunDeadLetters(group, { cause: outage.id });
  assert.deepEqual(await causesOf(kafka), [
    "order …: the gateway answered 400 1/0",
    "order …: the gateway answered 401 1/0",
    "order …: the gateway answered 503 0/2",
  ]);
});

test("only the plan of a discard that has letters asks a question and warns of a loss", async (t) => {
  const { kafka } = await open(t, []);
  for (const [action, letters, question, warning] of [
    ["rerun", 2, undefined, /^The group has no members/],
    ["discard", 2, "Discard 2 dead letters of billing?", /never process the records of 2 dead/],
    ["rerun", 0, undefined, /^No dead letter matches/],
    ["discard", 0, undefined, /^No dead letter matches/],
  ] as const) {
    const added = numbers(letters).map((partition) => letter({ offset: 1, partition }));
    await kafka.producer().sendAll(topic, added);
    const plan = await planLetterAction(kafka.cluster, { action, group }, { all: true });
    assert.partialDeepStrictEqual(plan.changes, [{ kind: "dead-letters", name: group, action }]);
    assert.equal(plan.question, question);
    assert.match(String(plan.warnings), warning);
    assert.equal((await applySingle(plan)).letters, letters);
  }
});

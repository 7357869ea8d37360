/** The current rows of a topic, against a plain model, with the broker's own log cleaner. */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { selectRecords } from "../../src/index.ts";
import { MessageReader } from "../../src/tools/console/messages/message-reader.ts";
import { readCursor, type Cursor } from "../../src/tools/console/shared/message-cursor.ts";
import { parseComparisons } from "../../src/tools/selection/comparison.ts";
import { countRecords } from "../../src/tools/selection/count-records.ts";
import { parseField } from "../../src/tools/selection/field.ts";
import { RecordDecoder } from "../../src/tools/selection/record-decoder.ts";
import { SelectionScan } from "../../src/tools/selection/selection-scan.ts";
import { KitScene, numbers } from "../client/kit-scene.fixture.ts";
import { EARLIEST, LATEST } from "./logs.fixture.ts";

const SETTINGS = { "log.cleaner.backoff.ms": 100, "log.cleaner.dedupe.buffer.size": 1_048_576 };
const CLEANED_SOON = {
  "segment.ms": "100",
  "min.cleanable.dirty.ratio": "0",
  "delete.retention.ms": "100",
};
const LONG = "x".repeat(100);
const KEYS = ["", "a", "b", "c", '{"id":1}', '{"id": 1}', `${LONG}1`, `${LONG}2`];

const write = fc.record({
  key: fc.constantFrom(...KEYS),
  partition: fc.nat(1),
  amount: fc.option(fc.nat(99), { freq: 4 }),
  ageMinutes: fc.nat(59),
});
const step = fc.record({
  writes: fc.array(write, { minLength: 1, maxLength: 6 }),
  how: fc.constantFrom("plain", "commit", "abort"),
  isCleaned: fc.boolean(),
});

interface Row {
  readonly value: string;
  readonly amount: number;
  readonly timestamp: number;
}

async function valuesOf(records: AsyncIterable<{ value: string | null }>): Promise<unknown[]> {
  return (await Array.fromAsync(records, ({ value }) => value)).sort();
}

/** The values of the console's list, in pages of three. */
async function listed(kafka: Kafka, topic: string, first: "newest" | "oldest"): Promise<string[]> {
  const values: string[] = [];
  let cursor: Cursor | undefined;
  do {
    const { messages, older, newer } = await new MessageReader(kafka).page({
      topic,
      rows: "current",
      partitions: undefined,
      beginning: { kind: first },
      before: first === "newest" ? cursor : undefined,
      after: first === "oldest" ? cursor : undefined,
      limit: 3,
      bytesMax: 100,
      signal: new AbortController().signal,
    });
    values.push(...messages.map(({ value }) => value.text));
    const next = first === "newest" ? older : newer;
    cursor = next === undefined ? undefined : readCursor(next);
  } while (cursor !== undefined);
  return values.sort();
}

async function checkAnswers(kafka: Kafka, topic: string, rows: Row[], timeMs: number) {
  const time = { kind: "time", timeMs } as const;
  for (const [choice, isChosen] of [
    [{}, () => true],
    [{ where: parseComparisons("value.amount < 50") }, (row: Row) => row.amount < 50],
    [{ from: time }, (row: Row) => row.timestamp >= timeMs],
    [{ until: time }, (row: Row) => row.timestamp < timeMs],
  ] as const) {
    const request = { topics: [topic], from: EARLIEST, until: LATEST, ...choice };
    const { count, sum, notes } = await countRecords(
      kafka.cluster,
      { ...request, sum: parseField("value.amount") },
      { decoder: new RecordDecoder() },
    );
    const chosen = rows.filter(isChosen);
    const right = chosen.reduce((total, { amount }) => total + amount, 0);
    assert.deepEqual([count, sum], [chosen.length, String(right)], Object.keys(choice).join());
    assert.match(notes.join("\n"), /^The answer has the current rows of [^\n]*$/);
  }
  const values = rows.map(({ value }) => value).sort();
  assert.deepEqual(await valuesOf(selectRecords(kafka, topic, { rows: "current" })), values);
  assert.deepEqual(await listed(kafka, topic, "newest"), values);
  assert.deepEqual(await listed(kafka, topic, "oldest"), values);
}

test("lists, counts and sums equal a map of the committed writes, whenever the cleaner runs", async () => {
  await using scene = await KitScene.open({ settings: SETTINGS });
  const kafka = await scene.connect();
  const transactional = kafka.transactionalProducer("table");
  let [topics, serial, removed] = [0, 0, 0];
  const property = fc.asyncProperty(
    fc.array(step, { minLength: 4, maxLength: 10 }),
    fc.constantFrom("compact", "compact,delete"),
    async (steps, policy) => {
      const topic = `table-${topics++}`;
      const configs = { ...CLEANED_SOON, "cleanup.policy": policy };
      await kafka.admin.createTopic({ name: topic, partitions: 2, configs });
      const model = new Map<string, Row>();
      const startMs = Math.floor(scene.broker.clock.nowMs());
      for (const { writes, how, isCleaned } of steps) {
        const records = writes.map(({ amount, ageMinutes, ...place }) => ({
          ...place,
          amount,
          timestamp:
            Math.floor(scene.broker.clock.nowMs()) - (ageMinutes > 40 ? ageMinutes * 60_000 : 0),
          value: amount === null ? null : JSON.stringify({ amount, serial: serial++ }),
        }));
        const sent = records.map(({ key, value, partition, timestamp }) => ({
          key,
          value,
          partition,
          timestamp,
        }));
        const transaction = how === "plain" ? undefined : await transactional.begin();
        await (transaction
          ? transaction.sendAll(topic, sent)
          : kafka.producer().sendAll(topic, sent));
        await (how === "abort" ? transaction?.abort() : transaction?.commit());
        for (const { partition, key, value, amount, timestamp } of how === "abort" ? [] : records) {
          removed++;
          if (value === null || amount === null) model.delete(`${partition} ${key}`);
          else model.set(`${partition} ${key}`, { value, amount, timestamp });
        }
        if (isCleaned) await scene.pause(1_000);
      }
      // The marker of the last transaction follows its answer.
      await scene.pause(50);
      await checkAnswers(kafka, topic, [...model.values()], startMs - 50 * 60_000);
      removed -= (await valuesOf(selectRecords(kafka, topic))).length;
      await kafka.admin.deleteTopic(topic);
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 12, endOnFailure: true });
  assert.ok(removed > 20, `the cleaner has removed only ${removed} records`);
});

test("a row that is replaced and cleaned during a scan is still in the answer, once", async () => {
  await using scene = await KitScene.open({ settings: SETTINGS });
  const kafka = await scene.connect();
  const configs = { ...CLEANED_SOON, "cleanup.policy": "compact" };
  await kafka.admin.createTopic({ name: "table", partitions: 1, configs });
  const put = (keys: string, value: string) =>
    kafka.producer().sendAll(
      "table",
      Array.from(keys, (key) => ({ key, value: key + value })),
    );
  await put("abc", "1");
  const scan = new SelectionScan(
    kafka.cluster,
    { topics: ["table"], from: EARLIEST, until: LATEST, rows: "current" },
    { decoder: new RecordDecoder() },
  );
  const batches = scan.batches();
  await batches.next();
  await scene.until("the cleaner has removed a1", async () => {
    await put("a", "2");
    return (await valuesOf(selectRecords(kafka, "table"))).includes("a1") ? undefined : true;
  });
  await put("b", "2");
  const rows = (await Array.fromAsync(batches)).flat().map(({ value }) => String(value));
  assert.deepEqual(rows.sort(), ["a2", "b1", "c1"]);
});

test("records without a key are no rows, and conditions never see a replaced record", async () => {
  await using scene = await KitScene.open();
  const kafka = await scene.connect();
  await kafka.admin.createTopic({ name: "plain", partitions: 1 });
  await kafka
    .producer()
    .sendAll("plain", [
      { key: null, value: '{"n":1}' },
      ...numbers(3).map(() => ({ key: "a", value: "no JSON" })),
      { key: "a", value: '{"n":2}' },
    ]);
  const request = { topics: ["plain"], from: EARLIEST, until: LATEST, rows: "current" } as const;
  const { count, notes } = await countRecords(
    kafka.cluster,
    { ...request, where: parseComparisons("value.n > 0") },
    { decoder: new RecordDecoder() },
  );
  assert.deepEqual([count, notes], [1, []]);
  for (const options of [
    { until: "never" },
    { from: { last: 2 } },
    { isolation: "read_uncommitted" },
  ] as const) {
    const records = selectRecords(kafka, "plain", { ...options, rows: "current" });
    await assert.rejects(valuesOf(records), /current rows/);
  }
});

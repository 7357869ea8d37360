/** Schemas, share groups and transactions with each other. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Kafka } from "../../../src/index.ts";
import { KitScene, numbers } from "../kit-scene.fixture.ts";
import { configureShareGroup } from "../share-group.fixture.ts";
import { copyOrders, ORDER, orderTopic, someOrders } from "./pair-scene.fixture.ts";

let scene: KitScene;
let kafka: Kafka;

before(async () => {
  scene = await KitScene.open({ schemaRegistry: true });
  kafka = await scene.connect();
});

after(() => scene[Symbol.asyncDispose]());

test("schemas and share groups: jobs are read with the worker's schema, and their dead letters keep theirs", async () => {
  await kafka.admin.createTopics([
    { name: "jobs" },
    { name: "dead", config: { "retention.ms": -1 } },
  ]);
  await configureShareGroup(kafka, "jobs");
  await kafka.producer().sendAll(orderTopic("jobs"), someOrders(2));
  const schema = {
    ...ORDER,
    fields: [...ORDER.fields, { name: "note", type: "string", default: "none" }],
  };
  const options = {
    group: "jobs",
    order: "none",
    deadLetter: "dead",
    retry: { attempts: 2 },
  } as const;
  const runs: string[] = [];
  const worker = kafka.worker(orderTopic("jobs", { schema }), options, ({ value }) => {
    runs.push(Object.values(value).join());
    // The next attempt must not see this change.
    if (Object.assign(value, { note: "changed" }).id === 0) throw new Error("no");
  });
  await scene.untilDone(kafka, "jobs");
  await worker.stop();
  const letters = await scene.broker.topic(orderTopic("dead")).records();
  assert.deepEqual(
    [runs, letters.map(({ value }) => value.id)],
    [["0,none", "1,none", "0,none"], [0]],
  );
});

test("schemas and transactions: a copier outlasts outages that are longer than its transactions", async () => {
  await kafka.admin.createTopics([{ name: "source" }, { name: "target" }]);
  await kafka.producer().sendAll(orderTopic("source"), someOrders(6));
  const registry = scene.broker.schemaRegistry;
  const options = { group: "copier", commit: "manual", onDecodeError: "skip" } as const;
  const source = kafka.consume(orderTopic("source"), options);
  // First the reader has no schema, then the writer.
  for (const outageMs of [5_000, 70_000]) {
    registry.failWith(503);
    const copying = copyOrders(kafka, source, orderTopic("target"), 3);
    await scene.pause(outageMs);
    await registry.start();
    await copying;
  }
  await source.close();
  const copies = await scene.broker.topic(orderTopic("target")).records();
  assert.deepEqual(
    copies.map(({ value }) => value.id),
    numbers(6),
  );
});

test("share groups and transactions: only committed jobs run, and a failed attempt leaves no result", async () => {
  await scene.queue(kafka, "tasks", { configs: { "share.isolation.level": "read_committed" } });
  await kafka.admin.createTopic({ name: "results", partitions: 1 });
  for (const value of ["aborted", "a", "aborted", "b"]) {
    const transaction = await kafka.transactionalProducer(`tasks-${value}`).begin();
    await transaction.send("tasks", { value });
    await (value === "aborted" ? transaction.abort() : transaction.commit());
  }
  const options = {
    group: "tasks",
    order: "none",
    concurrency: 1,
    retry: { delayMs: 100 },
  } as const;
  const worker = kafka.worker("tasks", options, ({ value, attempt }) =>
    kafka.transaction("worker", async (transaction) => {
      await transaction.send("results", { value: `${String(value)}${attempt}` });
      if (attempt === 1) throw new Error("no");
    }),
  );
  await scene.untilDone(kafka, "tasks");
  await worker.stop();
  const results = await scene.broker.topic("results").records();
  assert.deepEqual(results.map(({ value }) => String(value)).toSorted(), ["a2", "b2"]);
});

/** What a relay and its metric do if the brokers or the database fail, or have lost data. */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as otel from "@opentelemetry/api";
import {
  commit,
  database,
  expireLease,
  openDatabase,
  orders,
  OutboxScene,
} from "./outbox-scene.fixture.ts";

await openDatabase();

test("if the database does not answer, the metric is unknown before Prometheus gives up its scrape", async (t) => {
  const meter: otel.Meter = Object.create(otel.createNoopMeter());
  const { mock } = t.mock.method(meter, "addBatchObservableCallback");
  otel.metrics.setGlobalMeterProvider({ getMeter: () => meter });
  t.after(() => otel.metrics.disable());
  await using scene = await OutboxScene.open();
  await scene.service({ query: () => new Promise(() => undefined) });
  const report = await scene.until("the metric is registered", () => mock.calls[0]?.arguments[0]);
  const values: number[] = [];
  void report({ observe: (_, value) => values.push(value) });
  await scene.kit.pause(9_000);
  assert.deepEqual(values, [-1]);
});

for (const api of ["Produce", "TxnOffsetCommit", "EndTxn"] as const) {
  test(`after a long outage of ${api}, the status advises a check of the brokers, and not the removal of an event`, async () => {
    await using scene = await OutboxScene.open();
    const { outbox } = await scene.relaying();
    await commit(outbox, ["1"]);
    await scene.delivered();
    const code = api === "Produce" ? "NOT_ENOUGH_REPLICAS" : "COORDINATOR_NOT_AVAILABLE";
    scene.kit.broker.faults.answer(api, code, { times: Infinity });
    await commit(outbox, ["2"]);
    await scene.until("a warning", () => scene.warnings[0]);
    const error = await scene.until("an error", async () => (await outbox.status()).lastError);
    assert.match(error, /moldau cluster health$/);
    if (api !== "Produce") assert.doesNotMatch(error, /holds the events/);
    scene.kit.broker.faults.heal();
    assert.deepEqual(await scene.delivered(), ["1", "2"]);
  });
}

test("a relay warns if the cluster's last batch is neither the stored nor the last sent batch of the database", async () => {
  await using scene = await OutboxScene.open();
  for (const [stored, sent, hasNote, warns] of [
    ["NULL", "sent_batch_id", true, false],
    ["'other'", "sent_batch_id", true, false],
    ["sent_batch_id", "'other'", true, false],
    ["NULL", "'other'", true, true],
    ["'another'", "'other'", true, true],
    ["NULL", "sent_batch_id", false, false],
    ["'other'", "sent_batch_id", false, true],
  ] as const) {
    const { kafka, outbox } = await scene.service();
    const relayOneEvent = async (): Promise<void> => {
      const stop = new AbortController();
      await commit(outbox, ["v"]);
      const relay = outbox.relay({ signal: stop.signal });
      await scene.delivered();
      stop.abort();
      await relay;
    };
    await outbox.install();
    await relayOneEvent();
    const change = `batch_id = ${stored}, sent_batch_id = ${sent}`;
    await database.exec(`UPDATE moldau_outbox.relay SET ${change}`);
    if (!hasNote) await kafka.admin.deleteGroup("shop.outbox");
    await relayOneEvent();
    const warnings = scene.warnings.splice(0).join();
    assert.match(
      warnings,
      warns ? /disagree on the outbox's last batch/ : /^$/,
      `${change}, with a note: ${hasNote}`,
    );
  }
});

for (const api of [
  "OffsetFetch",
  "InitProducerId",
  "Produce",
  "TxnOffsetCommit",
  "EndTxn",
] as const) {
  test(`a stop does not wait for an outage of ${api}, and the next relay sends the event once`, async () => {
    await using scene = await OutboxScene.open();
    const { faults, clock } = scene.kit.broker;
    const { outbox } = await scene.service();
    await outbox.install();
    await commit(outbox, ["1"]);
    const code = api === "Produce" ? "NOT_ENOUGH_REPLICAS" : "COORDINATOR_NOT_AVAILABLE";
    faults.answer(api, code, { times: Infinity });
    const stop = new AbortController();
    const relay = outbox.relay({ signal: stop.signal });
    await scene.kit.pause(3_000);
    const beganMs = clock.nowMs();
    stop.abort();
    await relay;
    assert.ok(clock.nowMs() - beganMs < 6_000, `the stop took ${clock.nowMs() - beganMs} ms`);
    faults.heal();
    await expireLease();
    await scene.relaying();
    assert.deepEqual(await scene.delivered(), ["1"]);
  });
}

test("events that are older than the retention of their topic keep their times, and stay", async () => {
  const dayMs = 86_400_000;
  await using scene = await OutboxScene.open({ settings: { "log.retention.ms": dayMs } });
  const { clock } = scene.kit.broker;
  const { outbox } = await scene.relaying();
  const times = [30, 20, 10].map((days) => Math.floor(clock.nowMs()) - days * dayMs);
  await database.transaction(async (tx) => {
    for (const timestamp of times)
      await outbox.send(tx, orders, { key: "k", value: "v", timestamp });
  });
  await scene.delivered();
  await clock.advance(330_000);
  const records = await scene.kit.broker.topic(orders).records();
  assert.deepEqual(
    records.map(({ timestamp }) => timestamp),
    times,
  );
});

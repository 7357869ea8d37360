/** What the outbox takes from the pool while statements do not return, over times that only a virtual clock allows. */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as otel from "@opentelemetry/api";
import type { OutboxQuery } from "../../src/postgres/index.ts";
import { commit, database, openDatabase, OutboxScene, query } from "./outbox-scene.fixture.ts";

await openDatabase();

const MINUTE_MS = 60_000;

/** While `hangs` is true, each statement on the pool keeps its connection until `returnAll`. */
class HangingPool {
  hangs = false;
  readonly hanging: (() => void)[] = [];
  readonly query: OutboxQuery<typeof database> = async (db, text, values) => {
    if (this.hangs && db === database) await new Promise<void>((end) => this.hanging.push(end));
    return await query(db, text, values);
  };

  returnAll(): void {
    this.hangs = false;
    for (const end of this.hanging.splice(0)) end();
  }
}

test("the relay, the status, the metric and send together hold two connections, and resume when those return", async (t) => {
  const meter: otel.Meter = Object.create(otel.createNoopMeter());
  const { mock } = t.mock.method(meter, "addBatchObservableCallback");
  otel.metrics.setGlobalMeterProvider({ getMeter: () => meter });
  t.after(() => otel.metrics.disable());
  await using scene = await OutboxScene.open();
  const pool = new HangingPool();
  const { outbox } = await scene.relaying({ query: pool.query });
  const report = await scene.until("the metric is registered", () => mock.calls[0]?.arguments[0]);
  const { clock } = scene.kit.broker;
  pool.hangs = true;
  for (let call = 0; call < 15; call++) {
    const beganMs = clock.nowMs();
    void report({ observe: () => undefined });
    await assert.rejects(outbox.status(), {
      code: "TIMED_OUT",
      message: /the database or its pool did not answer/,
      remedy: /query_timeout/,
    });
    assert.ok(clock.nowMs() - beganMs < 15_100);
  }
  await commit(outbox, ["1"]);
  assert.equal(pool.hanging.length, 2);
  scene.assertWarned(/did not answer within 30 s.*query_timeout/);
  pool.returnAll();
  const returnedMs = clock.nowMs();
  assert.deepEqual(await scene.delivered(), ["1"]);
  assert.ok(clock.nowMs() - returnedMs < 5_000);
});

test("two statements that never return stay the only ones for hours, and a restart helps", async () => {
  await using scene = await OutboxScene.open();
  const pool = new HangingPool();
  const { kafka, outbox } = await scene.service({ query: pool.query });
  await outbox.install();
  await commit(outbox, ["1"]);
  pool.hangs = true;
  void outbox.relay();
  await scene.kit.pause(120 * MINUTE_MS);
  assert.equal(pool.hanging.length, 2);
  const [message, remedy] = [/both connections of the outbox hang/, /restart.*query_timeout/];
  await assert.rejects(outbox.status(), { code: "TIMED_OUT", message, remedy });
  scene.assertWarned(new RegExp(`${message.source}.*${remedy.source}`));
  await kafka.close();
  await scene.relaying();
  assert.deepEqual(await scene.delivered(), ["1"]);
});

test("the status reports events that wait without a relay, until one runs", async () => {
  await using scene = await OutboxScene.open();
  const { outbox } = await scene.service();
  await outbox.install();
  await commit(outbox, ["1"]);
  await database.exec("UPDATE moldau_outbox.events SET created_at = now() - interval '6 seconds'");
  assert.match(String((await outbox.status()).lastError), /no relay.*\nCall outbox.relay\(\)/);
  void outbox.relay();
  await scene.delivered();
  assert.equal((await outbox.status()).lastError, undefined);
});

test("an idle relay runs 11 statements a second, and none after its stop", async () => {
  await using scene = await OutboxScene.open();
  let statements = 0;
  const { outbox } = await scene.service({ query: (...call) => (statements++, query(...call)) });
  const perSecond = async (): Promise<number> => {
    statements = 0;
    await scene.kit.pause(5_000);
    return Math.round(statements / 5);
  };
  await outbox.install();
  const stop = new AbortController();
  const relay = outbox.relay({ signal: stop.signal });
  await commit(outbox, ["1"]);
  await scene.delivered();
  assert.equal(await perSecond(), 11);
  stop.abort();
  await relay;
  assert.equal(await perSecond(), 0);
});

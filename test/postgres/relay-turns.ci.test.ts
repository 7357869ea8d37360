/** When a relay renews, yields and leaves its lease, and what it does meanwhile. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { engineOf } from "../../src/libraries/client/producer/transactional-producer.ts";
import type { OutboxOptions } from "../../src/libraries/postgres/index.ts";
import { batchNote } from "../../src/libraries/postgres/relay/batch-note.ts";
import { topic } from "../../src/libraries/client/index.ts";
import {
  changeLease,
  commit,
  countRows,
  database,
  expireLease,
  leaseRow,
  openDatabase,
  orders,
  OutboxScene,
  query,
} from "./outbox-scene.fixture.ts";

await openDatabase();

const POLL = ".next_batch($";
const TAKEN_OVER = "lease_token = 'other', lease_until = now() + interval '10 seconds'";

/** A service whose statements are recorded. `hooks.before` may delay or fail each of them. */
async function watched(scene: OutboxScene, topics: OutboxOptions["topics"] = [orders]) {
  const statements: string[] = [];
  const hooks: { before?: (text: string) => unknown } = {};
  const service = await scene.service({
    topics,
    async query(db, text, values) {
      statements.push(text);
      await hooks.before?.(text);
      return await query(db, text, values);
    },
  });
  await service.outbox.install();
  const stop = new AbortController();
  return {
    ...service,
    hooks,
    stop,
    start: (): Promise<void> => service.outbox.relay({ signal: stop.signal }),
    /** Lets time pass, and counts the statements that contain each of the texts. */
    countsIn: async (durationMs: number, ...parts: string[]): Promise<number[]> => {
      statements.length = 0;
      await scene.kit.pause(durationMs);
      return parts.map((part) => statements.filter((text) => text.includes(part)).length);
    },
  };
}

test("a relay renews its lease while a batch waits, and rests as soon as another one has it", async () => {
  await using scene = await OutboxScene.open();
  const { outbox, start, countsIn } = await watched(scene);
  void start();
  await commit(outbox, ["1"]);
  await scene.delivered();
  scene.kit.broker.faults.answer("Produce", "NOT_ENOUGH_REPLICAS", { times: Infinity });
  await commit(outbox, ["2"]);
  await scene.kit.pause(500);
  assert.deepEqual(await countsIn(3_000, "renewed", POLL, "due AS"), [3, 0, 0]);
  scene.kit.broker.faults.heal();
  await scene.delivered();
  await changeLease(TAKEN_OVER);
  await commit(outbox, ["3"]);
  await scene.kit.pause(1_100);
  assert.deepEqual(await countsIn(3_000, "read_only", "UPDATE", POLL), [3, 0, 0]);
  await expireLease();
  assert.deepEqual([await scene.delivered(), scene.warnings], [["1", "2", "3"], []]);
});

test("a relay that fails leaves the lease with its error, and lets the others try first", async () => {
  await using scene = await OutboxScene.open();
  const { outbox, start, hooks, countsIn } = await watched(scene);
  hooks.before = (text) => text.includes(POLL) && Promise.reject(new Error("the poll fails"));
  void start();
  await scene.until("a warning", () => scene.warnings[0]);
  assert.deepEqual(await countsIn(1_000, ""), [0]);
  assert.equal((await leaseRow()).lease_token, null);
  assert.match(String((await outbox.status()).lastError), /the poll fails/);
  delete hooks.before;
  await commit(outbox, ["1"]);
  assert.deepEqual(await scene.delivered(), ["1"]);
  await scene.until("the error is gone", async () => (await leaseRow()).last_error === null);
});

test("the error of the last holder stays until the next one has succeeded", async () => {
  await using scene = await OutboxScene.open();
  const { start } = await watched(scene);
  await changeLease("last_error = 'of the last holder'");
  scene.kit.broker.faults.answer("InitProducerId", "COORDINATOR_NOT_AVAILABLE", { times: 99 });
  void start();
  await scene.kit.pause(500);
  assert.equal((await leaseRow()).last_error, "of the last holder");
});

for (const at of ["WITH taken", "renewed", POLL]) {
  test(`a stop during the statement with "${at}" releases the lease without a warning`, async () => {
    await using scene = await OutboxScene.open();
    const { outbox, start, stop, hooks, countsIn } = await watched(scene);
    await commit(outbox, ["1"]);
    hooks.before = (text) => text.includes(at) && stop.abort();
    await start();
    assert.deepEqual([(await leaseRow()).lease_token, scene.warnings], [null, []]);
    assert.deepEqual(await countsIn(2_000, ""), [0]);
    // A batch that has begun is finished and deleted.
    assert.equal(await countRows("events"), at === POLL ? 0 : 1);
  });
}

test("a relay that cannot release its lease at its stop is followed at once by one on its machine", async () => {
  await using scene = await OutboxScene.open();
  const first = await watched(scene);
  const relay = first.start();
  await scene.kit.pause(500);
  first.hooks.before = () => new Promise(() => undefined);
  await scene.kit.pause(500);
  const beganMs = scene.kit.broker.clock.nowMs();
  first.stop.abort();
  await relay;
  assert.equal(scene.kit.broker.clock.nowMs() - beganMs, 5_000);
  await changeLease("lease_until = now() + interval '10 seconds'");
  const { lease_token: token } = await leaseRow();
  void (await watched(scene)).start();
  await scene.kit.pause(100);
  assert.deepEqual([(await leaseRow()).lease_token === token, scene.warnings], [false, []]);
});

test("a relay that has ended leaves no timer that would keep the process alive", async (t) => {
  await using scene = await OutboxScene.open();
  const { kafka, outbox, start, stop } = await watched(scene);
  const { clock } = kafka.cluster.platform;
  const setTimer = clock.setTimer.bind(clock);
  let fired = 0;
  t.mock.method(clock, "setTimer", (delayMs: number, fire: () => void) =>
    setTimer(delayMs, () => (fired++, fire())),
  );
  const relay = start();
  await scene.kit.pause(500);
  stop.abort();
  await relay;
  await changeLease("name = 'renamed'");
  const late = new AbortController();
  await assert.rejects(outbox.relay({ signal: late.signal }), { code: "NAME_CONFLICT" });
  late.abort();
  await kafka.close();
  fired = 0;
  await scene.kit.pause(10_000);
  assert.equal(fired, 0);
});

for (const end of ["before", "after"]) {
  test(`a relay that follows one which crashed ${end} its commit sends the batch once, without a wait`, async () => {
    await using scene = await OutboxScene.open();
    const { kafka, outbox, start, stop } = await watched(scene);
    const relay = start();
    await commit(outbox, ["first"]);
    await scene.delivered();
    stop.abort();
    await relay;
    await commit(outbox, ["1"]);
    await changeLease(
      "batch_id = 'b', batch_numbers = ARRAY(SELECT number FROM moldau_outbox.events)",
    );
    const taken = { id: (await leaseRow()).database_id, name: "postgres" };
    const metadata = batchNote("b", { ...taken, stored: "b", sent: null, error: null });
    const transaction = await kafka.transactionalProducer("shop.outbox").begin();
    await transaction.send(orders, { key: "k", value: "1" });
    await transaction.commitOffsets({
      metadata: { group: "shop.outbox", memberId: "", generationId: -1, instanceId: null },
      offsets: [{ topic: "shop.outbox", partition: 0, offset: 0, leaderEpoch: -1, metadata }],
    });
    if (end === "after") await transaction.commit();
    await commit(outbox, ["2"]);
    void outbox.relay();
    await scene.kit.pause(1_000);
    assert.equal(await countRows("events"), 0);
    assert.deepEqual([await scene.delivered(), scene.warnings], [["first", "1", "2"], []]);
  });
}

test("backlogs of due events and of old ids are cleared without pauses, and ids are then checked once a minute", async () => {
  await using scene = await OutboxScene.open();
  const { start, countsIn } = await watched(scene);
  const addIds = (age: string, count: number): Promise<unknown> =>
    database.exec(`INSERT INTO moldau_outbox.processed
      SELECT '${age}', n::text::bytea, now() - interval '${age}' FROM generate_series(1, ${count}) n`);
  await addIds("31 days", 5_001);
  await addIds("29 days", 1);
  void start();
  assert.deepEqual(await countsIn(500, "deleted AS"), [2]);
  assert.equal(await countRows("processed"), 1);
  await database.exec(`INSERT INTO moldau_outbox.scheduled (name, due_at, topic)
    SELECT n, now() + (n / 502) * interval '1 hour', 'orders' FROM generate_series(1, 502) n`);
  assert.deepEqual(await countsIn(1_000, "due AS", "renewed", "deleted AS"), [2, 2, 0]);
  assert.equal((await scene.delivered()).length, 501);
  assert.deepEqual(await countsIn(2_000, "due AS"), [0]);
});

test("an event that the brokers refuse is named, holds only its topic, and the topic resumes without it", async () => {
  await using scene = await OutboxScene.open();
  const config = { "cleanup.policy": "compact" };
  const strict = topic("strict", { key: "string", value: "string", partitions: 1, config });
  const { outbox, start } = await watched(scene, [orders, strict]);
  await scene.kit.pause(60_000);
  await commit(outbox, ["1", "2"], "strict");
  const insert = "INSERT INTO moldau_outbox.events (topic) VALUES ('strict') RETURNING id";
  const { id } = (await database.query<{ id: string }>(insert)).rows[0]!;
  await commit(outbox, ["3"], "strict");
  await commit(outbox, ["a"]);
  void start();
  await scene.kit.pause(1_500);
  assert.equal(await countRows("events"), 2);
  assert.equal(scene.warnings.length, 1);
  scene.assertWarned(new RegExp(`topic strict, because it cannot send the event ${id}`));
  await database.query("DELETE FROM moldau_outbox.events WHERE id = $1", [id]);
  await scene.kit.pause(4_000);
  assert.deepEqual([await countRows("events"), (await leaseRow()).last_error], [0, null]);
  assert.deepEqual(await scene.delivered("strict"), ["1", "2", "3"]);
  await commit(outbox, Array<string>(20).fill("more"), "strict");
  await scene.kit.pause(500);
  assert.equal(await countRows("events"), 0, "the topic must get whole batches again");
});

test("a relay that waits looks for a crashed predecessor only once, and needs no locks of its machine", async () => {
  await using scene = await OutboxScene.open();
  const { outbox, start, stop, countsIn } = await watched(scene);
  await changeLease(TAKEN_OVER);
  const relay = start();
  assert.deepEqual(await countsIn(2_500, "AS token", "read_only"), [1, 3]);
  stop.abort();
  await relay;
  await expireLease();
  const { locks: _, ...platform } = scene.kit.broker.platform();
  await scene.relaying({}, { platform });
  await commit(outbox, ["1"]);
  assert.deepEqual([await scene.delivered(), scene.warnings], [["1"], []]);
});

for (const [api, error, isOfTopic] of [
  ["Produce", "INVALID_RECORD", true],
  ["Produce", "INVALID_PRODUCER_EPOCH", false],
  ["Produce", "INVALID_TXN_STATE", false],
  ["Produce", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", false],
  ["TxnOffsetCommit", "TOPIC_AUTHORIZATION_FAILED", false],
  ["EndTxn", "TRANSACTION_ABORTABLE", false],
] as const) {
  test(`${error} in ${api} is a failure of ${isOfTopic ? "the topic" : "the relay"}, and closes its producer`, async (t) => {
    await using scene = await OutboxScene.open();
    const { kafka, outbox } = await scene.relaying();
    const engine = engineOf(kafka.transactionalProducer("unused"));
    const closes = t.mock.method(Object.getPrototypeOf(engine), "close").mock;
    await commit(outbox, ["1"]);
    await scene.delivered();
    scene.kit.broker.faults.answer(api, error);
    await commit(outbox, ["2"]);
    assert.deepEqual(await scene.delivered(), ["1", "2"]);
    assert.match(scene.warnings.join(), isOfTopic ? /^$/ : /^the outbox cannot send its events/);
    assert.equal(closes.callCount(), 1);
  });
}

for (const keepsLease of [true, false]) {
  test(`a note that the database does not know is ${keepsLease ? "reported" : "expected after a takeover"}`, async () => {
    await using scene = await OutboxScene.open();
    const { start, hooks } = await watched(scene);
    await changeLease("batch_id = 'unknown'");
    let renewals = 0;
    hooks.before = (text) =>
      text.includes("renewed") && ++renewals === 2 && !keepsLease && changeLease(TAKEN_OVER);
    void start();
    await scene.kit.pause(900);
    assert.equal(renewals, 2);
    assert.match(scene.warnings.join(), keepsLease ? /disagree/ : /^$/);
  });
}

test("a relay ends quietly and releases its lease if the connections of its client are closed", async () => {
  await using scene = await OutboxScene.open();
  const { kafka, outbox, start } = await watched(scene);
  let hasEnded = false;
  void start().then(() => (hasEnded = true));
  await scene.kit.pause(500);
  await commit(outbox, ["1"]);
  kafka.cluster.close();
  await scene.kit.pause(1_000);
  assert.deepEqual([hasEnded, (await leaseRow()).lease_token, scene.warnings], [true, null, []]);
});

test("a missing topic does not delay the events of the others", async () => {
  await using scene = await OutboxScene.open();
  const { outbox, start } = await watched(scene);
  await commit(outbox, ["1"], "missing");
  await commit(outbox, ["2"]);
  void start();
  await scene.kit.pause(3_000);
  assert.equal(await countRows("events WHERE topic = 'orders'"), 0);
});

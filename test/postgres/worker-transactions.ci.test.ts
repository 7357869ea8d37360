/** How the transaction of a worker commits, and what the worker remembers of one that has failed. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { PGlite } from "@electric-sql/pglite";
import { sleep } from "../../src/common/platform/waiting.ts";
import type { OutboxOptions } from "../../src/libraries/postgres/index.ts";
import { database, openDatabase, orders } from "./outbox-scene.fixture.ts";
import {
  finished,
  lettersOf,
  openScene,
  pay,
  payments,
  produce,
  startInstance,
  type Faults,
} from "./worker-scene.fixture.ts";

await openDatabase();

const ONCE = { group: "billing", until: "end", retry: { attempts: 1, delayMs: 10 } } as const;
const SETTING = "SELECT current_setting('synchronous_commit') AS value";

for (const [setting, used] of [
  ["off", "on"],
  ["local", "on"],
  ["remote_apply", "remote_apply"],
]) {
  test(`with synchronous_commit=${setting}, a claim commits with ${used}, and leaves the session as it is`, async (t) => {
    await using scene = await openScene();
    t.after(() => database.exec("RESET synchronous_commit"));
    await database.exec(`SET synchronous_commit = ${setting}`);
    const instance = await startInstance(scene);
    await produce(instance, "a");
    // A record with a header id is claimed by another statement.
    await instance.kafka.producer().send(orders, { key: "k", value: "b", headers: { id: "b" } });
    const worker = instance.outbox.worker(orders, ONCE, (_, { tx }) =>
      tx.query(`INSERT INTO payments ${SETTING}`),
    );
    await finished(scene, worker);
    assert.deepEqual(await payments(), [used, used]);
    assert.deepEqual((await database.query(SETTING)).rows, [{ value: setting }]);
  });
}

test("a conflict splits a batch, and then each record has its own free retries", async () => {
  await using scene = await openScene();
  const instance = await startInstance(scene);
  await produce(instance, "a", "b");
  const calls: string[] = [];
  const worker = instance.outbox.worker(orders, { ...ONCE, batch: true }, (records, { tx }) => {
    const values = records.map(({ value }) => value).join("");
    const hasConflict = values !== "b" || !calls.includes("b");
    calls.push(values);
    return hasConflict ? tx.query("DO 'BEGIN RAISE serialization_failure; END'") : pay(tx, values);
  });
  await finished(scene, worker);
  assert.deepEqual(calls, ["ab", ...Array<string>(11).fill("a"), "b", "b"]);
  assert.deepEqual([await payments(), (await lettersOf(scene)).length], [["b"], 1]);
});

test("the worker's timeout replaces the database's limits, and a wait for a lock ends before it", async () => {
  await using scene = await openScene();
  const instance = await startInstance(scene);
  await produce(instance, "a");
  const limits = `INSERT INTO payments SELECT name || ' ' || setting FROM pg_settings
    WHERE name IN ('idle_in_transaction_session_timeout', 'lock_timeout', 'statement_timeout')`;
  const options = { ...ONCE, timeoutMs: 100_000 };
  await finished(
    scene,
    instance.outbox.worker(orders, options, (_, { tx }) => tx.query(limits)),
  );
  assert.deepEqual(await payments(), [
    "idle_in_transaction_session_timeout 105000",
    "lock_timeout 90000",
    "statement_timeout 100000",
  ]);
});

for (const [step, waitMs, calledIn] of [
  ["claim", 800, 1],
  ["claim", 1_500, 2],
  ["begin", 1_500, 2],
] as const) {
  test(`a first ${step} that takes ${waitMs} of 1000 ms leaves the function of transaction ${calledIn} its whole timeout`, async () => {
    await using scene = await openScene();
    const faults: Faults = {};
    const instance = await startInstance(scene, faults);
    let transactions = 0;
    const calls: number[] = [];
    const options = { ...ONCE, until: undefined, timeoutMs: 1_000 };
    const worker = instance.outbox.worker(orders, options, async ({ value }, { tx }) => {
      calls.push(transactions);
      await sleep(scene.kit.clock, 800);
      await pay(tx, value);
    });
    await scene.until("the worker is ready", () => worker.status().ready);
    const wait = (at: typeof step): unknown =>
      at === step && transactions === 1 && sleep(scene.kit.clock, waitMs);
    faults.begin = () => (transactions++, wait("begin"));
    faults.query = (text) => text.includes("WITH claimed") && wait("claim");
    let commits = 0;
    faults.committed = () => commits++;
    await produce(instance, "a");
    await scene.until(
      "a commit or a letter",
      () => commits > 0 || worker.status().deadLetters === 1,
    );
    await worker.stop();
    assert.deepEqual([calls, await payments(), await lettersOf(scene)], [[calledIn], ["a"], []]);
  });
}

test("a worker without a timeout gives the database the longest limits that it accepts", async () => {
  await using scene = await openScene();
  const instance = await startInstance(scene);
  await produce(instance, "a");
  const limit = "INSERT INTO payments SELECT setting FROM pg_settings WHERE name = 'lock_timeout'";
  const options = { ...ONCE, timeoutMs: Infinity };
  await finished(
    scene,
    instance.outbox.worker(orders, options, (_, { tx }) => tx.query(limit)),
  );
  assert.deepEqual(await payments(), ["2147483647"]);
});

test("a worker warns once if it skips ten records before its first new one", async () => {
  await using scene = await openScene();
  const { kafka, outbox } = await startInstance(scene);
  const warningsAfter = async (values: string): Promise<number> => {
    const records = Array.from(values, (value) => ({ key: "k", value }));
    await kafka.producer().sendAll(orders, records);
    const options = { ...ONCE, batch: { max: 5 }, id: ({ value }: { value: string }) => value };
    await finished(
      scene,
      outbox.worker(orders, options, () => undefined),
    );
    return scene.warnings.splice(0).filter((line) => line.startsWith("a worker skips")).length;
  };
  assert.equal(await warningsAfter("a".repeat(15)), 0);
  assert.equal(await warningsAfter("a".repeat(9)), 0);
  assert.equal(await warningsAfter("a".repeat(10)), 1);
  assert.equal(await warningsAfter("a".repeat(20)), 1);
});

test("a mistake with the outbox ends the worker, although the function wraps its error", async () => {
  await using scene = await openScene();
  const instance = await startInstance(scene);
  await produce(instance, "a");
  const cause: unknown = await instance.outbox
    .send(database as never, "paid", { value: "a" })
    .catch((thrown: unknown) => thrown);
  const worker = instance.outbox.worker(orders, ONCE, () => {
    throw new Error("the payment has failed", { cause });
  });
  await assert.rejects(finished(scene, worker), /the payment has failed/);
  assert.deepEqual(await lettersOf(scene), []);
});

test("a worker no longer looks for the locks of a transaction that its driver has repeated", async () => {
  await using scene = await openScene();
  let looks = 0;
  const faults: Faults = { query: (text) => text.includes("pg_blocking_pids($1") && looks++ };
  const transaction: OutboxOptions<PGlite>["transaction"] = (work) =>
    database.transaction(work).catch(() => database.transaction(work));
  const instance = await startInstance(scene, faults, { transaction });
  await produce(instance, "a");
  let calls = 0;
  const worker = instance.outbox.worker(orders, ONCE, ({ value }, { tx }) =>
    ++calls === 1 ? tx.query("DO 'BEGIN RAISE serialization_failure; END'") : pay(tx, value),
  );
  await finished(scene, worker);
  looks = 0;
  await sleep(scene.kit.clock, 3_000);
  assert.deepEqual([await payments(), looks], [["a"], 0]);
});

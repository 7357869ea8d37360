import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { connect } from "../../../src/index.ts";
import {
  fromKysely,
  fromPg,
  postgresOutbox,
  type OutboxTransaction,
} from "../../../src/libraries/postgres/index.ts";
import { testBroker } from "../../../src/testing/index.ts";
import { postgresForFile } from "./server.fixture.ts";

const postgres = await postgresForFile();
await postgres.query("CREATE TABLE notes (note text NOT NULL)");

function poolOfOne(): pg.Pool & AsyncDisposable {
  const pool = new pg.Pool({ connectionString: postgres.url, max: 1 });
  return Object.assign(pool, { [Symbol.asyncDispose]: () => pool.end() });
}

/** As a program writes it to get another isolation level. */
function ownOption(pool: pg.Pool): OutboxTransaction<pg.PoolClient> {
  return async (work) => {
    const client = await pool.connect();
    try {
      await client.query("BEGIN ISOLATION LEVEL SERIALIZABLE");
      const result = await work(client);
      await client.query("COMMIT");
      return result;
    } catch (error) {
      await client.query("ROLLBACK");
      throw error;
    } finally {
      client.release();
    }
  };
}

for (const [way, optionOf] of Object.entries({
  "the adapter": (pool: pg.Pool) => fromPg(pool).transaction,
  "an option of the program": ownOption,
})) {
  test(`with ${way}, a statement after the end of its transaction is refused, and does not join the next one`, async () => {
    await using pool = poolOfOne();
    await using broker = await testBroker({ network: "tcp" });
    await using kafka = await connect(broker.bootstrap);
    const options = { name: "shop.outbox", ...fromPg(pool), transaction: optionOf(pool) };
    const outbox = postgresOutbox(kafka, options);
    const ended = [await outbox.transaction(({ tx }) => tx)];
    const failing = outbox.transaction(async ({ tx }) => {
      ended.push(tx);
      await tx.query("INSERT INTO notes VALUES ('rolled back')");
      throw new Error("out of stock");
    });
    await assert.rejects(failing, /out of stock/);
    const notes = await outbox.transaction(async ({ tx }) => {
      await tx.query("INSERT INTO notes VALUES ('next')");
      for (const late of ended) {
        await late.query("ROLLBACK");
        for (const text of ["INSERT INTO notes VALUES ('late')", "COMMIT"])
          await assert.rejects(late.query(text), { code: "NO_TRANSACTION" });
      }
      return (await tx.query("DELETE FROM notes RETURNING note")).rows;
    });
    assert.deepEqual(notes, [{ note: "next" }]);
  });
}

test("a transaction rejects if PostgreSQL turns its COMMIT into a rollback", async () => {
  await using pool = poolOfOne();
  const swallowing = fromPg(pool).transaction((tx) => tx.query("SELECT 1 / 0").catch(() => null));
  await assert.rejects(async () => await swallowing, { code: "25P02" });
});

test("a function cannot release its connection, and its own error keeps the connection", async () => {
  await using pool = poolOfOne();
  const sessions: unknown[] = [];
  const releasing = async (tx: pg.PoolClient): Promise<never> => {
    tx.release();
    assert.equal(pool.idleCount, 0);
    sessions.push((await tx.query("SELECT pg_backend_pid()")).rows);
    throw new Error("out of stock");
  };
  const { transaction } = fromPg(pool);
  await assert.rejects(async () => await transaction(releasing), /out of stock/);
  await assert.rejects(async () => await transaction(releasing), /out of stock/);
  assert.deepEqual(sessions[0], sessions[1]);
});

test("a broken connection does not end the process, even if it is older than the adapter", async () => {
  await using pool = poolOfOne();
  await pool.query("SELECT 1");
  const { transaction } = fromPg(pool);
  const terminate = (): Promise<unknown> =>
    postgres.query(`SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity
      WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()`);
  const cutOff = async (): Promise<never> => {
    await terminate();
    throw new Error("the function's own error");
  };
  await assert.rejects(async () => await transaction(cutOff), /the function's own error/);
  await pool.query("SELECT 1");
  const removed = new Promise((resolve) => pool.once("remove", resolve));
  await terminate();
  await removed;
  assert.equal((await transaction((tx) => tx.query("SELECT 1"))).rowCount, 1);
});

test("several adapters of one pool add their listeners once", async () => {
  await using pool = poolOfOne();
  for (let count = 0; count < 3; count++) fromPg(pool);
  assert.deepEqual([pool.listenerCount("error"), pool.listenerCount("acquire")], [1, 1]);
});

test("a single client or a missing pool is refused", () => {
  const refusal = { code: "INVALID_ARGUMENT", message: /needs a pool/ };
  assert.throws(() => fromPg(new pg.Client() as never), refusal);
  assert.throws(() => fromKysely({} as never, undefined as never), refusal);
});

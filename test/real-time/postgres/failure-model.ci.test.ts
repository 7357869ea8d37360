import assert from "node:assert/strict";
import { stripTypeScriptTypes } from "node:module";
import { Socket } from "node:net";
import { describe, test } from "node:test";
import { Pool, type PoolConfig } from "pg";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { connect } from "../../../src/index.ts";
import {
  closeWhenSilent,
  fromPg,
  postgresOutbox,
  type Outbox,
} from "../../../src/libraries/postgres/index.ts";
import { runWith } from "../../client/documented-program.fixture.ts";
import {
  checkEpisode,
  EPISODES,
  formerLimit,
  SILENT_MS,
  type OpenProgram,
} from "./failure-model.fixture.ts";
import { createDatabase, postgresForFile } from "./server.fixture.ts";

const postgres = await postgresForFile({ settings: { max_connections: "200" } });
const code = stripTypeScriptTypes(
  `${markedBlock("outbox-socket")}\n${markedBlock("outbox-with-pg")}`.replaceAll(
    /^import .*/gm,
    "",
  ),
);

/** The manual's set-up for pg, with a shorter limit. `config` replaces options of its pool. */
function manual(config: PoolConfig = {}): OpenProgram {
  return async ({ bootstrap, url, logger }) => {
    const kafka = await connect(bootstrap, { logger });
    const names = {
      Pool: class extends Pool {
        constructor(given: PoolConfig) {
          const scaled = (Number(given.statement_timeout) * SILENT_MS) / 20_000;
          super({ ...given, statement_timeout: scaled, ...config });
        }
      },
      closeWhenSilent: (socket: Socket) => closeWhenSilent(socket, SILENT_MS),
    };
    const { database, outbox } = (await runWith(
      { ...names, Socket, fromPg, postgresOutbox, kafka, url },
      `${code}\nreturn { database, outbox };`,
    )) as { database: Pool; outbox: Outbox<object> };
    const { query } = fromPg(database);
    return {
      kafka,
      outbox,
      rows: async (text, tx = database, values = []) => [...(await query(tx, text, values))],
      [Symbol.asyncDispose]: () => kafka.close().finally(() => database.end()),
    };
  };
}

describe("a worker with the pool of the manual", { concurrency: 7 }, () => {
  for (const [seed, [name, episode]] of Object.entries(EPISODES).entries())
    test(`judges ${name}`, async () => {
      await checkEpisode({ postgres, open: manual() }, episode, seed);
    });
});

describe("a worker with a pool of version 0.6.0", { concurrency: true }, () => {
  const ofPg = manual({
    stream: () => new Socket(),
    statement_timeout: false,
    query_timeout: SILENT_MS,
    idle_in_transaction_session_timeout: SILENT_MS,
  });
  const ofOrms = manual({ stream: () => formerLimit(new Socket()), statement_timeout: false });

  for (const [name, open] of [
    ["a slow statement", ofPg],
    ["a slow gateway", ofOrms],
  ] as const) {
    test(`makes a letter of ${name}, whose remedy is the pool of the manual`, async () => {
      const [remedy] = await checkEpisode(
        { postgres, open },
        { ...EPISODES[name], isBad: true },
        0,
      );
      assert.match(remedy!, /closeWhenSilent.*query_timeout/);
    });
  }

  test("is not ended by the limit for idle transactions", async () => {
    await checkEpisode({ postgres, open: ofPg }, EPISODES["a slow gateway"]!, 0);
  });

  test("waits for a lock beyond its query_timeout", async () => {
    const episode = { ...EPISODES["a locked row"], timeoutMs: 30_000 };
    await checkEpisode({ postgres, open: ofPg }, episode, 0);
  });
});

test("a connection whose prepared statement a migration has outdated is replaced", async (t) => {
  const url = await createDatabase(postgres, "prepared");
  const pool = new Pool({ connectionString: url, max: 1 });
  t.after(() => pool.end());
  const insert = { name: "insert", text: "INSERT INTO orders VALUES (1) RETURNING *" };
  const run = async () => await fromPg(pool).transaction((tx) => tx.query(insert));
  await pool.query("CREATE TABLE orders (id integer)");
  await run();
  await pool.query("ALTER TABLE orders ADD note text");
  await assert.rejects(run(), { code: "0A000" });
  assert.deepEqual((await run()).rows, [{ id: 1, note: null }]);
});

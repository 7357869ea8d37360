import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import { KitScene, numbers } from "../../client/kit-scene.fixture.ts";
import { STREAM_QUERIES, TABLE_QUERIES } from "./queries.fixture.ts";

// The example imports "moldau", which resolves only after this hook has been registered.
await import(import.meta.resolve("../../../scripts/setup/moldau-from-source.mjs"));
const { createTopics, EventGenerator, sendEvent, SIDE_INPUT } =
  await import("../../../examples/nexmark/events.ts");
const { nexmark } = await import("../../../examples/nexmark/program.ts");
const { QUERIES, results } = await import("../../../examples/nexmark/topics.ts");

/** The backlog crosses midnight for the daily statistics, and two of the hours that q14 names. */
const BACKLOG_STARTS = ["2024-03-01T18:59:45Z", "2024-03-01T23:59:45Z", "2024-03-02T06:59:45Z"];
const START_MS = Date.parse("2024-03-02T08:00:00Z");
const LIVE_MS = START_MS + 10_000;

function createTable(database: DatabaseSync, name: string, rows: readonly object[]): void {
  const columns = Object.keys(rows[0]!).map((column) => `value ->> '${column}' AS "${column}"`);
  const statement = `CREATE TABLE ${name} AS SELECT ${columns.join(", ")} FROM json_each(?)`;
  database.prepare(statement).run(JSON.stringify(rows));
}

function flatten(value: unknown): unknown[] {
  return typeof value === "object" && value !== null
    ? Object.values(value).flatMap(flatten)
    : [value];
}

function formatRows(rows: readonly unknown[]): string[] {
  return rows.map((row) => JSON.stringify(flatten(row))).sort();
}

async function committedRows(kit: KitScene, query: string): Promise<unknown[]> {
  const records = await kit.broker.topic(results(query)).records();
  const isTable = query in TABLE_QUERIES;
  const rows = new Map(records.map(({ key, offset, value }) => [isTable ? key : offset, value]));
  // A list stands for several rows with their ranks.
  return [...rows.values()].flatMap((row): unknown =>
    Array.isArray(row) ? row.map((item: unknown, index) => [item, index + 1]) : (row ?? []),
  );
}

test("each Nexmark query equals SQL with two instances, on a backlog and on live events", async (t) => {
  const generator = new EventGenerator();
  const generate = (startMs: number, count: number, everyMs: number) =>
    numbers(count).map((n) => generator.next(startMs + n * everyMs));
  const backlog = BACKLOG_STARTS.flatMap((start) => generate(Date.parse(start), 200, 150));
  const live = generate(LIVE_MS, 100, 10);
  const events = [...backlog, ...live];

  using database = new DatabaseSync(":memory:");
  for (const [table, field] of Object.entries({ person: "city", auction: "seller", bid: "bidder" }))
    createTable(
      database,
      table,
      events.filter((event) => field in event),
    );
  createTable(database, "side", SIDE_INPUT);
  const arrivals = events.map(({ dateTime }) => ({
    dateTime,
    wallTime: Math.max(dateTime, START_MS),
  }));
  createTable(database, "arrival", arrivals);

  await using kit = await KitScene.open({
    startMs: START_MS,
    settings: { "transaction.state.log.num.partitions": 1 },
  });
  const pauseUntil = (timeMs: number) => kit.pause(timeMs - kit.broker.clock.nowMs());
  const kafka = await kit.connect();
  await createTopics(kafka);
  const producer = kafka.producer();
  await Promise.all(backlog.map((event) => sendEvent(producer, event)));
  const instances = await Promise.all(
    ["a", "b"].map(async (clientId) =>
      nexmark().start(await kit.connect({ clientId }), { commitMs: 500 }),
    ),
  );
  await pauseUntil(LIVE_MS + 1_000);
  for (const event of live) await sendEvent(producer, event);
  // By then, `idleMs` has closed the last auctions and windows.
  await pauseUntil(LIVE_MS + 30_000);
  for (const running of instances) {
    const { records = 0, late } = running.status().figures;
    assert.ok(records > 0, "each instance must process records");
    assert.equal(late, 0);
  }
  await Promise.all(instances.map((running) => running.close()));

  for (const query of QUERIES) {
    await t.test(query, async () => {
      const statement = database.prepare(STREAM_QUERIES[query] ?? TABLE_QUERIES[query]!);
      statement.setReturnArrays(true);
      const expected = formatRows(statement.all());
      assert.ok(expected.length > 1, "the input must give the query several rows");
      assert.deepEqual(formatRows(await committedRows(kit, query)), expected);
    });
  }
});

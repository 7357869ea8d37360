/** Checks the reader and the common problems of `docs/develop/debezium.md`. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { json, topic, type Kafka } from "../../../src/libraries/client/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { root } from "../cache.ts";
import type { Postgres } from "../postgres.ts";

const WAITING = { everyMs: 500, withinMs: 180_000 };

export interface Capture {
  readonly kafka: Kafka;
  readonly postgres: Postgres;
  readonly scratch: string;
}

interface Change {
  readonly op: string;
  readonly after: Readonly<Record<string, unknown>> | null;
  readonly source: { readonly lsn: number };
}

/** Waits until the changes of a row satisfy `holds`. A tombstone is null. */
function waitForChanges(
  kafka: Kafka,
  { table, id }: { readonly table: string; readonly id: number },
  holds: (changes: readonly (Change | null)[]) => boolean,
): Promise<(Change | null)[]> {
  const changesOfTable = topic(`shop.public.${table}`, {
    key: json<{ id: number }>(),
    value: json<Change>(),
    tombstones: true,
  });
  const read = async (): Promise<(Change | null)[]> => {
    const changes: (Change | null)[] = [];
    for await (const { key, value } of kafka.consume(changesOfTable, {
      from: "earliest",
      until: "end",
    })) {
      if (key?.id === id) changes.push(value);
    }
    return changes;
  };
  return eventually(nodeClock, `the changes of ${table} arrive`, read, { ...WAITING, holds });
}

export async function checkValues({ kafka, postgres }: Capture): Promise<void> {
  const literals = {
    "numeric(8, 2)": "11.73",
    date: "2020-01-03",
    timestamp: "2020-01-03 04:05:06.789012",
    interval: "1 day 2 hours",
  };
  for (const [type, literal] of Object.entries(literals))
    await postgres.query(`ALTER TABLE orders ADD "${type}" ${type} DEFAULT '${literal}'`);
  await postgres.query("INSERT INTO orders (id) VALUES (1000)");
  const [change] = await waitForChanges(
    kafka,
    { table: "orders", id: 1000 },
    ({ length }) => length > 0,
  );
  const page = readFileSync(join(root, "docs", "develop", "debezium.md"), "utf8");
  for (const type of Object.keys(literals)) {
    const row = `| \`${type}\` | \`${JSON.stringify(change?.after?.[type])}\` |`;
    assert.ok(page.includes(row), `the manual must have the row ${row}`);
  }
}

export async function checkTombstones({ kafka, postgres }: Capture): Promise<void> {
  await postgres.query("INSERT INTO customers VALUES (1, 'Praha')");
  await postgres.query("UPDATE customers SET id = 2 WHERE id = 1");
  await postgres.query("DELETE FROM customers WHERE id = 2");
  for (const id of [1, 2]) {
    const changes = await waitForChanges(kafka, { table: "customers", id }, (all) =>
      all.includes(null),
    );
    assert.partialDeepStrictEqual(changes, [{ op: "c" }, { op: "d", after: null }, null]);
  }
}

export async function checkLargeValues({ kafka, postgres }: Capture): Promise<void> {
  const [notes] = await postgres.query(`
    INSERT INTO profiles SELECT 1, 0, string_agg(md5(n::text), '') FROM generate_series(1, 1000) n
    RETURNING notes`);
  await postgres.query("UPDATE profiles SET tier = 1 WHERE id = 1");
  await postgres.query(markedBlock("debezium-large-values"));
  await postgres.query("UPDATE profiles SET tier = 2 WHERE id = 1");
  const changes = await waitForChanges(
    kafka,
    { table: "profiles", id: 1 },
    ({ length }) => length >= 3,
  );
  assert.deepEqual(
    changes.map((change) => change?.after?.notes),
    [notes, "__debezium_unavailable_value", notes],
  );
}

export async function checkIdleSlot({ postgres }: Capture): Promise<void> {
  const keptBytes = async () => Number((await postgres.query(markedBlock("debezium-slot")))[0]);
  const [before] = await postgres.query("SELECT pg_current_wal_lsn()");
  await postgres.query("CREATE TABLE unpublished AS SELECT generate_series(1, 200000) AS n");
  const [written] = await postgres.query(`SELECT pg_current_wal_lsn() - '${before}'`);
  assert.ok(Number(written) > 5_000_000, "the other table must write much to the log");
  const holds = (bytes: number): boolean => bytes < 1_000_000;
  await eventually(nodeClock, "the slot releases the log", keptBytes, { ...WAITING, holds });
}

/** `crash` kills Kafka Connect, runs its argument, and starts Kafka Connect again. */
export async function checkCrash(
  { kafka, postgres }: Capture,
  crash: (meanwhile: () => Promise<unknown>) => Promise<void>,
): Promise<void> {
  const row = { table: "customers", id: 3 };
  const moveTo = (city: string) =>
    postgres.query(`UPDATE customers SET city = '${city}' WHERE id = 3`);
  const endsIn = (city: string) => (changes: readonly (Change | null)[]) =>
    changes.at(-1)?.after?.city === city;
  await postgres.query("INSERT INTO customers VALUES (3, 'Praha')");
  await moveTo("Brno");
  await waitForChanges(kafka, row, endsIn("Brno"));
  await crash(() => moveTo("Ostrava"));
  const changes = await waitForChanges(kafka, row, endsIn("Ostrava"));
  const byPosition = new Map(changes.map((change) => [change?.source.lsn, change?.after?.city]));
  assert.deepEqual([...byPosition.values()], ["Praha", "Brno", "Ostrava"]);
  console.log(`# after the crash, ${changes.length - byPosition.size} of 2 changes were repeated`);
}

type Reader = (
  ...names: [Kafka, typeof topic, typeof json]
) => Promise<Map<unknown, { city: string }>>;

export async function checkReader({ kafka, postgres, scratch }: Capture): Promise<void> {
  const file = join(scratch, "reader.mjs");
  const body = `${markedBlock("debezium-reader")}\nreturn customers;`;
  writeFileSync(file, `export async function read(kafka, topic, json) {\n${body}\n}`);
  const { read } = (await import(pathToFileURL(file).href)) as { read: Reader };
  const rows = Array.from(
    await read(kafka, topic, json),
    ([id, { city }]) => `${String(id)}|${city}`,
  );
  assert.deepEqual(rows.sort(), (await postgres.query("SELECT id, city FROM customers")).sort());
}

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect, json, topic, type Kafka } from "../../../src/client/index.ts";
import { nodeClock } from "../../../src/platform/node/clock.ts";
import { eventually } from "../../../src/platform/simulated/eventually.fixture.ts";
import { streams, type App, type Running, type Table } from "../../../src/streams/index.ts";
import { reservePort } from "../../real-time/ports.fixture.ts";
import { untilStarted } from "../broker.ts";
import { here, jarsOf } from "../cache.ts";
import { QUICK_JVM } from "../jvm.ts";
import type { Context, Part } from "../part.ts";
import { startPostgres, type Postgres } from "../postgres.ts";
import { start, type Running as Process } from "../processes.ts";

const name = "debezium";
const CATCH_UP_MS_MAX = 180_000;
/** As doubles, all ids of customers would be equal. */
const FIRST_ID = "1790000000000000000";

const SNAPSHOT = `
  CREATE TABLE customers (id bigint PRIMARY KEY, city text NOT NULL);
  CREATE TABLE profiles (id bigint PRIMARY KEY, tier int NOT NULL);
  CREATE TABLE orders (id int PRIMARY KEY, customer bigint);
  INSERT INTO customers SELECT ${FIRST_ID} + n, 'Plzeň ' || n FROM generate_series(1, 60) n;
  INSERT INTO profiles SELECT ${FIRST_ID} + n, n % 4 FROM generate_series(11, 70) n;
  INSERT INTO orders SELECT n, ${FIRST_ID} + nullif(n % 65, 0) FROM generate_series(1, 300) n;`;

/** The new type changes the schema in the keys of orders, and with it their partitions. */
const CHANGES = `
  UPDATE customers SET city = 'Brno' WHERE id % 3 = 0;
  DELETE FROM customers WHERE id % 7 = 0;
  UPDATE customers SET id = id + 60 WHERE id < ${FIRST_ID} + 4;
  UPDATE profiles SET tier = 9 WHERE id % 5 = 0;
  DELETE FROM profiles WHERE id % 11 = 0;
  ALTER TABLE orders ALTER id TYPE bigint;
  UPDATE orders SET customer = customer + 1 WHERE id % 2 = 0;
  DELETE FROM orders WHERE id % 9 = 0;
  INSERT INTO orders SELECT n, ${FIRST_ID} + n % 65 FROM generate_series(301, 350) n;`;

const JOIN = `
  SELECT orders.id, customer, city, tier
  FROM orders LEFT JOIN (customers JOIN profiles USING (id)) known ON known.id = customer`;

interface Key {
  readonly payload: { readonly id: number | bigint };
}

/** Each key also has its schema, whose name differs from table to table. */
function captured<Row>(table: string) {
  return topic(`debezium.public.${table}`, {
    key: json<Key>({ bigint: true }),
    value: json<{ payload: { after: Row | null } }>({ bigint: true }),
    partitions: 3,
    tombstones: true,
  });
}

const customers = captured<{ city: string }>("customers");
const profiles = captured<{ tier: number }>("profiles");
const orders = captured<{ customer: bigint | null }>("orders");

function declareJoin(app: App, repartition: boolean): Table<Key, string> {
  const known = app
    .table(customers, { repartition })
    .map(({ payload }) => payload.after)
    .join(
      "known",
      app.table(profiles, { repartition }).map(({ payload }) => payload.after),
    );
  return app
    .table(orders, { repartition })
    .map(({ payload }) => payload.after)
    .leftJoin("joined", known, {
      by: ({ customer: id }) => (id === null ? null : { payload: { id } }),
    })
    .map(([order, pair], { key }) =>
      [key.payload.id, order.customer, pair?.[0].city, pair?.[1].tier].join("|"),
    );
}

async function startDebezium({ broker, scratch }: Context, { port }: Postgres): Promise<Process> {
  const classPath = await jarsOf(name, join(here, "java", name, "pom.xml"));
  const writeSettings = (file: string, lines: readonly string[]): string => {
    writeFileSync(join(scratch, file), lines.join("\n"));
    return join(scratch, file);
  };
  const worker = writeSettings("worker.properties", [
    `bootstrap.servers=${broker.bootstrap}`,
    `listeners=http://127.0.0.1:${await reservePort()}`,
    "key.converter=org.apache.kafka.connect.json.JsonConverter",
    "value.converter=org.apache.kafka.connect.json.JsonConverter",
    `offset.storage.file.filename=${join(scratch, "offsets")}`,
    "plugin.discovery=service_load",
  ]);
  const connector = writeSettings("connector.properties", [
    "name=shop",
    "connector.class=io.debezium.connector.postgresql.PostgresConnector",
    "database.hostname=127.0.0.1",
    `database.port=${port}`,
    "database.user=postgres",
    "database.dbname=postgres",
    "plugin.name=pgoutput",
    "topic.prefix=debezium",
  ]);
  const logging = `-Dlog4j2.configurationFile=${join(here, "java", "tools", "log4j2.properties")}`;
  const main = "org.apache.kafka.connect.cli.ConnectStandalone";
  const args = [...QUICK_JVM, "-Xmx256M", logging, "-cp", classPath, main, worker, connector];
  return start("java", args, join(scratch, "debezium.log"));
}

async function readRows(running: Running, table: Table<Key, string>): Promise<string[]> {
  const rows: string[] = [];
  for await (const { value } of running.all(table)) rows.push(value);
  return rows.sort();
}

/** Starts the program, or continues it, and waits until its join equals that of PostgreSQL. */
async function compareJoins(kafka: Kafka, postgres: Postgres, rows: number): Promise<void> {
  const expected = (await postgres.query(JOIN)).sort();
  assert.equal(expected.length, rows);
  const app = streams("debezium-join");
  const joined = declareJoin(app, true);
  await using running = await app.start(kafka);
  const isEqual = async (): Promise<true> => {
    assert.deepEqual(await readRows(running, joined), expected);
    return true;
  };
  await eventually(nodeClock, "the joins are equal", isEqual, {
    everyMs: 500,
    withinMs: CATCH_UP_MS_MAX,
  });
}

async function expectRefusal(kafka: Kafka): Promise<void> {
  const app = streams("debezium-unpartitioned");
  declareJoin(app, false);
  let failure: unknown;
  app
    .start(kafka)
    .then(({ ended }) => ended)
    .catch((thrown: unknown) => (failure = thrown));
  await eventually(nodeClock, "the program stops", () => failure, { withinMs: CATCH_UP_MS_MAX });
  assert.partialDeepStrictEqual({ ...Object(failure) }, { code: "WRONG_PARTITION" });
}

export const debeziumPart: Part = {
  name,
  about: "a stream program joins the tables that Debezium copies from PostgreSQL",
  async run(context) {
    const { broker, report, scratch } = context;
    await using postgres = await startPostgres(join(scratch, "postgres.log"));
    await using kafka = await connect(broker.bootstrap);
    for (const table of [customers, profiles, orders]) await kafka.admin.ensure(table);
    await postgres.query(SNAPSHOT);
    const debezium = await startDebezium(context, postgres);
    try {
      await untilStarted(
        debezium,
        async () => (await postgres.query("SELECT 1 FROM pg_replication_slots WHERE active"))[0],
      );
      await report.test(name, "the join of a snapshot equals PostgreSQL's", () =>
        compareJoins(kafka, postgres, 300),
      );
      await report.test(name, "without repartition, the program stops", () => expectRefusal(kafka));
      await postgres.query(CHANGES);
      await report.test(name, "the join follows updates, deletions and a new key schema", () =>
        compareJoins(kafka, postgres, 317),
      );
    } finally {
      await debezium.stop("SIGTERM", 10_000);
    }
  },
};

import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { connect, json, topic, type Kafka } from "../../../src/libraries/client/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import {
  streams,
  type App,
  type Running,
  type Table,
} from "../../../src/libraries/streams/index.ts";
import { untilStarted } from "../broker.ts";
import { writeDocumentedSettings } from "../connect-programs.ts";
import { startDebezium } from "../debezium.ts";
import type { Context, Part } from "../part.ts";
import { startPostgres, type Postgres } from "../postgres.ts";
import type { Running as Process } from "../processes.ts";
import {
  checkCrash,
  checkIdleSlot,
  checkLargeValues,
  checkReader,
  checkTombstones,
  checkValues,
} from "./debezium-problems.ts";

const name = "debezium";
const CATCH_UP_MS_MAX = 180_000;
/** As doubles, all ids of customers would be equal. */
const FIRST_ID = "1790000000000000000";

const SNAPSHOT = `
  CREATE TABLE customers (id bigint PRIMARY KEY, city text NOT NULL);
  CREATE TABLE profiles (id bigint PRIMARY KEY, tier int NOT NULL, notes text);
  CREATE TABLE orders (id int PRIMARY KEY, customer bigint);
  INSERT INTO customers SELECT ${FIRST_ID} + n, 'Plzeň ' || n FROM generate_series(1, 60) n;
  INSERT INTO profiles SELECT ${FIRST_ID} + n, n % 4 FROM generate_series(11, 70) n;
  INSERT INTO orders SELECT n, ${FIRST_ID} + nullif(n % 65, 0) FROM generate_series(1, 300) n;`;

/** The new type changes the schema in the wrapped keys of orders, and with it their partitions. */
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

/**
 * The prefixes of the topics. `shop` has the settings of the manual. `wrapped` has the defaults of the converters, which put each key
 * and value beside its schema, whose name differs from table to table.
 */
const PREFIXES = ["shop", "wrapped"] as const;
const WITH_SCHEMAS = `
slot.name=wrapped
key.converter=org.apache.kafka.connect.json.JsonConverter
value.converter=org.apache.kafka.connect.json.JsonConverter`;

type Prefix = (typeof PREFIXES)[number];
type Sent<T> = T | { readonly payload: T };
type Key = Sent<{ readonly id: number | bigint }>;

function unwrap<T extends object>(sent: Sent<T>): T {
  return "payload" in sent ? sent.payload : sent;
}

function captured<Row>(prefix: Prefix, table: string) {
  return topic(`${prefix}.public.${table}`, {
    key: json<Key>({ bigint: true }),
    value: json<Sent<{ after: Row | null }>>({ bigint: true }),
    partitions: 3,
    tombstones: true,
  });
}

const TOPICS = PREFIXES.flatMap((prefix) =>
  ["customers", "profiles", "orders"].map((table) => captured(prefix, table).name),
);

function declareJoin(app: App, prefix: Prefix, repartition: boolean): Table<Key, string> {
  const tableOf = <Row>(table: string) => app.table(captured<Row>(prefix, table), { repartition });
  const keyOf = (id: bigint): Key => (prefix === "wrapped" ? { payload: { id } } : { id });
  const known = tableOf<{ city: string }>("customers")
    .map((sent) => unwrap(sent).after)
    .join(
      "known",
      tableOf<{ tier: number }>("profiles").map((sent) => unwrap(sent).after),
    );
  return tableOf<{ customer: bigint | null }>("orders")
    .map((sent) => unwrap(sent).after)
    .leftJoin("joined", known, {
      by: ({ customer }) => (customer === null ? null : keyOf(customer)),
    })
    .map(([order, pair], { key }) =>
      [unwrap(key).id, order.customer, pair?.[0].city, pair?.[1].tier].join("|"),
    );
}

async function startConnectors({ broker, scratch }: Context, { port }: Postgres): Promise<Process> {
  const connectors = PREFIXES.map((prefix) => {
    const folder = join(scratch, prefix);
    mkdirSync(folder, { recursive: true });
    return writeDocumentedSettings(folder, "debezium-connector", {
      "=5432": `=${port}`,
      "name=shop": `name=${prefix}${prefix === "wrapped" ? WITH_SCHEMAS : ""}`,
      "prefix=shop": `prefix=${prefix}`,
    });
  });
  return (await startDebezium({ bootstrap: broker.bootstrap, folder: scratch, connectors }))
    .process;
}

async function hasAllTopics(kafka: Kafka): Promise<boolean> {
  const names = (await kafka.admin.listTopics()).map((listed) => listed.name);
  return TOPICS.every((wanted) => names.includes(wanted));
}

async function readRows(running: Running, table: Table<Key, string>): Promise<string[]> {
  const rows: string[] = [];
  for await (const { value } of running.all(table)) rows.push(value);
  return rows.sort();
}

/** Starts or continues programs with and without declared repartitions, and waits until each join equals that of PostgreSQL. */
async function compareJoins(kafka: Kafka, postgres: Postgres, rows: number): Promise<void> {
  const expected = (await postgres.query(JOIN)).sort();
  assert.equal(expected.length, rows);
  for (const [prefix, repartition] of [
    ["shop", false],
    ["wrapped", true],
    ["wrapped", false],
  ] as const) {
    const app = streams(`${prefix}-${repartition ? "declared" : "automatic"}`);
    const joined = declareJoin(app, prefix, repartition);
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
}

export const debeziumPart: Part = {
  name,
  about: "the recipe for Debezium and PostgreSQL, and a stream program that joins the tables",
  async run(context) {
    const { broker, report, scratch } = context;
    await using postgres = await startPostgres(join(scratch, "postgres.log"));
    await using kafka = await connect(broker.bootstrap);
    await postgres.query(SNAPSHOT);
    // ALTER SYSTEM cannot share a transaction with other statements.
    for (const line of markedBlock("debezium-sql").split("\n")) await postgres.query(line);
    let debezium = await startConnectors(context, postgres);
    const crash = async (meanwhile: () => Promise<unknown>): Promise<void> => {
      await debezium.stop("SIGKILL");
      await meanwhile();
      debezium = await startConnectors(context, postgres);
    };
    try {
      await untilStarted(debezium, () => hasAllTopics(kafka));
      await report.test(name, "the topics are compacted and have three partitions", async () => {
        for (const table of TOPICS) {
          const settings = await kafka.admin.describeConfigs({ type: "topic", name: table });
          assert.partialDeepStrictEqual(settings, [{ name: "cleanup.policy", value: "compact" }]);
          assert.equal((await kafka.admin.describeTopic(table)).partitions.length, 3);
        }
      });
      await report.test(name, "the join of a snapshot equals PostgreSQL's", () =>
        compareJoins(kafka, postgres, 300),
      );
      await postgres.query(CHANGES);
      await report.test(name, "the join follows updates, deletions and a new key schema", () =>
        compareJoins(kafka, postgres, 317),
      );
      const capture = { kafka, postgres, scratch };
      for (const [behaviour, check] of Object.entries({
        "amounts and times arrive as the manual shows them": checkValues,
        "a delete and a new primary key each give an event and a tombstone": checkTombstones,
        "an update has an unchanged large value only with REPLICA IDENTITY FULL": checkLargeValues,
        "the slot releases the log while only other tables change": checkIdleSlot,
        "a crash loses no change, and repeated ones keep their position": () =>
          checkCrash(capture, crash),
        "the reader of the manual gets the rows of the table": checkReader,
      })) {
        await report.test(name, behaviour, () => check(capture));
      }
    } finally {
      await debezium.stop("SIGTERM", 10_000);
    }
  },
};

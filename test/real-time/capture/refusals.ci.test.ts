/** Each refusal comes before anything is created, and its remedy makes the capture work. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { connect } from "../../../src/libraries/client/index.ts";
import {
  capture,
  CaptureError,
  table,
  type Capture,
} from "../../../src/libraries/postgres/index.ts";
import { testBroker } from "../../../src/testing/index.ts";
import { postgresForFile } from "../postgres/server.fixture.ts";
import { anyTable, CAPTURE_SERVER, CaptureScene } from "./capture-scene.fixture.ts";
import {
  assertExactGrant,
  followGrant,
  loginOf,
  remedyOf,
  SECURED,
} from "../../security/grants.fixture.ts";

const postgres = await postgresForFile(CAPTURE_SERVER);
const ORDERS =
  "CREATE TABLE orders (id int PRIMARY KEY, total int); INSERT INTO orders VALUES (1, 10);";
const orders = anyTable("orders", ["id", "total"]);
const COPY = 'copy 1 {"id":1,"total":10}';

async function refusalOf(running: Capture): Promise<CaptureError> {
  const error: unknown = await running.caughtUp().catch((thrown: unknown) => thrown);
  await running.stop();
  assert.ok(
    error instanceof CaptureError,
    `the capture must be refused, and not give ${String(error)}`,
  );
  await assert.rejects(running.done, { code: "CAPTURE_REFUSED", message: error.message });
  assert.partialDeepStrictEqual(running.status(), { state: "stopped", isHealthy: false });
  return error;
}

/** Runs the statements and commands at the end of a remedy. */
async function follow(scene: CaptureScene, { remedy }: CaptureError): Promise<void> {
  for (const line of remedy!.split("run:\n")[1]!.split("\n")) {
    if (!line.startsWith("moldau ")) await scene.run(line);
    else await scene.moldau(line.slice("moldau ".length));
  }
}

async function assertNothingCreated(scene: CaptureScene, publications = 0): Promise<void> {
  const slots =
    "SELECT count(*)::int FROM pg_replication_slots WHERE database = current_database()";
  const found = await scene.run(`SELECT (${slots}), (SELECT count(*)::int FROM pg_publication)`);
  assert.deepEqual([found, await scene.kafka.admin.listTopics()], [[0, publications], []]);
}

test("a new server and a role without permissions need one round of statements", async () => {
  const server = await postgresForFile({ settings: { wal_level: undefined } });
  await using scene = await CaptureScene.open(
    server,
    `CREATE ROLE "the app" LOGIN; CREATE SCHEMA shop; SET search_path = shop; ${ORDERS}
    ALTER TABLE orders ENABLE ROW LEVEL SECURITY, REPLICA IDENTITY NOTHING, SET UNLOGGED, ADD secret text`,
  );
  const tables = [anyTable("shop.orders", ["id", "total"])];
  const options = {
    database: { host: "127.0.0.1", port: server.port, user: "the app", database: scene.name },
  };
  const refusal = await refusalOf(scene.start(tables, options));
  const causes =
    /wal_level.*max_slot_wal_keep_size.*the log.*unlogged.*identity.*schema shop.*not read shop.orders.*row security.*publication/;
  assert.match(refusal.message, causes);
  await assertNothingCreated(scene);
  const lenient = await refusalOf(scene.start(tables, { ...options, unlimitedWal: true }));
  assert.doesNotMatch(lenient.message, /max_slot_wal_keep_size/);
  await follow(scene, refusal);
  await server.restart();
  await scene.once(tables, options);
  assert.deepEqual(await scene.records("shop.orders"), [COPY]);

  const admin = await scene.session();
  const secret = "SELECT WHERE has_column_privilege('the app', 'shop.orders', 'secret', 'SELECT')";
  assert.equal((await admin.query(secret)).rowCount, 0);
  assert.ok(refusal.stack!.includes(refusal.remedy!));
  await admin.query("CREATE TABLE shop.more (id int PRIMARY KEY)");
  tables.push(anyTable("shop.more", ["id"]));
  await admin.query((await refusalOf(scene.start(tables, options))).remedy!.split("run:\n")[1]!);
  await scene.once(tables, options);
  await admin.query("ALTER SYSTEM SET synchronous_standby_names = '*'");
  await server.restart();
  assert.match((await refusalOf(scene.start(tables, options))).remedy!, /standbys by name/);
});

test("a first login that the server refuses ends the capture", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  const login = { host: "127.0.0.1", port: postgres.port, user: "postgres", database: scene.name };
  for (const typo of [{ user: "typo" }, { database: "typo" }]) {
    const refusal = await refusalOf(scene.start([orders], { database: { ...login, ...typo } }));
    assert.match(refusal.message, /"typo" does not exist/);
  }
});

test("tables and columns that cannot be captured are named together, and stay writable", async () => {
  await using scene = await CaptureScene.open(
    postgres,
    `${ORDERS} CREATE TABLE keyless (id int); CREATE TABLE deferred (id int PRIMARY KEY DEFERRABLE); CREATE VIEW shown AS TABLE orders;
    CREATE TABLE parted (id int PRIMARY KEY) PARTITION BY HASH (id); CREATE TABLE part PARTITION OF parted FOR VALUES WITH (MODULUS 1, REMAINDER 0);
    ALTER TABLE part REPLICA IDENTITY NOTHING; CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child () INHERITS (parent);
    CREATE TABLE computed (id int PRIMARY KEY, twice int GENERATED ALWAYS AS (2 * id) STORED)`,
  );
  const names = [
    "Orders",
    "keyless",
    "deferred",
    "shown",
    "part",
    "parent",
    "parted",
    "orders",
    "public.orders",
  ];
  const tables = [
    ...names.map((name) => anyTable(name, ["id"])),
    anyTable("computed", ["twice", "gone"]),
  ];
  const { message, remedy } = await refusalOf(scene.start(tables));
  assert.deepEqual(message.split("; "), [
    "there is no table Orders",
    "public.keyless has no primary key, or a deferrable one",
    "public.deferred has no primary key, or a deferrable one",
    "public.shown is a view, a partition or a parent of inheritance",
    "public.part is a view, a partition or a parent of inheritance",
    "public.parent is a view, a partition or a parent of inheritance",
    "the replica identity of public.parted is neither default nor full",
    "the column gone of public.computed does not exist",
    "the column twice of public.computed is generated",
    "the column id of public.computed belongs to the key, but is not listed",
    "the table public.orders is listed twice",
  ]);
  assert.match(remedy!, /run:\nALTER TABLE public.part REPLICA IDENTITY DEFAULT;$/);
  await assertNothingCreated(scene);
});

for (const publication of [
  "FOR TABLE orders",
  "FOR ALL TABLES WITH (publish_via_partition_root)",
  "FOR TABLE orders WITH (publish_via_partition_root, publish = 'insert, update')",
  "FOR TABLE orders WHERE (id > 1) WITH (publish_via_partition_root)",
  "FOR TABLE orders (id) WITH (publish_via_partition_root)",
])
  test(`a publication ${publication} is replaced`, async () => {
    await using scene = await CaptureScene.open(postgres, ORDERS);
    await scene.run(`CREATE PUBLICATION moldau_${scene.name} ${publication}`);
    const refusal = await refusalOf(scene.start([orders]));
    await assertNothingCreated(scene, 1);
    await follow(scene, refusal);
    await scene.once([orders]);
    assert.deepEqual(await scene.records("orders"), [COPY]);
  });

test("another database, a slot without a note and a slot of another database are refused, also in a standby", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  await using other = await CaptureScene.open(postgres, `${ORDERS} UPDATE orders SET total = 20`);
  const { name } = scene;
  const active = scene.start([orders]);
  await active.caughtUp();
  const second = await refusalOf(other.start([orders], { name, database: scene.url }));
  assert.match(second.message, /exists, but this cluster has no group/);
  const foreignNote = await refusalOf(scene.start([orders], { database: other.url }));
  assert.match(foreignNote.message, /belongs to another database, \d+\/scene/);
  await active.caughtUp();
  await active.stop();
  assert.deepEqual(scene.warnings, []);

  await follow(scene, foreignNote);
  const foreignSlot = await refusalOf(scene.start([orders], { database: other.url }));
  assert.match(foreignSlot.message, /slot \w+ belongs to another database/);
  await scene.untilSlotIsFree();
  await follow(scene, foreignSlot);
  await scene.once([orders], { database: other.url });
  assert.deepEqual(await scene.records("orders"), [COPY, 'copy 1 {"id":1,"total":20}']);
});

test("a topic with foreign records, more partitions or another policy is refused", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  await scene.kafka.admin.ensure(orders);
  await scene.kafka.producer().send("orders", { key: "1", value: "{}" });
  const foreign = await refusalOf(scene.start([orders]));
  assert.match(foreign.message, /records that no capture has written/);
  assert.deepEqual(await scene.run("TABLE pg_publication"), []);
  await follow(scene, foreign);
  await scene.once([orders]);

  const renamed = await refusalOf(scene.start([orders], { name: "renamed" }));
  assert.ok(renamed.message.endsWith(`has records of the capture ${scene.name}`));

  await scene.moldau("topic alter orders -p 7");
  const grown = await refusalOf(scene.start([orders]));
  assert.match(grown.message, /keys in the wrong partition/);
  await follow(scene, grown);
  await scene.once([orders]);
  assert.deepEqual(await scene.records("orders"), [COPY]);

  await scene.moldau("topic alter orders -c cleanup.policy=delete");
  assert.match(
    (await refusalOf(scene.start([orders]))).message,
    /cleanup.policy delete instead of compact/,
  );
});

test("the command of a refusal grants exactly the permissions in the cluster", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  await using broker = await testBroker({ network: "tcp", ...SECURED });
  await using kafka = await connect(broker.bootstrap, loginOf("shop"));
  await using root = await connect(broker.bootstrap, loginOf("root"));
  const options = { name: scene.name, database: scene.url, tables: [orders] };
  const since = await followGrant(broker, await remedyOf(capture(kafka, options).done));
  // Only the second start finds the topics, and checks them.
  for (const id of [2, 3]) {
    await using running = capture(kafka, options);
    await running.caughtUp();
    await scene.run(`INSERT INTO orders (id) VALUES (${id})`);
    await running.caughtUp();
  }
  assert.equal((await broker.topic(orders).records()).length, 3);
  await assertExactGrant(broker, root, since);
});

test("mistakes in the arguments are refused at the call", async () => {
  await using broker = await testBroker();
  const kafka = await broker.connect();
  const id = { id: z.string() };
  const start = (options: object) => () =>
    capture(kafka, {
      name: "shop",
      database: "postgres://localhost/none",
      tables: [orders],
      ...options,
    });
  for (const [call, message] of [
    [() => table("orders", z.object(id) as never), /one schema for the whole row/],
    [() => table("orders", { id: "text" as never }), /takes a schema such as/],
    [() => table("a.b.c", id), /not the name of a table/],
    [() => table('"Order Items"', id), /cannot be named like the table/],
    [
      () => table("orders", id, { config: { "cleanup.policy": "compact,delete" } }),
      /would lose rows/,
    ],
    [start({ name: "shop'; --" }), /lower-case letters/],
    [start({ database: undefined }), /database/],
    [start({ database: { query() {} } }), /not a URL or a client configuration/],
    [start({ tables: [] }), /1 to 100 tables/],
    [
      start({ tables: Array.from({ length: 101 }, (_, at) => table(`t${at}`, id)) }),
      /1 to 100 tables/,
    ],
    [start({ tables: [orders, table("other", id, { topic: "orders" })] }), /used twice/],
  ] as const)
    assert.throws(call, { code: "INVALID_ARGUMENT", message });
});

/** What a capture does at its start with a slot that continues its note, and with one that does not. */
import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import {
  noteReader,
  noteText,
  type CaptureNote,
  type LastTransaction,
  type TableState,
} from "../../../src/libraries/postgres/capture/capture-note.ts";
import { captureSettingsOf } from "../../../src/libraries/postgres/capture/capture-options.ts";
import type { Capture } from "../../../src/libraries/postgres/index.ts";
import { postgresForFile } from "../postgres/server.fixture.ts";
import { anyTable, CAPTURE_SERVER, CaptureScene, until } from "./capture-scene.fixture.ts";

const postgres = await postgresForFile(CAPTURE_SERVER);
const ORDERS = "CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (1), (2);";
const orders = anyTable("orders", ["id"], { partitions: 1 });
const COPIED = ['copy 1 {"id":1}', 'copy 2 {"id":2}'];

for (const [what, sql] of [
  ["its slot was dropped", "SELECT pg_drop_replication_slot('SLOT')"],
  ["its slot was moved", "SELECT pg_replication_slot_advance('SLOT', pg_current_wal_lsn())"],
  ["its publication was dropped", "DROP PUBLICATION SLOT"],
] as const)
  test(`a capture repairs its topic after ${what}, and then continues with the log`, async () => {
    await using scene = await CaptureScene.open(postgres, ORDERS);
    await scene.once([orders]);
    await scene.untilSlotIsFree();
    await scene.run("UPDATE orders SET id = 3 WHERE id = 1");
    await scene.run(sql.replace("SLOT", `moldau_${scene.name}`));
    await scene.once([orders]);
    await scene.run("INSERT INTO orders VALUES (4)");
    await scene.once([orders]);
    assert.deepEqual(await scene.records("orders"), [
      ...COPIED,
      'copy 3 {"id":3}',
      "copy 1 null",
      'insert 4 {"id":4}',
    ]);
    assert.match(scene.warnings.join("\n"), /^the capture has a gap in its log.*$/);
    assert.doesNotMatch(scene.warnings.join(), /raise max_slot_wal_keep_size/);
  });

async function noteOf({ kafka, name, url }: CaptureScene): Promise<CaptureNote | undefined> {
  const [stored] = await kafka.admin.groupOffsets(`${name}.capture`);
  const text = stored?.metadata ?? "";
  const settings = captureSettingsOf({ name, database: url, tables: [orders] });
  return noteReader(settings, /"database":"(.*?)"/.exec(text)?.[1] ?? "")(text, 0);
}

/** Inserts orders in one transaction, and resolves with the position and the time that the slot gives it. */
async function insert(
  scene: CaptureScene,
  values: string,
): Promise<Omit<LastTransaction, "changes">> {
  const slot = `moldau_${scene.name}`;
  const [xid] = await scene.run(`INSERT INTO orders VALUES ${values} RETURNING xmin`);
  const [begin] = (await scene.run(
    `SELECT data FROM pg_logical_slot_peek_binary_changes('${slot}', NULL, NULL, 'proto_version', '1', 'publication_names', '${slot}')
    WHERE xid = '${String(xid)}' LIMIT 1`,
  )) as [Buffer];
  return { lsn: begin.readBigUInt64BE(1), time: Number(begin.readBigInt64BE(9)) };
}

const INSERTED = [5, 6].map((id) => `insert ${id} {"id":${id}}`);
const REPAIRED = [3, 4, 5, 6].map((id) => `copy ${id} {"id":${id}}`);

for (const [outcome, lsnShift, timeShift, expected] of [
  ["continues within the transaction that its note names", 0n, 0, INSERTED],
  ["repairs its topic if the note's transaction has another time", 0n, 1, REPAIRED],
  ["repairs its topic if the note's transaction has another position", -1n, 0, REPAIRED],
] as const)
  test(`a capture ${outcome}`, async () => {
    await using scene = await CaptureScene.open(postgres, ORDERS);
    await scene.once([orders]);
    await scene.untilSlotIsFree();
    await insert(scene, "(3)");
    const { lsn, time } = await insert(scene, "(4), (5)");
    const newest = await insert(scene, "(6)");
    // This note says that the orders 3 and 4 are published.
    const note = (await noteOf(scene))!;
    const last = { lsn: lsn + lsnShift, time: time + timeShift, changes: 1 };
    const group = `${scene.name}.capture`;
    const metadata = noteText({ ...note, last }, note.report!);
    await scene.kafka.admin.alterGroupOffsets(group, [
      { topic: group, partition: 0, offset: 0, metadata },
    ]);
    await scene.once([orders]);
    assert.deepEqual(await scene.records("orders"), [...COPIED, ...expected]);
    assert.equal(/as after a restore/.test(scene.warnings.join()), expected === REPAIRED);
    assert.ok((await noteOf(scene))!.lsn! > newest.lsn, "the slot must be able to free the log");
  });

test("a capture stores an empty note before it creates its slot", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  // The creation of a slot waits for this transaction.
  const writer = await scene.session();
  await writer.query("BEGIN; INSERT INTO orders VALUES (3)");
  await using running = scene.start([orders]);
  const slot = `SELECT 1 FROM pg_replication_slots WHERE slot_name = 'moldau_${scene.name}'`;
  await until("the slot is being created", async () => (await scene.run(slot)).length);
  const note = await noteOf(scene);
  assert.deepEqual([note?.lsn, note?.tables], [undefined, {}]);
  await writer.query("COMMIT");
  await running.caughtUp();
  assert.deepEqual(await scene.records("orders"), [...COPIED, 'copy 3 {"id":3}']);
});

/** Starts a capture while the scene's session has the lock. */
async function startStandby(scene: CaptureScene): Promise<Capture> {
  await scene.run(`SELECT pg_advisory_lock(hashtextextended('moldau_${scene.name}', 0))`);
  const running = scene.start([orders]);
  await until("it is a standby", () => running.status().state === "standby");
  return running;
}

const DROP_KEY = "ALTER TABLE orders DROP CONSTRAINT orders_pkey";

test("a standby checks again at its takeover, before it creates anything", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  await using running = await startStandby(scene);
  await scene.run(DROP_KEY);
  await scene.run("SELECT pg_advisory_unlock_all()");
  await assert.rejects(running.caughtUp(), /has no primary key/);
  const { admin } = scene.kafka;
  assert.deepEqual([await admin.listTopics(), await admin.listTransactions()], [[], []]);
});

test("a standby reads the slot once a second", async (t) => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  await using running = await startStandby(scene);
  const beganMs = performance.now();
  const queries = t.mock.method(pg.Client.prototype, "query").mock;
  for (let count = 0; count < 20; count++) await scene.run("SELECT 1");
  await scene.run(`SELECT pg_create_physical_replication_slot('moldau_${scene.name}', true)`);
  await until("it knows the retained log", () => running.status().retainedBytes !== undefined);
  const roundsMax = 2 + (performance.now() - beganMs) / 1_000;
  assert.ok(queries.callCount() <= 21 + 2 * roundsMax, `${queries.callCount()} statements`);
});

for (const [what, sql, refusal, remains] of [
  [
    "a table that loses its key",
    DROP_KEY,
    /has no primary key/,
    "SELECT count(*) = 0 FROM pg_publication",
  ],
  [
    "a slot that another program creates",
    "SELECT pg_create_physical_replication_slot('SLOT')",
    /belongs to another database or program/,
    "SELECT slot_type = 'physical' FROM pg_replication_slots WHERE slot_name = 'SLOT'",
  ],
] as const)
  test(`${what} during a takeover is refused, and left as it is`, async (t) => {
    await using scene = await CaptureScene.open(postgres, ORDERS);
    const run = (text: string) => scene.run(text.replace("SLOT", `moldau_${scene.name}`));
    await using running = await startStandby(scene);
    const { admin } = scene.kafka;
    const ensure = admin.ensure.bind(admin);
    const states: string[] = [];
    // The topics are created after the checks.
    t.mock.method(admin, "ensure", async (...args: Parameters<typeof ensure>) => {
      states.push(running.status().state);
      await run(sql);
      return await ensure(...args);
    });
    await run("SELECT pg_advisory_unlock_all()");
    await assert.rejects(running.caughtUp(), refusal);
    assert.deepEqual([states, await run(remains)], [["waiting"], [true]]);
  });

test("a slot is not refused while the commit of its first note is pending", async (t) => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  const { admin } = scene.kafka;
  const group = `${scene.name}.capture`;
  await scene.once([orders]);
  const pending = await scene.kafka.transactionalProducer(group).begin();
  const text = noteText((await noteOf(scene))!, (await scene.report())!);
  await scene.moldau(`group delete ${group}`);
  await pending.commitOffsets({
    metadata: { group, memberId: "", generationId: -1, instanceId: null },
    offsets: [{ topic: group, partition: 0, offset: 0, leaderEpoch: -1, metadata: text }],
  });
  const reads = t.mock.method(admin, "groupOffsets").mock;
  await using running = scene.start([orders]);
  const caughtUp = running.caughtUp();
  await Promise.race([caughtUp, until("it reads the note again", () => reads.callCount() > 1)]);
  await pending.commit();
  await caughtUp;
  assert.deepEqual([await scene.records("orders"), scene.warnings], [COPIED, []]);
});

const LINES = "CREATE TABLE lines (id int PRIMARY KEY); INSERT INTO lines VALUES (1);";
const lines = anyTable("lines", ["id"], { partitions: 1 });

/** The statements that let the next changes of a publication fail with this condition. */
function failing(condition: string, times: number): string {
  return `CREATE SEQUENCE tries;
    CREATE FUNCTION fail() RETURNS event_trigger LANGUAGE plpgsql
      AS $$ BEGIN IF nextval('tries') <= ${times} THEN RAISE ${condition}; END IF; END $$;
    CREATE EVENT TRIGGER fail ON ddl_command_start EXECUTE FUNCTION fail()`;
}

test("a first start names the locked table that it cannot publish, and tries again", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS + failing("lock_not_available", 1));
  await scene.once([orders]);
  assert.deepEqual(await scene.records("orders"), COPIED);
  assert.match(scene.warnings.join("\n"), /^.*another session locks public.orders.*$/);
});

test("the report shows why a start fails, and keeps the time of the last progress", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS + LINES);
  await scene.once([orders]);
  await scene.run(failing("disk_full", 1_000));
  await using _running = scene.start([orders, lines]);
  // By now, the last commit of the first capture has ended.
  await until("the start has failed", () => scene.warnings.length > 0);
  const { progressMs } = (await scene.report())!;
  await until("the report has an error", async () => (await scene.report())!.error);
  assert.partialDeepStrictEqual(await scene.report(), { error: "disk_full", progressMs });
  assert.ok(progressMs > 0);
});

/** Adds `lines` to a capture. `meanwhile` runs after the publication has the table, while a vanished instance still has the slot. */
async function addLines(scene: CaptureScene, meanwhile: () => Promise<unknown>): Promise<Capture> {
  const slot = `moldau_${scene.name}`;
  await scene.once([orders]);
  await scene.untilSlotIsFree();
  const vanished = await scene.session({ replication: "database" });
  const options = `proto_version '1', publication_names '${slot}'`;
  vanished.query(`START_REPLICATION SLOT ${slot} LOGICAL 0/0 (${options})`).catch(() => undefined);
  const holder = `SELECT active_pid FROM pg_replication_slots WHERE slot_name = '${slot}' AND active`;
  await until("the slot is taken", async () => (await scene.run(holder)).length);
  const running = scene.start([orders, lines]);
  const readOfSlot = `SELECT query_start::text FROM pg_stat_activity, pg_publication_tables
    WHERE tablename = 'lines' AND application_name = '${slot}' AND query LIKE '%pg_replication_slots%'`;
  const reads = new Set<unknown>();
  await until("the capture waits for the slot, or has failed", async () => {
    for (const time of await scene.run(readOfSlot)) reads.add(time);
    return reads.size > 2 || scene.warnings.length > 0;
  });
  await meanwhile();
  await scene.run(`SELECT pg_terminate_backend((${holder}))`);
  return running;
}

test("a table that leaves the publication while a start waits for the slot is added again", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS + LINES);
  await using running = await addLines(scene, () =>
    scene.run(`ALTER PUBLICATION moldau_${scene.name} DROP TABLE lines`),
  );
  await running.caughtUp();
  await scene.run("INSERT INTO lines VALUES (2)");
  await running.caughtUp();
  assert.deepEqual(await scene.records("lines"), ['copy 1 {"id":1}', 'insert 2 {"id":2}']);
  assert.deepEqual(scene.warnings, []);
});

test("the first copy of an added table can be resumed, although a change has come before it", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS + LINES);
  const writer = await scene.session();
  await using running = await addLines(scene, async () => {
    await scene.run("INSERT INTO lines VALUES (2)");
    // The copy waits for this transaction.
    await writer.query("BEGIN; SELECT pg_current_xact_id()");
  });
  const states = async (): Promise<TableState[]> => Object.values((await noteOf(scene))!.tables);
  await until("the note has both tables", async () => (await states()).length === 2);
  assert.deepEqual(new Set(await states()), new Set([{ done: true }, { first: true }]));
  await writer.query("COMMIT");
  await running.caughtUp();
  assert.deepEqual(await scene.records("lines"), ['insert 2 {"id":2}', 'copy 1 {"id":1}']);
});

/** What a capture does at its start with a slot that continues its note, and with one that does not. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  noteReader,
  noteText,
  type CaptureNote,
  type LastTransaction,
} from "../../../src/libraries/postgres/capture/capture-note.ts";
import { captureSettingsOf } from "../../../src/libraries/postgres/capture/capture-options.ts";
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

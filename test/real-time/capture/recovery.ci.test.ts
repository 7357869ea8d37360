/** What a capture does at its start with a slot that continues its note, and with one that does not. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { postgresForFile } from "../postgres/server.fixture.ts";
import { anyTable, CAPTURE_SERVER, CaptureScene } from "./capture-scene.fixture.ts";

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

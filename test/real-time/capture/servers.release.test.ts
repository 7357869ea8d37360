/** Servers with which a capture cannot work, or must wait. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { startPgBouncer } from "../../interop/postgres.ts";
import { postgresForFile } from "../postgres/server.fixture.ts";
import { anyTable, CAPTURE_SERVER, CaptureScene, until } from "./capture-scene.fixture.ts";

const postgres = await postgresForFile(CAPTURE_SERVER);
const scratch = scratchFolder();
after(() => scratch.remove());
const ORDERS = "CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (1)";
const orders = anyTable("orders", ["id"]);

test("a pooler is refused", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  await using pooler = await startPgBouncer(join(scratch.path, "pgbouncer.log"), postgres);
  await assert.rejects(scene.once([orders], { database: pooler.url }), {
    code: "CAPTURE_REFUSED",
    message: /that of a pooler/,
  });
});

test("PostgreSQL 13 is refused", async () => {
  await using scene = await CaptureScene.open(await postgresForFile({ version: 13 }), ORDERS);
  await assert.rejects(scene.once([orders]), {
    code: "CAPTURE_REFUSED",
    message: /older than PostgreSQL 14/,
  });
});

test("a transaction that delays a new slot or a repair is named, with the statement that ends it", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  for (const state of ["waiting", "copying"]) {
    await (await scene.session()).query("BEGIN; INSERT INTO orders VALUES (2)");
    await using running = scene.start([orders]);
    await until("the capture reports the delay", () => running.status().error);
    assert.partialDeepStrictEqual(running.status(), { state, isHealthy: false });
    await scene.run(running.status().error!.split("run:\n")[1]!);
    await running.caughtUp();
    assert.partialDeepStrictEqual(running.status(), { isHealthy: true, error: undefined });
    await running.stop();
    await scene.run("VACUUM FULL orders");
  }
  assert.deepEqual(await scene.records("orders"), ['copy 1 {"id":1}']);
});

test("a query_timeout in the URL does not end the stream", async () => {
  await using scene = await CaptureScene.open(postgres, ORDERS);
  await using running = scene.start([orders], { database: `${scene.url}?query_timeout=2000` });
  await running.caughtUp();
  const { timeMs } = (await scene.report())!;
  await until(
    "the idle capture has reported",
    async () => (await scene.report())!.timeMs > timeMs + 2_000,
  );
  assert.deepEqual(scene.warnings, []);
});

test("a lock that keeps a new table out of the publication is named in the report", async () => {
  await using scene = await CaptureScene.open(
    postgres,
    `${ORDERS}; CREATE TABLE more (id int PRIMARY KEY)`,
  );
  await scene.once([orders]);
  const session = await scene.session();
  await session.query("BEGIN; LOCK more IN SHARE UPDATE EXCLUSIVE MODE");
  await using running = scene.start([orders, anyTable("more", ["id"])]);
  await until("the report has an error", async () => (await scene.report())!.error);
  assert.match((await scene.report())!.error!, /^another session locks public.more/);
  await session.query("COMMIT");
  await running.caughtUp();
});

/** Runs the examples of docs/develop/capture.md, with PostgreSQL and Chromium. */
import assert from "node:assert/strict";
import { createServer, type RequestListener } from "node:http";
import { test } from "node:test";
import { z } from "zod";
import { browserModule } from "../../../scripts/build/browser-module.ts";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { json, topic } from "../../../src/libraries/client/index.ts";
import { liveView, sendLive } from "../../../src/libraries/live/index.ts";
import { capture, table } from "../../../src/libraries/postgres/index.ts";
import { streams, testStreams, tumbling } from "../../../src/libraries/streams/index.ts";
import { runWith } from "../../client/documented-program.fixture.ts";
import { borrowBrowser } from "../browser/shared-browser.fixture.ts";
import { reservePort } from "../ports.fixture.ts";
import { postgresForFile } from "../postgres/server.fixture.ts";
import { CaptureScene, until } from "./capture-scene.fixture.ts";

const postgres = await postgresForFile({ settings: { wal_level: undefined } });
for (const statement of markedBlock("capture-server").trim().split("\n"))
  await postgres.query(statement);
await postgres.restart();

const NAMES = {
  assert,
  capture,
  json,
  liveView,
  sendLive,
  streams,
  table,
  testStreams,
  topic,
  tumbling,
  z,
};
const PROGRAM = markedBlock("capture-program").replaceAll(/^import .*/gm, "");
const SHOP = `
  CREATE TABLE restaurants (id bigint PRIMARY KEY, city text NOT NULL);
  CREATE TABLE orders (id bigserial PRIMARY KEY, restaurant_id bigint, cents int, status text DEFAULT 'paid', created_at timestamptz DEFAULT now());
  INSERT INTO restaurants SELECT n, 'city ' || n % 3 FROM generate_series(1, 10) AS n;
  INSERT INTO orders SELECT nextval('orders_id_seq'), 1 + n % 10, n, 'paid', timestamptz '2020-01-01 12:00Z' + n % 2 * interval '1 day' FROM generate_series(1, 300) AS n`;
const REVENUE = `SELECT city || ': ' || sum(cents) FROM orders JOIN restaurants ON restaurants.id = restaurant_id WHERE status <> 'cancelled' GROUP BY city ORDER BY 1`;

test("the page equals SQL after changes, a crash of the database and a lost slot, and the capture can be removed", async () => {
  await using scene = await CaptureScene.open(postgres, SHOP);
  await using cleanup = new AsyncDisposableStack();
  const port = await reservePort();
  const files: Record<string, readonly [string, string]> = {
    "/": ["text/html", markedBlock("live-page")],
    "/moldau-browser.js": ["text/javascript", browserModule()],
  };
  const withPage = (live: RequestListener) =>
    cleanup.adopt(
      createServer((request, response) => {
        const [type, text] = files[request.url!] ?? [];
        if (type === undefined) live(request, response);
        else response.writeHead(200, { "content-type": type }).end(text);
      }),
      (server) => server.close().closeAllConnections(),
    );
  const given = {
    connect: () => scene.kafka,
    process: { env: { DATABASE_URL: scene.url } },
    createServer: withPage,
  };
  const code = PROGRAM.replace("listen(3000)", `listen(${port}, "127.0.0.1")`).replace(
    /^await Promise.all.*/m,
    "return shop;",
  );
  const shop = (await runWith({ ...NAMES, ...given }, code)) as ReturnType<typeof capture>;
  const borrowed = cleanup.adopt(await borrowBrowser(), (one) => one.release());
  const page = cleanup.use(await borrowed.browser.newPage());
  await page.goto(`http://127.0.0.1:${port}/`);
  const changed = async (sql: string): Promise<void> => {
    const session = await scene.session();
    await session.query(sql);
    const expected = (await session.query({ text: REVENUE, rowMode: "array" })).rows.join();
    await until(
      `the page shows ${expected}`,
      async () => (await page.locator("li").allTextContents()).sort().join() === expected,
    );
  };
  await changed("SELECT");
  await changed(
    "UPDATE orders SET status = 'cancelled' WHERE id % 7 = 0; UPDATE restaurants SET city = 'Prague' WHERE id = 1",
  );
  await postgres.crash();
  await postgres.restart();
  await changed(
    "DELETE FROM orders WHERE id % 5 = 0; INSERT INTO orders (restaurant_id, cents) VALUES (1, 5)",
  );
  await changed(
    "DROP PUBLICATION moldau_shop; UPDATE orders SET cents = 2 * cents WHERE id < 50; DELETE FROM restaurants WHERE id = 2",
  );

  await shop.stop();
  await until(
    "the slot is free",
    async () => (await postgres.query("TABLE pg_stat_replication")).length === 0,
  );
  const session = await scene.session();
  await session.query(markedBlock("capture-removal"));
  await scene.moldau("group delete shop.capture");
  assert.deepEqual(
    (await session.query("SELECT FROM pg_replication_slots UNION ALL SELECT FROM pg_publication"))
      .rows,
    [],
  );
});

test("the first copy reaches a table by day, but neither the worker's mails nor the window", async () => {
  await using scene = await CaptureScene.open(postgres, SHOP);
  const orders = table("public.orders", {
    id: z.string(),
    status: z.string(),
    created_at: z.string(),
  });
  await using running = scene.start([orders]);
  await running.caughtUp();
  await scene.run(
    "INSERT INTO orders (created_at) VALUES ('2020-01-02 10:00Z'); UPDATE orders SET status = 'sent' WHERE id = 1",
  );
  await running.caughtUp();
  const confirmed: string[] = [];
  const given = {
    ...NAMES,
    orders,
    kafka: scene.kafka,
    confirm: ({ id }: { id: string }) => confirmed.push(id),
  };
  await runWith(given, markedBlock("capture-worker"));
  await until("a mail was sent", () => confirmed.length);
  assert.deepEqual(confirmed, ["301"]);

  const records = await Array.fromAsync(
    scene.kafka.consume(orders, { from: "earliest", until: "end" }),
  );
  const results = await runWith(
    { ...given, records },
    `${markedBlock("capture-windows")}
    const driver = testStreams(app);
    for (const { key, value, headers, timestamp } of records) await driver.send(orders, { key, value, headers, timestamp });
    const rows = async (step) => (await driver.rows(step)).map((row) => row.value);
    return [await rows(ordersByDay), await rows(newByMinute)];`,
  );
  assert.deepEqual(results, [[150, 151], [1]]);
});

test("the program is tested without a database", async () => {
  const declarations = PROGRAM.slice(0, PROGRAM.indexOf("const kafka"));
  await assert.doesNotReject(runWith(NAMES, declarations + markedBlock("capture-test")));
});

/** Captures on the pages, at a phone's width. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { z } from "zod";
import { capture, table } from "../../../src/libraries/postgres/index.ts";
import { noteReport } from "../../console/captures.fixture.ts";
import { startPostgres } from "../../interop/postgres.ts";
import { violationsIn } from "./accessibility.fixture.ts";
import { cluster, open, useConsole } from "./cluster.fixture.ts";
import { page, PHONE, useBrowser } from "./windows.fixture.ts";

const MARKUP = `<img src=x onerror=alert()> ${"x".repeat(100)}`;

useBrowser({ viewport: PHONE });
useConsole({ network: "tcp" });

const fact = (name: string) => page.locator(".facts > div").filter({ hasText: name }).locator("dd");

test("a real capture is healthy while it streams, and shows the error at a row that is too large", async () => {
  await using postgres = await startPostgres(join(cluster.folder, "postgres.log"), {
    settings: { max_slot_wal_keep_size: "1GB" },
  });
  await postgres.query("CREATE TABLE orders (id int PRIMARY KEY, remark text)");
  const columns = { id: z.number(), remark: z.string() };
  const tables = [table("orders", columns, { config: { "max.message.bytes": "1000" } })];
  const shop = capture(cluster.kafka, { name: "shop", database: postgres.url, tables });
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => shop.stop());
  await shop.caughtUp();

  await open("#/");
  const row = page.getByRole("row").filter({ hasText: "streaming" });
  await row.getByRole("link", { name: "shop" }).click();
  await fact("Health").getByText("healthy", { exact: true }).waitFor();
  await fact("Retained log")
    .filter({ hasText: /\d K?B/ })
    .waitFor();
  assert.equal(await page.getByText(/No members|Reset offsets/).count(), 0);

  await postgres.query(
    "INSERT INTO orders SELECT 1, string_agg(md5(n::text), '') FROM generate_series(1, 200) n",
  );
  await page.getByText(/Last error: .*MESSAGE_TOO_LARGE/).waitFor();
  await fact("Health").getByText("not healthy").waitFor();
  await open("#/");
  await page.getByRole("link", { name: "Capture shop is failing" }).waitFor();
});

test("a copy shows its progress, and an error stays text", async () => {
  const copy = { topic: "public.orders", rows: 5000, estimatedRows: 20_000, tablesLeft: 2 };
  await noteReport(cluster.kafka, "crm", { state: "copying", copy, error: MARKUP });
  await open("#/groups/crm.capture");
  await page.getByText("5,000 of about 20,000 rows").waitFor();
  assert.equal(await page.getByRole("progressbar").getAttribute("aria-valuenow"), "25");
  await page.getByText(MARKUP).waitFor();
  assert.equal(await page.locator("img[src=x]").count(), 0);
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), PHONE.width);
  assert.deepEqual(await violationsIn(page), []);
});

test("a silent capture is in Flow and among the groups, but not among the unused ones", async () => {
  await noteReport(cluster.kafka, "old", { timeMs: 0, progressMs: 0 });
  await open("#/flow");
  await page.getByRole("button").filter({ hasText: "old." }).getByText("silent").waitFor();
  assert.equal(await page.getByText("no consumer").count(), 0);
  await open("#/groups?q=old");
  await page.getByText("silent").waitFor();
  await page.getByLabel("Without members").check();
  await page.getByText("No group matches.").waitFor();
});

/** The pages of stream programs. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { json, topic } from "../../../src/libraries/client/index.ts";
import { streams } from "../../../src/libraries/streams/index.ts";
import { Shop } from "../../streams/programs/shop.fixture.ts";
import { violationsInBothThemes } from "./accessibility.fixture.ts";
import { cluster, hurry, open, useConsole } from "./cluster.fixture.ts";
import { page, PHONE, useBrowser } from "./windows.fixture.ts";
import { block, startWindows } from "../../streams/programs/trouble.fixture.ts";

useBrowser();
useConsole();

test("a program appears with its topology and figures, also on a phone, and stays when it stops", async () => {
  await open("#/streams");
  await page.getByText("A program appears here").waitFor();
  const entry = page.getByRole("navigation", { name: "Screens" }).getByText("Streams");
  assert.equal(await entry.count(), 0);
  const shop = new Shop(cluster);
  const running = await hurry(shop.start("a"));
  await shop.sell(["tea", null]);
  await hurry(entry.waitFor());
  await page.getByRole("link", { name: "shop" }).click();
  const counts = page.getByRole("button", { name: /^counts .*1 skipped .*\/s · \d+ B/ });
  await hurry(counts.waitFor());
  const times = page.getByRole("region", { name: "Stream time of each stage" });
  await hurry(times.getByText(/T\d\d:.*Z/).waitFor());
  assert.deepEqual(await violationsInBothThemes(page), []);

  await page.setViewportSize(PHONE);
  await page.getByRole("button", { name: /^sales .*lag 0/ }).press("Enter");
  await page.getByRole("dialog").getByRole("link", { name: "sales" }).waitFor();
  await page.keyboard.press("Escape");
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), PHONE.width);

  await running.close();
  await page.getByText("No instance is running").waitFor();
  assert.doesNotMatch(await page.getByRole("button", { name: /^counts/ }).innerText(), /\/s/);

  await hurry(shop.start("a"));
  await open("#/topics/shop-counts-changelog");
  await hurry(page.getByText("internal", { exact: true }).waitFor());
  await cluster.kafka.admin.deleteTopic("shop-counts-changelog");
  await open("#/streams/shop");
  await hurry(page.getByRole("alert").getByText("STATE_LOST").waitFor());
  assert.match(await page.getByRole("alert").innerText(), /moldau -b \S+ streams reset shop/);
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), PHONE.width);
});

test("a stalled and a failed program are red in the overview and the lists, and nothing advises deleting them", async () => {
  const stalled = await hurry(startWindows(cluster, "revenue"));
  const failed = await hurry(startWindows(cluster, "billing"));
  await hurry(block(cluster, stalled.input.name));
  await hurry(failed.send("poison"));
  await cluster.broker.clock.advance(70_000);
  await open("#/");
  const warnings = page.getByRole("list", { name: "Warnings" });
  await hurry(warnings.getByText("Records wait in revenue.in-0").waitFor());
  await hurry(warnings.getByText("stopped with STEP_FAILED").waitFor());
  assert.doesNotMatch(await warnings.innerText(), /delete|no members|poison/);
  for (const address of ["#/", "#/groups", "#/streams"]) {
    await open(address);
    for (const [name, state] of Object.entries({ revenue: "stalled", billing: "failed" })) {
      const row = page
        .getByRole("row")
        .filter({ has: page.getByRole("link", { name, exact: true }) });
      await hurry(row.locator(".badge.bad:visible").getByText(state).waitFor());
    }
  }
  await page.getByRole("link", { name: "revenue" }).click();
  await page.getByRole("status").getByText("open transaction").waitFor();
  assert.equal(await page.locator("main .badge.good").count(), 0);
});

test("a program shows the step for which its records wait", async () => {
  const declare = (name: string) =>
    topic(name, { key: "string", value: json<number>(), partitions: 1 });
  const [orders, payments] = [declare("sums.orders"), declare("sums.payments")];
  const app = streams("sums", { idleMs: 60_000 });
  app
    .stream(orders)
    .leftJoin("paid", app.stream(payments), { beforeMs: 0, afterMs: 900_000, graceMs: 0 })
    .toTable("last");
  const kafka = await hurry(cluster.connect("sums"));
  for (const declared of [orders, payments]) {
    await hurry(kafka.admin.ensure(declared));
    await hurry(kafka.producer().send(declared, { key: "k", value: 1 }));
  }
  const running = await hurry(app.start(kafka));
  cluster.defer(() => running.close());
  await open("#/streams/sums");
  await hurry(page.getByText("last waits for paid").waitFor());
});

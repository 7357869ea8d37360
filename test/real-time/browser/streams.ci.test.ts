/** The pages of stream programs. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Shop } from "../../streams/programs/shop.fixture.ts";
import { violationsInBothThemes } from "./accessibility.fixture.ts";
import { cluster, hurry, open, useConsole } from "./cluster.fixture.ts";
import { page, PHONE, useBrowser } from "./windows.fixture.ts";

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
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), PHONE.width);
});

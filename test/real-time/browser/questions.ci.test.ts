/** Counting and following records on a phone, in a read-only console. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { violationsInBothThemes } from "./accessibility.fixture.ts";
import { cluster, open, useConsole } from "./cluster.fixture.ts";
import { showView } from "./search-bar.fixture.ts";
import { page, PHONE, useBrowser } from "./windows.fixture.ts";

const ODD = `<b>bold</b>${"x".repeat(200)}`;
const LONG_DECIMAL = '{"amount":99999999.999999999}';
const BINARY_KEYS = [
  ["0000000000000011", "17"],
  ["3ff8000000000000", "1.5"],
  ["ff0102", "0xff0102"],
  [Buffer.from('{"id": 18}').toString("hex"), '{"id": 18}'],
] as const;

useBrowser({ viewport: PHONE });
useConsole({
  async prepare() {
    await cluster.kafka.admin.createTopic({ name: "orders" });
    const value = JSON.stringify({ region: ODD, total: -1234.5 });
    await cluster.kafka.producer().sendAll(
      "orders",
      [ODD, ODD, "other"].map((key) => ({ key, value })),
    );
    await cluster.kafka.admin.createTopic({ name: "ledger" });
    await cluster.kafka.producer().sendAll(
      "ledger",
      BINARY_KEYS.map(([hex]) => ({ key: Buffer.from(hex, "hex"), value: LONG_DECIMAL })),
    );
  },
  start: () => cluster.startConsole({ isReadOnly: true }),
});

async function checkPage(): Promise<void> {
  assert.equal(await page.locator("main b", { hasText: "bold" }).count(), 0);
  const overflowing = await page
    .locator("html, .card, .table-wrap")
    .evaluateAll((all) =>
      all.filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.className),
    );
  assert.deepEqual(overflowing, []);
  assert.deepEqual(await violationsInBothThemes(page), []);
}

test("a count can be stopped, keeps records as text, and says that it lacks the JavaScript filter", async () => {
  await open("#/topics/orders?filter=false");
  await page.route("**/search?*", () => undefined);
  await showView("Count");
  await page.getByLabel("Count by").fill("value.region");
  await page.keyboard.press("Enter");
  await page.waitForURL(/by=value/);
  await page.getByRole("button", { name: "Stop" }).click();
  await page.getByText("The search was stopped before it had a count.").waitFor();
  await page.unroute("**/search?*");
  await page.getByLabel("Add up").fill("value.total");
  await page.keyboard.press("Enter");
  await page.getByRole("row", { name: `${ODD} 3 -3,703.5` }).waitFor();
  await page.getByRole("img", { name: "Sum of value.total per" }).waitFor();
  await page.getByText("js: false does not apply here.").waitFor();
  await checkPage();
});

test("a timeline keeps records as text, and its range can be changed", async () => {
  await open("#/topics/orders?at=0:0");
  await page.getByRole("dialog").getByRole("link", { name: "Follow" }).click();
  await page.getByRole("status").getByText("2 records").waitFor();
  await checkPage();
  const before = page.getByLabel("Before");
  await before.fill("2099-11-11T11:11:11");
  await page.keyboard.press("Enter");
  await page.getByRole("status").getByText("until 2099-11-11 11:11:11 UTC").waitFor();
  await before.click({ position: { x: 15, y: 10 } });
  await page.keyboard.type("01032001");
  assert.equal(await before.inputValue(), "2001-01-03T11:11:11");
  await page.keyboard.press("Enter");
  await page.getByRole("status").getByText("until 2001-01-03 11:11:11 UTC").waitFor();
  await page.getByRole("status").getByText("0 records").waitFor();
  await page.getByRole("button", { name: "Any time" }).click();
  await page.getByRole("list", { name: "Timeline" }).getByRole("link").last().click();
  await page.getByRole("dialog", { name: "Record 1 of partition 0" }).waitFor();
});

test("a key is shown in the form that finds it, and a long decimal with all its digits", async () => {
  for (const [, shown] of BINARY_KEYS) {
    await open(`#/topics/ledger?key=${encodeURIComponent(shown)}`);
    await page.locator("td.key").getByText(shown, { exact: true }).waitFor();
    assert.deepEqual(await page.locator("td.key").allTextContents(), [shown]);
  }
  await open("#/topics/ledger?at=0:0");
  await page.getByRole("dialog").getByText("99999999.999999999").waitFor();
  await page.getByRole("dialog").getByRole("link", { name: "Follow" }).click();
  await page.getByRole("status").getByText("17", { exact: true }).waitFor();
  await checkPage();
});

test("a search says that JavaScript has rounded a decimal, or that it is too long", async () => {
  await open("#/topics/ledger?filter=value.amount<1e8");
  await page.getByText("JavaScript has rounded long decimals").waitFor();
  await open(`#/topics/ledger?search=${"x".repeat(20_000)}`);
  await page.getByText("The search is too long for the console.").waitFor();
});

/** The box "Find a key or trace id". */
import assert from "node:assert/strict";
import { test } from "node:test";
import { violationsInBothThemes } from "./accessibility.fixture.ts";
import { cluster, open, useConsole } from "./cluster.fixture.ts";
import { page, PHONE, useBrowser } from "./windows.fixture.ts";

const LONG = `<b>${"x".repeat(200)}`;

useBrowser();
useConsole({
  async prepare() {
    const { admin } = cluster.kafka;
    await admin.createTopics(["orders", "payments"].map((name) => ({ name, partitions: 1 })));
    const producer = cluster.kafka.producer();
    const timestamp = cluster.clock.nowMs() - 3 * 24 * 3_600_000;
    await producer.send("orders", { key: "order-1", value: "old", timestamp });
    for (const topic of ["orders", "payments"])
      await producer.send(topic, { key: "order-7", value: topic });
    await admin.alterGroupOffsets("batch", [{ topic: "orders", partition: 0, offset: 0 }]);
  },
});

const box = () => page.getByRole("textbox", { name: "Find a key or trace id" });
const summary = (text: string) => page.getByRole("status").getByText(text).waitFor();

async function find(text: string): Promise<void> {
  await box().waitFor();
  await page.keyboard.press("f");
  await page.keyboard.type(text);
  await page.keyboard.press("Enter");
}

test("the key f leads from any page to the timeline, and Enter repeats the search", async () => {
  await open("#/nodes");
  await find(" order-7");
  await summary("2 records");
  await summary("2 topics in the last 24 hours");
  await page.getByRole("list", { name: "Timeline" }).getByText("batch (no members)").waitFor();
  await page
    .getByText(/^partition \d+, offset \d+$/)
    .nth(1)
    .waitFor();
  assert.deepEqual(await violationsInBothThemes(page), []);
  await cluster.kafka.producer().send("payments", { key: "order-7", value: "refund" });
  await find("");
  await summary("3 records");
  await page.keyboard.type("gf");
  await page.getByRole("heading", { name: "Flow" }).waitFor();
  assert.equal(await box().inputValue(), "");
});

test("an empty timeline says what was searched, offers a wider range, and names a topic of that name", async () => {
  await open("#/");
  await find("order-1");
  await summary("0 records");
  await summary("orders, payments");
  await summary("only in the header traceparent");
  await page.getByRole("button", { name: "7 more days" }).press("Enter");
  await summary("1 record");
  await find("orders");
  await page.getByRole("link", { name: "a topic with this name" }).waitFor();
  await summary("0 records");
  assert.deepEqual(await violationsInBothThemes(page), []);
});

test("a search shows its progress, and leaving the page stops it", async () => {
  await open("#/");
  await page.route("**/api/trail?*", () => undefined, { times: 1 });
  const sent = page.waitForRequest("**/api/trail?*");
  await find("order-7");
  await page.getByLabel("Progress of the search").waitFor();
  await sent;
  const stopped = page.waitForEvent("requestfailed", (request) => request.url().includes("trail"));
  await page.keyboard.type("gt");
  await stopped;
});

test("the box and a long key fit a phone", async () => {
  await page.setViewportSize(PHONE);
  await open("#/");
  await box().fill(LONG);
  await box().press("Enter");
  await summary("0 records");
  assert.equal(await page.locator("main b").count(), 0);
  assert.equal(await page.locator("html").evaluate((all) => all.scrollWidth), PHONE.width);
  assert.deepEqual(await violationsInBothThemes(page), []);
});

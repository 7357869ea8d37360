/** Tests fields of messages as columns of the list and of downloads, in a real browser. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { violationsIn } from "./accessibility.fixture.ts";
import { cluster, load, useConsole } from "./cluster.fixture.ts";
import { menuItem, searched } from "./search-bar.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

const COUNT = 600;

useBrowser();
useConsole({ prepare });

async function prepare(): Promise<void> {
  await cluster.kafka.admin.createTopic({ name: "orders", partitions: 1 });
  const producer = cluster.kafka.producer();
  for (let id = 0; id < COUNT; id++) {
    const value = {
      // The list has less of a message than this.
      filling: "x".repeat(3000),
      id,
      status: id % 2 === 0 ? "PAID" : "=FAILED()",
      customer: { city: "Linz" },
    };
    producer.post("orders", { key: `order-${id}`, value: JSON.stringify(value) });
  }
  await producer.close();
}

test("fields are columns, remembered for the topic and part of the address", async () => {
  await load("#/topics/orders/messages");
  await page.getByRole("button", { name: "Columns" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Another field").fill("value.status");
  await page.keyboard.press("Enter");
  await dialog.getByLabel("Another field").fill("value.customer.city");
  await page.keyboard.press("Enter");
  await dialog.getByLabel("value.customer.city", { exact: true }).waitFor();
  assert.deepEqual(await violationsIn(page), []);
  await page.keyboard.press("Escape");
  await page.getByRole("cell", { name: "=FAILED()", exact: true }).first().waitFor();
  assert.match(page.url(), /columns=value.status%2Cvalue.customer.city/);
  await load("#/topics/orders/messages");
  await page.getByRole("columnheader", { name: "customer.city" }).waitFor();
  await page.getByRole("cell", { name: "Linz", exact: true }).first().waitFor();
  await load("#/topics/orders/messages?columns=value.id");
  await page.getByRole("cell", { name: "599", exact: true }).last().waitFor();
  assert.equal(await page.getByRole("columnheader", { name: "customer.city" }).count(), 0);
});

test("everything that was found is downloaded as CSV, with the columns", async () => {
  const download = async (query: string): Promise<string[]> => {
    await load(`#/topics/orders/messages?columns=value.status&${query}`);
    await searched();
    const downloading = page.waitForEvent("download");
    await (await menuItem("Download or replay", "Download all matches as CSV")).click();
    const file = await downloading;
    assert.equal(file.suggestedFilename(), "orders.csv");
    return readFileSync(await file.path(), "utf8")
      .trimEnd()
      .split("\r\n");
  };
  const found = await download("search=FAILED");
  assert.equal(found.length, 1 + COUNT / 2);
  assert.match(found[0] ?? "", /^\uFEFFtopic,partition,offset,.*,value\.status$/);
  assert.match(found[1] ?? "", /^orders,0,1,.*,'=FAILED\(\)$/);
  assert.deepEqual(await download("filter=value.id%252===1"), found);
});

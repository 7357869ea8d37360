/** Pages at the width of a phone. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { violationsIn } from "./accessibility.fixture.ts";
import { cluster, open, useConsole } from "./cluster.fixture.ts";
import { untilFound } from "./found-records.fixture.ts";
import { addCondition, chips, menuItem } from "./search-bar.fixture.ts";
import { page, PHONE, useBrowser } from "./windows.fixture.ts";

useBrowser({ viewport: PHONE });
useConsole({ prepare });

async function prepare(): Promise<void> {
  await cluster.kafka.admin.createTopic({ name: "orders" });
  const producer = cluster.kafka.producer();
  for (const key of ["a", "b"]) await producer.send("orders", { key, value: `order of ${key}` });
  await producer.close();
}

test("a topic's first records are on the first screen, and its other controls are one tap away", async (t) => {
  t.after(() => page.setViewportSize(PHONE));
  await open("#/topics/orders/messages?partition=0");
  for (const size of [
    { width: 390, height: 844 },
    { width: 360, height: 640 },
  ]) {
    await page.setViewportSize(size);
    const first = await page.getByRole("row", { name: "order of b" }).boundingBox();
    assert.ok(first!.y <= 320, `the records must begin in the upper half, not at ${first!.y}`);
  }
  assert.deepEqual(await chips(), ["partition = 0"]);
  await addCondition("key = a");
  await untilFound(1);
  await (await menuItem("More actions", "Delete records")).waitFor();
  await page.keyboard.press("Escape");
  await (await menuItem("Download or replay", "CSV")).waitFor();
  await page.getByText("On disk").waitFor();
  assert.doesNotMatch(await page.locator("body").innerText(), /message/i);
  assert.deepEqual(await violationsIn(page), []);
});

test("names of requests are not broken within a word", async () => {
  await open("#/nodes");
  const names = page.getByRole("region", { name: "Requests" }).locator(".cell-name");
  await names.first().waitFor();
  const heights = await names.evaluateAll((cells) =>
    cells.map((cell) => cell.getBoundingClientRect().height),
  );
  assert.ok(heights.length > 3);
  assert.ok(Math.max(...heights) < 1.5 * Math.min(...heights), heights.join());
});

test("a topic's size comes from the same answer as the sizes of its partitions", async () => {
  // The sampled size stays small, as if the topic had grown since the last sample.
  await page.route("**/api/topics/orders", async (route) => {
    const detail = (await (await route.fetch()).json()) as object;
    await route.fulfill({ json: { ...detail, sizeBytes: 7_700_000 } });
  });
  await open("#/topics/orders/partitions");
  await page.getByRole("region", { name: "Partitions", exact: true }).last().waitFor();
  assert.match(await page.locator(".topic-summary").innerText(), /7\.7\sMB/);
  await page.unrouteAll({ behavior: "wait" });
});

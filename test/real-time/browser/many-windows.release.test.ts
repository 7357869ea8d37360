/** The windows of a browser share six connections to the console. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { cluster, hurry, open, useConsole } from "./cluster.fixture.ts";
import { newContext, useBrowser } from "./windows.fixture.ts";

useBrowser();
useConsole();

test("slow counts in three windows leave connections for other requests, and end with their result", async () => {
  const { admin } = cluster.kafka;
  await admin.createTopic({ name: "large", partitions: 1 });
  const value = JSON.stringify({ region: "north", text: "x".repeat(500_000) });
  await cluster.kafka.producer().sendAll(
    "large",
    Array.from({ length: 40 }, () => ({ value })),
  );
  const limit = (rate: number | null) =>
    admin.alterClientQuotas([
      { entity: { "client-id": "moldau-console" }, quotas: { consumer_byte_rate: rate } },
    ]);
  await limit(100_000);
  const context = await newContext();
  const views = await Promise.all([0, 1, 2].map(() => context.newPage()));
  for (const view of views) {
    const counting = view.waitForResponse(/\/search\?.*by=/);
    await open("#/topics/large?count=1&by=value.region", view);
    await counting;
  }
  const other = await context.newPage();
  await open("#/topics/large/config", other);
  await other.getByRole("button", { name: "Edit cleanup.policy" }).waitFor();
  for (const view of views) assert.ok(await view.getByRole("button", { name: "Stop" }).isVisible());
  await limit(null);
  await hurry(
    Promise.all(views.map((view) => view.getByRole("row", { name: "north 40" }).waitFor())),
  );
});

test("nine windows that take turns get each new record once, and their other requests are answered", async () => {
  await cluster.kafka.admin.createTopic({ name: "followed", partitions: 1 });
  const context = await newContext();
  const views: Page[] = [];
  while (views.length < 9) {
    views.push(await context.newPage());
    await open("#/topics/followed/messages?tail=1", views.at(-1));
  }
  const untilAllShow = (text: RegExp) =>
    Promise.all(views.map((view) => view.getByText(text).waitFor()));
  await untilAllShow(/Live: 0 new records/);
  for (let count = 1; count <= 4; count++) {
    await cluster.kafka.producer().send("followed", { value: `record-${count}` });
    await untilAllShow(new RegExp(`Live: ${count} new record`));
    for (const view of views) {
      assert.equal(await view.getByText(/record-\d/).count(), count);
      assert.equal(await view.evaluate(`fetch("api/cluster").then(({ status }) => status)`), 200);
    }
  }
});

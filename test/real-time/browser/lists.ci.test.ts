/** Tests the lists of topics and groups in a real browser: several rows at once. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Route } from "playwright-core";
import { violationsIn } from "./accessibility.fixture.ts";
import { cluster, console_, hurry, open, useConsole } from "./cluster.fixture.ts";
import { DESKTOP, page, PHONE, useBrowser } from "./windows.fixture.ts";

useBrowser();
useConsole({ prepare });

async function prepare(): Promise<void> {
  const { admin } = cluster.kafka;
  const topics = ["orders", "tmp-1", "tmp-2", "tmp-3"];
  await admin.createTopics(topics.map((name) => ({ name, partitions: 1 })));
  await admin.createTopic({ name: "carts", configs: { "cleanup.policy": "compact" } });
  const producer = cluster.kafka.producer();
  await producer.send("carts", { key: "a", value: "x" });
  for (const topic of topics) await producer.send(topic, { value: "x" });
  await producer.close();
  for (const group of ["job-1", "job-2"]) {
    await admin.alterGroupOffsets(group, [{ topic: "orders", partition: 0, offset: 0 }]);
  }
}

const button = (name: string) => page.getByRole("button", { name, exact: true });
const cell = (name: string | RegExp) => page.getByRole("cell", { name });

test("a compacted topic says that it may have fewer records than were written", async () => {
  const { admin } = cluster.kafka;
  await open("#/topics");
  await page
    .getByRole("row", { name: /carts/ })
    .getByTitle("This counts offsets")
    .first()
    .waitFor();
  await page.getByRole("link", { name: "carts" }).click();
  await page.getByTitle("This counts offsets").first().waitFor();
  await page.getByText("newest per key").waitFor();
  await admin.deleteTopic("carts");
});

test("the list and the overview say how far a group is behind", async () => {
  const { admin } = cluster.kafka;
  await admin.createTopic({ name: "late", partitions: 1 });
  const producer = cluster.kafka.producer();
  for (const minutes of [300, 40, 39, 1]) {
    await producer.send("late", {
      value: "x",
      timestamp: cluster.clock.nowMs() - minutes * 60_000,
    });
  }
  await producer.close();
  // It has read one record, and waits for the next.
  const consumer = cluster.kafka.consume("late", { group: "slow", from: "earliest" });
  await consumer[Symbol.asyncIterator]().next();
  await consumer.commit([{ topic: "late", partition: 0, offset: 1 }]);
  await open("#/groups");
  const row = page.getByRole("row", { name: /slow/ });
  await row.getByText("40 min", { exact: true }).waitFor();
  await page.getByRole("link", { name: "Overview" }).click();
  await page.getByText("Group slow is 40 min behind").waitFor();
  const metrics = await console_.text("/metrics");
  assert.match(metrics, /moldau_group_late\{group="slow"\} 1\n/);
  assert.match(
    metrics,
    /moldau_group_lag_seconds\{group="slow",topic="late",partition="0"\} 24\d\d\n/,
  );
  await consumer.close();
  await admin.deleteGroup("slow");
  await admin.deleteTopic("late");
});

test("a group in a crash loop is stuck in the list, and has a warning of its own", async () => {
  const { admin } = cluster.kafka;
  await admin.alterGroupOffsets("fraud", [{ topic: "orders", partition: 0, offset: 0 }]);
  await using crashLoop = cluster.repeat(1000, async () => {
    await using consumer = cluster.kafka.consume("orders", { group: "fraud", commit: "manual" });
    await consumer[Symbol.asyncIterator]().next();
  });
  await open("#/");
  await hurry(page.getByText("Its members restart repeatedly").waitFor());
  await page.getByText("Group fraud makes no progress").waitFor();
  await open("#/groups");
  await page.getByRole("row", { name: /fraud/ }).getByText("stuck").waitFor();
  await page.getByRole("row", { name: /job-1/ }).getByText("no consumer").waitFor();
  await crashLoop[Symbol.asyncDispose]();
  await admin.deleteGroup("fraud");
});

test("the lag of groups fits a width of 360", async () => {
  await page.setViewportSize(PHONE);
  await open("#/groups");
  await page.getByRole("table", { name: "Groups" }).waitFor();
  const hidden = await page
    .getByRole("table", { name: "Groups" })
    .evaluate((list) => list.scrollWidth - list.clientWidth);
  await page.setViewportSize(DESKTOP);
  assert.equal(hidden, 0);
});

test("two topics are compared, and one is created like another", async () => {
  const { admin } = cluster.kafka;
  const configs = { "retention.ms": "7200000", "cleanup.policy": "compact", "segment.ms": "60000" };
  await admin.createTopic({ name: "model", partitions: 3, configs });
  await open("#/topics/orders/config");
  await page.getByLabel("Compare with").selectOption("model");
  await page.getByText("4 differences").waitFor();
  await page.getByRole("cell", { name: "partitions", exact: true }).waitFor();
  assert.deepEqual(await violationsIn(page), []);
  await button("Take over retention.ms").click();
  await button("Save").click();
  await button("Save anyway").click();
  await page.getByText("3 differences").waitFor();
  await open("#/topics/model/config");
  await page.getByRole("link", { name: "Create a topic like this" }).click();
  await page.getByText("segment.ms=60000").waitFor();
  await page.getByLabel("Name").fill("copy");
  await button("Create").click();
  await page.getByRole("heading", { level: 1, name: "copy" }).waitFor();
  assert.equal((await admin.describeTopic("copy")).partitions.length, 3);
  const own = await admin.describeConfigs({ type: "topic", name: "copy" } as never);
  const set = own
    .filter(({ source }) => source === "topic")
    .map(({ name, value }) => [name, value]);
  assert.deepEqual(Object.fromEntries(set), configs);
  await admin.deleteTopics(["copy", "model"]);
});

test("several topics are emptied and deleted after a preview", async () => {
  await open("#/topics?q=tmp");
  await page.getByLabel("Select all rows").check();
  await page.getByText("3 topics selected").waitFor();
  await page.getByLabel("Select tmp-3").uncheck();
  await button("Delete records").click();
  const confirm = page.getByLabel(/^Type the number of topics/);
  assert.equal(await button("Delete the records of 2 topics").isDisabled(), true);
  assert.deepEqual(await violationsIn(page), []);
  await page
    .getByRole("dialog")
    .getByText(/^The topic \S+ loses up to \d+ record/)
    .first()
    .waitFor();
  await confirm.fill("2");
  await button("Delete the records of 2 topics").click();
  await page.getByText("2 of 2 topics done").waitFor();
  assert.equal(await cell("1 record deleted").count(), 2);
  await button("Done").click();
  await page.getByLabel("Select all rows").check();
  // Another client deletes one of them before the preview. After it, the whole plan would be out of date.
  const deleteFirst = async (route: Route): Promise<void> => {
    await cluster.kafka.admin.deleteTopic("tmp-2");
    await route.continue();
  };
  await page.route("**/api/bulk*", deleteFirst, { times: 1 });
  await button("Delete topics").click();
  await confirm.fill("3");
  await page.getByText("Checking what this changes").waitFor({ state: "detached" });
  await using producer = cluster.kafka.producer();
  await Promise.all(Array.from({ length: 77 }, () => producer.send("tmp-1", { value: "x" })));
  await page.keyboard.press("Enter");
  await page.getByText(/showed no loss of records/).waitFor();
  await hurry(page.getByRole("dialog").getByRole("cell", { name: "77", exact: true }).waitFor());
  assert.equal(await confirm.inputValue(), "");
  await confirm.fill("3");
  await page.keyboard.press("Enter");
  await page.getByText("2 of 3 topics done, 1 refused").waitFor();
  await cell(/^refused/).waitFor();
  await button("Done").click();
  await page.getByText("No topic matches.").waitFor();
});

test("all groups without members are deleted at once, one with members stays", async () => {
  const consumer = cluster.kafka.consume("orders", { group: "busy", from: "earliest" });
  await consumer[Symbol.asyncIterator]().next();
  await open("#/groups");
  await page.getByText("3 groups", { exact: true }).waitFor();
  await page.getByLabel("Without members").check();
  await page.getByText("2 groups", { exact: true }).waitFor();
  await page.getByLabel("Select all rows").check();
  await page.getByLabel("Without members").uncheck();
  await page.getByLabel("Select busy").check();
  await button("Delete groups").click();
  await page.getByText("has members").waitFor();
  await page.getByLabel(/^Type the number of groups/).fill("3");
  await button("Delete 3 groups").click();
  await page.getByText("2 of 3 groups done, 1 refused").waitFor();
  const groups = await cluster.kafka.admin.listGroups();
  assert.deepEqual(
    groups.map(({ group }) => group),
    ["busy"],
  );
  await consumer.close();
});

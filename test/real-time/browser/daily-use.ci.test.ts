/** Tests in a real browser what people meet in their daily work: forms, positions, several windows. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { cluster, load, open, startCluster, useConsole } from "./cluster.fixture.ts";
import { untilFound } from "./found-records.fixture.ts";
import { menuItem } from "./search-bar.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

useBrowser();
useConsole({ prepare });

async function prepare(): Promise<void> {
  const { admin } = cluster.kafka;
  for (const name of ["orders", "archive"]) await admin.createTopic({ name, partitions: 1 });
  const producer = cluster.kafka.producer();
  const startMs = cluster.clock.nowMs() - 3_600_000;
  for (let index = 0; index < 20; index++) {
    const timestamp = startMs + index * 60_000;
    for (const topic of ["orders", "archive"])
      await producer.send(topic, { value: "x", timestamp });
  }
  await producer.close();
}

const button = (name: string | RegExp) => page.getByRole("button", { name, exact: true });

test("seven windows follow a topic, and the first still gets answers", async (t) => {
  await open("#/topics/orders/messages?tail=1");
  // Windows of one browser share six connections.
  const others: Page[] = [];
  for (let index = 0; index < 6; index++) others.push(await page.context().newPage());
  t.after(() => Promise.all(others.map((view) => view.close())));
  for (const view of others) await open("#/topics/archive/messages?tail=1", view);
  for (const view of [page, ...others]) await view.getByText(/Live: 0 new records/).waitFor();
  await page.getByRole("link", { name: "Configuration" }).click();
  await button("Edit cleanup.policy").waitFor();
});

test("a setting takes 3 days, and a refusal stays in the dialog until a change", async () => {
  await open("#/topics/orders/config");
  await button("Edit retention.ms").click();
  const value = page.getByLabel(/^Value/);
  await value.fill("soon");
  await button("Save").click();
  const refusal = page.getByRole("dialog").getByRole("alert");
  await refusal.waitFor();
  assert.equal(await value.getAttribute("aria-invalid"), "true");
  await value.fill("3 days");
  await refusal.waitFor({ state: "detached" });
  await page.getByText("259200000 = 3 d").waitFor();
  await button("Save").click();
  await page.getByText(/is lowered from .* to 3 days/).waitFor();
  await button("Save anyway").click();
  await page.getByRole("cell", { name: /^259200000/ }).waitFor();
});

test("a shorter retention says first what it deletes", async () => {
  await open("#/topics/orders/config");
  await button("Edit retention.ms").click();
  // The records are from 60, 59 … 41 minutes ago.
  await page.getByLabel(/^Value/).fill("50m");
  await page.getByText(/^The topic orders loses up to 1\d records/).waitFor();
  await page.getByLabel(/^Value/).fill("2 days");
  await page.getByText("No record of orders is beyond the new limits yet.").waitFor();
  await page.keyboard.press("Escape");
});

test("a setting with few values offers them", async () => {
  await open("#/topics/orders/config");
  await button("Edit message.timestamp.type").click();
  await page.getByLabel(/^Value/).selectOption("LogAppendTime");
  await button("Save").click();
  await page.getByRole("cell", { name: "LogAppendTime", exact: true }).waitFor();
});

test("text copied from an opened message is found", async () => {
  await cluster.kafka.admin.createTopic({ name: "json", partitions: 1 });
  const producer = cluster.kafka.producer();
  for (const value of [
    '{"status":"FAILED","n":1}',
    '{ "status" : "FAILED" }',
    '{"status":"PAID"}',
  ]) {
    await producer.send("json", { value });
  }
  await producer.close();
  await open(`#/topics/json/messages?search=${encodeURIComponent('"status": "FAILED"')}`);
  await untilFound(2, 3);
});

test("the flow begins with what moves", async () => {
  // What other tests have written counts as traffic for some seconds.
  await using quiet = await startCluster();
  const producer = quiet.kafka.producer();
  for (const name of ["orders", "archive"]) {
    await quiet.kafka.admin.createTopic({ name, partitions: 1 });
    await producer.send(name, { value: "x" });
  }
  // The console samples from its start, so an earlier start would see these records as traffic.
  const { address } = await quiet.startConsole();
  await page.goto(`${address}/#/flow`);
  await page.getByText(/nothing has traffic now/).waitFor();
  quiet.repeat(200, () => producer.send("orders", { value: "x" }));
  await page.getByRole("button", { name: /^topic archive/ }).waitFor({ state: "detached" });
  await page.getByRole("button", { name: /^topic orders/ }).waitFor();
  await page.getByLabel("Hide idle").uncheck();
  await page.getByRole("button", { name: /^topic archive/ }).waitFor();
});

test("an offset beyond the end is named, and the slider is one step back", async () => {
  await open("#/topics/archive/messages");
  await page.getByRole("slider", { name: "Start of the range" }).focus();
  for (let index = 0; index < 3; index++) await page.keyboard.press("ArrowRight");
  await page.waitForURL(/from=time/);
  await page.goBack();
  await page.waitForURL(/messages$/);
  await open("#/topics/archive/messages?from=offset:999");
  await page.getByText("Partition 0 ends at offset 20.").waitFor();
});

test("a header without a colon is not dropped", async () => {
  await open("#/topics/archive/messages");
  await button("Produce").click();
  const produce = page.getByRole("dialog").getByRole("button", { name: "Produce", exact: true });
  await page.getByLabel(/^Headers/).fill("a: 1\nno colon");
  await page.getByText("Line 2 of the headers has no name before a colon.").waitFor();
  assert.equal(await produce.isDisabled(), true);
  await page.getByLabel(/^Headers/).fill("a: 1");
  await page.getByLabel("Value", { exact: true }).fill('{"broken": ');
  await page.getByText(/This is not valid JSON/).waitFor();
  await produce.click();
  await page.getByText(/Written at offset/).waitFor();
});

test("after a replay its dialog leads to the new topic", async () => {
  await open("#/topics/archive/messages");
  await (await menuItem("Download or replay", "Replay")).click();
  await page.getByRole("dialog").getByRole("button", { name: "Replay", exact: true }).click();
  await page.getByRole("link", { name: "Open archive-replay" }).click();
  await page.getByRole("heading", { level: 1, name: "archive-replay" }).waitFor();
});

test("a replay starts with the selection of the page, and says what it cannot apply", async () => {
  const dialog = page.getByRole("dialog");
  const openReplay = async (query: string): Promise<void> => {
    await load(`#/topics/archive/messages?${query}`);
    await (await menuItem("Download or replay", "Replay")).click();
    await dialog.getByLabel("Target topic").fill("part");
  };
  const assertCopies = async (count: number): Promise<void> => {
    await dialog.getByRole("button", { name: "Replay", exact: true }).click();
    await dialog.getByText(new RegExp(`^${count} records? copied to part`)).waitFor();
    await page.keyboard.press("Escape");
  };
  await openReplay("partition=0&from=offset:5&to=offset:8");
  await dialog.getByText("3 records will be copied. Offsets by partition: 0:5-7").waitFor();
  assert.equal(await dialog.getByText(/cannot apply/).count(), 0);
  await assertCopies(3);

  const times: number[] = [];
  for await (const { timestamp } of cluster.kafka.consume("archive", { until: "end" }))
    times.push(timestamp);
  const fromMs = times[15]! + 1;
  await openReplay(`from=time:${fromMs}&search=x&where=offset>17`);
  await dialog.getByRole("group", { name: "Conditions" }).getByText("offset>17").waitFor();
  await dialog.getByRole("button", { name: "As CLI" }).click();
  const command = `moldau replay archive part --create --keep-partitions --from s@${fromMs} --text x --where 'offset>17'`;
  await page.getByLabel("commands", { exact: true }).getByText(command).waitFor();
  await page.keyboard.press("Escape");
  await assertCopies(2);
  await openReplay(`from=time:${fromMs}`);
  await assertCopies(times.filter((time) => time >= fromMs).length);
  await openReplay(`from=offset:2&to=time:${fromMs}`);
  await assertCopies(14);

  await openReplay("filter=true");
  const notice = dialog.getByRole("note").filter({ hasText: "A replay cannot apply js: true." });
  await notice.getByText("download them").waitFor();
  assert.ok(await notice.evaluate((note) => note.scrollWidth <= note.clientWidth));
  await page.keyboard.press("Escape");
});

test("an address without a page or a group says so and offers no actions", async () => {
  await open("#/nowhere/x");
  await page.getByText(/The console has no page/).waitFor();
  await open("#/groups/nobody");
  await page.getByRole("alert").waitFor();
  assert.equal(await button("Reset offsets").count(), 0);
});

test("a topic that another client deletes is gone from its page, with its actions", async () => {
  const { admin } = cluster.kafka;
  await admin.createTopic({ name: "short-lived", partitions: 1 });
  await open("#/topics");
  await page.getByRole("link", { name: "short-lived" }).click();
  await button("Download or replay").waitFor();
  await admin.deleteTopic("short-lived");
  await page.getByText(/short-lived: the topic or partition does not exist/).waitFor();
  await button("Download or replay").waitFor({ state: "detached" });
  assert.equal(await button("More actions").count(), 0);
});

test("a form sends one request at a time, and can be submitted again after a refusal", async () => {
  const held = Promise.withResolvers<void>();
  let requests = 0;
  await page.route("**/api/topics", async (route) => {
    requests++;
    await held.promise;
    await route.continue();
  });
  await load("#/topics");
  await button("Create topic").click();
  await page.getByLabel("Name", { exact: true }).fill("submitted-once");
  await page.getByLabel("Replicas").fill("9");
  await button("Create").press("Enter");
  await page.keyboard.press("Enter");
  held.resolve();
  await page.getByRole("dialog").getByRole("alert").waitFor();
  assert.equal(await page.locator(":focus").innerText(), "Create");
  await page.getByLabel("Replicas").fill("1");
  await button("Create").click();
  await page.getByRole("heading", { name: "submitted-once" }).waitFor();
  assert.equal(requests, 2);
  await page.unrouteAll();
});

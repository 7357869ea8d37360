/** Failing records and dead letters on the pages, at a phone's width. */
import assert from "node:assert/strict";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { actionsIn, letter, markTopic, noteFailure } from "../../client/dead-letters.fixture.ts";
import { violationsIn } from "./accessibility.fixture.ts";
import { cluster, hurry, load, open, useConsole } from "./cluster.fixture.ts";
import { page, PHONE, useBrowser } from "./windows.fixture.ts";

const MARKUP = `=<img src=x onerror=alert()> ${"x".repeat(100)}`;

useBrowser({ viewport: PHONE });
useConsole({
  async prepare() {
    const { kafka } = cluster;
    await kafka.admin.createTopics([{ name: "orders" }, { name: "dead" }]);
    await kafka.producer().send("orders", { value: "order" });
    await kafka.producer().sendAll("dead", [
      letter({ offset: 1 }),
      letter({ offset: 2 }),
      letter({ offset: 3, name: "Odd", error: MARKUP }),
      {
        value: "row",
        headers: {
          "__connect.errors.topic": "orders",
          "__connect.errors.connector.name": "sink",
        },
      },
    ]);
    await markTopic(kafka, { group: "billing", topic: "dead" });
    const failure = { offset: 0, attempts: 12, sinceMs: Date.now(), name: "Down", message: MARKUP };
    await noteFailure(kafka, { group: "billing", topic: "orders", ...failure });
  },
});

const causeWith = (hasText: string) =>
  page.getByRole("list", { name: "Causes" }).getByRole("listitem").filter({ hasText });

async function assertPlainAndNarrow(): Promise<void> {
  assert.equal(await page.locator("img[src=x]").count(), 0);
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), PHONE.width);
}

test("the overview, Flow and the group's page name the failing record, and its error stays text", async () => {
  for (const hash of ["#/", "#/flow", "#/groups/billing"]) {
    await open(hash);
    await page
      .getByRole("heading", {
        level: 1,
        name: { "#/": "Overview", "#/flow": "Flow" }[hash] ?? "billing",
      })
      .waitFor();
    await hurry(
      page.getByText("orders-0@0 has failed 12 times since").filter({ hasText: MARKUP }).waitFor(),
    );
    await assertPlainAndNarrow();
  }
});

test("a topic lists the letters of a connector with only a replay, and its CSV has no formula", async () => {
  await open("#/topics/dead/dead-letters");
  await causeWith(MARKUP).getByRole("button", { name: "Run again" }).waitFor();
  assert.equal(await causeWith("connector sink").getByRole("button").innerText(), "Replay…");
  await causeWith("connector sink").getByRole("button").click();
  await page.getByRole("dialog").getByText("1 record will be copied.").waitFor();
  assert.equal(await page.getByLabel("Target topic").inputValue(), "orders");
  await page.keyboard.press("Escape");
  await assertPlainAndNarrow();
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "Download the causes as CSV" }).click();
  assert.ok((await text(await (await download).createReadStream())).includes(`,Odd,'${MARKUP},`));
});

test("the dialog counts first, can be stopped and repeated, and changes only the letters that it has counted", async () => {
  await open("#/groups/billing");
  await causeWith("Declined").getByRole("button", { name: "Run again" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText("2 letters will run again.").waitFor();
  assert.deepEqual(await violationsIn(page), []);
  await cluster.kafka.producer().send("dead", letter({ offset: 4 }));
  // The first request is held, so that there is time to stop it.
  await page.route(/rerun\?plan=/, () => undefined, { times: 1 });
  await dialog.getByRole("button", { name: "Run 2 letters again" }).click();
  await dialog.getByRole("button", { name: "Stop" }).click();
  await dialog.getByText("Stopped. 0 letters queued.").waitFor();
  await dialog.getByRole("button", { name: "Run 2 letters again" }).click();
  await hurry(dialog.getByText("2 letters queued.").waitFor());
  await dialog.getByRole("button", { name: "Done" }).click();
  await causeWith("2 queued").getByText("1 dead").waitFor();
  await page.getByRole("button", { name: "Discard all" }).click();
  await dialog.getByRole("button", { name: "Discard 2 letters" }).click();
  await hurry(dialog.getByText("2 letters discarded.").waitFor());
  await causeWith("Odd").waitFor({ state: "detached" });
  assert.deepEqual(await actionsIn(cluster.kafka, "dead"), [
    "rerun billing 1",
    "rerun billing 2",
    "discard billing 3",
    "discard billing 4",
  ]);
});

test("the dialog names the letters that stay dead because their key has a newer record", async () => {
  const { kafka } = cluster;
  const config = { "cleanup.policy": "compact" };
  await kafka.admin.createTopics([{ name: "prices", config }, { name: "dead-prices" }]);
  const prices = ["key 0", "key 1", "key 0"].map((key) => ({ key, value: "price" }));
  await kafka.producer().sendAll("prices", prices);
  const letters = [0, 1].map((offset) => letter({ offset, group: "pricing", topic: "prices" }));
  await kafka.producer().sendAll("dead-prices", letters);
  await markTopic(kafka, { group: "pricing", topic: "dead-prices" });
  await open("#/groups/pricing");
  await hurry(causeWith("Declined").getByRole("button", { name: "Run again" }).click());
  const dialog = page.getByRole("dialog");
  await hurry(dialog.getByText("1 letter would overwrite a newer record").waitFor());
  await dialog.getByRole("button", { name: "Run 1 letter again" }).click();
  await hurry(dialog.getByText("has a newer record of their key: 1.").waitFor());
});

test("one letter runs again by its record, and one is discarded from its own dialog", async () => {
  const { kafka } = cluster;
  await kafka.admin.createTopic({ name: "dead-mail" });
  const letters = [5, 6, 7].map((offset) => letter({ offset, group: "mail" }));
  await kafka.producer().sendAll("dead-mail", letters);
  await markTopic(kafka, { group: "mail", topic: "dead-mail" });
  await load("#/groups/mail");
  await hurry(causeWith("Declined").getByRole("button", { name: "Run again" }).click());
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Only the letter of this record").fill("orders-0@6");
  await dialog.getByRole("button", { name: "Run 1 letter again" }).click();
  await hurry(dialog.getByText("1 letter queued.").waitFor());
  await load("#/topics/dead-mail/messages?at=0:0");
  await dialog.getByRole("button", { name: "Discard" }).click();
  await dialog.getByRole("button", { name: "Discard 1 letter" }).click();
  await hurry(dialog.getByText("1 letter discarded.").waitFor());
  assert.deepEqual(await actionsIn(kafka, "dead-mail"), ["rerun mail 6", "discard mail 5"]);
});

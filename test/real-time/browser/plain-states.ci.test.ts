/** The pages name what is wrong with a group or a topic, and a field shows what is being typed. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { letter, markTopic } from "../../client/dead-letters.fixture.ts";
import { crashBesideOtherGroup } from "../../console/crash-loop.fixture.ts";
import { cluster, hurry, load, open, useConsole } from "./cluster.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

useBrowser({ timezoneId: "Asia/Kolkata" });
useConsole({
  async prepare() {
    const { kafka } = cluster;
    await kafka.admin.createTopics([{ name: "orders" }, { name: "dead" }]);
    await kafka.producer().sendAll("orders", [{ value: "tea" }, { value: "poison" }]);
    await kafka.producer().sendAll("dead", [letter({ offset: 0 }), letter({ offset: 1 })]);
    await markTopic(kafka, { group: "billing", topic: "dead" });
  },
});

test("the overview names dead letters, and a group's page the record at which its member crashes", async () => {
  await using loop = new AsyncDisposableStack();
  loop.use(await hurry(crashBesideOtherGroup(cluster, "orders", 1)));
  await open("#/");
  await hurry(page.getByRole("link", { name: "Group billing has 2 dead letters" }).waitFor());
  await hurry(page.getByRole("link", { name: "Group crashing makes no progress" }).click());
  await hurry(
    page
      .getByText(/started \d+ times at offset 1/)
      .first()
      .waitFor(),
  );
  await page.getByText("poison").waitFor();
  await hurry(loop.disposeAsync());
});

test("times name their zone, and a field of numbers is not rewritten while it has the focus", async () => {
  await open("#/topics/orders?at=0:0");
  const dialog = page.getByRole("dialog");
  await dialog.getByText(/\d UTC\+5:30/).waitFor();
  await page.mouse.click(1, 1);
  await page.getByText("Times in UTC+5:30").waitFor();
  await page.getByRole("button", { name: "Produce", exact: true }).click();
  const count = dialog.getByLabel("Number of records");
  await count.selectText();
  await page.keyboard.type("-3");
  assert.equal(await count.inputValue(), "-3");
});

test("the commands in the notice of a damaged topic name the cluster", async () => {
  await hurry(cluster.kafka.admin.createTopic({ name: "prices", partitions: 1 }));
  await hurry(cluster.kafka.producer().send("prices", { value: "first" }));
  const { logManager } = cluster.node.state;
  const log = logManager.logOf({ topic: "prices", partition: 0 })!;
  log.roll();
  await hurry(log.flush());
  logManager.disk.remove(log.segments[0]!.file.path);
  await hurry(logManager.scrubber.scrubNow());
  await load("#/topics/prices");
  const notice = page.getByRole("alert").filter({ hasText: "1 partition is damaged" });
  assert.match(await hurry(notice.innerText()), /moldau -b \S+ topic delete prices/);
});

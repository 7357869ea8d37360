/** The dialogs that write records, and the lists from which they are opened. */
import assert from "node:assert/strict";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { cluster, hurry, load, open, useConsole } from "./cluster.fixture.ts";
import { listedPlaces, menuItem, searchLine } from "./search-bar.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

useBrowser();
useConsole({
  async prepare() {
    const { kafka } = cluster;
    await kafka.admin.createTopics([
      { name: "orders", partitions: 1 },
      { name: "keyed", partitions: 2 },
      { name: "table", partitions: 1, config: { "cleanup.policy": "compact" } },
    ]);
    const records = Array.from({ length: 200 }, (_, index) => ({
      key: index === 17 ? null : `${index}`,
      value: "old match",
    }));
    await kafka.producer().sendAll("orders", records);
  },
});

const dialog = () => page.getByRole("dialog");
const button = (name: string) => dialog().getByRole("button", { name, exact: true });
const recordsIn = (topic: string) =>
  Array.fromAsync(cluster.kafka.consume(topic, { until: "end" }));

test("a replay that fails and loses its response says what it has copied, and offers the rest", async () => {
  await open("#/topics/orders/messages");
  await (await menuItem("Download or replay", "Replay")).click();
  await dialog().getByLabel("Target topic").fill("table");
  await dialog().getByText("200 records will be copied").waitFor();
  await page.route(/replay\?plan=/, (route) => route.fetch().then(() => route.abort()), {
    times: 1,
  });
  await button("Replay").click();
  await dialog().getByText("199 of 200 records copied.").waitFor();
  await dialog().getByText("Record orders-0@17 failed").waitFor();
  await dialog().getByText("1 record will be copied").waitFor();
  const table = { type: "topic", name: "table" } as const;
  await cluster.kafka.admin.alterConfigs(table, { "cleanup.policy": "delete" });
  await button("Replay the rest").click();
  await dialog().getByText("1 record copied to table.").waitFor();
  assert.equal((await recordsIn("table")).length, 200);
});

test("an older page is in the address and begins at the top, and the tabs keep it", async () => {
  await load("#/topics/orders/messages?partition=0");
  await page.getByRole("button", { name: "Older" }).click();
  const first = page.getByRole("button", { name: "Open record 149 of partition 0" });
  await first.waitFor();
  assert.equal(await page.evaluate("scrollY"), 0);
  const address = page.url();
  await page.reload();
  for (const name of ["Records", "Partitions", "Records"])
    await page.getByRole("link", { name, exact: true }).click();
  await first.waitFor();
  assert.deepEqual([page.url(), (await listedPlaces())[0]], [address, "0@149"]);
});

test("Live downloads and replays only its own matches, and counts more than it keeps", async () => {
  const write = (count: number) =>
    cluster.kafka.producer().sendAll(
      "orders",
      Array.from({ length: count }, (_, index) => ({ value: index % 2 === 0 ? "match" : "other" })),
    );
  for (const condition of ["search=match", "filter=value.includes('match')"]) {
    await load(`#/topics/orders/messages?tail=1&${condition}`);
    await searchLine().getByText("0 found").waitFor();
    await write(6);
    await searchLine().getByText("3 found").waitFor();
    const download = page.waitForEvent("download");
    await (await menuItem("Download or replay", "JSON lines")).click();
    assert.equal((await text(await (await download).createReadStream())).match(/\n/g)?.length, 3);
    await (await menuItem("Download or replay", "Replay")).click();
    if (condition.startsWith("filter")) break;
    await dialog().getByText("3 records will be copied").waitFor();
    await write(1394);
    await button("Replay").click();
    await dialog().getByText("3 records copied").waitFor();
    await hurry(searchLine().getByText("700 found").waitFor());
  }
  await dialog().getByText("A replay cannot apply").waitFor();
  assert.equal(await button("Replay").isDisabled(), true);
});

test("Produce again keeps the partition of its key, fills in headers, and refuses broken Base64", async () => {
  const producer = cluster.kafka.producer();
  const partition = 1 - (await producer.send("keyed", { key: "k", value: "v" })).partition;
  await producer.send("keyed", { key: "k", value: "a", partition });
  await load(`#/topics/keyed/messages?at=${partition}:0`);
  await button("Produce again").click();
  await dialog()
    .getByLabel(/^Headers/)
    .fill("request-id: {{uuid}}");
  await dialog()
    .getByLabel(/^Fill in placeholders/)
    .check();
  const encoding = dialog().getByRole("group", { name: "for the value" });
  await encoding.getByRole("button", { name: "Base64" }).click();
  await button("Produce").click();
  await dialog().getByText("The value is not valid Base64.").waitFor();
  await encoding.getByRole("button", { name: "Text" }).click();
  await button("Produce").click();
  await page.getByText(`Written at offset 1 of partition ${partition}`).waitFor();
  const ids = (await recordsIn("keyed")).flatMap(({ headers }) => headers.text("request-id") ?? []);
  assert.match(ids.join(), /^[\da-f-]{36}$/);
});

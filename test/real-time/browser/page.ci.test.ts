/** Tests the console's page in a real browser. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { violationsInBothThemes } from "./accessibility.fixture.ts";
import { cluster, console_, load, open, startCluster, useConsole } from "./cluster.fixture.ts";
import { untilFound } from "./found-records.fixture.ts";
import {
  addCondition,
  chips,
  chooseRange,
  menuItem,
  removeCondition,
} from "./search-bar.fixture.ts";
import { DESKTOP, newPage, page, useBrowser } from "./windows.fixture.ts";

/** HTML that would run a script if the page did not escape it. */
const EVIL = '<img src=x onerror="globalThis.wasRun=true"><script>globalThis.wasRun=true</script>';

/** DOM types for functions that run in the page, because the tests are compiled without the DOM library. */
interface PageElement {
  readonly textContent: string;
  readonly innerText: string;
  readonly scrollWidth: number;
  readonly clientWidth: number;
  getAttribute(name: string): string | null;
}
declare const document: {
  readonly body: PageElement;
  readonly documentElement: PageElement;
  readonly activeElement: PageElement | null;
  querySelector(selector: string): PageElement | null;
  querySelectorAll(selector: string): Iterable<PageElement>;
};

useBrowser({}, observe);
useConsole({ prepare });

async function prepare(): Promise<void> {
  const { kafka } = cluster;
  await kafka.admin.createTopic({ name: "orders", partitions: 3 });
  const producer = kafka.producer();
  for (let id = 0; id < 10; id++) {
    await producer.send("orders", { key: `order-${id}`, value: JSON.stringify({ id }) });
  }
  await producer.close();
  const consumer = kafka.consume("orders", { group: "billing", until: "end" });
  for await (const _record of consumer);
  await consumer.close();
}
const problems: string[] = [];
const hosts = new Set<string>();

/**
 * The browser logs every refused request, and each connection that its policy forbids to a filter. These lines may
 * arrive after the step that causes them.
 */
function isExpected(text: string): boolean {
  return /the server responded with a status of 4\d\d/.test(text) || text.includes("?leak=");
}

/** The last test checks the errors and the requests of this window. */
function observe(view: Page): void {
  view.on("pageerror", (error) => problems.push(error.message));
  view.on("console", (message) => {
    if (message.type() === "error" && !isExpected(message.text())) problems.push(message.text());
  });
  view.on("request", (request) => hosts.add(new URL(request.url()).hostname));
}

const heading = (name: string) => page.getByRole("heading", { level: 1, name, exact: true });

test("an empty cluster shows how to start, and one click produces ten orders", async () => {
  await using empty = await startCluster();
  await using first = await newPage();
  observe(first);
  await first.goto((await empty.startConsole()).address);
  await first.getByRole("heading", { name: /start with ten orders/ }).waitFor();
  await first.getByLabel("Language").selectOption("Java");
  const java = await first.getByLabel("example for Java").innerText();
  assert.match(java, /moldau topic create orders.*KafkaProducer/s);
  await first.getByRole("button", { name: "Produce ten orders" }).click();
  await first.getByRole("heading", { level: 1, name: "orders", exact: true }).waitFor();
  await first.getByText("10 committed records").waitFor();
});

test("the figures of the overview change without a reload", async () => {
  await open("#/");
  await page.getByText("Live", { exact: true }).waitFor();
  await using producer = cluster.kafka.producer();
  await using _posting = cluster.repeat(20, () =>
    producer.post("orders", { key: "live", value: "{}" }),
  );
  await page.waitForFunction(() => {
    const tiles = [...document.querySelectorAll(".tile")];
    const tile = tiles.find(({ textContent }) => textContent.startsWith("In"));
    return Number(/In([\d.]+)\/s/.exec(tile?.textContent ?? "")?.[1] ?? 0) > 5;
  });
});

test("a topic is created, searched for, configured and deleted", async () => {
  await open("#/topics");
  await page.getByRole("button", { name: "Create topic" }).first().click();
  // Errors appear inside the dialog, where screen readers can read them.
  await page.getByLabel("Name").fill("..");
  await page.getByRole("button", { name: "Create", exact: true }).click();
  await page.getByRole("dialog").getByRole("alert").waitFor();
  await page.getByLabel("Name").fill("shop.audit.logins");
  await page.getByLabel("Partitions").fill("4");
  await page.getByRole("button", { name: "Create", exact: true }).click();
  await heading("shop.audit.logins").waitFor();
  await page.getByRole("link", { name: "Partitions" }).click();
  await page.getByRole("heading", { name: "4 partitions" }).waitFor();
  await page.getByRole("link", { name: "Configuration" }).click();
  await page.getByLabel("Search settings").fill("retention.ms");
  await page.getByRole("button", { name: "Edit retention.ms", exact: true }).click();
  await page.getByLabel(/^Value/).fill("soon");
  await page.getByRole("button", { name: "Validate only" }).click();
  await page
    .getByRole("dialog")
    .getByRole("alert")
    .getByText(/retention\.ms/)
    .waitFor();
  await page.getByLabel(/^Value/).fill("3600000");
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await page.getByRole("button", { name: "Save anyway" }).click();
  await page.getByText("retention.ms changed").waitFor();
  await open("#/topics");
  await page.getByLabel("Search topics").fill("logins");
  await page.getByText("1 topic", { exact: true }).waitFor();
  await page.getByRole("link", { name: "shop.audit.logins" }).click();
  await (await menuItem("More actions", "Delete the topic")).click();
  const confirm = page.getByRole("dialog").getByRole("button", { name: "Delete" });
  assert.equal(await confirm.isDisabled(), true, "the name has to be typed first");
  await page.getByLabel(/Type the name/).fill("shop.audit.logins");
  await confirm.click();
  await heading("Topics").waitFor();
});

test("messages can be searched and filtered, and an open message shows the changes since the last one with its key", async () => {
  const producer = cluster.kafka.producer();
  for (const [price, name] of [
    [10, "tea"],
    [120, "samovar"],
    [140, "samovar"],
  ] as const) {
    await producer.send("orders", { key: "item-1", value: JSON.stringify({ name, price }) });
  }
  await producer.close();
  await open("#/topics/orders/messages");
  await addCondition("samovar");
  await untilFound(2);
  await removeCondition("samovar");
  await addCondition("js: value.price > 130");
  await untilFound(1);
  await page.getByRole("button", { name: /^Open record/ }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText(/Changes since the previous record/).waitFor();
  assert.match(await dialog.locator(".diff-changed").innerText(), /price\s+120\s+140/);
  await dialog.getByRole("button", { name: "Hex" }).last().click();
  assert.match(await dialog.getByLabel("value in hex").innerText(), /7b 22 6e 61/);
  await page.keyboard.press("Escape");
  await dialog.waitFor({ state: "detached" });
});

test("a filter has no access to the page or the network, and an endless one is stopped", async () => {
  const view = await newPage();
  observe(view);
  await view.clock.install();
  await open("#/topics/orders/messages", view);
  const filter = async (code: string): Promise<void> => {
    for (const chip of await chips(view)) await removeCondition(chip, view);
    await addCondition(`js: ${code}`, view);
  };
  await filter('typeof document === "undefined" && typeof window === "undefined"');
  await view.getByText(/^[1-9]\d* records match/).waitFor();
  const asked = new Set<string>();
  view.on("request", (request) => asked.add(request.url()));
  await filter(`fetch("/api/cluster?leak=" + value.price).catch(() => 0), true`);
  await view.getByText(/^[1-9]\d* records match/).waitFor();
  assert.ok([...asked].every((url) => !url.includes("leak")));
  await filter("(() => { for (;;); })()");
  await eventually(nodeClock, "the filter is stopped", async () => {
    await view.clock.fastForward(2000);
    return view.getByText(/took more than 2 s and was stopped/).isVisible();
  });
  await view.getByText("The records could not be read.").waitFor();
  assert.equal(await view.locator("table.messages").count(), 0);
  await filter("value.");
  await view.getByText(/The filter failed: Unexpected token/).waitFor();
  await filter("(() => { throw new Error('boom'); })()");
  await view.getByText("The filter failed: boom").waitFor();
});

test("HTML in records and names is escaped", async () => {
  await cluster.kafka.admin.createTopic({ name: "evil", partitions: 1 });
  const producer = cluster.kafka.producer();
  await producer.send("evil", {
    key: EVIL,
    value: JSON.stringify({ [EVIL]: EVIL }),
    headers: { [EVIL]: EVIL },
  });
  await producer.close();
  const consumer = cluster.kafka.consume("evil", { group: EVIL, until: "end" });
  for await (const _record of consumer);
  await consumer.close();
  await open("#/topics/evil/messages");
  await page.getByRole("button", { name: /^Open record/ }).click();
  await page.getByRole("dialog").getByText("Headers").waitFor();
  await page.keyboard.press("Escape");
  await open("#/groups");
  await page.getByRole("link", { name: EVIL }).click();
  await heading(EVIL).waitFor();
  assert.equal(await page.evaluate(() => "wasRun" in globalThis), false);
});

test("the live list shows messages from the produce form", async () => {
  await open("#/topics/orders/messages?tail=1");
  await page.getByText(/Live: 0 new records/).waitFor();
  await page.getByRole("button", { name: "Produce", exact: true }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel(/^Key/).fill("from-the-page");
  await dialog.getByLabel("Value", { exact: true }).fill('{"n":{{i}}}');
  await dialog.getByLabel(/^Headers/).fill("who: page");
  await dialog.getByLabel("Number of records").fill("3");
  await dialog.getByLabel("Records per second").fill("100");
  await dialog.getByRole("button", { name: "Produce 3" }).click();
  await page.getByText("3 records written").waitFor();
  await page.getByText(/Live: 3 new records/).waitFor();
  assert.equal(await page.getByText("from-the-page").count(), 3);
});

test("a filter gets whole values in both directions, and its matches can be downloaded", async () => {
  await cluster.kafka.admin.createTopic({ name: "large", partitions: 1 });
  const producer = cluster.kafka.producer();
  for (let index = 0; index < 30; index++) {
    // The field comes after more bytes than a row of the list has.
    const value = JSON.stringify({ filling: "x".repeat(5000), wanted: index % 3 });
    await producer.send("large", { key: null, value });
  }
  await producer.close();
  for (const from of ["newest", "oldest"]) {
    await open(`#/topics/large/messages?from=${from}&filter=value.wanted===1`);
    await untilFound(10, 30);
  }
  const downloading = page.waitForEvent("download");
  await (await menuItem("Download or replay", "Download all matches as JSON lines")).click();
  const path = await (await downloading).path();
  const lines = readFileSync(path, "utf8").trimEnd().split("\n");
  assert.equal(lines.length, 10);
  const { value } = JSON.parse(lines[0] ?? "") as { value: string };
  assert.equal((JSON.parse(value) as { wanted: number }).wanted, 1);
});

test("Enter opens the list at an offset, with that message first", async () => {
  await cluster.kafka.admin.createTopic({ name: "places", partitions: 1 });
  const producer = cluster.kafka.producer();
  const yesterdayMs = cluster.clock.nowMs() - 86_400_000;
  for (let index = 0; index < 200; index++) {
    producer.post("places", { key: `key-${index}`, value: "{}", timestamp: yesterdayMs + index });
  }
  await producer.close();
  await open("#/topics/places/messages?from=offset:0");
  const first = page.locator("table.messages tbody tr").first();
  await first.getByText("key-0", { exact: true }).waitFor();
  await page.getByRole("button", { name: "Range:" }).click();
  await page.getByLabel("Start offset").fill("120");
  // New records update the page, which must not reset the typed offset.
  const records = page.locator(".facts div", { hasText: "Records" }).locator("strong");
  const live = cluster.kafka.producer();
  await live.send("places", { key: "live", value: "{}" });
  await live.close();
  await records.getByText("201", { exact: true }).waitFor();
  await page.keyboard.press("Enter");
  await first.getByText("key-120", { exact: true }).waitFor();
  assert.equal(await first.getAttribute("aria-current"), "location");
  await chooseRange({ from: { offset: 20 } });
  await first.getByText("key-20", { exact: true }).waitFor();
  await page.getByRole("button", { name: "Newer →" }).click();
  await first.getByText("key-70", { exact: true }).waitFor();
  // Dates are longer than times of today, and must not overlap the key.
  const overflow = await page.evaluate(() =>
    [...document.querySelectorAll("td.time")].some((cell) => cell.scrollWidth > cell.clientWidth),
  );
  assert.equal(overflow, false);
});

test("a filter compares long numbers by every digit", async () => {
  await cluster.kafka.admin.createTopic({ name: "ledger", partitions: 1 });
  const producer = cluster.kafka.producer();
  for (let digit = 0; digit < 10; digit++) {
    await producer.send("ledger", { value: `{"id":9007199254716444${digit},"n":${digit}}` });
  }
  await producer.close();
  const found = async (filter: string, count: number): Promise<void> => {
    await open(`#/topics/ledger/messages?filter=${encodeURIComponent(filter)}`);
    await untilFound(count, 10);
  };
  await found("value.id === 90071992547164447", 1);
  await found('String(value.id) === "90071992547164447"', 1);
  await found("/^90071992547164447$/.test(value.id)", 1);
  await found("value.id > 90071992547164447 && value.n < 9", 1);
  await found("value.n >= 5", 5);
  await open("#/topics/ledger/messages?filter=value.id%2B1");
  await page.getByText(/The filter failed: Cannot mix BigInt/).waitFor();
});

test("numbers are shown and compared with all their digits", async () => {
  await cluster.kafka.admin.createTopic({ name: "exact", partitions: 1 });
  const producer = cluster.kafka.producer();
  for (const id of ["12345678901234567890", "12345678901234567891"]) {
    await producer.send("exact", { key: "k", value: `{"id":${id},"price":1.10}` });
  }
  await producer.close();
  await open("#/topics/exact/messages");
  await page.getByRole("button", { name: /^Open record 1 / }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText("1.10", { exact: true }).waitFor();
  assert.match(await dialog.locator(".tree").innerText(), /12345678901234567891/);
  assert.match(await dialog.locator(".diff-changed").innerText(), /id\s+\d+7890\s+\d+7891/);
  assert.equal(await dialog.locator(".diff-changed").count(), 1, "the price is the same");
  await dialog.getByRole("button", { name: "Text" }).last().click();
  await dialog.getByText(/"price": 1\.10/).waitFor();
});

test("a message is produced again with binary data, repeated header names and null headers", async () => {
  await cluster.kafka.admin.createTopic({ name: "bytes", partitions: 3 });
  const producer = cluster.kafka.producer();
  const sent = {
    key: Buffer.from([1, 255]),
    value: Buffer.from([0, 254, 7]),
    headers: [
      ["a", "1"],
      ["a", "2"],
      ["none", null],
      ["bytes", Buffer.from([200])],
    ] as const,
  };
  await producer.send("bytes", { ...sent, partition: 1 });
  await producer.close();
  await open("#/topics/bytes/messages");
  await page.getByRole("button", { name: /^Open record/ }).click();
  await page.getByRole("button", { name: "Produce again" }).click();
  const dialog = page.getByRole("dialog");
  await dialog
    .getByText("2 more headers of the original record that cannot be edited here will be copied.")
    .waitFor();
  // Keyboard shortcuts of the list do not apply in a field.
  await dialog.getByLabel(/^Headers/).press("End");
  await page.keyboard.type("jk");
  await page.keyboard.press("Backspace");
  await page.keyboard.press("Backspace");
  await dialog.getByLabel("Partition").selectOption("2");
  await dialog.getByRole("button", { name: "Produce", exact: true }).click();
  await page.getByText(/Written at offset 0 of partition 2/).waitFor();
  const consumer = cluster.kafka.consume("bytes", { partitions: [2], until: "end" });
  for await (const { key, value, headers } of consumer) {
    assert.deepEqual([key, value], [sent.key, sent.value]);
    assert.deepEqual(
      [...headers].map((header) => `${header.key}=${header.value?.toString("hex")}`).sort(),
      ["a=31", "a=32", "bytes=c8", "none=undefined"],
    );
  }
  await consumer.close();
});

test("producing at a rate shows its progress and can be stopped", async () => {
  await cluster.kafka.admin.createTopic({ name: "slow", partitions: 1 });
  await open("#/topics/slow/messages");
  await page.getByRole("button", { name: "Produce", exact: true }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Number of records").fill("100000");
  await dialog.getByLabel("Records per second").fill("20");
  await dialog.getByRole("button", { name: "Produce 100,000" }).click();
  await dialog.getByText(/^[1-9]\d* of 100,000/).waitFor();
  await dialog.getByRole("button", { name: "Stop" }).click();
  await dialog.getByRole("button", { name: /^Produce the remaining 99,/ }).waitFor();
  const ends = async (): Promise<number> => {
    const [end] = await cluster.kafka.admin.listOffsets([
      { topic: "slow", partition: 0, at: "latest" },
    ]);
    return end?.value?.offset ?? 0;
  };
  // It stops soon after. Between two checks, a running producer would write forty messages.
  await eventually(
    nodeClock,
    "nothing more is written",
    async () => {
      const before = await ends();
      await cluster.broker.clock.advance(2000);
      return (await ends()) - before;
    },
    { holds: (grown) => grown === 0 },
  );
  assert.ok((await ends()) > 0);
});

test("each way of closing a dialog stops its running action, and a click beside it is none", async () => {
  await cluster.kafka.admin.createTopic({ name: "endless", partitions: 1 });
  await load("#/topics");
  await page.evaluate('location.hash = "#/topics/endless/messages"');
  const dialog = page.getByRole("dialog");
  for (const close of [
    () => page.keyboard.press("Escape"),
    () => dialog.getByRole("button", { name: "Close", exact: true }).first().click(),
    () => page.goBack(),
  ]) {
    await page.getByRole("button", { name: "Produce", exact: true }).click();
    await dialog.getByLabel("Number of records").fill("100000");
    await dialog.getByLabel("Records per second").fill("20");
    const [request] = await Promise.all([
      page.waitForRequest((sent) => sent.url().endsWith("&stop=false")),
      dialog.getByRole("button", { name: "Produce 100,000" }).click(),
    ]);
    await page.mouse.click(1, 1);
    await dialog.getByRole("button", { name: "Stop" }).hover();
    await Promise.all([
      page.waitForEvent("requestfailed", (failed) => failed === request),
      close(),
    ]);
  }
});

test("an invalid link opens a page with an error message", async () => {
  for (const [hash, text] of [
    ["#/topics/%E0%A4%A", /not allowed/],
    ["#/topics/nowhere", /the topic or partition does not exist/],
    ["#/groups/nobody", /group/i],
    ["#/topics/orders/messages?from=time:never", /not a valid position/],
    ["#/nothing/at/all", /The console has no page/],
  ] as const) {
    await load(hash);
    await page.getByText(text).first().waitFor();
    await page
      .getByRole("link", { name: /Topics/ })
      .first()
      .waitFor();
  }
});

test("topics can be filtered by prefix, one level at a time in both directions", async () => {
  for (const name of ["a.bb-ccc.x", "a.bb-ccc.y", "a.bb-d.x", "a.bb-d.y", "a.other"]) {
    await cluster.kafka.admin.createTopic({ name, partitions: 1 });
  }
  await open("#/topics");
  const prefixes = page.getByRole("navigation", { name: "Topics by prefix" });
  for (const prefix of ["a.", "bb-", "ccc."]) {
    await prefixes.getByRole("button", { name: new RegExp(`^${prefix}`) }).click();
  }
  await page.getByText("2 topics", { exact: true }).waitFor();
  for (const [from, count] of [
    ["a.bb-ccc.", 4],
    ["a.bb-", 5],
  ] as const) {
    await prefixes.getByRole("button", { name: `← ${from}` }).click();
    await page.getByText(`${count} topics`, { exact: true }).waitFor();
  }
});

test("a topic is replayed into another one", async () => {
  await open("#/topics/orders/messages");
  await (await menuItem("Download or replay", "Replay")).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("button", { name: "Replay", exact: true }).click();
  await page.getByText(/records copied to orders-replay/).waitFor();
});

test("a stuck group shows the reason, and its offsets are reset after a preview", async () => {
  const consumer = cluster.kafka.consume("orders", {
    group: "shipping",
    from: "earliest",
    until: "end",
  });
  let count = 0;
  for await (const _record of consumer) if (++count === 5) break;
  await consumer.close();
  await open("#/groups/shipping");
  await page
    .getByText(/No member of the group reads these records/)
    .first()
    .waitFor();
  await page.getByRole("button", { name: "Reset offsets" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("New position").selectOption("latest");
  assert.equal(await dialog.getByRole("button", { name: "Reset", exact: true }).isDisabled(), true);
  await dialog.getByRole("button", { name: "Preview" }).click();
  await dialog.getByRole("region", { name: "Preview" }).waitFor();
  await dialog.getByRole("button", { name: "Reset", exact: true }).click();
  await page.getByText("Offsets of shipping reset").waitFor();
  await page.getByText("at the end").first().waitFor();
});

test("the flow page shows producers and groups, and a click highlights their connections", async () => {
  await cluster.kafka.admin.createTopic({ name: "unread", partitions: 1 });
  const producer = (await cluster.connect("till")).producer();
  await open("#/flow?idle=1");
  await page.getByRole("button", { name: /^group billing/ }).waitFor();
  // The broker counts producers once the console is open.
  for (const topic of ["orders", "unread"]) await producer.send(topic, { value: "x" });
  await page.getByRole("button", { name: /^producer till/ }).waitFor();
  await page.getByRole("button", { name: /^group billing/ }).click();
  await page.locator(".node.dimmed", { hasText: "unread" }).waitFor();
  await page.getByRole("button", { name: "Clear selection" }).click();
  await page.waitForFunction(() => document.querySelector(".node.dimmed") === null);
  await producer.close();
});

test("the nodes page shows disks, voters and settings", async () => {
  await open("#/nodes");
  await page.getByRole("heading", { name: /^Node 1/ }).waitFor();
  await page.getByRole("region", { name: "Quorum" }).getByText("leader").waitFor();
  await page.getByRole("button", { name: "Settings" }).click();
  await page.getByLabel("Search settings").fill("num.partitions");
  await page.getByText("num.partitions", { exact: true }).waitFor();
});

test("keyboard shortcuts open every page, and every page shows its commands and program", async () => {
  await cluster.kafka.admin.createTopic({ name: "keys", partitions: 1 });
  const producer = cluster.kafka.producer();
  for (const value of ["a", "b", "c", "d"]) await producer.send("keys", { value });
  await producer.close();
  await open("#/");
  await page.getByText("Live", { exact: true }).waitFor();
  for (const [keys, name] of [
    ["gt", "Topics"],
    ["gf", "Flow"],
    ["gg", "Groups"],
    ["gn", "Nodes"],
    ["go", "Overview"],
  ] as const) {
    for (const key of keys) await page.keyboard.press(key);
    await heading(name).waitFor();
    await page.getByRole("button", { name: "As CLI" }).first().click();
    assert.match(await page.getByLabel("commands").innerText(), /^moldau /);
    assert.match(await page.getByLabel("program").innerText(), /^import /);
    await page.keyboard.press("Escape");
    await page.getByRole("dialog").waitFor({ state: "detached" });
  }
  await page.keyboard.press("g");
  await page.keyboard.press("t");
  await heading("Topics").waitFor();
  await page.keyboard.press("/");
  assert.equal(await page.evaluate(() => document.activeElement?.getAttribute("type")), "search");
  await page.keyboard.type("keys");
  await page.getByText(/^1 topic$/).waitFor();
  const link = page.getByRole("link", { name: "keys", exact: true });
  while (!(await link.evaluate((element) => element === document.activeElement))) {
    await page.keyboard.press("Tab");
  }
  await page.keyboard.press("Enter");
  await heading("keys").waitFor();
  const selected = page.locator("table.messages tr:focus-within");
  const offsetOf = async (index: number): Promise<string> =>
    (await page
      .getByRole("button", { name: /^Open record/ })
      .nth(index)
      .getAttribute("aria-label")) ?? "";
  await page
    .getByRole("button", { name: /^Open record/ })
    .nth(2)
    .waitFor();
  for (const [key, index] of [
    ["j", 0],
    ["j", 1],
    ["j", 2],
    ["k", 1],
  ] as const) {
    await page.keyboard.press(key);
    await selected.getByRole("button", { name: await offsetOf(index), exact: true }).waitFor();
  }
  const words = (await offsetOf(1)).replace("Open record", "Record");
  await page.keyboard.press("Enter");
  const dialog = page.getByRole("dialog");
  await dialog.waitFor();
  assert.equal((await dialog.getAttribute("aria-label"))?.replaceAll(",", ""), words);
  await page.keyboard.press("Escape");
  await dialog.waitFor({ state: "detached" });
});

const screens = [
  "#/",
  "#/flow",
  "#/topics",
  "#/topics/orders/messages",
  "#/topics/orders/partitions",
  "#/topics/orders/config",
  "#/topics/orders/groups",
  "#/groups",
  "#/groups/billing",
  "#/schemas",
  "#/nodes",
];

const dialogs: readonly (readonly [hash: string, ...buttons: (string | RegExp)[]])[] = [
  ["#/", "As CLI"],
  ["#/topics", "Create topic"],
  ["#/topics/orders/messages", /^Open record/],
  ["#/topics/orders/messages", "Produce"],
  ["#/topics/orders/messages", "Download or replay", "Replay to another topic…"],
  ["#/topics/orders/messages", "More actions", "Delete the topic…"],
  ["#/topics/orders/partitions", "Add partitions"],
  ["#/topics/orders/config", "Edit retention.ms"],
  ["#/groups/billing", "Reset offsets", "Preview"],
  ["#/groups/billing", "Delete"],
  ["#/nodes", "Move partitions"],
];

/** Opens a page in the same document, which has the accessibility checker already, after the former page is gone. */
async function openScreen(hash: string): Promise<void> {
  await open("#/nowhere");
  await heading("No page here").waitFor();
  await open(hash);
  await page.getByRole("heading", { level: 1 }).filter({ hasNotText: "No page here" }).waitFor();
}

async function untilLoaded(): Promise<void> {
  await page.waitForFunction(() => !/Loading|Reading …/.test(document.body.innerText));
}

test("every dialog is accessible, light and dark, closes with Escape, and fits a width of 360", async () => {
  for (const [hash, ...buttons] of dialogs) {
    await page.setViewportSize(DESKTOP);
    await openScreen(hash);
    for (const name of buttons) {
      const named = { name, exact: true };
      await page.getByRole("button", named).or(page.getByRole("menuitem", named)).first().click();
    }
    const dialog = page.getByRole("dialog");
    await dialog.waitFor();
    await untilLoaded();
    // The page behind the dialog is inert, and the next test checks it.
    const violations = await violationsInBothThemes(page, "dialog:modal");
    assert.deepEqual(violations, [], `${buttons.join(", ")} at ${hash}`);
    await page.setViewportSize({ width: 360, height: 640 });
    await page.waitForFunction(() => {
      const shown = document.querySelector("dialog .dialog-body");
      return shown !== null && shown.scrollWidth <= shown.clientWidth;
    });
    await dialog.getByRole("button", { name: "Close" }).first().waitFor();
    await page.keyboard.press("Escape");
    await dialog.waitFor({ state: "detached" });
  }
});

test("every page is accessible, light and dark, and fits a width of 360", async () => {
  for (const hash of screens) {
    await page.setViewportSize(DESKTOP);
    await openScreen(hash);
    await untilLoaded();
    assert.deepEqual(await violationsInBothThemes(page), [], hash);
    await page.setViewportSize({ width: 360, height: 780 });
    await page.waitForFunction(() => {
      const { scrollWidth, clientWidth } = document.documentElement;
      return scrollWidth <= clientWidth;
    });
  }
});

test("the page sent no request to another host and logged no error", () => {
  assert.deepEqual([...hosts], [new URL(console_.address).hostname]);
  assert.deepEqual(problems, []);
  assert.deepEqual(cluster.errors, []);
});

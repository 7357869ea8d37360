/** Descriptions and labels of topics, which all consoles of a cluster share. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Browser } from "playwright-core";
import { nodeHostPlatform } from "../../src/platform/node/host-platform.ts";
import { buildConsolePage } from "../../scripts/console-page.ts";
import { insightOf } from "../../src/host/console/insight/broker-insight.ts";
import { hostConsole, type ConsoleHost } from "../../src/host/console/console-host.ts";
import { connect } from "../../src/client/connect.ts";
import type { TopicNoteChange } from "../../src/console/shared/topic-note.ts";
import { silentLogger } from "../../src/telemetry/logger.ts";
import { launchBrowser, withoutBrowser } from "../browser.ts";
import { violationsIn } from "./accessibility.fixture.ts";
import { startConsole, type ConsoleUnderTest } from "./console.fixture.ts";

const skip = { skip: withoutBrowser };
const HTML = "<img src=x>";

let console_: ConsoleUnderTest;
let other: ConsoleHost;
let browser: Browser;

before(async () => {
  console_ = await startConsole();
  const names = ["orders", "orders-eu", "clicks"];
  await console_.kafka.admin.createTopics(names.map((name) => ({ name, partitions: 1 })));
  const { bootstrap } = console_;
  other = await hostConsole({
    platform: nodeHostPlatform,
    host: "127.0.0.1",
    port: 0,
    mayMove: false,
    logger: silentLogger,
    connect: () => connect(bootstrap),
    bootstrap,
    insight: insightOf(console_.node, nodeHostPlatform.processMeter),
    isReadOnly: true,
  });
  if (withoutBrowser !== false) return;
  await buildConsolePage();
  browser = await launchBrowser();
});

after(async () => {
  await browser?.close();
  await other?.close();
  await console_?.close();
});

async function put(address: string, topic: string, note: unknown): Promise<readonly unknown[]> {
  const response = await fetch(`${address}/api/topics/${topic}/note`, {
    method: "PUT",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(note),
  });
  return [response.status, await response.json()];
}

async function noteOf(address: string, topic: string): Promise<TopicNoteChange> {
  return (await fetch(`${address}/api/topics/${topic}/note`)).json() as Promise<TopicNoteChange>;
}

test(
  "a description is written with the keyboard alone, and other consoles show it",
  skip,
  async () => {
    const page = await browser.newPage({
      bypassCSP: true,
      viewport: { width: 1280, height: 900 },
    });
    const reader = await browser.newPage();
    for (const one of [page, reader]) one.setDefaultTimeout(20_000);
    await reader.goto(`${other.url}/#/topics`);
    await reader.getByRole("link", { name: "orders", exact: true }).waitFor();
    assert.equal(await reader.getByRole("navigation", { name: "Topics by label" }).count(), 0);

    await page.goto(`${console_.address}/#/topics/orders`);
    await page.getByRole("button", { name: "Add a description", disabled: false }).press("Enter");
    await page.locator("textarea:focus").waitFor();
    await page.keyboard.insertText(`${HTML}\nSee https://example.org.`);
    await page.keyboard.press("Tab");
    await page.keyboard.insertText("billing, personal data");
    await page.keyboard.press("Enter");
    await page.getByText(HTML).waitFor();
    assert.equal(await page.locator(".topic-note img").count(), 0);
    const link = page.getByRole("link", { name: "https://example.org", exact: true });
    assert.equal(await link.getAttribute("href"), "https://example.org");
    assert.deepEqual(await violationsIn(page), []);

    await reader.getByRole("button", { name: "billing 1" }).press("Enter");
    await reader.getByRole("link", { name: "clicks" }).waitFor({ state: "detached" });
    assert.equal(await reader.getByRole("link", { name: /orders/ }).count(), 1);
    await reader.getByRole("link", { name: "orders", exact: true }).click();
    await reader.getByText(HTML).waitFor();
    assert.equal(await reader.getByRole("button", { name: "Edit description" }).count(), 0);
    // The page that is open follows a change of another user.
    const before = await noteOf(console_.address, "orders");
    await put(console_.address, "orders", { ...before, description: "The newest text" });
    await reader.getByText("The newest text").waitFor();
  },
);

test("changes beyond the limits, of a read-only console, or over those of others are refused", async () => {
  const { address, kafka } = console_;
  const first = await noteOf(address, "clicks");
  assert.deepEqual(first, { description: "", labels: [], noteOffset: -1 });
  const note = { ...first, labels: ["web", "web", " "] };
  const [status, saved] = await put(address, "clicks", note);
  assert.equal(status, 200);
  assert.deepEqual((saved as TopicNoteChange).labels, ["web"]);
  assert.equal((await put(address, "clicks", note))[0], 409);
  assert.equal((await put(other.url, "clicks", saved))[0], 403);
  assert.equal((await put(address, "missing", note))[0], 404);
  for (const wrong of [
    { description: "x".repeat(10_001) },
    { labels: Array.from({ length: 21 }, (_, at) => `l${at}`) },
    { labels: ["x".repeat(41)] },
    { labels: "web" },
    { description: null },
    { noteOffset: "1" },
  ]) {
    const [refused] = await put(address, "clicks", { ...(saved as object), ...wrong });
    assert.equal(refused, 400, JSON.stringify(wrong).slice(0, 80));
  }
  const empty = { ...(saved as TopicNoteChange), labels: [] };
  assert.deepEqual((await put(address, "clicks", empty))[1], first);
  // What another program writes there does no harm.
  await kafka.producer().send("_moldau_topic_notes", { key: "clicks", value: "{" });
  assert.equal((await put(address, "clicks", note))[0], 409);
  assert.deepEqual((await noteOf(address, "clicks")).labels, []);
});

/** Tests that open pages reconnect after a restart of the broker. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Browser, Page } from "playwright-core";
import { nodeHostPlatform } from "../../src/platform/node/host-platform.ts";
import { hostConsole, type ConsoleHost } from "../../src/host/console/console-host.ts";
import { connect } from "../../src/client/connect.ts";
import { loadNodeConfig } from "../../src/config/node-config.ts";
import { nodePlatform } from "../../src/platform/node/platform.ts";
import { startNode, type RunningNode } from "../../src/server/node.ts";
import { silentLogger } from "../../src/telemetry/logger.ts";
import { buildConsolePage } from "../../scripts/console-page.ts";
import { launchBrowser, withoutBrowser } from "../browser.ts";
import { scratchFolder } from "../cli/moldau.fixture.ts";

/** The tests are compiled without the DOM library. */
declare const document: object;

const SCRAPE_MAX_MS = 10_000;
const skip = { skip: withoutBrowser };
const scratch = scratchFolder();
let port = 0;
let node: RunningNode;
let host: ConsoleHost;
let browser: Browser;

async function startBroker(): Promise<void> {
  const { config } = loadNodeConfig({ dataDirectory: scratch.path, flags: { port, set: [] } });
  node = await startNode({ platform: nodePlatform, config, logger: silentLogger });
  port = node.port;
}

before(async () => {
  if (withoutBrowser !== false) return;
  await buildConsolePage();
  await startBroker();
  const bootstrap = `127.0.0.1:${port}`;
  const kafka = await connect(bootstrap, { clientId: "test" });
  await kafka.admin.createTopic({ name: "orders", partitions: 2 });
  await kafka.close();
  // Like in `moldau console`: the console keeps running without the broker.
  host = await hostConsole({
    platform: nodeHostPlatform,
    host: "127.0.0.1",
    port: 0,
    mayMove: false,
    logger: silentLogger,
    connect: () => connect(bootstrap, { clientId: "moldau-console" }),
    bootstrap,
    insight: undefined,
  });
  browser = await launchBrowser();
});

after(async () => {
  await browser?.close();
  await host?.close();
  await node?.close();
  scratch.remove();
});

test(
  "pages report that the broker does not answer, keep their data, and reconnect",
  skip,
  async () => {
    const pages: Page[] = [];
    for (const hash of ["#/", "#/topics/orders/partitions", "#/topics/orders/messages?tail=1"]) {
      const page = await browser.newPage();
      page.setDefaultTimeout(40_000);
      await page.goto(`http://127.0.0.1:${host.port}/${hash}`);
      await page.locator(".link-state", { hasText: "Live" }).waitFor();
      pages.push(page);
    }
    const [overview, partitions, tail] = pages as [Page, Page, Page];
    // A page is connected before it has its data. The live list follows the topic only from then on.
    await overview.locator("main").getByText("orders").first().waitFor();
    await partitions.locator("tbody tr").nth(1).waitFor();
    await tail.getByText("Live: 0 new records").waitFor();
    await node.close();
    for (const page of pages) {
      await page.getByText("The broker does not answer.").waitFor();
      await page.getByText("Waiting for the broker", { exact: true }).waitFor();
    }
    assert.match(await overview.locator("main").innerText(), /orders/);
    assert.equal(await partitions.locator("tbody tr").count(), 2);

    // Prometheus aborts a scrape after ten seconds.
    const scrape = async (): Promise<string> => {
      const signal = AbortSignal.timeout(SCRAPE_MAX_MS);
      return (await fetch(`http://127.0.0.1:${host.port}/metrics`, { signal })).text();
    };
    const metrics = await scrape();
    assert.match(metrics, /^moldau_cluster_up 0$/m);
    assert.match(metrics, /^moldau_topic_partition_end_offset\{topic="orders",partition="0"\} 0$/m);
    assert.equal((await fetch(`http://127.0.0.1:${host.port}/health`)).status, 503);

    await startBroker();
    for (const page of pages) {
      await page.getByText("The broker does not answer.").waitFor({ state: "detached" });
      await page.locator(".link-state", { hasText: "Live" }).waitFor();
    }
    assert.match(await scrape(), /^moldau_cluster_up 1$/m);
    const kafka = await connect(`127.0.0.1:${port}`, { clientId: "test" });
    const producer = kafka.producer();
    await producer.send("orders", { key: "after", value: "the restart" });
    await tail.getByText("the restart").waitFor();
    await producer.close();
    await kafka.close();
  },
);

test("a page in the background holds no connection", skip, async () => {
  const context = await browser.newContext();
  // A browser opens at most six connections to one host.
  for (let count = 0; count < 8; count++) {
    const page = await context.newPage();
    await page.addInitScript(() => {
      Object.defineProperty(document, "hidden", { get: () => true });
    });
    await page.goto(`http://127.0.0.1:${host.port}/#/topics/orders/messages?tail=1`, {
      waitUntil: "commit",
    });
  }
  const page = await context.newPage();
  page.setDefaultTimeout(40_000);
  await page.goto(`http://127.0.0.1:${host.port}/#/topics/orders/messages`);
  await page.getByText("the restart").waitFor();
  await context.close();
});

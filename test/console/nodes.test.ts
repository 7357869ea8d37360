/** Nodes of a cluster in the console: replicas move to a broker and away from it, while another one stops and starts. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Browser, Page } from "playwright-core";
import { nodeHostPlatform } from "../../src/platform/node/host-platform.ts";
import { buildConsolePage } from "../../scripts/console-page.ts";
import { hostConsole, type ConsoleHost } from "../../src/host/console/console-host.ts";
import { connect } from "../../src/client/connect.ts";
import type { NodesInfo } from "../../src/console/shared/api.ts";
import { silentLogger } from "../../src/telemetry/logger.ts";
import { testBroker, type TestBroker } from "../../src/testing/index.ts";
import { launchBrowser, withoutBrowser } from "../browser.ts";
import { eventually } from "./console.fixture.ts";

const skip = { skip: withoutBrowser };
let cluster: TestBroker;
let host: ConsoleHost;
let browser: Browser;
let page: Page;

before(async () => {
  cluster = await testBroker({ brokers: 3, network: "tcp" });
  host = await hostConsole({
    platform: nodeHostPlatform,
    host: "127.0.0.1",
    port: 0,
    mayMove: false,
    logger: silentLogger,
    connect: () => connect(cluster.bootstrap, { clientId: "moldau-console" }),
    bootstrap: cluster.bootstrap,
    insight: undefined,
  });
  await using kafka = await connect(cluster.bootstrap);
  const assignments = Array.from({ length: 6 }, () => [1, 2]);
  await kafka.admin.createTopic({ name: "orders", assignments });
  if (withoutBrowser !== false) return;
  await buildConsolePage();
  browser = await launchBrowser();
  page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  page.setDefaultTimeout(20_000);
  await page.goto(`http://127.0.0.1:${host.port}/#/nodes`);
});

after(async () => {
  await browser?.close();
  await host?.close();
  await cluster?.close();
});

async function api<T>(method: string, path: string, body?: unknown): Promise<T> {
  const response = await fetch(`http://127.0.0.1:${host.port}/api/${path}`, {
    method,
    ...(body === undefined
      ? {}
      : { headers: { "content-type": "application/json" }, body: JSON.stringify(body) }),
  });
  return (await response.json()) as T;
}

const node = (id: number) => page.locator(".card", { has: page.getByText(`Node ${id}`) });

test("a new node gets its share of the replicas, and gives them back", skip, async () => {
  await node(3).getByText("leads 0 of 0").waitFor();
  await node(3).getByRole("button", { name: "Add replicas" }).press("Enter");
  const dialog = page.getByRole("dialog");
  const start = dialog.getByRole("button", { name: "Start" });
  assert.equal(await start.isDisabled(), true, "it needs a preview first");
  await dialog.getByLabel(/^Limit/).fill("10");
  await dialog.getByRole("button", { name: "Preview" }).click();
  await dialog.getByText("4 partitions", { exact: true }).waitFor();
  await start.click();
  await node(3)
    .getByText(/leads \d of 4/)
    .waitFor();
  // The limit ends with the moves.
  await eventually(
    "the limit is gone",
    () => api<NodesInfo>("GET", "nodes"),
    ({ throttle, moves }) => throttle === undefined && moves.length === 0,
  );
  await node(3).getByRole("button", { name: "Remove" }).click();
  await dialog.getByRole("button", { name: "Preview" }).click();
  await start.click();
  await node(3).getByText("leads 0 of 0").waitFor();
});

test("a node that stops is fenced, and its leaders come back after an election", skip, async () => {
  await cluster.faults.stop({ broker: 1 });
  await node(1).getByText("fenced", { exact: true }).waitFor();
  await node(1)
    .getByText(/6 replicas behind/)
    .waitFor();
  await cluster.faults.start({ broker: 1 });
  await node(1).getByText("all replicas in sync").waitFor();
  await page.getByRole("button", { name: "Elect preferred leaders" }).click();
  await page.getByText("all lead", { exact: true }).waitFor();
});

test("wrong moves are refused with the reason", async () => {
  const refused = async (body: object): Promise<string> =>
    (await api<{ message: string }>("POST", "moves", { dryRun: true, ...body })).message;
  assert.match(await refused({ kind: "add", brokers: [9] }), /there is no broker 9/);
  assert.match(await refused({ kind: "add", brokers: [] }), /names no broker/);
  assert.match(await refused({ kind: "grow", brokers: [1] }), /"kind" must be/);
  assert.match(
    await refused({ kind: "remove", brokers: [2, 3] }),
    /orders-0 has 2 replicas, and only 1 broker would be left/,
  );
  assert.match(
    await refused({ kind: "move", brokers: [3], topics: ["orders"] }),
    /orders has 2 replicas, which do not fit on 1 broker/,
  );
});

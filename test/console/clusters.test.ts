/** Several clusters in one console. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Browser, Page } from "playwright-core";
import { nodeHostPlatform } from "../../src/platform/node/host-platform.ts";
import { buildConsolePage } from "../../scripts/console-page.ts";
import { hostConsole, type ConsoleHost } from "../../src/host/console/console-host.ts";
import { freePorts } from "../real-time/free-ports.fixture.ts";
import { clustersOfProfiles, profilesOf } from "../../src/cli/console/profile-clusters.ts";
import { readOptions } from "../../src/cli/specs/option.ts";
import { consoleCommand } from "../../src/cli/specs/tools.ts";
import type { AuditList } from "../../src/console/shared/audit-api.ts";
import { connect } from "../../src/client/connect.ts";
import { loadNodeConfig } from "../../src/config/node-config.ts";
import { nodePlatform } from "../../src/platform/node/platform.ts";
import { startNode, type RunningNode } from "../../src/server/node.ts";
import { silentLogger } from "../../src/telemetry/logger.ts";
import { launchBrowser, withoutBrowser } from "../browser.ts";
import { moldauHere, scratchFolder } from "../cli/moldau.fixture.ts";
import { violationsIn } from "./accessibility.fixture.ts";

const skip = { skip: withoutBrowser };
const scratch = scratchFolder();
const env = { XDG_CONFIG_HOME: `${scratch.path}/config` };
const terminal = {
  stdin: process.stdin,
  stdout: process.stdout,
  stderr: process.stderr,
  env,
  platform: nodeHostPlatform,
};
const nodes: RunningNode[] = [];
let host: ConsoleHost;
let browser: Browser;
let awayPort = 0;

async function startBroker(name: string, port = 0): Promise<RunningNode> {
  const { config } = loadNodeConfig({
    dataDirectory: `${scratch.path}/${name}`,
    flags: { port, set: [] },
  });
  const node = await startNode({ platform: nodePlatform, config, logger: silentLogger });
  nodes.push(node);
  return node;
}

before(async () => {
  awayPort = await freePorts(1);
  const ports = new Map([["away", awayPort]]);
  for (const name of ["test", "prod"]) {
    const { port } = await startBroker(name);
    ports.set(name, port);
    const kafka = await connect(`127.0.0.1:${port}`);
    await kafka.admin.createTopic({ name: "orders" });
    await kafka.producer().send("orders", { key: "1", value: `from ${name}` });
    await kafka.close();
  }
  for (const [name, port] of ports) {
    const { code, stderr } = await moldauHere(
      ["profile", "create", name, "-b", `127.0.0.1:${port}`, "--yes"],
      { env },
    );
    assert.equal(code, 0, stderr);
  }
  const options = { ...readOptions(consoleCommand.options), profile: ["test", "prod", "away"] };
  const names = profilesOf(terminal, options) ?? [];
  const clusters = await clustersOfProfiles(terminal, options, names, "127.0.0.1");
  const listen = { host: "127.0.0.1", port: 0, mayMove: false, logger: silentLogger };
  host = await hostConsole({
    platform: nodeHostPlatform,
    ...listen,
    clusters,
    auditFile: `${scratch.path}/audit.jsonl`,
  });
  if (withoutBrowser !== false) return;
  await buildConsolePage();
  browser = await launchBrowser();
});

after(async () => {
  await browser?.close();
  await host?.close();
  for (const node of nodes) await node.close();
  scratch.remove();
});

async function valueIn(path: string): Promise<string> {
  const response = await fetch(`${host.url}${path}api/topics/orders/messages/0/0`);
  const { message } = (await response.json()) as { message: { value: { text: string } } };
  return message.value.text;
}

test("each cluster has its own address, and the first also the old one", async () => {
  assert.equal(await valueIn("/clusters/test/"), "from test");
  assert.equal(await valueIn("/clusters/prod/"), "from prod");
  assert.equal(await valueIn("/"), "from test");
  const metrics = await (await fetch(`${host.url}/clusters/prod/metrics`)).text();
  assert.match(metrics, /topic="orders"/);
  const names = await (await fetch(`${host.url}/clusters/prod/api/clusters`)).json();
  assert.deepEqual(names, { current: "prod", names: ["test", "prod", "away"] });
});

test("a cluster that is away has an error with its address, and an unknown one too", async () => {
  const away = await fetch(`${host.url}/clusters/away/api/cluster`);
  assert.equal(away.status, 503);
  assert.match(await away.text(), new RegExp(`127.0.0.1:${awayPort}`));
  const unknown = await fetch(`${host.url}/clusters/gone/api/cluster`);
  assert.equal(unknown.status, 404);
  assert.match(await unknown.text(), /does not have that cluster/);
  const foreign = await fetch(`${host.url}/clusters/prod/api/clusters`, {
    headers: { "sec-fetch-site": "cross-site" },
  });
  assert.equal(foreign.status, 403);
});

test("options for one connection are refused with several profiles", async () => {
  const several = ["console", "--profile", "test", "--profile", "prod"];
  const refused = await moldauHere([...several, "--user", "ada"], { env });
  assert.equal(refused.code, 2);
  assert.match(refused.stderr, /--user is for one cluster, not for 2/);
  const unknown = await moldauHere([...several, "--profile", "prd"], { env });
  assert.match(unknown.stderr, /there is no profile prd/);
});

async function openPage(path: string, width = 1280): Promise<Page> {
  const page = await browser.newPage({
    viewport: { width, height: 800 },
    // For the accessibility checker.
    bypassCSP: true,
  });
  await page.goto(`${host.url}${path}`);
  return page;
}

test("the switch opens the same page of another cluster, by keyboard alone", skip, async () => {
  const page = await openPage("/#/topics");
  await page.getByRole("link", { name: "orders" }).waitFor();
  assert.match(page.url(), /\/clusters\/test\/#\/topics$/);
  assert.equal(await page.title(), "topics · test · Moldau");
  await page.locator(".cluster-switch summary").focus();
  await page.keyboard.press("Enter");
  assert.deepEqual(await violationsIn(page), []);
  await page.keyboard.press("Escape");
  assert.equal(await page.locator(".cluster-switch a").first().isVisible(), false);
  await page.keyboard.press("Enter");
  await page.keyboard.press("Tab");
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await page.waitForURL(/\/clusters\/prod\/#\/topics$/);
  await page.getByRole("link", { name: "orders" }).click();
  await page.getByText("from prod").click();
  assert.match(page.url(), /\/clusters\/prod\/#\/topics\/orders\?at=0%3A0$/);
  // A copied link opens the message of the same cluster.
  const other = await openPage(new URL(page.url()).href.slice(host.url.length));
  await other.getByRole("dialog").getByText("from prod").waitFor();
  await other.close();
  await page.close();
});

test("a page of a cluster that is away says so, and continues when it answers", skip, async () => {
  const page = await openPage("/clusters/away/", 360);
  await page.getByText("The broker does not answer.").waitFor();
  await page.getByRole("status").getByText(`127.0.0.1:${awayPort}`).waitFor();
  assert.equal(await valueIn("/clusters/prod/"), "from prod");
  await startBroker("away", awayPort);
  await page.getByText("The broker does not answer.").waitFor({ state: "detached" });
  await page.close();
});

test("each cluster has its own list of changes", async () => {
  const changesOf = async (name: string): Promise<string[]> => {
    const response = await fetch(`${host.url}/clusters/${name}/api/audit`);
    const { entries } = (await response.json()) as AuditList;
    return entries.map(({ profile, action, target }) => `${profile}: ${action} ${target}`);
  };
  await fetch(`${host.url}/clusters/prod/api/topics`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ name: "audited" }),
  });
  assert.deepEqual(await changesOf("prod"), ["prod: create topic audited"]);
  assert.deepEqual(await changesOf("test"), []);
});

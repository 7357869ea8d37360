/** The record of changes that users make with the console, in a real browser. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Browser } from "playwright-core";
import { nodeHostPlatform } from "../../src/platform/node/host-platform.ts";
import { buildConsolePage } from "../../scripts/console-page.ts";
import { hostConsole, type ConsoleHost } from "../../src/host/console/console-host.ts";
import { connect } from "../../src/client/connect.ts";
import { describeChange } from "../../src/console/audit/recorded-changes.ts";
import { stateRoutes } from "../../src/console/console-app.ts";
import { ConsoleState } from "../../src/console/state/console-state.ts";
import { silentLogger } from "../../src/telemetry/logger.ts";
import { launchBrowser, withoutBrowser } from "../browser.ts";
import { scratchFolder } from "../cli/moldau.fixture.ts";
import type { Target } from "../client/target.ts";
import { startRealTarget } from "../real-time/client/real-target.fixture.ts";
import { violationsIn } from "./accessibility.fixture.ts";

const scratch = scratchFolder();
let target: Target;
let host: ConsoleHost;
let browser: Browser;

const startHost = (): Promise<ConsoleHost> =>
  hostConsole({
    platform: nodeHostPlatform,
    host: "127.0.0.1",
    port: 0,
    mayMove: false,
    logger: silentLogger,
    connect: () => connect(target.bootstrap),
    bootstrap: target.bootstrap,
    insight: undefined,
    auditFile: `${scratch.path}/audit.jsonl`,
  });

before(async () => {
  target = await startRealTarget();
  host = await startHost();
  if (withoutBrowser !== false) return;
  await buildConsolePage();
  browser = await launchBrowser();
});

after(async () => {
  await browser?.close();
  await host?.close();
  await target?.close();
  scratch.remove();
});

async function send(method: string, path: string, body?: object): Promise<number> {
  const response = await fetch(`${host.url}${path}`, {
    method,
    headers: { "content-type": "application/json" },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  await response.text();
  return response.status;
}

test(
  "changes are listed with their result, also after a restart",
  { skip: withoutBrowser },
  async () => {
    const page = await browser.newPage({ bypassCSP: true });
    page.setDefaultTimeout(20_000);
    await page.goto(`${host.url}/#/topics`);
    await page.getByRole("button", { name: "Create topic" }).click();
    await page.getByLabel("Name").fill("audited");
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { level: 1, name: "audited" }).waitFor();
    const config = "/api/topics/audited/config";
    await send("PATCH", config, { changes: { "retention.ms": "7000" }, dryRun: true });
    await send("PATCH", config, { changes: { "retention.ms": "8000" } });
    await send("POST", "/api/topics/audited/messages", { key: null, value: "private" });
    assert.equal(await send("DELETE", "/api/topics/missing"), 404);
    const names = { action: "delete-topics", names: ["audited", "missing"] };
    await send("POST", "/api/bulk", names);
    const odd = `<img src=x onerror="document.title='run'">`;
    await send("DELETE", `/api/groups/${encodeURIComponent(odd)}`);

    await host.close();
    host = await startHost();
    await page.goto(`${host.url}/#/security`);
    await page.getByRole("link", { name: "Audit log" }).press("Enter");
    const rows = page.getByRole("list", { name: "Changes" }).getByRole("listitem");
    await rows.first().waitFor();
    const texts = (await rows.allInnerTexts()).map((text) => text.replaceAll(/\s+/g, " "));
    for (const [at, pattern] of [
      /127\.0\.0\.1 delete group <img src=x onerror="document.title='run'"> failed GROUP_ID_NOT_FOUND/,
      /bulk action delete-topics .*partly UNKNOWN_TOPIC_OR_PARTITION/,
      /delete topic missing failed UNKNOWN_TOPIC_OR_PARTITION/,
      /produce audited done/,
      /set topic configuration audited \{"changes":\{"retention.ms":"8000"\}\} done/,
      /create topic audited .*done/,
    ].entries()) {
      assert.match(texts[at] ?? "", pattern);
    }
    assert.equal(texts.length, 6, "neither the preview nor anything else");
    assert.doesNotMatch(texts.join(), /private/);
    assert.deepEqual(await violationsIn(page), []);
    await page.getByLabel("Search changes").fill("retention");
    await rows.nth(1).waitFor({ state: "detached" });
    assert.equal(await rows.count(), 1);
    await page.close();
  },
);

test("every request that changes something has a name in the log", async () => {
  const kafka = await connect(target.bootstrap);
  const { bootstrap } = target;
  const state = new ConsoleState({ kafka, logger: silentLogger, bootstrap, insight: undefined });
  try {
    const changing = stateRoutes(state, silentLogger).routes.filter(({ method }) =>
      ["POST", "PUT", "PATCH", "DELETE"].includes(method),
    );
    assert.ok(changing.length > 20);
    const unnamed = changing.filter(({ method, path }) => {
      const change = describeChange(method, path.replaceAll(/:\w+/g, "x"), {});
      return change?.action.startsWith(method) === true;
    });
    assert.deepEqual(unnamed, [], "name them in recorded-changes.ts");
  } finally {
    await state.close();
  }
});

/** The record of changes that users make with the console, in a real browser. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { violationsIn } from "./accessibility.fixture.ts";
import { cluster, useConsole } from "./cluster.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

useBrowser();
useConsole();

test("changes are listed with their result, also after a restart", async () => {
  const options = { auditFile: join(cluster.folder, "audit.jsonl") };
  let host = await cluster.startConsole(options);
  const send = async (method: string, path: string, body?: object): Promise<number> =>
    (await host.ask(method, path, body)).status;
  await page.goto(`${host.address}/#/topics`);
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
  host = await cluster.startConsole(options);
  await page.goto(`${host.address}/#/security`);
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
});

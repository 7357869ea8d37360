/** The site of `npm run site`, served below a path as on GitHub Pages. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after, test, type TestContext } from "node:test";
import type { Page } from "playwright-core";
import { root } from "../../../scripts/lib.ts";
import { buildSite } from "../../../scripts/site/build-site.ts";
import { manualSearch, readQuestions } from "../../../scripts/site/search/questions.ts";
import { temporaryFolder } from "../../../src/server/storage/storage.fixture.ts";
import { launchBrowser } from "./chromium.fixture.ts";

const PHONE_WIDTH = 375;

const server = spawn(
  process.execPath,
  ["scripts/site/site.ts", "--base", "/manual/", "--serve", "--port", "0"],
  { cwd: root, stdio: ["ignore", "pipe", "inherit"] },
);
after(() => void server.kill());
const site = await servedUrl();
const browser = await launchBrowser();
after(() => browser.close());

/** The command serves the site only if all its links and anchors exist. */
async function servedUrl(): Promise<string> {
  for await (const line of createInterface(server.stdout)) {
    const url = /http:\/\/127\.0\.0\.1:\d+\/manual\//.exec(line)?.[0];
    if (url !== undefined) return url;
  }
  throw new Error("the build of the site failed");
}

/** Opens a page and waits until its scripts run. An error in the browser fails the test. */
async function open(t: TestContext, path: string, width = 1280): Promise<Page> {
  const page = await browser.newPage({ viewport: { width, height: 800 } });
  const errors: string[] = [];
  page.on("pageerror", (error) => errors.push(error.message));
  page.on("console", (message) => {
    if (message.type() === "error") errors.push(message.text());
  });
  t.after(async () => {
    await page.close();
    assert.deepEqual(errors, []);
  });
  await page.goto(site + path);
  await page.waitForFunction("document.querySelector('#app').__vue_app__ !== undefined");
  return page;
}

async function searchFor(t: TestContext, query: string): Promise<Page> {
  const page = await open(t, "");
  await page.getByRole("button", { name: "Search" }).click();
  await page.getByRole("searchbox").fill(query);
  await page.getByRole("option").first().waitFor();
  return page;
}

test("the browser gives the results that the tests of the search count", async (t) => {
  const search = await manualSearch();
  const page = await searchFor(t, "topic");
  for (const { question } of readQuestions()) {
    await page.getByRole("searchbox").fill(question);
    const shown = await page.evaluate(
      "[...document.querySelectorAll('a.result')].map((link) => link.href)",
    );
    const expected = search.find(question).map(({ url }) => site + url);
    assert.deepEqual(shown, expected, question);
  }
});

test("a hit in a table shows its headings and an excerpt, and a click leads to its row", async (t) => {
  const page = await searchFor(t, "retention.ms");
  const hit = page.locator('a.result[href$="settings.html#row-retention-ms"]');
  assert.equal(await hit.locator(".path").textContent(), "Settings › Topics");
  assert.match(await hit.locator(".excerpt").innerText(), /604800000/);
  await hit.click();
  await page.waitForURL(`${site}reference/settings.html#row-retention-ms`);
  await page.locator("tr#row-retention-ms").waitFor();
  assert.equal(await page.getByRole("dialog").count(), 0);
});

test("the arrow keys choose a hit, Enter opens it, and Escape closes the search", async (t) => {
  const page = await searchFor(t, "backup");
  const second = await page.getByRole("option").nth(1).getAttribute("href");
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Enter");
  await page.waitForURL(new URL(second ?? "", site).href);
  await page.keyboard.press("Control+k");
  await page.getByRole("option").first().waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "detached" });
});

test("angle brackets in a query or a result stay text", async (t) => {
  const page = await searchFor(t, "--key-separator");
  await page.getByRole("option").getByText("<text>").first().waitFor();
  await page.getByRole("searchbox").fill("<zzqq>");
  assert.equal(await page.getByRole("status").textContent(), 'No results for "<zzqq>"');
});

test("the sidebar leads to a page from outside docs", async (t) => {
  const page = await open(t, "internals/architecture.html");
  await page.locator(".VPSidebar").getByRole("link", { name: "Contributing" }).click();
  await page.getByRole("heading", { level: 1, name: "Contributing" }).waitFor();
});

test("tables, pictures and code do not widen the page of a phone", async (t) => {
  for (const path of [
    "reference/settings",
    "internals/architecture",
    "commands/consume",
    "security/authorization",
  ]) {
    const page = await open(t, `${path}.html`, PHONE_WIDTH);
    assert.equal(await page.evaluate("document.documentElement.scrollWidth"), PHONE_WIDTH, path);
    const scrollsSideways =
      "[...document.querySelectorAll('table')].some((t) => t.scrollWidth > t.clientWidth)";
    assert.equal(await page.evaluate(scrollsSideways), false, path);
  }
});

test("a default of 32 bits has one line in the table of settings", async (t) => {
  const page = await open(t, "reference/settings.html");
  const heightOf = async (text: string): Promise<number | undefined> =>
    (await page.locator("td > code").getByText(text, { exact: true }).first().boundingBox())
      ?.height;
  assert.equal(await heightOf("1073741824"), await heightOf("1"));
});

test("dead links fail the build, anchors are those of GitHub, and text stays text", async (t) => {
  const output = temporaryFolder(t);
  const index = [
    "# Index",
    "## 1. `min.isr` & more_names",
    "## Twice",
    "## Twice",
    "<NAME> {{ 1 + 1 }} `{{ .Values }}` a:100:b {id}",
    "[a](#1-minisr--more_names) [b](#twice-1) [c](commands/index.md#commands)",
    "[d](#twice-2) [e](commands/index.md#twice) [f](missing.md)",
  ];
  const pages = new Map([
    ["index.md", index.join("\n\n")],
    ["commands/index.md", "# Commands"],
  ]);
  await assert.rejects(buildSite(pages, { base: "/", output }), ({ message }: Error) => {
    const links = new Set(message.match(/(?<=^index\.html: ).+/gm));
    const inText = ["#twice-2", "./commands/#twice", "./missing.html"];
    const inSidebar = "/missing.html";
    assert.deepEqual(links, new Set([...inText, inSidebar]), message);
    return true;
  });
  const html = fs.readFileSync(join(output, "index.html"), "utf8");
  assert.ok(html.includes("&lt;NAME&gt; {{ 1 + 1 }} <code>{{ .Values }}</code> a:100:b {id}"));
});

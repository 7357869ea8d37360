/** Runs the examples of docs/develop/live.md as they stand there, with Express, Chromium, React and esbuild. */
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import { sourcePath } from "../../../scripts/lib.ts";
import { build } from "esbuild";
import type { Page } from "playwright-core";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import type { Kafka } from "../../../src/libraries/client/index.ts";
import { watchLive, type LiveViews } from "../../../src/libraries/live/browser.ts";
import type { LiveView } from "../../../src/libraries/live/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { testBroker } from "../../../src/testing/index.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { borrowBrowser } from "../browser/shared-browser.fixture.ts";
import { browserModule } from "../../../scripts/build/browser-module.ts";
import { libraries } from "./frameworks.fixture.ts";

interface Example {
  readonly kafka: Kafka;
  readonly server: Server;
  readonly sales: LiveView;
}

const scratch = scratchFolder();
const installed = await libraries();
const broker = await testBroker({ network: "tcp" });
installMoldau();
const example = await startServer();
const origin = `http://127.0.0.1:${(example.server.address() as AddressInfo).port}`;
const borrowed = await borrowBrowser();
after(async () => {
  await borrowed.release();
  await example.kafka.close();
  example.server.close().closeAllConnections();
  await broker.close();
  scratch.remove();
});

/** The examples import the package by its name. */
function installMoldau(): void {
  const folder = join(scratch.path, "node_modules", "moldau");
  const source = (path: string): string =>
    `export * from "${pathToFileURL(sourcePath(path)).href}";`;
  const exports = { ".": "./index.js", "./*": "./*.js" };
  mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries({
    "package.json": JSON.stringify({ type: "module", exports }),
    "index.js": source("index.ts"),
    "live.js": source("live/index.ts"),
    "streams.js": source("streams/index.ts"),
    "browser.js": browserModule(),
  }))
    writeFileSync(join(folder, name), text);
}

/** StrictMode runs each effect twice only in React's build for development. */
async function reactPage(): Promise<string> {
  const contents = `${markedBlock("live-react")}
    import { StrictMode } from "react";
    import { createRoot } from "react-dom/client";
    globalThis.root = createRoot(document.querySelector("main"));
    root.render(<StrictMode><Sales url="/live" /></StrictMode>);`;
  const { outputFiles } = await build({
    stdin: { contents, loader: "jsx", resolveDir: scratch.path },
    nodePaths: [join(installed, "node_modules")],
    define: { "process.env.NODE_ENV": '"development"' },
    jsx: "automatic",
    bundle: true,
    write: false,
  });
  return `<main></main><script type="module">${outputFiles[0]!.text}</script>`;
}

async function startServer(): Promise<Example> {
  const pages = { plain: markedBlock("live-page"), react: await reactPage(), login: "Log in" };
  const path = join(scratch.path, "server.mjs");
  writeFileSync(
    path,
    `import { once } from "node:events";
    import { createRequire } from "node:module";
    import { connect } from "moldau";
    import { streams, tumbling } from "moldau/streams";
    const app = createRequire(${JSON.stringify(`${installed}/`)})("express")();
    const kafka = await connect("${broker.bootstrap}");
    for (const name of ["sales-by-region", "locations", "orders", "orders-per-minute"])
      await kafka.admin.createTopic({ name });
    const loggedOut = new Set();
    const requireLogin = (request, response, next) => {
      request.sessionID = request.headers.cookie;
      request.user = { city: request.headers.cookie?.split("=")[1] };
      if (loggedOut.has(request.sessionID)) return response.redirect("http://localhost:" + server.address().port + "/login");
      return request.user.city ? next() : response.sendStatus(401);
    };
    ${markedBlock("live-server")}
    ${markedBlock("live-file")}
    ${markedBlock("live-logout")}
    app.post("/logout", requireLogin, (request, response) => {
      loggedOut.add(request.sessionID);
      endStreams(request.sessionID);
      response.end();
    });
    const program = streams("shop", { startFrom: { "orders-per-minute": "history" } });
    const orders = topic("orders", { key: "string", value: json() });
    ${markedBlock("live-windows")}
    await program.start(kafka);
    app.get("/minutes", (request, response) => sendLive(response, { minutes: minutes.channel("EU") }));
    const pages = ${JSON.stringify(pages)};
    app.get("/:name", (request, response) => response.send("<!doctype html>" + pages[request.params.name]));
    const server = app.listen(0, "127.0.0.1");
    await once(server, "listening");
    export { kafka, server, sales };`,
  );
  return (await import(pathToFileURL(path).href)) as Example;
}

const write = (topic: string, key: string, value: unknown, timestamp = Date.now()) =>
  example.kafka
    .producer()
    .send(topic, { key, value: value === null ? null : JSON.stringify(value), timestamp });

const untilEqual = (what: string, read: () => unknown, expected: unknown) =>
  eventually(nodeClock, what, async () => {
    assert.deepEqual(await read(), expected);
    return true;
  });

const untilItems = (page: Page, items: string[]) =>
  untilEqual("the list is right", () => page.locator("li").allTextContents(), items);

const untilViewers = (count: number) =>
  untilEqual("the server has its viewers", () => example.sales.status().viewers, count);

/** `problems` gets the errors of the page's scripts, and React's warnings. */
async function openPage(name: string, problems: string[]): Promise<Page> {
  const context = await borrowed.browser.newContext();
  await context.addCookies([{ name: "city", value: "Rome", url: origin }]);
  const page = await context.newPage();
  page.on("pageerror", ({ message }) => problems.push(message));
  page.on("console", (message) => {
    if (message.type() === "error" && message.args().length > 0) problems.push(message.text());
  });
  await page.goto(`${origin}/${name}`);
  return page;
}

test("the route shows the drivers of the user's city, without their other fields", async (t) => {
  await write("locations", "anna", { city: "Rome", lat: 1, lon: 2, phone: "private" });
  await write("locations", "ben", { city: "Oslo", lat: 3, lon: 4 });
  await write("locations", "carl", { city: "Rome", lat: 5, lon: 6 }, Date.now() - 120_000);
  let views: LiveViews = {};
  t.after(
    watchLive(`${origin}/live`, (all) => (views = all), { headers: { cookie: "city=Rome" } }).stop,
  );
  const rows = new Map([["anna", { lat: 1, lon: 2 }]]);
  await untilEqual("the page has one driver", () => views["drivers"], { rows, stale: false });
});

test("a channel has each window of its region, also after a late record", async (t) => {
  const start = Math.floor(Date.now() / 60_000) * 60_000 - 60_000;
  for (const [region, afterMs] of [
    ["EU", 0],
    ["US", 0],
    ["EU", 60_000],
    ["EU", 1],
  ] as const)
    await write("orders", region, {}, start + afterMs);
  let views: LiveViews = {};
  t.after(watchLive(`${origin}/minutes`, (all) => (views = all)).stop);
  await untilEqual(
    "the page has two windows",
    () => new Set(views["minutes"]?.rows.values()),
    new Set([
      { start, end: start + 60_000, value: 2 },
      { start: start + 60_000, end: start + 120_000, value: 1 },
    ]),
  );
});

test("a logout ends the streams of its session, and a redirect to another origin is a refusal", async () => {
  const page = await openPage("login", []);
  await page.context().addCookies([{ name: "city", value: "Bern", url: origin }]);
  const result = await page.evaluate(`import("/moldau-browser.js").then(async ({ watchLive }) => {
    let last;
    const end = await watchLive("/drivers", (views) => {
      if (views.drivers && !last.drivers) fetch("/logout", { method: "POST" });
      last = views;
    });
    return [end, last];
  })`);
  assert.deepEqual(result, [{ reason: "refused", status: 302 }, {}]);
});

test("the plain page and the React page follow the topic, a logout, an unmount and an outage", async () => {
  const problems: string[] = [];
  await write("sales-by-region", "EU", 5);
  const [plain, react] = [await openPage("plain", problems), await openPage("react", problems)];
  for (const page of [plain, react]) await untilItems(page, ["EU: 5"]);
  await write("sales-by-region", "<b>US</b>", 7);
  await write("sales-by-region", "EU", null);
  for (const page of [plain, react]) await untilItems(page, ["<b>US</b>: 7"]);
  // StrictMode has started a second watch, which must have ended.
  await untilViewers(2);
  await react.evaluate("root.unmount()");
  await untilViewers(1);

  await react.reload();
  await untilViewers(2);
  for (const page of [plain, react]) await page.context().clearCookies();
  example.server.closeAllConnections();
  for (const page of [plain, react]) {
    await page.waitForURL(`${origin}/login`);
    await page.context().addCookies([{ name: "city", value: "Rome", url: origin }]);
  }
  await Promise.all([plain.goto(`${origin}/plain`), react.goto(`${origin}/react`)]);
  for (const page of [plain, react]) {
    await untilItems(page, ["<b>US</b>: 7"]);
    assert.equal(await page.locator("ul.stale").count(), 0);
  }
  await example.sales.close();
  for (const page of [plain, react]) {
    await page.locator("ul.stale").waitFor();
    await untilItems(page, ["<b>US</b>: 7"]);
  }
  assert.deepEqual(problems, []);
});

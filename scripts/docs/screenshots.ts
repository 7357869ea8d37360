/**
 * `npm run screenshots`: starts the Stream Store with its broker, drives both pages in a browser, and takes the
 * pictures in `docs/images`. With `--console-only` it leaves out the pictures of the shop.
 */
import { execFileSync, spawn } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import type { Page } from "playwright-core";
import { browserPath, launchBrowser } from "../../test/real-time/browser/chromium.fixture.ts";
import { connect } from "../../src/client/connect.ts";
import type { Kafka } from "../../src/client/kafka.ts";
import { buildConsolePage } from "../build/console-page.ts";
import { root } from "../lib.ts";

const images = join(root, "docs", "images");
const VIEW = { width: 1280, height: 800 };
/** The offset of the record at which a group is stuck. */
const POISON = 20;
const WAIT_MS = 180_000;
const { values } = parseArgs({ options: { "console-only": { type: "boolean", default: false } } });
const taken: string[] = [];

// Without Chromium or pngquant these throw before anything is started.
browserPath();
execFileSync("pngquant", ["--version"]);
await buildConsolePage();
fs.mkdirSync(images, { recursive: true });
const data = fs.mkdtempSync(join(tmpdir(), "screenshots-"));
const hooks = pathToFileURL(join(root, "scripts", "setup", "moldau-from-source.mjs")).href;
const shop = spawn(
  process.execPath,
  [
    "--import",
    hooks,
    join(root, "examples", "stream-store", "run.ts"),
    "--port",
    "0",
    "--broker-port",
    "0",
    "--data",
    data,
  ],
  { stdio: ["ignore", "pipe", "inherit"] },
);
const address = await new Promise<string>((resolve, reject) => {
  let output = "";
  shop.stdout.on("data", (bytes: Buffer) => {
    output += bytes.toString();
    const match = /The shop is open: (\S+)/.exec(output);
    if (match?.[1] !== undefined) resolve(match[1]);
  });
  shop.on("exit", (code) => reject(new Error(`the shop ended with ${code}`)));
});
const browser = await launchBrowser();
const { console: consoleAddress, bootstrap } = JSON.parse(
  fs.readFileSync(join(data, "broker.json"), "utf8"),
) as { readonly console: string; readonly bootstrap: string };
try {
  // The console is open from the beginning, because the history of groups starts when it is opened.
  const watching = await browser.newPage({ viewport: VIEW, reducedMotion: "reduce" });
  watching.setDefaultTimeout(WAIT_MS);
  await watching.goto(consoleAddress);
  const page = await browser.newPage({ viewport: VIEW });
  await page.goto(address);
  await until(page, async () => (await numberIn(page, "#counted")) > 200);
  // The animations of the shop would take processor time from the brokers.
  await page.goto("about:blank");
  await healthyPictures(watching);
  await page.goto(address);
  if (!values["console-only"]) await busyDay(page);
  await traffic(page, 30);
  await deadLetterPictures(page, watching);
  const kafka = await connect(bootstrap, { clientId: "mailer" });
  const failing = failAtOneRecord(kafka).catch(() => undefined);
  await stuckPicture(watching);
  await kafka.close();
  await failing;
  await watching.close();
  if (!values["console-only"]) await badDay(page);
  await page.close();
  shrinkPictures();
} finally {
  await browser.close();
  const ended = new Promise((resolve) => shop.once("exit", resolve));
  shop.kill("SIGTERM");
  await ended;
  fs.rmSync(data, { recursive: true, force: true });
}

/** The pictures are in the package. With 256 colours they take less than half of the space. */
function shrinkPictures(): void {
  execFileSync(
    "pngquant",
    ["--nofs", "--speed", "1", "--strip", "--force", "--ext", ".png", ...taken],
    {
      cwd: images,
    },
  );
}

async function take(page: Page, name: string): Promise<void> {
  await page.screenshot({ path: join(images, `${name}.png`) });
  taken.push(`${name}.png`);
  console.log(`docs/images/${name}.png`);
}

async function until(page: Page, holds: () => Promise<boolean>): Promise<void> {
  const endMs = Date.now() + WAIT_MS;
  while (!(await holds())) {
    if (Date.now() > endMs) throw new Error("what was to be pictured did not come");
    await page.waitForTimeout(200);
  }
}

function click(page: Page, name: string | RegExp): Promise<void> {
  return page.getByRole("button", { name }).click();
}

async function numberIn(page: Page, selector: string): Promise<number> {
  return Number((await page.locator(selector).innerText()).replaceAll(",", ""));
}

function paymentsLag(page: Page): Promise<number> {
  return numberIn(page, '.group[data-group="payments"] strong');
}

async function traffic(page: Page, perSecond: number): Promise<void> {
  await page.locator("#traffic").fill(String(perSecond));
  await page.locator("#traffic").dispatchEvent("change");
  await page.locator("#traffic").blur();
}

/** Stops and starts payments, then starts Black Friday with more instances. */
async function busyDay(page: Page): Promise<void> {
  await until(page, async () => (await numberIn(page, "#counted")) > 200);
  await take(page, "stream-store");
  await traffic(page, 30);
  await click(page, "Stop payments");
  await until(page, async () => (await paymentsLag(page)) > 300);
  await take(page, "stream-store-stopped");
  await click(page, "Start payments");
  await until(page, async () => (await paymentsLag(page)) < 50);
  await traffic(page, 8);
  await click(page, /Black Friday/);
  await until(page, async () => (await paymentsLag(page)) > 1500);
  await click(page, "Add a payments instance");
  await click(page, "Add a payments instance");
  await until(page, async () => {
    const rows = await page.locator(".instance").all();
    const counts = await Promise.all(rows.map((row) => row.locator(".partition").count()));
    return counts.length === 3 && counts.every((count) => count === 2);
  });
  await page.waitForTimeout(3000);
  await page.locator("#partitions-title").scrollIntoViewIfNeeded();
  await take(page, "stream-store-black-friday");
  await click(page, /Black Friday/);
  await until(page, async () => (await paymentsLag(page)) < 50);
}

/** A consumer that fails at one record and reads it again each time. */
async function failAtOneRecord(kafka: Kafka): Promise<void> {
  const consumer = kafka.consume("shop.payments", { group: "mailer" });
  for await (const { topic, partition, offset } of consumer) {
    if (partition !== 0 || offset < POISON) continue;
    consumer.seek({ topic, partition }, POISON);
    await new Promise((resolve) => setTimeout(resolve, 300));
  }
}

/** A poison order in the shop and in the console, and then its rerun. */
async function deadLetterPictures(page: Page, watching: Page): Promise<void> {
  await click(page, "Send a poison order");
  await page.getByText("1 dead letter UnknownVoucher").waitFor();
  await page.evaluate("scrollTo(0, 0)");
  if (!values["console-only"]) await take(page, "stream-store-dead-letter");
  await show(watching, "#/groups/shop.payments");
  await watching.getByRole("list", { name: "Causes" }).waitFor();
  await take(watching, "console-dead-letters");
  await show(watching, "#/topics/shop.orders-failed");
  await click(watching, /^Open record 0 /);
  await watching.getByRole("link", { name: "Follow" }).click();
  await watching.getByRole("list", { name: "Timeline" }).waitFor();
  await take(watching, "console-follow");
  await show(watching, "#/topics/shop.orders?count=1&by=value.region&sum=value.amount");
  await watching.getByRole("region", { name: "Counts" }).waitFor();
  await take(watching, "console-count");
  await click(page, "Register the vouchers");
  await click(page, "Run the dead letters again");
}

/** Kills all brokers, waits until they are back and nothing is lost, then replays all events. */
async function badDay(page: Page): Promise<void> {
  await click(page, "Kill all brokers");
  await until(page, async () => /down/.test(await page.locator("#broker").innerText()));
  await page.evaluate("scrollTo(0, 0)");
  await page.waitForTimeout(1500);
  await take(page, "stream-store-broker-killed");
  await until(page, async () => /up/.test(await page.locator("#broker").innerText()));
  await until(page, async () => (await paymentsLag(page)) < 50);
  await traffic(page, 0);
  await until(page, async () => /placed = paid/.test(await page.locator("#verdict").innerText()));
  await click(page, "Replay everything");
  await page.locator(".replay").last().waitFor();
  await page.waitForTimeout(1500);
  await page.evaluate("scrollTo(0, 0)");
  await take(page, "stream-store-replay");
}

async function untilLoaded(page: Page): Promise<void> {
  await page.waitForTimeout(1000);
  await until(page, async () => !/Loading|Reading …/.test(await page.locator("body").innerText()));
}

async function show(page: Page, hash: string): Promise<void> {
  await page.goto(`${consoleAddress}/${hash}`);
  await page.mouse.move(0, 0);
  await untilLoaded(page);
  if (hash.includes("/messages")) await page.getByRole("slider").waitFor();
  // These pages measure rates while they are open.
  if (hash === "#/flow" || hash === "#/nodes") await page.waitForTimeout(6000);
}

/** The console while the shop has no problem. */
async function healthyPictures(page: Page): Promise<void> {
  for (const [name, hash] of [
    ["messages", "#/topics/shop.orders/messages"],
    ["stream-program", "#/streams/shop.live-analytics"],
    ["nodes", "#/nodes"],
    ["flow", "#/flow"],
    ["overview", "#/"],
  ] as const) {
    await show(page, hash);
    await take(page, `console-${name}`);
  }
}

/** The console with a stuck group. */
async function stuckPicture(page: Page): Promise<void> {
  await show(page, "#/groups/mailer");
  await page.getByText("same offset").first().waitFor();
  await page.waitForTimeout(35_000);
  await take(page, "console-stuck");
}

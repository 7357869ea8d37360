/** The Stream Store as a person uses it: everything from its page, in a real browser, and the sums in the end. */
import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "node:child_process";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { nodeClock } from "../../../src/platform/node/clock.ts";
import { eventually } from "../../../src/platform/simulated/eventually.fixture.ts";
import { launchBrowser } from "../browser/chromium.fixture.ts";

const root = fileURLToPath(new URL("../../..", import.meta.url));
/** The limit only ends a test that has failed. */
const WAIT_MS = 120_000;

let store: ChildProcess;
let browser: Browser;
let page: Page;
const dates = new Intl.DateTimeFormat("en", { timeZone: "Europe/Prague" });
const firstDay = dates.format();
/** The standard error of the shop, and the errors of its page. */
let printed = "";

/** Of all topics of the shop. */
const PARTITIONS = 25;

/** The warnings that each failure of these tests causes. */
const OUTAGE_WARNINGS = [
  /^a record failed and is retried .*group=shop\.payments .*error="the gateway does not answer"( remedy=.*)?$/,
];
const POISON_WARNINGS = [
  /^a batch failed, so .*group=shop\.payments .*error="the voucher \S+ is not registered"$/,
  /^a record went to the dead letter topic .*group=shop\.payments .*error=\w+: the voucher \S+ is not registered$/,
];
const KILLED_BROKER_WARNINGS = [
  /^a broker is unavailable, and the client keeps trying /,
  /^partitions have no leader, and the client keeps trying /,
  /^a commit failed, so its tasks continue from their committed offsets /,
  /^[^=]+ fails and is retried .*program=shop\./,
];

before(async () => {
  const hooks = pathToFileURL(join(root, "scripts", "setup", "moldau-from-source.mjs")).href;
  const file = join(root, "examples", "stream-store", "run.ts");
  const args = ["--import", hooks, file, "--port", "0", "--broker-port", "0"];
  store = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  store.stderr?.on("data", (bytes: Buffer) => (printed += bytes.toString()));
  const address = await new Promise<string>((resolve, reject) => {
    store.stdout?.on("data", (bytes: Buffer) => {
      output += bytes.toString();
      const match = /The shop is open: (\S+)/.exec(output);
      if (match?.[1] !== undefined) resolve(match[1]);
    });
    store.on("exit", (code) => reject(new Error(`it ended with ${code}: ${printed}`)));
  });
  browser = await launchBrowser();
  page = await browser.newPage();
  page.setDefaultTimeout(WAIT_MS);
  page.on("pageerror", (error) => (printed += `${error.message}\n`));
  await page.goto(address);
});

after(async () => {
  await browser?.close();
  if (store === undefined || store.exitCode !== null) return;
  const ended = new Promise((resolve) => store.once("exit", resolve));
  store.kill("SIGTERM");
  await ended;
});

const click = (name: string | RegExp) => page.getByRole("button", { name }).click();

/** Removes the complete lines that the shop has printed, and fails if one is not among these warnings. */
function takeWarnings(expected: readonly RegExp[]): void {
  const lines = printed.split("\n");
  printed = lines.pop() ?? "";
  const unexpected = lines.filter((line) => {
    // A dead letter is logged as an error, with its stack.
    if (expected.includes(POISON_WARNINGS[1]!) && line.startsWith("    at ")) return false;
    const warning = /^moldau: \S+ (?:warn +|error (?=a record went))(.*)/.exec(line)?.[1];
    return warning === undefined || !expected.some((pattern) => pattern.test(warning));
  });
  assert.deepEqual(unexpected, []);
}

async function numberOf(id: string): Promise<number> {
  return Number((await page.locator(`#${id}`).innerText()).replaceAll(",", ""));
}

function lagOf(group: string): Promise<number> {
  return page
    .locator(`.group[data-group="${group}"] strong`)
    .innerText()
    .then((text) => Number(text.replaceAll(",", "")));
}

async function openConsole(hash: string): Promise<Page> {
  const opened = await browser.newPage();
  opened.setDefaultTimeout(WAIT_MS);
  await opened.goto(
    new URL(hash, (await page.locator("#console").getAttribute("href")) ?? "").href,
  );
  return opened;
}

async function setTraffic(perSecond: number): Promise<void> {
  await page.locator("#traffic").fill(String(perSecond));
  await page.locator("#traffic").dispatchEvent("change");
}

test("an order is accepted, paid, shipped and counted, and a suspicious one is listed", async () => {
  // The page lists only the six newest alerts, so a backlog of other orders could displace this one at once.
  await setTraffic(0);
  await eventually(nodeClock, "fraud has no backlog", async () => (await lagOf("fraud")) === 0);
  await page.locator("#item").selectOption("Cup");
  await page.locator("#quantity").fill("12");
  await click("Place an order");
  const result = page.locator("#placed-order");
  await eventually(nodeClock, "accepted", async () =>
    /order-\d+ is accepted/.test(await result.innerText()),
  );
  const [id = ""] = (await result.innerText()).split(" ");
  await page.locator("#alerts li", { hasText: id }).getByText("12 of the same").waitFor();
  await eventually(
    nodeClock,
    "the alert is counted",
    async () => (await numberOf("alert-count")) > 0,
  );
  await eventually(nodeClock, "it is shipped", async () => (await numberOf("shipped")) > 0);
  await eventually(nodeClock, "it is counted", async () => (await numberOf("counted")) > 0);
  await eventually(nodeClock, "all revenue is of today, unless midnight has passed", async () => {
    const [all, today] = await page.locator("#revenue, #today").allInnerTexts();
    return today === all || dates.format() !== firstDay;
  });
});

test("without payments orders go on and only their lag grows; then it catches up", async () => {
  await setTraffic(20);
  await click("Stop payments");
  await eventually(nodeClock, "nobody pays", async () =>
    /No instance runs/.test(await page.locator("#partitions").innerText()),
  );
  const counted = await numberOf("counted");
  await eventually(nodeClock, "the lag grows", async () => (await lagOf("payments")) >= 60);
  await eventually(
    nodeClock,
    "sales stay live",
    async () => (await numberOf("counted")) > counted + 20,
  );
  assert.ok((await lagOf("fraud")) < 60, "fraud keeps up");
  await page.locator("#unpaid li").first().waitFor();
  await click("Start payments");
  await eventually(nodeClock, "it catches up", async () => (await lagOf("payments")) < 30);
});

test("on Black Friday another instance takes partitions, and the lag falls", async () => {
  await setTraffic(5);
  await click(/Black Friday/);
  await eventually(
    nodeClock,
    "one instance is not enough",
    async () => (await lagOf("payments")) > 300,
  );
  await click("Add a payments instance");
  await click(/Black Friday/);
  await eventually(nodeClock, "two share the partitions", async () => {
    const rows = await page.locator(".instance").all();
    const counts = await Promise.all(rows.map((row) => row.locator(".partition").count()));
    return rows.length === 2 && counts.every((count) => count === 3);
  });
  await eventually(nodeClock, "the lag falls", async () => (await lagOf("payments")) < 30);
  await click("Remove one");
  await eventually(nodeClock, "one has all of them", async () => {
    const rows = page.locator(".instance");
    return (await rows.count()) === 1 && (await rows.first().locator(".partition").count()) === 6;
  });
});

test("a slow gateway holds up payments alone", async () => {
  await setTraffic(20);
  await click(/Slow payment gateway/);
  await eventually(nodeClock, "payments lag", async () => (await lagOf("payments")) > 60);
  assert.ok((await lagOf("fraud")) < 60, "fraud keeps up");
  await click(/Slow payment gateway/);
  await eventually(nodeClock, "payments catch up", async () => (await lagOf("payments")) < 30);
});

test("the shop prints nothing while no handler and no broker has failed", () => {
  assert.equal(printed, "");
});

test("an outage of the gateway is retried and named, and makes no dead letter", async () => {
  await click("Gateway fails for a minute");
  const failing = page.locator("#failing");
  // The warning of the sixth error has a remedy, and that error is beyond the default limit.
  await eventually(
    nodeClock,
    "an order has failed six times",
    () => printed.includes("The handler has asked to wait"),
    { withinMs: WAIT_MS },
  );
  await failing.getByText(/has been failing since .*the gateway does not answer/).waitFor();
  const overview = await openConsole("#/");
  await overview
    .getByText(/shop\.orders-\d@\d+ has been postponed .*the gateway does not answer/)
    .waitFor();
  await overview.close();
  if ((await page.locator("#gateway-outage").getAttribute("aria-pressed")) === "true")
    await page.locator("#gateway-outage").click();
  await failing.waitFor({ state: "hidden" });
  await eventually(nodeClock, "payments catch up", async () => (await lagOf("payments")) < 30);
  assert.equal(await page.locator("#dead-letters").isHidden(), true);
});

test("poison orders become dead letters, and the counts agree after their rerun in the console", async () => {
  await setTraffic(0);
  await click("Send a poison order");
  await click("Send a poison order");
  const verdict = page.locator("#verdict");
  await verdict.getByText(/^2 dead letters$/).waitFor();
  const group = await openConsole("#/groups/shop.payments");
  const cause = group
    .getByRole("listitem")
    .filter({ hasText: "UnknownVoucher: the voucher … is not registered" });
  const times = cause.getByText(/^from shop\.orders/);
  const firstTimes = await times.innerText();
  // The cause is not fixed yet, so the letters come back with new times.
  await click("Run the dead letters again");
  await page.getByText("2 letters queued").waitFor();
  await times.filter({ hasNotText: firstTimes }).waitFor();
  await cause.getByText("2 dead").waitFor();
  await click("Register the vouchers");
  await cause.getByRole("button", { name: "Run again" }).click();
  await group.getByRole("button", { name: "Run 2 letters again" }).click();
  await verdict.getByText("placed = paid").waitFor();
  await group.getByText("There are no dead letters.").waitFor();
  await group.close();
  takeWarnings([...OUTAGE_WARNINGS, ...POISON_WARNINGS]);
  await setTraffic(20);
});

test("when one of three brokers is killed, others lead and everything goes on", async () => {
  const broker = page.locator(".broker").nth(1);
  await eventually(
    nodeClock,
    "it leads",
    async () => (await broker.locator(".partition").count()) > 3,
  );
  await click("Kill broker 2");
  await eventually(nodeClock, "others lead", async () => {
    const counts = await Promise.all(
      [0, 1, 2].map((index) => page.locator(".broker").nth(index).locator(".partition").count()),
    );
    return counts[1] === 0 && counts[0]! + counts[2]! === PARTITIONS;
  });
  const shipped = await numberOf("shipped");
  await eventually(
    nodeClock,
    "orders are shipped",
    async () => (await numberOf("shipped")) > shipped + 20,
  );
  await eventually(nodeClock, "it is back", async () => /in sync/.test(await broker.innerText()));
  assert.equal(await page.locator("#broker").innerText(), "brokers up");
});

test("brokers that are killed lose nothing: orders are accepted meanwhile", async () => {
  const placed = await numberOf("placed");
  await click("Kill all brokers");
  await eventually(
    nodeClock,
    "they are down",
    async () => (await page.locator("#broker").innerText()) === "brokers down",
  );
  const atDeath = await numberOf("placed");
  await eventually(
    nodeClock,
    "orders go on",
    async () => (await numberOf("placed")) > Math.max(placed, atDeath) + 20,
  );
  await eventually(
    nodeClock,
    "they are up again",
    async () => (await page.locator("#broker").innerText()) === "brokers up",
  );
  await eventually(nodeClock, "payments catch up", async () => (await lagOf("payments")) < 30);
});

test("placed = paid = shipped = counted, and a replay comes to the same", async () => {
  await setTraffic(0);
  await eventually(nodeClock, "the sums are even", async () =>
    /placed = paid/.test(await page.locator("#verdict").innerText()),
  );
  const sums = await Promise.all(["placed", "paid", "shipped", "counted"].map(numberOf));
  assert.equal(new Set(sums).size, 1, `placed, paid, shipped, counted: ${sums.join(", ")}`);
  assert.ok((sums[0] ?? 0) > 500, `${sums[0]} orders`);
  const revenue = Number((await page.locator("#revenue").innerText()).replaceAll(",", ""));
  await click("Replay everything");
  const replay = page.locator(".replay").last();
  await replay.waitFor();
  assert.equal(Number(await replay.getAttribute("data-orders")), sums[0]);
  assert.equal(Number(await replay.getAttribute("data-revenue")) / 100, revenue);
  takeWarnings(KILLED_BROKER_WARNINGS);
  assert.equal(printed, "");
});

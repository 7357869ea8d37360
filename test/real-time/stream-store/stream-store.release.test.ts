/** The Stream Store as a person uses it: everything from its page, with the keyboard of a real browser. */
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import type { Browser, Page } from "playwright-core";
import { catalog } from "../../../examples/stream-store/catalog.ts";
import type { Location } from "../../../examples/stream-store/topics.ts";
import { connect } from "../../../src/libraries/client/connect.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { violationsInBothThemes } from "../browser/accessibility.fixture.ts";
import { launchBrowser } from "../browser/chromium.fixture.ts";
import {
  assertSum,
  figure,
  instancesOnBelts,
  overflowOf,
  press,
  setTraffic,
  untilScene,
} from "./shop-page.fixture.ts";
import {
  interrupt,
  loseOrder,
  open,
  ordersOf,
  running,
  stateWhen,
  WAIT_MS,
  type Show,
} from "./show.fixture.ts";

let show: Show;
let browser: Browser;
let page: Page;
const dates = new Intl.DateTimeFormat("en", { timeZone: "Europe/Prague" });
const firstDay = dates.format();
/** Errors of the page, and its requests to other hosts. */
const pageProblems: string[] = [];
/** The length of the shop's standard error that the tests have accounted for. */
let takenLength = 0;

/** Keeps each sum and each verdict that the page has shown. */
const KEEP_SUMS = `
  globalThis.shown = { sums: new Set(), verdicts: new Set() };
  new MutationObserver(() => {
    const terms = [...document.querySelectorAll("#sum .term:not([hidden]) b")].map((term) => term.textContent);
    if (terms[0] !== "…") shown.sums.add(terms.join(" "));
    shown.verdicts.add(document.querySelector("#verdict-text").textContent);
  }).observe(document.querySelector("#check"), { subtree: true, childList: true, attributes: true });
`;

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
  /^a live view cannot read its topic/,
  /^partitions have no leader, and the client keeps trying /,
  /^a commit failed, so its tasks continue from their committed offsets /,
  /^[^=]+ fails and is retried .*program=shop\./,
];

before(async () => {
  show = await open(["--port", "0", "--broker-port", "0"]);
  browser = await launchBrowser();
  page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  page.setDefaultTimeout(WAIT_MS);
  page.on("pageerror", (error) => pageProblems.push(error.message));
  page.on("request", (request) => {
    if (!request.url().startsWith(`${show.address}/`)) pageProblems.push(request.url());
  });
  await page.goto(show.address);
  await page.evaluate(KEEP_SUMS);
});

afterEach(async () => {
  assert.deepEqual(pageProblems.splice(0), []);
  assert.deepEqual(await overflowOf(page), { x: 0, y: 0 });
});

after(async () => {
  await browser?.close();
  for (const one of running) await interrupt(one);
});

const printed = (): string => show.problems().slice(takenLength);

/** Removes the complete lines that the shop has printed, and fails if one is not among these warnings. */
function takeWarnings(expected: readonly RegExp[]): void {
  const lines = printed().split("\n");
  takenLength = show.problems().length - (lines.pop() ?? "").length;
  const unexpected = lines.filter((line) => {
    // A dead letter is logged as an error, with its stack.
    if (expected.includes(POISON_WARNINGS[1]!) && line.startsWith("    at ")) return false;
    const warning = /^moldau: \S+ (?:warn +|error (?=a record went))(.*)/.exec(line)?.[1];
    return warning === undefined || !expected.some((pattern) => pattern.test(warning));
  });
  assert.deepEqual(unexpected, []);
}

async function openConsole(hash: string): Promise<Page> {
  const opened = await browser.newPage();
  opened.setDefaultTimeout(WAIT_MS);
  await opened.goto(
    new URL(hash, (await page.locator("#console").getAttribute("href")) ?? "").href,
  );
  return opened;
}

function until(about: string, holds: () => Promise<boolean> | boolean): Promise<unknown> {
  return eventually(nodeClock, about, holds, { withinMs: WAIT_MS, everyMs: 200 });
}

async function untilGrown(id: string, by: number): Promise<void> {
  const first = await figure(page, id);
  await until(`${id} grows`, async () => (await figure(page, id)) > first + by);
}

const untilCaughtUp = () =>
  until("payments catches up", async () => (await figure(page, "payments-lag")) < 20);
const untilText = (id: string, text: string | RegExp) =>
  page.locator(`#${id}`, { hasText: text }).waitFor();

async function inDetails(look: () => Promise<unknown>): Promise<void> {
  await press(page, "Details");
  await look();
  await page.keyboard.press("Escape");
}

test("an order from the form is accepted, shipped and counted, and a suspicious one is listed", async () => {
  await untilScene(page, "healthy");
  // The page lists only the six newest alerts, so a backlog of other orders could displace this one at once.
  await page.getByLabel("Usual traffic").press("Home");
  await untilScene(page, "quiet");
  await untilText("fraud-lag", " 0 behind");
  await press(page, "Place an order…");
  await page.keyboard.press("Tab");
  await page.keyboard.type("Cup");
  await page.keyboard.press("Tab");
  await page.keyboard.type("12");
  await page.keyboard.press("Enter");
  await untilText("placed-order", /order-\d+ is accepted/);
  const link = await page.locator("#placed-order a").getAttribute("href");
  assert.match(link ?? "", /#\/follow\?find=order-\d+$/);
  const [id = ""] = (await page.locator("#placed-order").innerText()).split(" ");
  await page.keyboard.press("Escape");
  const { order } = (await ordersOf(show)).find((one) => one.order.id === id) ?? assert.fail(id);
  assert.equal(order.amount, 12 * (catalog.find(({ item }) => item === "Cup")?.price ?? 0));
  await inDetails(async () => {
    await page.locator("#alerts li", { hasText: id }).getByText("12 of the same").waitFor();
    await page.locator("#feed li", { hasText: `${id} shipped` }).waitFor();
  });
  for (const total of ["fraud-total", "inventory-total", "notifications-total", "counted"]) {
    await until(`${total} has it`, async () => (await figure(page, total)) > 0);
  }
});

test("without payments the shop sells on and only its lag grows; then it catches up", async () => {
  await setTraffic(page, 20);
  await press(page, "Stop payments");
  await untilScene(page, "stopped");
  await untilText("payments-status", /stopped for \d+ s/);
  await untilGrown("waiting", 60);
  await untilGrown("counted", 20);
  await untilText("readers", "and keep up");
  await until("orders are overdue", async () => (await figure(page, "unpaid-total")) > 0);
  await inDetails(() => page.locator("#overdue li").first().waitFor());
  assert.deepEqual(await instancesOnBelts(page), [0, 0, 0, 0, 0, 0]);
  assert.deepEqual(await violationsInBothThemes(page), []);
  await press(page, "Start payments");
  await untilScene(page, "caught-up");
  assert.equal(await page.locator(":focus").innerText(), "Stop payments");
});

test("on Black Friday another instance takes partitions, and the lag falls", async () => {
  await setTraffic(page, 5);
  await press(page, /Black Friday/);
  await untilScene(page, "black-friday-behind");
  await press(page, "Add a payments instance");
  await press(page, /Black Friday/);
  const untilBelts = (numbers: string) =>
    until(
      `the belts show ${numbers}`,
      async () => (await instancesOnBelts(page)).toSorted((a, b) => a - b).join("") === numbers,
    );
  await untilBelts("111222");
  await untilCaughtUp();
  await press(page, "Remove a payments instance");
  await untilBelts("111111");
});

test("a slow gateway holds up payments alone", async () => {
  await setTraffic(page, 20);
  await press(page, "Slow");
  await untilScene(page, "gateway-slow");
  await until("payments lags", async () => (await figure(page, "payments-lag")) > 60);
  await untilText("readers", "and keep up");
  await press(page, "Normal");
  await untilCaughtUp();
});

test("the shop prints nothing while no handler and no broker has failed", () => {
  assert.equal(printed(), "");
});

test("an outage of the gateway is retried and named, and makes no dead letter", async () => {
  await press(page, "Down");
  await untilScene(page, "gateway-down");
  // The warning of the sixth error has a remedy, and that error is beyond the default limit.
  await until("an order has failed six times", () =>
    printed().includes("The handler has asked to wait"),
  );
  await press(page, /^Failures [1-6] retrying/);
  await untilText("failing", /has been failing since .*with the error RetryLater\./);
  await page.keyboard.press("Escape");
  const overview = await openConsole("#/");
  await overview.getByText(/shop\.orders-\d@\d+ has been postponed .*RetryLater/).waitFor();
  await overview.close();
  await press(page, "Normal");
  await untilCaughtUp();
  await untilText("open-failures", "0 retrying · 0 dead letters");
});

test("poison orders become dead letters, and are paid after their rerun in the console", async () => {
  await setTraffic(page, 0);
  await press(page, "Send a poison order");
  await press(page, "Send a poison order");
  await untilScene(page, "poison");
  await untilText("sum", "2 dead letters");
  await press(page, /^Failures .* 2 dead letters/);
  await untilText("causes", "2 dead letters UnknownVoucher");
  await untilText("dead-orders", /^Set aside: order-\d+, order-\d+\.$/);
  const group = await openConsole("#/groups/shop.payments");
  const cause = group
    .getByRole("listitem")
    .filter({ hasText: "UnknownVoucher: the voucher … is not registered" });
  const times = cause.getByText(/^from shop\.orders/);
  const firstTimes = await times.innerText();
  // The cause is not fixed yet, so the letters come back with new times.
  await press(page, "Run the dead letters again");
  await page.getByText("2 letters queued").waitFor();
  await times.filter({ hasNotText: firstTimes }).waitFor();
  await cause.getByText("2 dead").waitFor();
  await press(page, "Register the vouchers");
  await cause.getByRole("button", { name: "Run again" }).click();
  await group.getByRole("button", { name: "Run 2 letters again" }).click();
  await page.locator("#deadLetters").waitFor({ state: "hidden" });
  await group.getByText("There are no dead letters.").waitFor();
  await group.close();
  assert.equal(await page.locator(":focus").innerText(), "Register the vouchers");
  await page.keyboard.press("Escape");
  takeWarnings([...OUTAGE_WARNINGS, ...POISON_WARNINGS]);
  await setTraffic(page, 20);
});

test("when one of three brokers is killed, its belts name other leaders and everything continues", async () => {
  const leaders = page.locator("#belts .leader");
  const broker = page.locator(".broker", { hasText: "Broker 2" });
  await leaders.getByText("broker 2").first().waitFor();
  await press(page, "Kill broker 2");
  await Promise.all([
    broker.getByText("down").waitFor(),
    until("others lead", async () =>
      /^(broker [13]){6}$/.test((await leaders.allInnerTexts()).join("")),
    ),
  ]);
  await untilGrown("inventory-total", 20);
  await broker.getByText("has a full copy").waitFor();
  assert.equal(await page.locator(":focus").getAttribute("aria-label"), "Kill broker 2");
  await inDetails(() => untilText("leaders", /Broker 1 .*orders-\d/));
});

test("while all brokers are down the shop keeps its orders, and the page does not claim that none is lost", async () => {
  await press(page, "Kill all brokers");
  await Promise.all([
    untilScene(page, "all-killed"),
    untilText("verdict", "checking"),
    untilText("shop-note", /[1-9]\d+ wait in its database/),
  ]);
  await setTraffic(page, 0);
  await untilScene(page, "quiet");
  await untilText("verdict", "0 lost");
});

test("when orders stop, all are paid, the sales equal the topic, and a replay gets the same", async () => {
  const orders = [
    ...new Map((await ordersOf(show)).map(({ order }) => [order.id, order])).values(),
  ];
  assert.ok(orders.length > 500, `${orders.length} orders`);
  for (const id of ["placed", "paid", "inventory-total", "counted"]) {
    await until(
      `${id} is ${orders.length}`,
      async () => (await figure(page, id)) === orders.length,
    );
  }
  const salesIn = (region?: string): string => {
    const cents = orders.reduce(
      (sum, order) => sum + ((region ?? order.region) === order.region ? order.amount : 0),
      0,
    );
    return (cents / 100).toLocaleString("en", { style: "currency", currency: "EUR" });
  };
  const bars = ["EU", "US", "Africa"].map((region) => region + salesIn(region)).join("");
  await inDetails(async () => {
    await untilText("revenue", salesIn());
    await untilText("all-regions", bars);
  });
  await until("all sales are of today, unless midnight has passed", async () => {
    const shown = await page.locator("#today, #regions").allTextContents();
    return shown.join() === [salesIn(), bars].join() || dates.format() !== firstDay;
  });
  await press(page, "Replay from the start");
  await page.getByRole("img", { name: /^Partition 0 .* replay [\d,]+ behind/ }).waitFor();
  await untilScene(page, "replayed");
  assert.equal(
    await page.locator("#replay-verdict").innerText(),
    `Replay: ${orders.length.toLocaleString("en")} orders, ${salesIn()}. Same as live at its start.`,
  );
  takeWarnings(KILLED_BROKER_WARNINGS);
  assert.equal(printed(), "");
});

/** Whether the map has a dot at each place, in the colour for busy or free. */
const hasDots = (drivers: readonly Location[]): string => `{
  const map = document.querySelector("#map");
  const drivers = ${JSON.stringify(drivers)};
  drivers.every(({ x, y, isBusy }) => {
    const at = [Math.floor(((x + 25) / 1050) * map.width), Math.floor(((y + 25) / 450) * map.height)];
    const [red, , , alpha] = map.getContext("2d").getImageData(...at, 1, 1).data;
    const isAlone = drivers.filter((other) => Math.hypot(other.x - x, other.y - y) < 30).length === 1;
    return alpha === 255 && (!isAlone || red < 128 === isBusy);
  });
}`;

test("when the drivers stop, the map equals their topic", async () => {
  const { stage } = await stateWhen(
    show,
    "the services are known",
    (state) => state.stage !== null,
  );
  const rides =
    stage?.services.find(({ name }) => name === "rides") ?? assert.fail("rides must run");
  process.kill(rides.pid, "SIGTERM");
  await untilText("rides-status", "stopped");
  await using kafka = await connect(show.bootstrap, { clientId: "test" });
  const newest = new Map<string, Location>();
  for await (const { key, value } of kafka.consume("shop.driver-locations", {
    from: "earliest",
    until: "end",
  })) {
    newest.set(String(key), JSON.parse(String(value)) as Location);
  }
  assert.equal(newest.size, 60);
  const expected = [...newest].map(
    ([name, { x, y, isBusy }]) => `${name} ${x}, ${y}, ${isBusy ? "busy" : "free"}`,
  );
  await inDetails(async () => {
    await page.getByText("Positions of the drivers").press("Enter");
    await until("the list equals the topic", async () => {
      assert.deepEqual(
        new Set(await page.locator("#driver-list li").allTextContents()),
        new Set(expected),
      );
      return true;
    });
    assert.deepEqual(await violationsInBothThemes(page), []);
  });
  await until("the map has each driver", () =>
    page.evaluate<boolean>(hasDots([...newest.values()])),
  );
});

test("each sum so far has added up, and none had a loss", async () => {
  const sums = await page.evaluate<string[]>("[...shown.sums]");
  assert.ok(sums.length > 50, `${sums.length} sums`);
  for (const sum of sums) assertSum(sum);
  assert.deepEqual(await page.evaluate("[...shown.verdicts].sort()"), ["0 lost", "checking"]);
});

test("an order that is removed from the log is shown as lost, with its id", async () => {
  const id = await loseOrder(show);
  await untilText("verdict", "1 lost");
  await untilScene(page, "lost");
  assertSum(await page.locator("#sum").innerText());
  await inDetails(() => untilText("lost-orders", `Lost: ${id}.`));
});

test("when the shop closes, the page says so and calls nothing live", async () => {
  await interrupt(show);
  await untilScene(page, "offline");
  await untilText("today-unit", /\d+ (s|min) ago/);
  await untilText("drivers-text", /\d+ (s|min) ago/);
});

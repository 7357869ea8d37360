/** The Stream Store's page in staged states: its sizes, its accessibility, and what it shows of unknown and old figures. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { violationsInBothThemes } from "../browser/accessibility.fixture.ts";
import { launchBrowser } from "../browser/chromium.fixture.ts";
import { assertSum, overflowOf, press, untilScene } from "./shop-page.fixture.ts";
import { WAIT_MS } from "./show.fixture.ts";
import { stagedShop, type StagedShop } from "./staged-shop.fixture.ts";
import { scenes, stagedState, unknownState, type Staging } from "./staged-states.fixture.ts";

const LAPTOP = { width: 1280, height: 800 };
const PHONE = { width: 360, height: 740 };
/** The parts that extend beyond their card, and the cards that extend beyond the screen. */
const STICKING_OUT = `[...document.querySelectorAll(".card, .log")].flatMap((card) => {
  const box = card.getBoundingClientRect();
  return [...card.querySelectorAll("button, b, h2, h3, p:not(#flag), canvas")].filter((part) => {
    const { left, right, bottom, width } = part.getBoundingClientRect();
    return width > 0 && !part.closest("[popover]") && getComputedStyle(part).position !== "fixed" && (left < box.left || right > box.right || bottom > box.bottom);
  }).map((part) => part.outerHTML);
})`;

let browser: Browser;
let shop: StagedShop;

before(async () => {
  browser = await launchBrowser();
  shop = await stagedShop(undefined);
});

after(async () => {
  await browser?.close();
  await shop?.[Symbol.asyncDispose]();
});

function stage(staging: Staging): void {
  shop.stateAt = (nowMs) => stagedState(nowMs, staging);
}

async function openPage(options: BrowserContextOptions = {}): Promise<Page> {
  const page = await browser.newPage({ viewport: LAPTOP, ...options });
  page.setDefaultTimeout(WAIT_MS);
  await page.goto(shop.address);
  return page;
}

async function assertFits(
  page: Page,
  font: string,
  sizes: readonly (typeof LAPTOP)[],
): Promise<void> {
  await page.evaluate(`document.documentElement.style.setProperty("--sans", "${font}")`);
  const scene = await page.locator("#caption").getAttribute("data-scene");
  for (const size of sizes) {
    await page.setViewportSize(size);
    // The flag moves in the next frame.
    await page.evaluate("new Promise(requestAnimationFrame)");
    const { x, y } = await overflowOf(page);
    const outside = await page.evaluate(STICKING_OUT);
    assert.deepEqual(
      { scene, font, size, x, y: size.width >= LAPTOP.width ? y : 0, outside },
      { scene, font, size, x: 0, y: 0, outside: [] },
    );
  }
}

test("every scene fits a laptop and a phone in the widest font, and its sum adds up", async () => {
  for (const [name, staging] of Object.entries(scenes)) {
    stage(staging);
    await using page = await openPage();
    // A falling lag needs a history, which the staged shop does not have.
    await untilScene(page, name === "catching-up" ? "behind" : name);
    assertSum(await page.locator("#sum").innerText());
    await assertFits(page, "DejaVu Sans", [PHONE, LAPTOP]);
  }
});

test("the longest sum fits screens of all widths in three fonts", async () => {
  stage(scenes.lost);
  await using page = await openPage();
  await untilScene(page, "lost");
  const others = [1920, 1232, 1000, 999, 704, 703].map((width) => ({ width, height: 1080 }));
  for (const font of ["Inter", "DejaVu Sans", "Liberation Sans"]) {
    await assertFits(page, font, [...others, LAPTOP, PHONE]);
  }
});

for (const name of [
  "healthy",
  "stopped",
  "gateway-down",
  "all-killed",
  "replay",
  "lost",
] as const) {
  test(`the scene "${name}" is accessible in both themes`, async () => {
    stage(scenes[name]);
    await using page = await openPage();
    await untilScene(page, name);
    assert.deepEqual(await violationsInBothThemes(page), []);
  });
}

test("Tab reaches every control, and new states leave the focus where it is", async () => {
  stage(scenes.healthy);
  await using page = await openPage();
  await untilScene(page, "healthy");
  const controls = await page.locator("button:visible, a:visible, input:visible").count();
  assert.equal(controls, 18);
  await page.evaluate("globalThis.reached = new Set()");
  for (let index = 0; index < controls; index++) {
    await page.keyboard.press("Tab");
    await page.evaluate("reached.add(globalThis.focused = document.activeElement)");
    // Between these states, the buttons of payments and the brokers change their text or are no longer enabled.
    const isBroken = index % 2 === 0;
    stage(isBroken ? { ...scenes["all-killed"], payments: "stopped" } : { instances: 6 });
    await page
      .getByRole("button", { name: isBroken ? "Start payments" : "Stop payments" })
      .waitFor();
    assert.equal(
      await page.evaluate("document.activeElement === focused && focused !== document.body"),
      true,
    );
  }
  assert.equal(await page.evaluate("reached.size"), controls);
});

test("on a phone each panel opens within the screen, and Escape returns to its button", async () => {
  stage(scenes.poison);
  await using page = await openPage({ viewport: PHONE });
  await untilScene(page, "poison");
  for (const name of [/^Place an order/, /^Failures/, /^Details/]) {
    await press(page, name);
    assert.deepEqual(await violationsInBothThemes(page), []);
    const { x, y, width, height } =
      (await page.getByRole("dialog").boundingBox()) ?? assert.fail("no panel");
    assert.ok(
      x >= 0 && y >= 0 && x + width <= PHONE.width && y + height <= PHONE.height,
      String(name),
    );
    await page.keyboard.press("Escape");
    assert.equal(await page.getByRole("button", { name }).and(page.locator(":focus")).count(), 1);
  }
});

test("on a phone the button that the caption names is in sight, also beside the belts", async () => {
  stage(scenes.healthy);
  await using page = await openPage({ viewport: PHONE });
  await untilScene(page, "healthy");
  for (const id of ["shop", "belts"]) {
    await page.locator(`#${id}`).scrollIntoViewIfNeeded();
    const box = (await page.locator("#payments-switch").boundingBox()) ?? assert.fail("no button");
    assert.ok(box.y >= 0 && box.y + box.height <= PHONE.height, id);
  }
});

test("on a phone the controls stay in place during Black Friday", async () => {
  const rush = { ...scenes["black-friday-behind"], lag: 16_000 };
  const tops = new Set<number | undefined>();
  await using page = await openPage({ viewport: { width: 375, height: 740 } });
  for (const staging of [scenes.healthy, rush, { ...rush, check: { paid: 23_456, inShop: 120 } }]) {
    stage(staging);
    const placed = stagedState(0, staging).check!.placed.toLocaleString("en");
    await page.locator("#placed").getByText(placed).waitFor();
    await untilScene(page, staging === scenes.healthy ? "healthy" : "black-friday-behind");
    tops.add((await page.getByRole("switch").boundingBox())?.y);
  }
  assert.equal(tops.size, 1, [...tops].join());
});

test("both clicks of a double click on Black Friday count", async () => {
  stage(scenes.healthy);
  await using page = await openPage();
  await untilScene(page, "healthy");
  const sent: unknown[] = [];
  page.on("request", (request) => {
    if (request.method() === "POST") sent.push(request.postDataJSON().isOn);
  });
  const second = page.waitForRequest(() => sent.length === 2);
  await page.getByRole("switch").dblclick();
  await second;
  assert.deepEqual(sent, [true, false]);
});

test("the page has one figure for the waiting orders, and only the brokers of the present cluster", async () => {
  stage({ lag: 17, check: { waiting: 15 } });
  await using page = await openPage();
  await page.getByText("Broker 3", { exact: true }).first().waitFor();
  assert.deepEqual(await page.locator("#waiting, #payments-lag").allInnerTexts(), ["15", "15"]);
  shop.stateAt = (atMs) => {
    const state = stagedState(atMs);
    return { ...state, cluster: { atMs, brokers: state.cluster!.brokers.slice(0, 1) } };
  };
  await page.locator(".broker").nth(1).waitFor({ state: "detached" });
  assert.deepEqual(await page.locator(".broker b").allInnerTexts(), ["Broker 1"]);
});

test("before the first measurement the page shows no figure", async () => {
  shop.stateAt = unknownState;
  await using page = await openPage();
  await untilScene(page, "checking");
  const figures = await page
    .locator("main :is(.figure, .term, footer, .small-log, .link, .verdict):visible")
    .allInnerTexts();
  assert.ok(figures.length > 15);
  assert.deepEqual(
    figures.filter((text) => /\d/.test(text)),
    [],
  );
});

test("old figures state their age, and the page recovers after a time without a connection", async () => {
  stage({ ageMs: 12_000 });
  await using page = await openPage();
  await untilScene(page, "no-answer");
  for (const id of [
    "verdict",
    "log-hint",
    "payments-unit",
    "fraud-lag",
    "inventory-lag",
    "brokers",
  ]) {
    assert.match(await page.locator(`#${id}`).innerText(), /1\d s ago/, id);
  }
  assert.equal(await page.locator("#verdict-text").innerText(), "checking");
  stage(scenes.healthy);
  await page.locator("#verdict", { hasText: "0 lost" }).waitFor();
  shop.stateAt = undefined;
  await untilScene(page, "offline");
  assert.equal(await page.locator("#verdict-text").innerText(), "checking");
  await press(page, "Stop payments");
  await page.locator("#notice", { hasText: "The shop does not answer" }).waitFor();
  // The page must ask again after this answer.
  await page.waitForResponse(
    (response) => response.url().endsWith("/api/state") && response.status() === 502,
  );
  stage(scenes.healthy);
  await untilScene(page, "healthy");
});

/** The number of different pictures of the first belt, and of changes of the caption, until the sum has changed six times. */
const WATCH = `new Promise((resolve) => {
  const [pictures, sums] = [new Set(), new Set()];
  let announced = 0;
  new MutationObserver(() => announced++).observe(document.querySelector("#caption"), { subtree: true, childList: true, characterData: true });
  const look = () => {
    pictures.add(document.querySelector("#belts canvas").toDataURL());
    sums.add(document.querySelector("#placed").textContent);
    if (sums.size > 6) resolve({ pictures: pictures.size, announced });
    else requestAnimationFrame(look);
  };
  requestAnimationFrame(() => requestAnimationFrame(() => requestAnimationFrame(look)));
})`;

for (const reducedMotion of ["no-preference", "reduce"] as const) {
  const isReduced = reducedMotion === "reduce";
  test(`as orders arrive the caption is silent, and the blocks ${isReduced ? "stand still with reduced motion" : "slide"}`, async () => {
    let paid = 9000;
    shop.stateAt = (nowMs) => stagedState(nowMs, { check: { paid: (paid += 5) } });
    await using page = await openPage({ reducedMotion });
    await untilScene(page, "healthy");
    await page.locator("#flag[data-flipped][style*=translate]").waitFor();
    const { pictures, announced } = await page.evaluate<{ pictures: number; announced: number }>(
      WATCH,
    );
    assert.equal(await page.locator("#caption").getAttribute("role"), "status");
    assert.equal(announced, 0);
    assert.equal(pictures === 1, isReduced, `${pictures} pictures`);
  });
}

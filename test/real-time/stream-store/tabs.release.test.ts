import { test } from "node:test";
import type { Page } from "playwright-core";
import { launchBrowser } from "../browser/chromium.fixture.ts";
import { press, untilScene } from "./shop-page.fixture.ts";
import { interrupt, oneBroker, open, stateWhen, WAIT_MS } from "./show.fixture.ts";

test("the controls work in four visible tabs, and each tab has the live views", async (t) => {
  const show = await open(oneBroker);
  t.after(() => interrupt(show));
  await stateWhen(show, "the shop has measured", ({ sample }) => sample !== null);
  await using browser = await launchBrowser();
  const context = await browser.newContext({ reducedMotion: "reduce" });
  context.setDefaultTimeout(WAIT_MS);
  // Four animated pages would take all the time of a small machine.
  await context.addInitScript(
    "requestAnimationFrame = (draw) => setTimeout(() => draw(performance.now()), 1_000)",
  );
  const tabs: Page[] = [];
  while (tabs.length < 4) {
    const tab = await context.newPage();
    const live = tab.waitForResponse((response) => response.url().endsWith("/api/live"));
    await Promise.all([live, tab.goto(show.address)]);
    tabs.push(tab);
  }
  await press(tabs.at(-1)!, "Stop payments");
  for (const tab of tabs) await untilScene(tab, "stopped");
});

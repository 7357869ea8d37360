/** The pictures of the Stream Store's page, and the recording that opens the README. */
import type { Browser, Page } from "playwright-core";
import {
  figure,
  instancesOnBelts,
  press,
  untilScene,
} from "../../../test/real-time/stream-store/shop-page.fixture.ts";
import { act, stateWhen, type Show } from "../../../test/real-time/stream-store/show.fixture.ts";
import { openPage, take, until } from "./camera.ts";
import { record } from "./recording.ts";

/** The time to read a caption, in a recording that plays twice as fast. */
const READING_MS = 5000;

export async function shopPictures(browser: Browser, shop: Show): Promise<void> {
  await fillBelts(shop);
  const page = await openPage(browser);
  await page.goto(shop.address);
  await untilScene(page, "healthy");
  await page.getByText("sales today, live").waitFor();
  await record(page, "stream-store", () => story(page));
  await untilScene(page, "healthy");
  await busyDay(page);
  await badDay(page, shop);
  await page.close();
}

/** Sells some thousand orders, and then waits until that rush has left the charts. */
async function fillBelts(shop: Show): Promise<void> {
  await act(shop, { kind: "traffic", perSecond: 100 });
  await stateWhen(shop, "the shop has sold enough", ({ check }) => (check?.placed ?? 0) > 4000);
  await act(shop, { kind: "traffic", perSecond: 5 });
  const { atMs } = await stateWhen(
    shop,
    "they are paid",
    ({ check }) => (check?.waiting ?? Infinity) < 20,
  );
  await stateWhen(shop, "a minute has passed", (state) => state.atMs > atMs + 60_000);
}

/** Black Friday without payments, which then catches up, and the death of a broker. */
async function story(page: Page): Promise<void> {
  await page.waitForTimeout(READING_MS);
  await press(page, "Stop payments");
  await untilScene(page, "stopped");
  await press(page, /Black Friday/);
  await until(page, async () => (await figure(page, "waiting")) > 3000);
  await press(page, /Black Friday/);
  await press(page, "Start payments");
  await untilScene(page, "caught-up");
  await page.waitForTimeout(READING_MS);
  await killBroker(page);
  await page.waitForTimeout(READING_MS);
}

async function killBroker(page: Page): Promise<void> {
  await press(page, "Kill broker 2");
  await untilScene(page, "broker-back");
}

async function takeScene(page: Page, name: string): Promise<void> {
  await page.evaluate("document.activeElement.blur()");
  await take(page, name);
}

/** The same Black Friday, with more instances. */
async function busyDay(page: Page): Promise<void> {
  await press(page, "Stop payments");
  await untilScene(page, "stopped");
  await press(page, /Black Friday/);
  await until(page, async () => (await figure(page, "waiting")) > 6500);
  await takeScene(page, "stream-store");
  await press(page, "Start payments");
  for (const count of [1, 2]) {
    await page.getByRole("img", { name: new RegExp(`^${count} instance`) }).waitFor();
    await press(page, "Add a payments instance");
  }
  await until(page, async () => {
    const instances = await instancesOnBelts(page);
    return [1, 2, 3].every((number) => instances.includes(number)) && !instances.includes(0);
  });
  await untilScene(page, "catching-up", "caught-up", "black-friday");
  await takeScene(page, "stream-store-black-friday");
  await press(page, /Black Friday/);
  await untilScene(page, "healthy");
}

/** A poison order, the death of a broker, and a replay. */
async function badDay(page: Page, shop: Show): Promise<void> {
  await press(page, "Send a poison order");
  await untilScene(page, "poison");
  await page.locator("#notice:empty").waitFor({ state: "attached" });
  await press(page, /^Failures .* 1 dead letter/);
  await takeScene(page, "stream-store-dead-letter");
  await press(page, "Register the vouchers");
  await page.getByText("The gateway knows the vouchers now").waitFor();
  await press(page, "Run the dead letters again");
  await page.keyboard.press("Escape");
  await untilScene(page, "healthy");
  await killBroker(page);
  await takeScene(page, "stream-store-broker-killed");
  await untilScene(page, "healthy");
  await press(page, "Replay from the start");
  await untilScene(page, "replay");
  await stateWhen(shop, "the replay is on its way", ({ log, replay }) => {
    const isUnderWay = log?.partitions.some(
      ({ marks, end }) => (marks.replay?.lag ?? end) < 0.7 * end,
    );
    return isUnderWay === true || replay?.isRunning === false;
  });
  // The marks glide to their places.
  await page.waitForTimeout(500);
  await takeScene(page, "stream-store-replay");
}

/** The pictures of the Stream Store's page. */
import type { Browser } from "playwright-core";
import { viewWhen, type Show } from "../../../test/real-time/stream-store/show.fixture.ts";
import { openPage, take } from "./camera.ts";

export async function shopPictures(browser: Browser, shop: Show): Promise<void> {
  const page = await openPage(browser);
  await page.goto(shop.address);
  await viewWhen(shop, "the shop has sold enough", ({ check }) => check.shipped > 200);
  await take(page, "stream-store");
  await page.close();
}

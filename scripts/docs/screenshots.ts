/**
 * `npm run task -- screenshots [--shop-only | --console-only]`: drives the page of the Stream Store and the console of its brokers
 * in a browser, and takes the pictures in `docs/images`.
 */
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { browserPath, launchBrowser } from "../../test/real-time/browser/chromium.fixture.ts";
import { interrupt, open, running } from "../../test/real-time/stream-store/show.fixture.ts";
import { buildConsolePage } from "../build/console-page.ts";
import { checkTools, images } from "./screenshots/camera.ts";
import { consolePictures } from "./screenshots/console-pictures.ts";
import { shopPictures } from "./screenshots/shop-pictures.ts";

const { values } = parseArgs({
  options: { "console-only": { type: "boolean" }, "shop-only": { type: "boolean" } },
});

/** Each set of pictures gets a new shop, so that it shows nothing of the other set's failures. */
async function withNewShop(takePictures: typeof consolePictures): Promise<void> {
  const data = fs.mkdtempSync(join(tmpdir(), "screenshots-"));
  const browser = await launchBrowser();
  try {
    const shop = await open(["--port", "0", "--broker-port", "0", "--data", data]);
    await takePictures(browser, shop, data);
  } finally {
    await browser.close();
    for (const shop of running) await interrupt(shop);
    fs.rmSync(data, { recursive: true, force: true });
  }
}

if (values["console-only"] && values["shop-only"]) {
  throw new Error(
    "--console-only and --shop-only exclude each other. Pass neither for all pictures.",
  );
}
browserPath();
checkTools();
// The shop has its own process group, which Ctrl-C does not reach.
process.once("SIGINT", () => {
  void Promise.all([...running].map(interrupt)).then(() => process.exit(130));
});
await buildConsolePage();
fs.mkdirSync(images, { recursive: true });
if (!values["console-only"]) await withNewShop(shopPictures);
if (!values["shop-only"]) await withNewShop(consolePictures);

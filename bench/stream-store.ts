/** `npm run bench -- stream-store [--seconds N]`: the frame times of the Stream Store's page, with the whole shop on the same machine. */
import { parseArgs } from "node:util";
import type { Page } from "playwright-core";
import { launchBrowser } from "../test/real-time/browser/chromium.fixture.ts";
import { press, untilScene } from "../test/real-time/stream-store/shop-page.fixture.ts";
import { interrupt, open, WAIT_MS } from "../test/real-time/stream-store/show.fixture.ts";
import { printConditions, printTable, valueText } from "./report.ts";

/** A person notices a frame that takes longer. */
const SLOW_MS = 50;

/** The times between the browser's frames. */
const frameTimes = (seconds: number): string => `new Promise((resolve) => {
  const times = [];
  const frame = (atMs) => {
    times.push(atMs);
    if (atMs - times[0] < ${seconds * 1000}) requestAnimationFrame(frame);
    else resolve(times.slice(1).map((time, index) => time - times[index]));
  };
  requestAnimationFrame(frame);
})`;

async function measure(page: Page, scene: string, seconds: number): Promise<string[]> {
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const busySeconds = async (): Promise<number> => {
    const { metrics } = await session.send("Performance.getMetrics");
    return metrics.find(({ name }) => name === "TaskDuration")?.value ?? Number.NaN;
  };
  const before = await busySeconds();
  const times = (await page.evaluate<number[]>(frameTimes(seconds))).toSorted((a, b) => a - b);
  const busy = (await busySeconds()) - before;
  await session.detach();
  const at = (share: number): number => times[Math.floor(share * (times.length - 1))] ?? Number.NaN;
  const slow = times.filter((ms) => ms > SLOW_MS + 1).length;
  const figures = [
    times.length / seconds,
    at(0.5),
    at(0.95),
    at(0.99),
    at(1),
    (100 * slow) / times.length,
    (1000 * busy) / seconds,
  ];
  return [scene, ...figures.map(valueText)];
}

export async function measureStreamStore(args: string[]): Promise<void> {
  const { values } = parseArgs({ args, options: { seconds: { type: "string", default: "20" } } });
  const seconds = Number(values.seconds);
  if (!(seconds > 0)) throw new Error("--seconds must be a positive number.");
  printConditions(", Chromium without a GPU at 1280 × 800");
  await using browser = await launchBrowser();
  const shop = await open(["--port", "0", "--broker-port", "0"]);
  try {
    const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
    page.setDefaultTimeout(WAIT_MS);
    await page.goto(shop.address);
    await untilScene(page, "healthy");
    const rows = [await measure(page, "5 orders a second", seconds)];
    await press(page, /Black Friday/);
    await untilScene(page, "black-friday", "black-friday-behind");
    rows.push(await measure(page, "Black Friday", seconds));
    await press(page, "Add a payments instance");
    await page
      .getByRole("img", { name: /read by instance 2/ })
      .first()
      .waitFor();
    rows.push(await measure(page, "Black Friday, two instances", seconds));
    const titles = [
      "scene",
      "frames/s",
      "median ms",
      "p95 ms",
      "p99 ms",
      "longest ms",
      `% over ${SLOW_MS} ms`,
      "main thread, CPU ms/s",
    ];
    printTable([titles, ...rows]);
  } finally {
    await interrupt(shop);
  }
}

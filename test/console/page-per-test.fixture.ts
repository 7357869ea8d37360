import { after, afterEach, before, beforeEach } from "node:test";
import type { Browser, Page } from "playwright-core";
import { buildConsolePage } from "../../scripts/console-page.ts";
import { launchBrowser, withoutBrowser } from "../browser.ts";
import { startConsole, type ConsoleUnderTest } from "./console.fixture.ts";

/** The console of a test file, and the page of the test that is running. */
export let console_: ConsoleUnderTest;
export let page: Page;

/** Starts one console for the tests of a file, and gives each test a new page. `prepare` fills the cluster. */
export function usePagePerTest(prepare?: () => Promise<void>): void {
  if (withoutBrowser !== false) return;
  let browser: Browser;
  before(async () => {
    await buildConsolePage();
    console_ = await startConsole();
    await prepare?.();
    browser = await launchBrowser();
  });
  beforeEach(async () => {
    page = await browser.newPage();
    page.setDefaultTimeout(20_000);
  });
  afterEach(() => page?.close());
  after(async () => {
    await browser?.close();
    await console_?.close();
  });
}

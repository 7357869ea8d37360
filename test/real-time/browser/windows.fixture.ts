import { after, afterEach, before } from "node:test";
import type { BrowserContext, BrowserContextOptions, Page } from "playwright-core";
import { buildConsolePage } from "../../../scripts/build/console-page.ts";
import { borrowBrowser, type BorrowedBrowser } from "./shared-browser.fixture.ts";

/** The limit only ends a test that has failed, so it is generous. */
const WAIT_MS_MAX = 60_000;
export const DESKTOP = { width: 1280, height: 900 } as const;
export const PHONE = { width: 360, height: 740 } as const;

/** The window that the tests of a file share, because each new one starts a process. */
export let page: Page;
let borrowed: BorrowedBrowser;
const ofTest: BrowserContext[] = [];

/**
 * Gives the tests of this file the browser and {@link page}. The `before` hooks of a file run at the same time, so only
 * `prepare` may use the window before the tests.
 */
export function useBrowser(
  options: BrowserContextOptions = {},
  prepare?: (view: Page) => unknown,
): void {
  before(async () => {
    await buildConsolePage();
    borrowed = await borrowBrowser();
    page = await (await openContext(options)).newPage();
    await prepare?.(page);
  });
  afterEach(() => Promise.all(ofTest.splice(0).map((context) => context.close())));
  after(() => borrowed?.release());
}

/** Windows with cookies and connections of their own. They are closed after the test. */
export async function newContext(options: BrowserContextOptions = {}): Promise<BrowserContext> {
  const context = await openContext(options);
  ofTest.push(context);
  return context;
}

/** A single window of that kind. */
export async function newPage(options?: BrowserContextOptions): Promise<Page> {
  return (await newContext(options)).newPage();
}

async function openContext(options: BrowserContextOptions): Promise<BrowserContext> {
  // Without a graphics card, an animation keeps a processor busy.
  const calm = { viewport: DESKTOP, reducedMotion: "reduce" } as const;
  const context = await borrowed.browser.newContext({ ...calm, ...options });
  context.setDefaultTimeout(WAIT_MS_MAX);
  return context;
}

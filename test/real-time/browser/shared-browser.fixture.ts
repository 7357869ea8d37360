import type { ChildProcess } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { Socket } from "node:net";
import type { Browser } from "playwright-core";
import { launchBrowser } from "./chromium.fixture.ts";

/** Without memory for tiles, Chromium lays a page out but draws no pixels. Remove this option to take a screenshot. */
const LESS_WORK = ["--force-gpu-mem-available-mb=0"];

interface Launched {
  readonly browser: Browser;
  /** The process of the browser and the pipes to it. */
  readonly handles: readonly Pick<ChildProcess, "ref" | "unref">[];
}

/** The browser of this process. It ends with the process, because its pipes close then. */
let launched: Launched | undefined;

/** The browser while a test file uses it. */
export interface BorrowedBrowser {
  readonly browser: Browser;
  /** Closes all windows. The browser stays for the next file, but no longer keeps this process alive. */
  release(): Promise<void>;
}

/** All test files of a process share one Chromium, one file after the other. */
export async function borrowBrowser(): Promise<BorrowedBrowser> {
  if (launched?.browser.isConnected() !== true) launched = await launch();
  const { browser, handles } = launched;
  for (const handle of handles) handle.ref();
  return {
    browser,
    async release() {
      await Promise.all(browser.contexts().map((context) => context.close()));
      for (const handle of handles) handle.unref();
    },
  };
}

async function launch(): Promise<Launched> {
  // Playwright does not return the process that it starts, but Node announces each one.
  const children: ChildProcess[] = [];
  const onChild = (message: unknown): void => {
    children.push((message as { process: ChildProcess }).process);
  };
  subscribe("child_process", onChild);
  const browser = await launchBrowser(LESS_WORK).finally(() =>
    unsubscribe("child_process", onChild),
  );
  const pipes = children.flatMap(({ stdio }) => stdio.filter((pipe) => pipe instanceof Socket));
  return { browser, handles: [...children, ...pipes] };
}

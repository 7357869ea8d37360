import { existsSync } from "node:fs";
import { chromium, type Browser } from "playwright-core";

/** The headless shell is Chromium without its windows, and needs less of the processors. */
const places = [
  "/usr/bin/chromium-headless-shell",
  "/usr/bin/chromium",
  "/usr/bin/chromium-browser",
  "/usr/bin/google-chrome",
];

/** @throws Error if this machine has no Chromium */
export function browserPath(): string {
  const given = process.env["CHROMIUM"];
  const found = (given === undefined ? places : [given]).find((path) => existsSync(path));
  if (found !== undefined) return found;
  throw new Error(
    `there is no Chromium at ${given ?? places.join(", ")}. ` +
      "Install it (on Debian: apt-get install chromium-headless-shell), or set CHROMIUM to its path.",
  );
}

/** Starts the browser without a window; nothing it does goes beyond this machine. */
export async function launchBrowser(moreArguments: readonly string[] = []): Promise<Browser> {
  return chromium.launch({
    executablePath: browserPath(),
    // Playwright's handlers outlive the browser, and would end this process when a later test emits a signal.
    handleSIGINT: false,
    handleSIGTERM: false,
    handleSIGHUP: false,
    args: [
      "--no-sandbox",
      "--disable-gpu",
      "--disable-quic",
      "--no-first-run",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
      // The login page of the identity provider in the tests asks for a font on the internet.
      "--no-proxy-server",
      "--host-resolver-rules=MAP tools.example.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1",
      ...moreArguments,
    ],
  });
}

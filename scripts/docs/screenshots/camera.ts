/** Opens pages with the fonts of the manual, and saves their pictures in `docs/images`. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { root } from "../../lib.ts";

export const images = join(root, "docs", "images");
const VIEW = { width: 1280, height: 800 };
const WAIT_MS = 180_000;
const FONTS = ["Inter", "JetBrains Mono"];
/** The console asks for the system's fonts, which differ between machines. */
const USE_FONTS = `addEventListener("DOMContentLoaded", () => {
  document.documentElement.style.setProperty("--sans", "Inter");
  document.documentElement.style.setProperty("--mono", "JetBrains Mono");
})`;

function outputOf(program: string, args: readonly string[]): string | undefined {
  try {
    return execFileSync(program, args, { encoding: "utf8", stdio: "pipe" });
  } catch {
    return undefined;
  }
}

/** @throws Error if a font or a program for the pictures is missing */
export function checkTools(): void {
  const missing = FONTS.filter((font) => !outputOf("fc-list", [font]));
  if (missing.length > 0) {
    throw new Error(
      `fc-list does not find ${missing.join(" and ")}. ` +
        "Install the fonts (on Debian: apt-get install fontconfig fonts-inter fonts-jetbrains-mono).",
    );
  }
  for (const [program, flag, debian] of [
    ["pngquant", "--version", "pngquant"],
    ["img2webp", "-version", "webp"],
  ] as const) {
    if (outputOf(program, [flag]) !== undefined) continue;
    throw new Error(`${program} is missing. Install it (on Debian: apt-get install ${debian}).`);
  }
}

export async function openPage(
  browser: Browser,
  options: BrowserContextOptions = {},
): Promise<Page> {
  const page = await browser.newPage({ viewport: VIEW, ...options });
  page.setDefaultTimeout(WAIT_MS);
  await page.addInitScript(USE_FONTS);
  return page;
}

export async function take(page: Page, name: string): Promise<void> {
  const path = join(images, `${name}.png`);
  await page.screenshot({ path });
  // The pictures are in the package. With 256 colours they take less than half of the space.
  execFileSync("pngquant", ["--nofs", "--speed", "1", "--strip", "--force", "--ext", ".png", path]);
  console.log(`docs/images/${name}.png`);
}

export async function until(page: Page, holds: () => Promise<boolean>): Promise<void> {
  const endMs = Date.now() + WAIT_MS;
  while (!(await holds())) {
    if (Date.now() > endMs) throw new Error("what was to be pictured did not come");
    await page.waitForTimeout(200);
  }
}

export function click(page: Page, name: string | RegExp): Promise<void> {
  return page.getByRole("button", { name }).click();
}

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { Page } from "playwright-core";

const axeSource = readFileSync(
  createRequire(import.meta.url).resolve("axe-core/axe.min.js"),
  "utf8",
);
/** The only rules that look at colours. */
const COLOR_RULES = ["color-contrast", "link-in-text-block"];

interface Axe {
  run(options: object): Promise<{
    violations: { id: string; impact: string; nodes: { html: string }[] }[];
  }>;
}

/** Serious problems for people who use a keyboard or a screen reader. */
export function violationsIn(view: Page): Promise<string[]> {
  return check(view, {});
}

/** The same in the light and in the dark theme, which differ in nothing but their colours. */
export async function violationsInBothThemes(view: Page): Promise<string[]> {
  const light = await violationsIn(view);
  await view.emulateMedia({ colorScheme: "dark" });
  const dark = await check(view, { runOnly: COLOR_RULES });
  await view.emulateMedia({ colorScheme: "light" });
  return [...light, ...dark.map((violation) => `in the dark theme, ${violation}`)];
}

async function check(view: Page, rules: object): Promise<string[]> {
  // Unlike a script tag, this needs no exception from the page's content security policy.
  if (!(await view.evaluate(() => "axe" in globalThis))) await view.evaluate(`${axeSource};0`);
  // Listing the elements that pass would take a large part of the time.
  const options = { ...rules, resultTypes: ["violations"], selectors: false, preload: false };
  return view.evaluate(async (given) => {
    const { violations } = await (globalThis as unknown as { axe: Axe }).axe.run(given);
    return violations
      .filter(({ impact }) => impact === "serious" || impact === "critical")
      .map(({ id, nodes }) => `${id}: ${nodes[0]?.html ?? ""}`);
  }, options);
}

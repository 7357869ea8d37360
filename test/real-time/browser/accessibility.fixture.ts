import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { Page } from "playwright-core";

const axeSource = readFileSync(
  createRequire(import.meta.url).resolve("axe-core/axe.min.js"),
  "utf8",
);
/** The only rules that look at colours. */
const COLOR_RULES = ["color-contrast", "link-in-text-block"];

/** The checker, in a page. */
declare const axe: {
  /** The public list of the rules lacks their impact. */
  readonly _audit: { rules: { id: string; impact: string }[] };
  configure(settings: object): void;
  run(
    selector: string,
    options: object,
  ): Promise<{ violations: { id: string; nodes: { html: string }[] }[] }>;
};

/** Serious problems for people who use a keyboard or a screen reader. */
export function violationsIn(view: Page): Promise<string[]> {
  return check(view, "html", {});
}

/** The same in the light and in the dark theme, which differ in nothing but their colours. */
export async function violationsInBothThemes(view: Page, selector = "html"): Promise<string[]> {
  const light = await check(view, selector, {});
  await view.emulateMedia({ colorScheme: "dark" });
  const dark = await check(view, selector, { runOnly: COLOR_RULES });
  await view.emulateMedia({ colorScheme: "light" });
  return [...light, ...dark.map((violation) => `in the dark theme, ${violation}`)];
}

/** All violations in both themes, also the slight ones. The page must not have had one of the other checks. */
export async function allViolationsIn(view: Page): Promise<string[]> {
  if (!(await view.evaluate(() => "axe" in globalThis))) await view.evaluate(`${axeSource};0`);
  return violationsInBothThemes(view);
}

async function check(view: Page, selector: string, rules: object): Promise<string[]> {
  if (!(await view.evaluate(() => "axe" in globalThis))) await loadAxe(view);
  // Listing the elements that pass would take a large part of the time.
  const options = { ...rules, resultTypes: ["violations"], selectors: false, preload: false };
  return view.evaluate(
    async (given) => {
      const { violations } = await axe.run(given.selector, given.options);
      return violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html ?? ""}`);
    },
    { selector, options },
  );
}

/** Loads the checker with its rules for serious and critical problems. */
async function loadAxe(view: Page): Promise<void> {
  // Unlike a script tag, this needs no exception from the page's content security policy.
  await view.evaluate(`${axeSource};0`);
  await view.evaluate(() => {
    const slight = axe["_audit"].rules.filter(({ impact }) =>
      ["minor", "moderate"].includes(impact),
    );
    axe.configure({ rules: slight.map(({ id }) => ({ id, enabled: false })) });
  });
}

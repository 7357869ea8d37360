import { createRequire } from "node:module";
import type { Page } from "playwright-core";

const axePath = createRequire(import.meta.url).resolve("axe-core/axe.min.js");

/** Serious problems for people who use a keyboard or a screen reader. The page must be opened without its policy. */
export async function violationsIn(view: Page): Promise<string[]> {
  await view.addScriptTag({ path: axePath });
  return view.evaluate(async () => {
    const { axe } = globalThis as unknown as {
      axe: {
        run(options: object): Promise<{
          violations: { id: string; impact: string; nodes: { html: string }[] }[];
        }>;
      };
    };
    // Listing the elements that pass would take a large part of the time.
    const found = (await axe.run({ resultTypes: ["violations"] })).violations;
    return found
      .filter(({ impact }) => impact === "serious" || impact === "critical")
      .map(({ id, nodes }) => `${id}: ${nodes[0]?.html ?? ""}`);
  });
}

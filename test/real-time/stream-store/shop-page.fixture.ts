/** Uses the Stream Store's page with the keyboard, and reads its figures. */
import assert from "node:assert/strict";
import type { Page } from "playwright-core";

/** Presses a button or the switch. Like a person, it waits until the control is enabled. */
export async function press(page: Page, name: string | RegExp): Promise<void> {
  const options = { name, exact: true, disabled: false };
  await page.getByRole("button", options).or(page.getByRole("switch", options)).press("Enter");
}

export async function setTraffic(page: Page, perSecond: number): Promise<void> {
  await page.getByLabel("Usual traffic").fill(String(perSecond));
}

/** NaN while the figure is unknown. */
export async function figure(page: Page, id: string): Promise<number> {
  return Number((await page.locator(`#${id}`).textContent())?.replaceAll(",", ""));
}

/** Waits until the caption tells of one of these scenes of `narrator.ts`. */
export async function untilScene(page: Page, ...scenes: readonly string[]): Promise<void> {
  await page.locator(scenes.map((scene) => `#caption[data-scene="${scene}"]`).join(", ")).waitFor();
}

/** The number of the payments instance on each belt, or 0. */
export async function instancesOnBelts(page: Page): Promise<number[]> {
  const labels = await page
    .locator("#belts canvas")
    .evaluateAll((belts) => belts.map((belt) => belt.ariaLabel as string));
  return labels.map((label) => Number(/read by instance (\d)/.exec(label)?.[1] ?? 0));
}

/** How far the page can be scrolled, in pixels. */
export function overflowOf(page: Page): Promise<{ readonly x: number; readonly y: number }> {
  return page.evaluate(
    "({ x: document.documentElement.scrollWidth - innerWidth, y: document.documentElement.scrollHeight - innerHeight })",
  );
}

/** Asserts that the visible terms of the sum add up. */
export function assertSum(text: string): void {
  const [placed, ...terms] = (text.match(/\d[\d,]*/g) ?? []).map((term) =>
    Number(term.replaceAll(",", "")),
  );
  assert.ok(terms.length >= 2, text);
  assert.equal(
    terms.reduce((sum, term) => sum + term, 0),
    placed,
    text,
  );
}

/** Drives the search bar of the topic page, as a user with a mouse does. */
import type { Locator, Page } from "playwright-core";
import { page } from "./windows.fixture.ts";

export function bar(view: Page = page): Locator {
  return view.getByRole("combobox", { name: "Search the records" });
}

/** The line above the table. */
export function searchLine(view: Page = page): Locator {
  return view.locator(".search-line");
}

/** Waits until the rows and the count are complete, and returns the line above the table. */
export async function searched(view: Page = page): Promise<string> {
  await searchLine(view).locator("[role=status][aria-busy=false]").waitFor();
  return searchLine(view).innerText();
}

/** Types a condition, and makes it a chip. */
export async function addCondition(text: string, view: Page = page): Promise<void> {
  await bar(view).fill(text);
  await bar(view).press("Enter");
}

export async function removeCondition(text: string, view: Page = page): Promise<void> {
  await view.getByRole("button", { name: `Remove ${text}`, exact: true }).click();
}

export function chips(view: Page = page): Promise<string[]> {
  return view.locator(".search-bar .condition").allTextContents();
}

export async function showView(
  name: "Records" | "Count" | "Live",
  view: Page = page,
): Promise<void> {
  await view.getByRole("group", { name: "View" }).getByRole("button", { name }).click();
}

/** Opens a menu, and returns one of its items. */
export async function menuItem(
  menu: "More actions" | "Download or replay",
  name: string | RegExp,
  view: Page = page,
): Promise<Locator> {
  const button = view.getByRole("button", { name: menu });
  if ((await button.getAttribute("aria-expanded")) !== "true") await button.click();
  return view.getByRole("menuitem", { name });
}

/** A time is written as in a field of the type `datetime-local`. */
export type RangeEnd = { readonly offset: number } | { readonly time: string };

/** Sets both ends of the range. A missing end is open. */
export async function chooseRange(
  { from, to }: { readonly from?: RangeEnd | undefined; readonly to?: RangeEnd | undefined },
  view: Page = page,
): Promise<void> {
  await view.getByRole("button", { name: "Range:" }).click();
  const form = view.getByRole("dialog", { name: "Range" });
  for (const [name, end] of [
    ["Start", from],
    ["End", to],
  ] as const) {
    const [[kind, value] = ["", ""]] = Object.entries(end ?? {});
    await form.getByLabel(`${name} position`).selectOption(kind);
    if (end !== undefined) await form.getByLabel(`${name} ${kind}`).fill(String(value));
  }
  await form.getByRole("button", { name: "Apply" }).click();
}

/** The rows of the list, as `PARTITION@OFFSET`. */
export async function listedPlaces(view: Page = page): Promise<string[]> {
  const html = await view.locator(".selected-records").innerHTML();
  const found = html.matchAll(/aria-label="Open record (\d+) of partition (\d+)"/g);
  return Array.from(found, ([, offset, partition]) => `${partition}@${offset}`);
}

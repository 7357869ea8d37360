import { page } from "./windows.fixture.ts";

/** Waits until a search has ended with so many matches among so many records, and lists each of them. */
export async function untilFound(matches: number, searched?: number): Promise<void> {
  const figure = searched?.toLocaleString("en") ?? String.raw`[\d,]+`;
  const hasText = new RegExp(`^${matches} records? match(es)?\\. Searched (all )?${figure} `);
  await page
    .locator(".selected-records", {
      has: page.locator("[role=status][aria-busy=false]", { hasText }),
    })
    .filter({ has: page.locator(`tbody tr:nth-child(${matches}):last-child`) })
    .waitFor();
}

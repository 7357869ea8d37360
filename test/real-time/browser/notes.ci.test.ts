/** Descriptions and labels of topics, on the pages of two consoles. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { TopicNoteChange } from "../../../src/tools/console/shared/topic-note.ts";
import { violationsIn } from "./accessibility.fixture.ts";
import { cluster, console_, open, useConsole } from "./cluster.fixture.ts";
import { newPage, page, useBrowser } from "./windows.fixture.ts";

const HTML = "<img src=x>";

useBrowser();
useConsole();

test("a description is written with the keyboard alone, and other consoles show it", async () => {
  const names = ["orders", "orders-eu", "clicks"];
  await cluster.kafka.admin.createTopics(names.map((name) => ({ name, partitions: 1 })));
  const other = await cluster.startConsole({ isReadOnly: true });
  const reader = await newPage();
  await reader.goto(`${other.address}/#/topics`);
  await reader.getByRole("link", { name: "orders", exact: true }).waitFor();
  assert.equal(await reader.getByRole("navigation", { name: "Topics by label" }).count(), 0);

  await open("#/topics/orders");
  await page.getByRole("button", { name: "More actions" }).press("Enter");
  await page.getByRole("menuitem", { name: "Add a description", disabled: false }).press("Enter");
  await page.locator("textarea:focus").waitFor();
  await page.keyboard.insertText(`${HTML}\nSee https://example.org.`);
  await page.keyboard.press("Tab");
  await page.keyboard.insertText("billing, personal data");
  await page.keyboard.press("Enter");
  await page.getByText(HTML).waitFor();
  assert.equal(await page.locator(".topic-note img").count(), 0);
  const link = page.getByRole("link", { name: "https://example.org", exact: true });
  assert.equal(await link.getAttribute("href"), "https://example.org");
  assert.deepEqual(await violationsIn(page), []);

  await reader.getByRole("button", { name: "billing 1" }).press("Enter");
  await reader.getByRole("link", { name: "clicks" }).waitFor({ state: "detached" });
  assert.equal(await reader.getByRole("link", { name: /orders/ }).count(), 1);
  await reader.getByRole("link", { name: "orders", exact: true }).click();
  await reader.getByText(HTML).waitFor();
  assert.equal(await reader.getByRole("button", { name: "More actions" }).count(), 0);
  // The page that is open follows a change of another user.
  const before = await console_.get<TopicNoteChange>("/api/topics/orders/note");
  await console_.ask("PUT", "/api/topics/orders/note", {
    ...before,
    description: [
      "# The newest text",
      "1. **Ask** in `#orders`\n2. Read [the *guide*](https://example.org/a?b=1&c=2)",
      "[mail](mailto:a@example.org) [script](javascript:void(0)) ![logo](https://example.org/a.png)",
    ].join("\n\n"),
  });
  await reader.getByText("The newest text").waitFor();
  const shown = reader.getByRole("region", { name: "Description" });
  assert.deepEqual(await shown.locator("ol > li").allInnerTexts(), [
    "Ask in #orders",
    "Read the guide",
  ]);
  // Only HTTP addresses become links, and no image is loaded.
  const links = await shown.getByRole("link").all();
  assert.deepEqual(await Promise.all(links.map((one) => one.getAttribute("href"))), [
    "https://example.org/a?b=1&c=2",
    "https://example.org/a.png",
  ]);
  assert.equal(await shown.locator("img").count(), 0);
  await shown.getByText("[script](javascript:void(0))").waitFor();
});

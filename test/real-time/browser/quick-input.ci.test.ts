/** Input that comes right after the page has changed, before the browser has drawn the next frame. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { cluster, load, useConsole } from "./cluster.fixture.ts";
import { bar } from "./search-bar.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

/** Functions for scripts in the page. `shown` resolves when an element is there, `press` when its key is handled. */
const helpers = `
  const shown = (selector) => new Promise((resolve) => {
    const look = () => {
      const found = document.querySelector(selector);
      if (found === null) return;
      observer.disconnect();
      resolve(found);
    };
    const observer = new MutationObserver(look);
    observer.observe(document, { subtree: true, childList: true, attributes: true });
    look();
  });
  const press = async (key) => {
    document.body.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true }));
    for (let turn = 0; turn < 10; turn++) await Promise.resolve();
  };
`;

useBrowser();
useConsole({ prepare });

async function prepare(): Promise<void> {
  await cluster.kafka.admin.createTopic({ name: "orders", partitions: 1 });
  const values = ["tea", "coffee", "milk", "sugar"].map((value) => ({ value }));
  await cluster.kafka.producer().sendAll("orders", values);
}

/** Opens a page with a script that runs before the page's own. */
async function openWith(hash: string, script: string): Promise<void> {
  await using _script = await page.addInitScript(`(async () => { ${helpers} ${script} })()`);
  await load(hash);
}

const message = (offset: number) =>
  page.getByRole("dialog", { name: `Record ${offset} of partition 0` });

test("text typed into the search bar as it appears stays", async () => {
  await openWith(
    "#/topics/orders/messages",
    `const field = await shown('input[aria-label="Search the records"]');
    field.value = "coffee";
    field.dispatchEvent(new Event("input", { bubbles: true }));`,
  );
  await page.getByText("4 committed records", { exact: true }).waitFor();
  assert.equal(await bar().inputValue(), "coffee");
});

test("keys in quick succession select a message and open it", async () => {
  await openWith(
    "#/topics/orders/messages?from=oldest",
    `await shown("table.messages");
    for (const key of ["j", "j", "j", "k"]) await press(key);
    document.body.dataset.pressed = "all";`,
  );
  // Only a real key activates the button that has the focus.
  await page.locator("body[data-pressed]").waitFor();
  await page.keyboard.press("Enter");
  await message(1).waitFor();
});

test("keys in quick succession step through opened messages", async () => {
  await openWith(
    "#/topics/orders/messages?from=oldest",
    `(await shown("table.messages tbody button")).click();
    await shown("dialog[open]");
    for (const key of ["j", "j"]) await press(key);`,
  );
  await message(2).waitFor();
});

test("shortcuts work as soon as the page is there", async () => {
  await openWith("#/", `await shown("main"); await press("g"); await press("t");`);
  await page.getByRole("heading", { level: 1, name: "Topics" }).waitFor();
});

/** Input that comes right after the page has changed, before the browser has drawn the next frame. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withoutBrowser } from "../browser.ts";
import { console_, page, usePagePerTest } from "./page-per-test.fixture.ts";

const skip = { skip: withoutBrowser };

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

usePagePerTest(async () => {
  await console_.kafka.admin.createTopic({ name: "orders", partitions: 1 });
  const values = ["tea", "coffee", "milk", "sugar"].map((value) => ({ value }));
  await console_.kafka.producer().sendAll("orders", values);
});

/** Opens a page with a script that runs before the page's own. */
async function open(hash: string, script: string): Promise<void> {
  await page.addInitScript(`(async () => { ${helpers} ${script} })()`);
  await page.goto(`${console_.address}/${hash}`);
}

const message = (offset: number) =>
  page.getByRole("dialog", { name: `Message ${offset} of partition 0` });

for (const [label, text] of [
  ["Search key", "coffee"],
  ["Exact key", "order-1"],
  ["Filter in JavaScript", "offset > 1"],
] as const) {
  test(`text typed into "${label}" as it appears stays`, skip, async () => {
    await open(
      "#/topics/orders/messages",
      `const field = await shown('input[aria-label^="${label}"]');
      field.value = "${text}";
      field.dispatchEvent(new Event("input", { bubbles: true }));`,
    );
    await page.getByText("4 messages", { exact: true }).waitFor();
    assert.equal(await page.getByLabel(label).inputValue(), text);
  });
}

test("keys in quick succession select a message and open it", skip, async () => {
  await open(
    "#/topics/orders/messages?from=oldest",
    `await shown("table.messages");
    for (const key of ["j", "j", "j", "k", "Enter"]) await press(key);`,
  );
  await message(1).waitFor();
});

test("keys in quick succession step through opened messages", skip, async () => {
  await open(
    "#/topics/orders/messages?from=oldest",
    `(await shown("table.messages button")).click();
    await shown("dialog[open]");
    for (const key of ["j", "j"]) await press(key);`,
  );
  await message(2).waitFor();
});

test("shortcuts work as soon as the page is there", skip, async () => {
  await open("#/", `await shown("main"); await press("g"); await press("t");`);
  await page.getByRole("heading", { level: 1, name: "Topics" }).waitFor();
});

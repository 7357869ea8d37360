/** The login page of a console whose broker has no listener without logins. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { AS_ADA, loginAccessOf, WITH_LOGINS } from "../../console/logins.fixture.ts";
import { violationsInBothThemes } from "./accessibility.fixture.ts";
import { cluster, load, open, useConsole } from "./cluster.fixture.ts";
import { menuItem } from "./search-bar.fixture.ts";
import { DESKTOP, page, useBrowser } from "./windows.fixture.ts";

useBrowser();
useConsole({
  settings: WITH_LOGINS,
  shop: AS_ADA,
  prepare: async () => {
    await cluster.kafka.admin.createTopic({ name: "orders" });
  },
  start: () => cluster.startConsole(loginAccessOf(cluster)),
});

test("users log in and out with the keyboard alone", async () => {
  await open("#/topics");
  await page.getByLabel("User").waitFor();
  await page.keyboard.type("ada");
  await page.keyboard.press("Tab");
  await page.keyboard.type("wrong");
  await page.keyboard.press("Enter");
  await page.getByRole("alert").getByText("The user or the password is wrong.").waitFor();
  await page.getByLabel("Password").focus();
  await page.keyboard.type("secret");
  await page.keyboard.press("Enter");
  // The page that the user has asked for.
  await page.getByRole("heading", { level: 1, name: "Topics" }).waitFor();
  await page.getByRole("button", { name: "Create topic" }).waitFor();
  await page.getByRole("button", { name: "Log out ada" }).press("Enter");
  await page.getByLabel("User").waitFor();
});

test("the login is accessible, light and dark, and fits a width of 360", async () => {
  await page.setViewportSize({ width: 360, height: 640 });
  await load("");
  await page.getByLabel("User").waitFor();
  assert.deepEqual(await violationsInBothThemes(page), []);
  const { width = 0 } = (await page.locator("form").boundingBox()) ?? {};
  assert.ok(width > 0 && width <= 360);
});

test("the page of a console that only reads offers no changes", async () => {
  const readOnly = await cluster.startConsole({ ...loginAccessOf(cluster), isReadOnly: true });
  await page.setViewportSize(DESKTOP);
  await page.goto(`${readOnly.address}/#/topics/orders`);
  await page.getByLabel("User").fill("ada");
  await page.getByLabel("Password").fill("secret");
  await page.keyboard.press("Enter");
  await page.getByText("read only", { exact: true }).waitFor();
  await page.getByRole("heading", { level: 1, name: "orders" }).waitFor();
  await (await menuItem("Download or replay", "Download all records as CSV")).waitFor();
  assert.equal(await page.getByRole("menuitem", { name: "Replay" }).isVisible(), false);
  for (const name of ["Produce", "More actions"]) {
    assert.equal(await page.getByRole("button", { name, exact: true }).isVisible(), false, name);
  }
});

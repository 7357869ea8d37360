/** What the first visitor sees: the recorded charts, no false 0, and the reason for an empty list. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { keepBusy } from "../../console/busy-figures.fixture.ts";
import { AS_ADA, loginAccessOf, WITH_LOGINS } from "../../console/logins.fixture.ts";
import { violationsInBothThemes } from "./accessibility.fixture.ts";
import { cluster, hurry, load, open, useConsole } from "./cluster.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

/** Collects each text of a rate of 0 that the page ever has, and each "unknown" for a figure that is only late, with its place. */
const ZERO_WATCH = `
  globalThis.zeros = new Set();
  new MutationObserver(() => {
    // The second table of the overview has the members of the group, which are 0.
    const cells = "main :is(dd, .columns > :first-child td, .list-row > *, .flow-picture *)";
    for (const cell of document.querySelectorAll(cells))
      if (/^(0|0\\.0 %|0( B| requests)?\\/s|steady|unknown)$/.test(cell.textContent.trim())) {
        const around = cell.closest(".tile, tr, .list-row, .node") ?? cell;
        zeros.add(cell.textContent + " at " + location.hash + " in: " + around.textContent);
      }
  }).observe(document, { childList: true, subtree: true, characterData: true });
`;

useBrowser();
useConsole({
  settings: WITH_LOGINS,
  shop: AS_ADA,
  prepare: () => keepBusy(cluster, "orders"),
  start: () => cluster.startConsole(loginAccessOf(cluster)),
});

async function logIn(user: string, password: string): Promise<void> {
  await page.context().clearCookies();
  await load("#/");
  await page.getByLabel("User").fill(user);
  await page.getByLabel("Password").fill(password);
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Overview" }).waitFor();
}

test("after the login, each chart says since when it records and has its gap, and no rate is 0", async () => {
  await hurry(sleep(cluster.clock, 12_000));
  cluster.broker.faults.cut({ client: "moldau-console" });
  await hurry(sleep(cluster.clock, 15_000));
  cluster.broker.faults.heal();
  await hurry(sleep(cluster.clock, 25_000));
  await page.addInitScript(ZERO_WATCH);
  await logIn("ada", "secret");
  const charts = page.locator(".trends .tile");
  await charts.first().locator("dd").first().getByText(/\d\/s/).waitFor();
  await charts
    .getByText(/^Recorded since \d\d:\d\d:\d\d$/)
    .nth(2)
    .waitFor();
  for (const line of await charts.locator("path.line").all())
    assert.equal((await line.getAttribute("d"))?.match(/M/g)?.length, 2, "the login is no gap");
  await charts.getByText("to consumers and this console").waitFor();
  assert.deepEqual(await violationsInBothThemes(page), []);
  await page.keyboard.type("gf");
  await page.locator(".flow-picture").getByText(/\d\/s/).nth(1).waitFor();
  await page.keyboard.type("gt");
  await page.getByText("1 topic", { exact: true }).waitFor();
  assert.deepEqual(await page.evaluate("[...zeros]"), []);
  await open("#/groups/orders");
  await page.getByText(/^Recorded since .*\. In the gaps the lag is unknown\.$/).waitFor();
});

async function checkNoneVisible(path: string, kind: string, user: string): Promise<void> {
  await open(`#/${path}`);
  await page.getByRole("heading", { level: 1, name: path || "Overview" }).waitFor();
  await page.getByRole("heading", { name: `No ${kind}s that you may see` }).waitFor();
  await page.getByText(`moldau acl create ${user} read '${kind}:<name>'`).waitFor();
  assert.equal(await page.getByText(/No (topics|groups) yet/).count(), 0);
}

test("a user without permissions is told so on each page", async () => {
  await logIn("bob", "sawed");
  for (const path of ["", "flow", "topics"]) await checkNoneVisible(path, "topic", "bob");
  await checkNoneVisible("groups", "group", "bob");
  assert.deepEqual(await violationsInBothThemes(page), []);
});

test("the permission to describe the cluster shows no topic either", async () => {
  const resource = { resourceType: "cluster", resourceName: "kafka-cluster" } as const;
  await cluster.kafka.admin.createAcls([
    { ...resource, principal: "User:eve", operation: "describe" },
  ]);
  await logIn("eve", "hidden");
  await checkNoneVisible("", "topic", "eve");
});

test("a user who may see a topic but no group gets no 0 for its groups and their lag", async () => {
  const resource = { resourceType: "topic", resourceName: "orders" } as const;
  await cluster.kafka.admin.createAcls([{ ...resource, principal: "User:bob", operation: "read" }]);
  await logIn("bob", "sawed");
  const unknown = page.getByTitle("There may be groups that your user may not see.");
  for (const [path, figures] of [
    ["", 2],
    ["topics/orders", 1],
    ["topics", 2],
  ] as const) {
    await open(`#/${path}`);
    await page
      .getByRole("heading", { level: 1, name: path.split("/").at(-1) || "Overview" })
      .waitFor();
    await hurry(unknown.nth(figures - 1).waitFor());
    assert.doesNotMatch(await page.locator("main").innerText(), /\b0 groups/);
  }
});

/** ACLs, users and quotas in the console, with the keyboard alone. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Locator, Page } from "playwright-core";
import { WITH_AUTHORIZER } from "../../console/console.fixture.ts";
import { violationsInBothThemes } from "./accessibility.fixture.ts";
import { cluster, open, useConsole } from "./cluster.fixture.ts";
import { DESKTOP, page, useBrowser } from "./windows.fixture.ts";

useBrowser();
useConsole({ settings: { ...WITH_AUTHORIZER, "sasl.enabled.mechanisms": "SCRAM-SHA-512" } });

/** Unlike a click, a key does not wait until its button is enabled. */
const press = (name: string | RegExp, within: Page | Locator = page) =>
  within.getByRole("button", { name, exact: true, disabled: false }).first().press("Enter");
const NEW = "8192 iterations, password (hidden)";
const dialog = () => page.getByRole("dialog");

const assertRefused = async (reason: RegExp): Promise<void> => {
  await page.keyboard.press("Enter");
  await dialog().getByRole("alert").getByText(reason).waitFor();
};

/** Sends the form with the Enter key: first a preview, then the change. */
async function previewAndSave(...expected: readonly string[]): Promise<void> {
  await page.keyboard.press("Enter");
  const preview = dialog().getByRole("status", { name: "Preview" });
  for (const text of expected) await preview.getByText(text, { exact: true }).waitFor();
  await press(/^(?:Save|Delete)$/, dialog());
  await dialog().waitFor({ state: "detached" });
}

test("ACLs are created, searched for, changed and deleted, each after a preview", async () => {
  const { admin } = cluster.kafka;
  await open("#/security/acls");
  await page.getByText("There are no ACLs.").waitFor();
  await press("Create ACLs");
  await page.keyboard.type("ada");
  await dialog().getByLabel("Name or prefix").focus();
  await page.keyboard.type("orders");
  await dialog().getByLabel("describe", { exact: true }).press("Space");
  await dialog().getByLabel("Name or prefix").focus();
  await previewAndSave("allow User:ada read topic:orders", "allow User:ada describe topic:orders");
  await page.getByText("2 ACLs").waitFor();
  await page.getByLabel("Search ACLs").fill("describe");
  await page.getByText("1 ACL", { exact: true }).waitFor();
  await press(/^Change/);
  await dialog().getByLabel("describe", { exact: true }).press("Space");
  await dialog().getByLabel("write", { exact: true }).press("Space");
  await dialog().getByLabel("Name or prefix").focus();
  await previewAndSave("allow User:ada write topic:orders", "allow User:ada describe topic:orders");
  assert.deepEqual((await admin.describeAcls()).map(({ operation }) => operation).sort(), [
    "read",
    "write",
  ]);
  await page.getByLabel("Search ACLs").fill("write");
  await press(/^Change/);
  await press("Preview deletion", dialog());
  await dialog().getByText("allow User:ada write topic:orders").waitFor();
  await press("Delete", dialog());
  await page.getByText("Nothing matches.").waitFor();
  assert.equal((await admin.describeAcls()).length, 1);
});

test("a denial that would deny nothing is refused, and a row tells a prefix from a name with a star", async () => {
  const { admin } = cluster.kafka;
  const useless = {
    resourceType: "topic",
    resourceName: "sal*",
    principal: "User:eve",
    operation: "read",
    permission: "deny",
  } as const;
  await admin.createAcls([useless]);
  await press("Create ACLs");
  await page.keyboard.type("eve");
  await dialog().getByLabel("Permission", { exact: true }).selectOption("deny");
  await dialog().getByLabel("Name or prefix").fill("salaries ");
  await assertRefused(/space at an end/);
  await dialog().getByLabel("Name or prefix").fill("sal*");
  await previewAndSave("deny User:eve read topic:sal*");
  const names = async () =>
    (await admin.describeAcls({ principal: "User:eve" }))
      .map((acl) => `${acl.patternType} ${acl.resourceName}`)
      .sort();
  assert.deepEqual(await names(), ["literal sal*", "prefixed sal"]);
  for (const shown of ["topic:sal*", 'topic:"sal*" (matches nothing)']) {
    await page.getByLabel("Search ACLs").fill(shown);
    await page.getByText(shown, { exact: true }).waitFor();
    await page.getByText("1 ACL", { exact: true }).waitFor();
  }
  await press(/^Change/);
  await press("Preview deletion", dialog());
  await press("Delete", dialog());
  await page.getByText("Nothing matches.").waitFor();
  assert.deepEqual(await names(), ["prefixed sal"]);
  await admin.deleteAcls([{ principal: "User:eve" }]);
});

test("a consumer gets the rights for its topics and its group at once", async () => {
  await press("Create ACLs");
  await page.keyboard.type("bob");
  await dialog().getByLabel("Consumer").press("Space");
  await dialog().getByLabel("Topic", { exact: true }).fill("orders-*");
  await dialog().getByLabel("Group", { exact: true }).fill("billing");
  await previewAndSave();
  const { admin } = cluster.kafka;
  const acls = await admin.describeAcls({ principal: "User:bob" });
  assert.deepEqual(
    acls.map((acl) => `${acl.operation} ${acl.patternType} ${acl.resourceName}`).sort(),
    [
      "alterConfigs literal billing",
      "describe prefixed orders-",
      "describeConfigs prefixed orders-",
      "read literal billing",
      "read prefixed orders-",
    ],
  );
  await admin.deleteAcls([{ principal: "User:bob" }]);
});

test("users get passwords, and lose them", async () => {
  const { admin } = cluster.kafka;
  const users = async () =>
    (await admin.describeUserScramCredentials()).map(
      ({ name, value }) => `${name} ${value?.map(({ mechanism }) => mechanism).join()}`,
    );
  await open("#/security/users");
  await press("Create a user");
  await page.keyboard.type("ada ");
  await page.keyboard.press("Tab");
  await page.keyboard.type("secret");
  await assertRefused(/space at an end/);
  await dialog().getByLabel("Name").fill("ada");
  await previewAndSave(`ada, SCRAM-SHA-512: ${NEW}`);
  await page.getByText("1 user", { exact: true }).waitFor();
  assert.deepEqual(await users(), ["ada SCRAM-SHA-512"]);
  await press(/^Change/);
  await dialog().getByLabel("SCRAM-SHA-256").press("Space");
  await dialog().getByLabel("New password").fill("hidden");
  await previewAndSave(
    `ada, SCRAM-SHA-512: 8192 iterations → ${NEW}`,
    `ada, SCRAM-SHA-256: ${NEW}`,
  );
  await page.getByText("SCRAM-SHA-256, SCRAM-SHA-512").waitFor();
  await press(/^Change/);
  await dialog().getByLabel("SCRAM-SHA-512").press("Space");
  await dialog().getByLabel("New password").fill("other");
  await assertRefused(/ada could not log in, because the brokers accept SCRAM-SHA-512/);
  await press("Preview deletion", dialog());
  await press("Delete", dialog());
  await page.getByText("There are no users with SCRAM passwords.").waitFor();
  assert.deepEqual(await users(), []);
});

test("quotas are set and deleted", async () => {
  const { admin } = cluster.kafka;
  await open("#/security/quotas");
  await press("Set quotas");
  await dialog().getByLabel("For").selectOption("both");
  await dialog()
    .getByLabel(/^User \(/)
    .fill("ada");
  await dialog()
    .getByLabel(/^Produced bytes/)
    .fill("1MB");
  await previewAndSave("user=ada client=, producer_byte_rate: 1000000");
  await page.getByTitle("user ada, client id: all others").waitFor();
  await page.getByText("produce 1.0 MB/s").waitFor();
  await press(/^Change/);
  await dialog()
    .getByLabel(/^Produced bytes/)
    .fill("");
  await dialog()
    .getByLabel(/^Time of requests/)
    .fill("50");
  await previewAndSave(
    "user=ada client=, producer_byte_rate: 1000000",
    "user=ada client=, request_percentage: 50",
  );
  await page.getByText("requests 50 %").waitFor();
  assert.deepEqual(
    (await admin.describeClientQuotas()).map(({ quotas }) => ({ ...quotas })),
    [{ request_percentage: 50 }],
  );
});

test("lists and dialogs are accessible, and fit a width of 360", async () => {
  await cluster.kafka.admin.alterUserScramCredentials([
    { user: "ada", mechanism: "SCRAM-SHA-256", password: "secret" },
  ]);
  for (const tab of ["acls", "users", "quotas"]) {
    await page.setViewportSize(DESKTOP);
    await open(`#/security/${tab}`);
    await page.locator(`a[aria-current][href$="/${tab}"]`).waitFor();
    await page.getByRole("button", { name: /^Change/ }).click();
    await dialog().waitFor();
    assert.deepEqual(await violationsInBothThemes(page), [], tab);
    await page.setViewportSize({ width: 360, height: 780 });
    const isWide = await page.evaluate(() => {
      const { document } = globalThis as unknown as {
        document: {
          querySelectorAll(
            of: string,
          ): Iterable<{ readonly scrollWidth: number; readonly clientWidth: number }>;
        };
      };
      return [...document.querySelectorAll("html, .dialog-body, .long-list")].some(
        ({ scrollWidth, clientWidth }) => scrollWidth > clientWidth,
      );
    });
    assert.equal(isWide, false, tab);
    await page.keyboard.press("Escape");
    await dialog().waitFor({ state: "detached" });
  }
});

/** Tests messages with schemas and the schemas page, in a real browser. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startRegistry, type ConsoleRegistry } from "../../console/registry.fixture.ts";
import { avroRecord } from "../../registry/registry.fixture.ts";
import { violationsIn } from "./accessibility.fixture.ts";
import { cluster, console_, open, useConsole } from "./cluster.fixture.ts";
import { untilFound } from "./found-records.fixture.ts";
import { addCondition } from "./search-bar.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

let registry: ConsoleRegistry;

useBrowser();
useConsole({ prepare, start: () => cluster.startConsole({ registry: registry.client }) });

async function prepare(): Promise<void> {
  registry = await startRegistry(cluster);
  const schema = avroRecord("Order", [
    ["id", "int"],
    ["note", "string"],
  ]);
  const { kafka } = cluster;
  await kafka.admin.createTopic({ name: "orders" });
  const value = await registry.encode("orders", "AVRO", schema, { id: 7, note: "x" });
  await kafka.producer().send("orders", { key: "a", value });
  await kafka.producer().send("orders", { value: Buffer.from("00000f423f01", "hex") });
  const next = avroRecord("Order", [
    ["id", "long"],
    ["note", "string"],
  ]);
  await registry.call("POST", "/subjects/orders-value/versions", { schema: next });
}

test("messages with a schema are shown as JSON, others with the reason", async () => {
  await open("#/topics/orders?raw=1");
  await page.getByText('{"id":7,"note":"x"}').first().click();
  await page.getByRole("dialog").getByText("note:").waitFor();
  await page.keyboard.press("Escape");
  const response = await page.request.get(`${console_.address}/api/topics/orders/messages`);
  const { messages } = (await response.json()) as {
    messages: { value: { undecodable?: string } }[];
  };
  assert.ok(messages.some(({ value }) => /Schema 999999 not found/.test(value.undecodable ?? "")));
});

test("the command that does the same as the list of messages decodes them too", async () => {
  await open("#/topics/orders/messages?search=note");
  await page.getByRole("button", { name: "As code" }).click();
  const commands = await page.getByLabel("commands", { exact: true }).innerText();
  await page.keyboard.press("Escape");
  assert.ok(commands.includes(`--registry ${registry.url}`), commands);
});

test("the schemas page shows subjects, versions and their difference", async () => {
  await open("#/schemas");
  await page.getByRole("link", { name: "orders-value" }).click();
  await page.getByRole("heading", { name: "Version 2" }).waitFor();
  await page.getByRole("row", { name: "id long required" }).waitFor();
  await page.getByRole("button", { name: "Difference to version 1" }).click();
  const difference = await page.getByLabel("difference").innerText();
  assert.match(difference, /- +"type": "int"\n+\+ +"type": "long"/);
  await page.getByLabel("Version", { exact: true }).selectOption("1");
  await page.getByRole("heading", { name: "Version 1" }).waitFor();
  await page.getByRole("row", { name: "id int required" }).waitFor();
});

/** A field with `type`, in an Avro record. */
const orderWith = (field: string, type: unknown, ...byDefault: readonly [number?]): string =>
  avroRecord("Order", [
    ["id", "long"],
    ["note", "string"],
    [field, type, ...byDefault],
  ]);

test("a version is registered with the keyboard, once the registry has no reasons against it", async () => {
  await open("#/schemas/orders-value");
  await page.getByRole("button", { name: "New version", disabled: false }).press("Enter");
  const dialog = page.getByRole("dialog");
  // The dialog begins in the field, with the newest schema.
  assert.match(await page.locator("textarea:focus").inputValue(), /"long"/);
  await page.keyboard.press("Control+A");
  await page.keyboard.insertText('{"type":"record"');
  await page.keyboard.press("Tab");
  while ((await page.locator("button:focus").innerText()) !== "Check") {
    await page.keyboard.press("Tab");
  }
  await page.keyboard.press("Enter");
  await dialog.getByText("The registry does not accept this schema").waitFor();
  const schema = dialog.getByLabel("Schema", { exact: true });
  assert.equal(await schema.getAttribute("aria-invalid"), "true");
  assert.deepEqual(await violationsIn(page), []);

  // Without a default, the new schema does not read old data.
  await schema.fill(orderWith("total", "long"));
  await dialog.getByRole("button", { name: "Register", exact: true }).click();
  await dialog.getByText(/READER_FIELD_MISSING_DEFAULT_VALUE/).waitFor();
  assert.deepEqual((await registry.call("GET", "/subjects/orders-value/versions"))[1], [1, 2]);
  await schema.fill(orderWith("total", "long", 0));
  await dialog
    .getByRole("button", { name: "Register", exact: true, disabled: false })
    .press("Enter");
  await page.getByRole("heading", { name: "Version 3" }).waitFor();
});

test("a new subject may refer to another one", async () => {
  await open("#/schemas");
  await page.getByRole("button", { name: "Register a schema" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Subject", { exact: true }).fill("orders-value ");
  await dialog.getByLabel("Schema", { exact: true }).fill('"int"');
  await dialog.getByRole("button", { name: "Register", exact: true }).click();
  await dialog.getByText(/space at an end/).waitFor();
  await dialog.getByLabel("Subject", { exact: true }).fill("baskets/value");
  const schema = avroRecord("Basket", [["order", "Order"]]);
  await dialog.getByLabel("Schema", { exact: true }).fill(schema);
  await dialog.getByRole("button", { name: "Check" }).click();
  await dialog
    .getByText(/Order/)
    .getByText(/undefined|not/i)
    .first()
    .waitFor();
  await dialog.getByRole("button", { name: "Add a reference" }).click();
  await dialog.getByLabel("Name in the schema").fill("Order");
  await dialog.getByLabel("Subject of the reference").fill("orders-value");
  await dialog.getByLabel("Version", { exact: true }).fill("3");
  await dialog.getByRole("button", { name: "Check" }).click();
  await dialog.getByText("The registry accepts this schema.").waitFor();
  await dialog.getByRole("button", { name: "Register", exact: true }).click();
  await page.getByRole("link", { name: "Order (version 3)" }).click();
  await page.getByRole("heading", { level: 1, name: "orders-value" }).waitFor();
});

test("levels of compatibility are set for all subjects and for one", async () => {
  const dialog = page.getByRole("dialog");
  const set = async (level: string): Promise<void> => {
    await page.getByRole("button", { name: "Compatibility" }).click();
    await dialog.getByLabel("Level").selectOption(level);
    await dialog.getByRole("button", { name: "Save" }).click();
    await dialog.waitFor({ state: "detached" });
  };
  const levels = async (): Promise<unknown[]> => [
    (await registry.call("GET", "/config"))[1],
    (await registry.call("GET", "/config/orders-value"))[0],
    (await registry.call("GET", "/config/orders-value?defaultToGlobal=true"))[1],
  ];
  await open("#/schemas");
  await set("FULL");
  const full = { compatibilityLevel: "FULL" };
  assert.deepEqual(await levels(), [full, 404, full]);
  await open("#/schemas/orders-value");
  await page.getByText("as all subjects").waitFor();
  await set("NONE");
  assert.deepEqual(await levels(), [full, 200, { compatibilityLevel: "NONE" }]);
  await set("");
  assert.deepEqual(await levels(), [full, 404, full]);
});

test("versions and subjects are deleted softly, restored, and deleted for good, after a confirmation", async () => {
  const dialog = page.getByRole("dialog");
  const confirm = async (subject: string): Promise<void> => {
    const button = dialog.getByRole("button", { name: "Delete", exact: true });
    assert.equal(await button.isDisabled(), true);
    await dialog.getByLabel(/^Type the name/).fill(subject);
    await button.click();
  };
  const versions = async (): Promise<unknown> =>
    (await registry.call("GET", "/subjects/orders-value/versions?deleted=true"))[1];
  await open("#/schemas/orders-value");
  // Another schema refers to the newest version, so that the registry keeps it.
  await page.getByRole("button", { name: "Delete version 3" }).click();
  await confirm("orders-value");
  await dialog
    .getByRole("alert")
    .getByText(/reference/)
    .waitFor();
  await page.keyboard.press("Escape");
  await page.getByLabel("Version", { exact: true }).selectOption("1");
  await page.getByRole("button", { name: "Delete version 1" }).click();
  await confirm("orders-value");
  await page.getByRole("button", { name: "Restore version 1" }).waitFor();
  await page.getByRole("button", { name: "Undo" }).click();
  await dialog.getByRole("button", { name: "Undo" }).click();
  await page.getByRole("button", { name: "Restore version 1" }).waitFor({ state: "detached" });
  assert.deepEqual((await registry.call("GET", "/subjects/orders-value/versions"))[1], [1, 2, 3]);
  await page.getByLabel("Version", { exact: true }).selectOption("1");
  await page.getByRole("button", { name: "Delete version 1" }).click();
  await confirm("orders-value");
  await page.getByRole("button", { name: "Delete version 1 permanently" }).waitFor();
  assert.deepEqual(await versions(), [1, 2, 3]);
  await page.getByRole("button", { name: "Delete version 1 permanently" }).click();
  await confirm("orders-value");
  await dialog.waitFor({ state: "detached" });
  assert.deepEqual(await versions(), [2, 3]);

  await open("#/schemas/baskets%2Fvalue");
  await page.getByRole("button", { name: "Delete", exact: true }).click();
  await confirm("baskets/value");
  await page.getByText("1 subject; records").click();
  await page.getByRole("button", { name: "Delete baskets/value permanently" }).click();
  await confirm("baskets/value");
  await page.getByText("1 subject; records").waitFor({ state: "detached" });
  const [, left] = await registry.call("GET", "/subjects?deleted=true");
  assert.deepEqual(left, ["orders-value"]);
});

test("a search on the page finds a long number in a message with a schema", async () => {
  await cluster.kafka.admin.createTopic({ name: "sales" });
  const schema = avroRecord("Sale", [["id", "long"]]);
  for (const id of [90_071_992_547_164_449n, 90_071_992_547_164_448n]) {
    await cluster.kafka
      .producer()
      .send("sales", { value: await registry.encode("sales", "AVRO", schema, { id }) });
  }
  await open("#/topics/sales/messages");
  await addCondition("90071992547164449");
  await untilFound(1);
});

/** Tests messages with schemas and the schemas page, in a real browser. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Browser, Page } from "playwright-core";
import { nodeHostPlatform } from "../../src/platform/node/host-platform.ts";
import { buildConsolePage } from "../../scripts/console-page.ts";
import { hostConsole, type ConsoleHost } from "../../src/host/console/console-host.ts";
import { avro, connect, protobuf, topic } from "../../src/client/index.ts";
import { nodeHttp } from "../../src/platform/node/http.ts";
import { RegistryClient } from "../../src/schemas/registry-client.ts";
import { silentLogger } from "../../src/telemetry/logger.ts";
import { launchBrowser, withoutBrowser } from "../browser.ts";
import { violationsIn } from "./accessibility.fixture.ts";
import type { Target } from "../client/target.ts";
import { startRealTarget } from "../real-time/client/real-target.fixture.ts";
import { avroRecord, startTestRegistry, type TestRegistry } from "../registry/registry.fixture.ts";

const skip = { skip: withoutBrowser };
let target: Target;
let registry: TestRegistry;
let host: ConsoleHost;
let browser: Browser;
let page: Page;

before(async () => {
  if (withoutBrowser !== false) return;
  await buildConsolePage();
  target = await startRealTarget();
  registry = await startTestRegistry(target.bootstrap);
  host = await hostConsole({
    platform: nodeHostPlatform,
    host: "127.0.0.1",
    port: 0,
    mayMove: false,
    logger: silentLogger,
    connect: () => connect(target.bootstrap),
    bootstrap: target.bootstrap,
    insight: undefined,
    registry: new RegistryClient({ url: registry.url }, nodeHttp),
  });
  const schema = avroRecord("Order", [
    ["id", "int"],
    ["note", "string"],
  ]);
  const orders = topic("orders", { value: avro({ registry: registry.url, schema }) });
  const kafka = await connect(target.bootstrap);
  await kafka.admin.ensure(orders);
  await kafka.producer().send(orders, { key: "a", value: { id: 7, note: "x" } });
  await kafka.producer().send("orders", { value: Buffer.from("00000f423f01", "hex") });
  await kafka.close();
  const next = avroRecord("Order", [
    ["id", "long"],
    ["note", "string"],
  ]);
  await registry.call("POST", "/subjects/orders-value/versions", { schema: next });
  browser = await launchBrowser();
  const viewport = { width: 1280, height: 900 };
  page = await (await browser.newContext({ viewport, bypassCSP: true })).newPage();
  page.setDefaultTimeout(20_000);
});
after(async () => {
  await browser?.close();
  await host?.close();
  await registry?.close();
  await target?.close();
});

test("messages with a schema are shown as JSON, others with the reason", skip, async () => {
  await page.goto(`${host.url}/#/topics/orders`);
  await page.getByText('{"id":7,"note":"x"}').first().click();
  await page.getByRole("dialog").getByText("note:").waitFor();
  await page.keyboard.press("Escape");
  const response = await page.request.get(`${host.url}/api/topics/orders/messages`);
  const { messages } = (await response.json()) as {
    messages: { value: { undecodable?: string } }[];
  };
  assert.ok(messages.some(({ value }) => /Schema 999999 not found/.test(value.undecodable ?? "")));
});

test("the command that does the same as the list of messages decodes them too", skip, async () => {
  await page.goto(`${host.url}/#/topics/orders/messages?search=note`);
  await page.getByRole("button", { name: "As CLI" }).first().click();
  const commands = await page.getByLabel("commands", { exact: true }).innerText();
  await page.keyboard.press("Escape");
  assert.ok(commands.includes(`--registry ${registry.url}`), commands);
});

test("the schemas page shows subjects, versions and their difference", skip, async () => {
  await page.goto(`${host.url}/#/schemas`);
  await page.getByRole("link", { name: "orders-value" }).click();
  await page.getByRole("heading", { name: "Version 2" }).waitFor();
  await page.getByRole("button", { name: "Difference to version 1" }).click();
  const difference = await page.getByLabel("difference").innerText();
  assert.match(difference, /- +"type": "int"\n+\+ +"type": "long"/);
  await page.getByLabel("Version", { exact: true }).selectOption("1");
  await page.getByRole("heading", { name: "Version 1" }).waitFor();
});

/** A field with `type`, in an Avro record. */
const orderWith = (field: string, type: unknown, ...byDefault: readonly [number?]): string =>
  avroRecord("Order", [
    ["id", "long"],
    ["note", "string"],
    [field, type, ...byDefault],
  ]);

test(
  "a version is registered with the keyboard, once the registry has no reasons against it",
  skip,
  async () => {
    await page.goto(`${host.url}/#/schemas/orders-value`);
    await page.getByRole("button", { name: "New version" }).press("Enter");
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
    await dialog.getByText("The registry does not take this schema").waitFor();
    const schema = dialog.getByLabel("Schema", { exact: true });
    assert.equal(await schema.getAttribute("aria-invalid"), "true");
    assert.deepEqual(await violationsIn(page), []);

    // Without a default, the new schema does not read old data.
    await schema.fill(orderWith("total", "long"));
    await dialog.getByRole("button", { name: "Register", exact: true }).click();
    await dialog.getByText(/READER_FIELD_MISSING_DEFAULT_VALUE/).waitFor();
    assert.deepEqual((await registry.call("GET", "/subjects/orders-value/versions"))[1], [1, 2]);
    await schema.fill(orderWith("total", "long", 0));
    await dialog.getByRole("button", { name: "Register", exact: true }).press("Enter");
    await page.getByRole("heading", { name: "Version 3" }).waitFor();
  },
);

test("a new subject may refer to another one", skip, async () => {
  await page.goto(`${host.url}/#/schemas`);
  await page.getByRole("button", { name: "Register a schema" }).click();
  const dialog = page.getByRole("dialog");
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
  await dialog.getByText("The registry takes this schema.").waitFor();
  await dialog.getByRole("button", { name: "Register", exact: true }).click();
  await page.getByRole("link", { name: "Order (version 3)" }).click();
  await page.getByRole("heading", { level: 1, name: "orders-value" }).waitFor();
});

test("levels of compatibility are set for all subjects and for one", skip, async () => {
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
  await page.goto(`${host.url}/#/schemas`);
  await set("FULL");
  const full = { compatibilityLevel: "FULL" };
  assert.deepEqual(await levels(), [full, 404, full]);
  await page.goto(`${host.url}/#/schemas/orders-value`);
  await page.getByText("as all subjects").waitFor();
  await set("NONE");
  assert.deepEqual(await levels(), [full, 200, { compatibilityLevel: "NONE" }]);
  await set("");
  assert.deepEqual(await levels(), [full, 404, full]);
});

test(
  "versions and subjects are deleted softly, then for good, after a confirmation",
  skip,
  async () => {
    const dialog = page.getByRole("dialog");
    const confirm = async (subject: string): Promise<void> => {
      const button = dialog.getByRole("button", { name: "Delete", exact: true });
      assert.equal(await button.isDisabled(), true);
      await dialog.getByLabel(/^Type the name/).fill(subject);
      await button.click();
    };
    const versions = async (): Promise<unknown> =>
      (await registry.call("GET", "/subjects/orders-value/versions?deleted=true"))[1];
    await page.goto(`${host.url}/#/schemas/orders-value`);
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
    await page.getByRole("button", { name: "Delete version 1 for good" }).waitFor();
    assert.deepEqual(await versions(), [1, 2, 3]);
    await page.getByRole("button", { name: "Delete version 1 for good" }).click();
    await confirm("orders-value");
    await dialog.waitFor({ state: "detached" });
    assert.deepEqual(await versions(), [2, 3]);

    await page.goto(`${host.url}/#/schemas/baskets%2Fvalue`);
    await page.getByRole("button", { name: "Delete", exact: true }).click();
    await confirm("baskets/value");
    await page.getByText("1 subject; messages").click();
    await page.getByRole("button", { name: "Delete baskets/value for good" }).click();
    await confirm("baskets/value");
    await page.getByText("1 subject; messages").waitFor({ state: "detached" });
    const [, left] = await registry.call("GET", "/subjects?deleted=true");
    assert.deepEqual(left, ["orders-value"]);
  },
);

test("a search looks into what is shown of messages with a schema", skip, async () => {
  const value = {
    id: 90_071_992_547_164_449n,
    status: "FAILED",
    total: -12.5,
    note: 'the "red" one',
  };
  const schema = JSON.stringify({
    type: "record",
    name: "Sale",
    fields: [
      { name: "id", type: "long" },
      { name: "status", type: { type: "enum", name: "Status", symbols: ["PAID", "FAILED"] } },
      { name: "total", type: "double" },
      { name: "note", type: "string" },
    ],
  });
  const proto = `syntax = "proto3"; import "google/protobuf/timestamp.proto";
    enum Place { SHOP = 0; WAREHOUSE = 1; }
    message Sale { Place place = 1; google.protobuf.Timestamp sold_at = 2; bytes photo = 3; }`;
  const inAvro = topic("sales", { value: avro({ registry: registry.url, schema }) });
  const inProtobuf = topic("sales-proto", {
    value: protobuf({ registry: registry.url, schema: proto }),
  });
  const kafka = await connect(target.bootstrap);
  await kafka.admin.ensure(inAvro);
  await kafka.admin.ensure(inProtobuf);
  const producer = kafka.producer();
  await producer.send(inAvro, { key: "plain key", value });
  await producer.send(inProtobuf, {
    value: { place: "WAREHOUSE", sold_at: "2026-12-24T18:30:00Z", photo: "aGVsbG8=" },
  });
  await kafka.close();
  const found = async (name: string, text: string): Promise<boolean> => {
    const query = `search=${encodeURIComponent(text)}`;
    const url = `${host.url}/api/topics/${name}/messages`;
    const { messages } = (await (await fetch(`${url}?${query}`)).json()) as { messages: unknown[] };
    const [json, csv] = await Promise.all(
      ["ndjson", "csv"].map(async (format) => (await fetch(`${url}.${format}?${query}`)).text()),
    );
    const isFound = messages.length === 1;
    assert.equal(json !== "", isFound, `${text} in the download`);
    assert.equal(csv!.trim().split("\n").length === 2, isFound, `${text} in the CSV`);
    return isFound;
  };
  // The first search loads the schema.
  for (const text of ["failed", "Status", "90071992547164449", "-12.5", 'the "red"', "plain key"]) {
    assert.ok(await found("sales", text), text);
  }
  assert.ok(await found("sales", '"status": "FAILED",'));
  for (const text of ["warehouse", "sold_at", "2026-12-24t18:30", "aGVsb"]) {
    assert.ok(await found("sales-proto", text), text);
  }
  // Neither another symbol of the schema nor bytes that look like text.
  for (const text of ["paid", "shop", "\u0002"]) assert.ok(!(await found("sales", text)), text);
  assert.ok(!(await found("sales-proto", "hello")));
  const ids = await connect(target.bootstrap);
  // Bytes of another format may look like a new schema id in each record.
  await ids.admin.createTopic({ name: "other-format", partitions: 1 });
  for (let id = 0; id < 30; id++) {
    const value = Buffer.from("\0\0\0\0\0plain words");
    value.writeInt32BE(1_000_000 + id, 1);
    await ids.producer().send("other-format", { value });
  }
  await ids.close();
  const answer = await fetch(`${host.url}/api/topics/other-format/messages?search=plain+words`);
  assert.equal(((await answer.json()) as { messages: unknown[] }).messages.length, 30);

  await page.goto(`${host.url}/#/topics/sales/messages`);
  await page.getByRole("searchbox").first().fill("90071992547164449");
  await page.keyboard.press("Enter");
  await page.getByText("1 message found").waitFor();
});

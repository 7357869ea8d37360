/** Producing into a topic with a schema, the live list in a hidden window, and the topic of the registry. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { allOf } from "../../console/pairs/features.fixture.ts";
import { startRegistry, type ConsoleRegistry } from "../../console/registry.fixture.ts";
import { avroRecord } from "../../registry/registry.fixture.ts";
import { violationsInBothThemes } from "./accessibility.fixture.ts";
import { cluster, load, open, useConsole } from "./cluster.fixture.ts";
import { menuItem } from "./search-bar.fixture.ts";
import { newContext, page, useBrowser } from "./windows.fixture.ts";

/** A hidden page closes its stream of events after so long. */
const HIDDEN_MS = 5000;
const ORDER = avroRecord("Order", [
  ["id", "int"],
  ["note", "string"],
]);
let registry: ConsoleRegistry;

useBrowser();
useConsole({ prepare, start: () => cluster.startConsole({ registry: registry.client }) });

async function prepare(): Promise<void> {
  registry = await startRegistry(cluster);
  await cluster.kafka.admin.createTopics([{ name: "orders" }, { name: "plain" }]);
  await cluster.kafka.producer().send("orders", { value: await order(7, "{{i}}") });
}

const order = (id: number, note: string): Promise<Buffer> =>
  registry.encode("orders", "AVRO", ORDER, { id, note });
const dialog = () => page.getByRole("dialog");

async function submit(): Promise<void> {
  await dialog().getByRole("button", { name: "Produce", exact: true }).click();
  await page.getByRole("dialog", { name: /^Produce to/ }).waitFor({ state: "detached" });
}

function recordsOf(topic: string) {
  return allOf(cluster.kafka.consume(topic, { until: "end" }));
}

test("Produce begins with the fields of the schema, and a message is corrected as JSON", async () => {
  await open("#/topics/orders");
  await page.getByRole("button", { name: "Produce", exact: true }).click();
  await dialog().getByText("written as Avro, orders-value version 1, id 1").waitFor();
  const value = dialog().getByLabel("Value", { exact: true });
  assert.deepEqual(JSON.parse(await value.inputValue()), { id: 0, note: "" });
  assert.deepEqual(await violationsInBothThemes(page), []);
  await submit();
  await open("#/topics/orders/messages?at=0:0");
  await dialog().getByRole("link", { name: "Avro, orders-value version 1, id 1" }).waitFor();
  await dialog().getByRole("button", { name: "Produce again" }).click();
  await value.fill((await value.inputValue()).replace("7", "8"));
  await submit();
  assert.deepEqual(
    (await recordsOf("orders")).map((record) => record.value),
    [await order(7, "{{i}}"), await order(0, ""), await order(8, "{{i}}")],
  );
  await cluster.kafka.producer().send("orders", { value: '{"id":9}' });
  await load("#/topics/orders?raw=1");
  await page.getByRole("row", { name: /"id":9.*no schema/ }).waitFor();
  await page.getByRole("row", { name: /"id":8.*Avro v1/ }).waitFor();
});

test("Produce again writes every byte as it was", async () => {
  const headers = [
    ["binary", Buffer.of(0)],
    [" a", "1"],
    ["b", "{{now}}"],
  ] as const;
  await cluster.kafka
    .producer()
    .send("plain", { key: "", value: "\uFEFF{{i}}\r\n{{uuid}}", headers });
  await load("#/topics/plain/messages?at=0:0");
  await dialog().getByRole("button", { name: "Produce again" }).click();
  await submit();
  const [first, second] = (await recordsOf("plain")).map((one) => [
    one.key,
    one.value,
    [...one.headers],
  ]);
  assert.deepEqual(second, first);
});

test("the live list has the messages that were written while its window was hidden", async () => {
  const context = await newContext();
  await context.clock.install();
  const view = await context.newPage();
  const hide = (isHidden: boolean): Promise<unknown> =>
    view.evaluate(
      `Object.defineProperty(document, "hidden", { value: ${isHidden}, configurable: true });
       document.dispatchEvent(new Event("visibilitychange"))`,
    );
  await open("#/topics/plain/messages?tail=1", view);
  await view.getByText("Live: 0 new records").waitFor();
  await hide(true);
  await context.clock.fastForward(HIDDEN_MS);
  await cluster.kafka.producer().send("plain", { value: "meanwhile" });
  await hide(false);
  await view.getByText("Live: 1 new record").waitFor();
  assert.equal(await view.getByText("meanwhile").count(), 1);
});

test("the topic of the registry is internal, and its dialogs say what is lost", async () => {
  await load("#/topics");
  await page.getByText("2 topics").waitFor();
  await open("#/topics/_schemas");
  for (const name of ["Delete records", "Delete the topic"]) {
    await (await menuItem("More actions", name)).click();
    await dialog().getByText("_schemas holds all schemas of the schema registry").waitFor();
    await page.keyboard.press("Escape");
  }
});

test("without an authorizer the page of ACLs names moldau secure", async () => {
  await open("#/security/acls");
  await page.getByText("moldau secure").waitFor();
  assert.equal(await page.getByRole("alert").count(), 0);
});

/** Fields of records that a console hides: their text leaves the server nowhere. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Browser } from "playwright-core";
import { nodeHostPlatform } from "../../src/platform/node/host-platform.ts";
import { buildConsolePage } from "../../scripts/console-page.ts";
import { hostConsole, type ConsoleHost } from "../../src/host/console/console-host.ts";
import { consoleMasks } from "../../src/cli/console/console-masks.ts";
import { avro, connect, topic, type Kafka } from "../../src/client/index.ts";
import { nodeHttp } from "../../src/platform/node/http.ts";
import { RegistryClient } from "../../src/schemas/registry-client.ts";
import { silentLogger } from "../../src/telemetry/logger.ts";
import { launchBrowser, withoutBrowser } from "../browser.ts";
import { moldauHere } from "../cli/moldau.fixture.ts";
import type { Target } from "../client/target.ts";
import { startRealTarget } from "../real-time/client/real-target.fixture.ts";
import { avroRecord, startTestRegistry, type TestRegistry } from "../registry/registry.fixture.ts";

const SECRET = "ada@example.org";
const skip = { skip: withoutBrowser };
let target: Target;
let registry: TestRegistry;
let host: ConsoleHost;
let kafka: Kafka;
let browser: Browser;

before(async () => {
  target = await startRealTarget();
  registry = await startTestRegistry(target.bootstrap);
  kafka = await connect(target.bootstrap);
  const mask = ["orders:value.*.email,orders:key", "people:value.email"];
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
    hidden: consoleMasks({ mask }),
  });
  const schema = avroRecord("Person", [
    ["id", "int"],
    ["email", "string"],
  ]);
  const people = topic("people", { value: avro({ registry: registry.url, schema }) });
  await kafka.admin.ensure(people);
  await kafka.admin.createTopic({ name: "orders" });
  await kafka.producer().send(people, { value: { id: 7, email: SECRET } });
  for (const id of [1, 2]) {
    const value = JSON.stringify({ id, customer: { email: SECRET } });
    await kafka.producer().send("orders", { key: SECRET, value });
  }
  if (withoutBrowser !== false) return;
  await buildConsolePage();
  browser = await launchBrowser();
});

after(async () => {
  await browser?.close();
  await host?.close();
  await kafka?.close();
  await registry?.close();
  await target?.close();
});

async function textOf(path: string): Promise<string> {
  const response = await fetch(`${host.url}/api/topics/${path}`);
  assert.equal(response.status, 200, path);
  return response.text();
}

test("lists, single messages and downloads have no hidden text", async () => {
  for (const path of [
    "messages",
    "messages/0/1",
    "messages.ndjson",
    "messages.csv?columns=value.customer.email",
    "messages?from=oldest",
  ]) {
    const text = await textOf(`orders/${path}`);
    assert.doesNotMatch(text, /ada/, path);
    assert.match(text, /\*\*\*/, path);
  }
  const { message, previous } = JSON.parse(await textOf("orders/messages/0/1")) as {
    message: { isMasked: boolean };
    previous: { offset: number };
  };
  assert.equal(message.isMasked, true);
  assert.equal(previous.offset, 0, "the same key is found, though it is hidden");
});

test("messages with a schema keep their other fields, and show no bytes", async () => {
  const { messages } = JSON.parse(await textOf("people/messages")) as {
    messages: { value: { text: string; decoded: { text: string } } }[];
  };
  assert.equal(messages[0]?.value.text, "***");
  assert.equal(messages[0]?.value.decoded.text, '{"id":7,"email":"***"}');
  assert.doesNotMatch(await textOf("people/messages.ndjson"), /ada/);
});

test("searches do not find hidden text", async () => {
  const found = async (query: string, topicName = "orders"): Promise<number> => {
    const text = await textOf(`${topicName}/messages?${query}`);
    return (JSON.parse(text) as { messages: unknown[] }).messages.length;
  };
  assert.equal(await found("search=customer"), 2);
  assert.equal(await found("search=ada"), 0);
  assert.equal(await found(`key=${SECRET}&everywhere=1`), 0);
  // With a schema too, while the other fields are found.
  assert.equal(await found('search="id":7', "people"), 1);
  assert.equal(await found("search=ada", "people"), 0);
  assert.equal(await textOf("people/messages.ndjson?search=ada"), "");
});

test("the live tail has no hidden text, and does not find it", async () => {
  for (const search of ["", "ada"]) {
    const abort = new AbortController();
    const { body } = await fetch(`${host.url}/api/topics/orders/tail?search=${search}`, {
      signal: abort.signal,
    });
    const value = JSON.stringify({ id: 3, customer: { email: SECRET } });
    let text = "";
    for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
      if (text === "") await kafka.producer().send("orders", { value });
      text += chunk;
      if (text.includes('"records":1')) break;
    }
    abort.abort();
    assert.doesNotMatch(text, /ada/);
    assert.equal(text.includes("***"), search === "");
  }
});

test("a topic is not copied to where its fields would be shown", async () => {
  const response = await fetch(`${host.url}/api/topics/orders/replay`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ target: "copy", from: "earliest", to: "end" }),
  });
  assert.equal(response.status, 400);
  assert.match(await response.text(), /which a copy in copy would show/);
});

test("a broker does not start with a field that cannot be hidden", async () => {
  const { code, stderr } = await moldauHere(["start", "--port", "0", "--console-mask", "email"]);
  assert.equal(code, 2);
  assert.match(stderr, /is not a field of records/);
});

test("the page says that fields are hidden, and does not produce *** again", skip, async () => {
  const page = await browser.newPage({ viewport: { width: 360, height: 800 } });
  await page.goto(`${host.url}/#/topics/orders?at=0%3A1`);
  const dialog = page.getByRole("dialog");
  await dialog.getByText("This console hides fields of the topic").waitFor();
  assert.equal(await dialog.getByRole("button", { name: "Produce again" }).isDisabled(), true);
  await page.close();
});

/** The connectors of Kafka Connect, with Apache Kafka's own worker: `npm run task -- interop connect` runs these tests. */
import assert from "node:assert/strict";
import { appendFileSync, readFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { connect } from "../../../src/libraries/client/connect.ts";
import { ConnectClient } from "../../../src/tools/console/connect/connect-client.ts";
import { Masks } from "../../../src/tools/console/messages/masks.ts";
import type {
  ConnectorDetail,
  ConnectorList,
} from "../../../src/tools/console/shared/connect-api.ts";
import { hostConsole, type ConsoleHost } from "../../../src/tools/host/console/console-host.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { nodeHostPlatform } from "../../../src/common/platform/node/host-platform.ts";
import { nodeHttp } from "../../../src/common/platform/node/http.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { silentLogger } from "../../../src/common/logging/logger.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { violationsIn } from "./accessibility.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

/** The URL of a worker, and the address of its broker. */
const { MOLDAU_TEST_CONNECT: workerUrl, MOLDAU_TEST_CONNECT_BOOTSTRAP: bootstrap = "" } =
  process.env;
assert.ok(
  workerUrl !== undefined,
  "there is no worker of Kafka Connect; run npm run task -- interop connect",
);
const connectCluster = new ConnectClient(workerUrl, nodeHttp, nodeClock);
const scratch = scratchFolder();
let host: ConsoleHost;
let masked: ConsoleHost;

useBrowser({ viewport: { width: 1280, height: 800 } });

before(async () => {
  await using kafka = await connect(bootstrap);
  await kafka.admin.createTopic({ name: "orders-of-connect" });
  const options = {
    platform: nodeHostPlatform,
    host: "127.0.0.1",
    port: 0,
    mayMove: false,
    logger: silentLogger,
    connect: () => connect(bootstrap),
    bootstrap,
    insight: undefined,
    connectCluster,
  };
  host = await hostConsole(options);
  const hidden = { masks: new Masks(["value.email"]), exceptUsers: new Set<string>() };
  masked = await hostConsole({ ...options, hidden });
});

after(async () => {
  await host?.close();
  await masked?.close();
  scratch.remove();
});

async function api<T>(method: string, path: string, body?: unknown, at = host): Promise<T> {
  const response = await fetch(`${at.url}/api/connectors${path}`, {
    method,
    headers: { "content-type": "application/json" },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  assert.ok(response.ok, `${method} ${path}: ${text}`);
  return JSON.parse(text) as T;
}

async function openConnectors(): Promise<void> {
  await page.goto(`${host.url}/#/connectors`);
}

/** Creates connectors with the worker's own API: one that copies a file to a topic, and one that fails. */
async function createConnectors(): Promise<string> {
  const file = `${scratch.path}/in.txt`;
  appendFileSync(file, "one\n");
  const files = "org.apache.kafka.connect.file.FileStream";
  const configs = {
    lines: {
      "connector.class": `${files}SourceConnector`,
      file,
      topic: "lines",
      "database.password": "secret",
    },
    "orders-to-file": {
      "connector.class": `${files}SinkConnector`,
      file: `${scratch.path}/out.txt`,
      topics: "orders-of-connect",
    },
  };
  await using kafka = await connect(bootstrap);
  // The worker's converter expects a schema.
  await kafka.producer().send("orders-of-connect", { value: '{"email":"ada@example.org"}' });
  for (const [name, config] of Object.entries(configs)) {
    await connectCluster.call("PUT", ["connectors", name, "config"], { body: config });
  }
  return file;
}

const detail = (name: string, at = host): Promise<ConnectorDetail> =>
  api<ConnectorDetail>("GET", `/${name}`, undefined, at);

test("connectors are listed, paused, resumed, restarted, changed and deleted", async () => {
  const file = await createConnectors();
  const list = await eventually(
    nodeClock,
    "both run, and one has a failed task",
    () => api<ConnectorList>("GET", ""),
    {
      holds: ({ connectors }) =>
        connectors.map(({ tasks }) => tasks[0]?.state).join(" ") === "RUNNING FAILED",
    },
  );
  assert.deepEqual(
    list.connectors.map(({ name, type }) => `${name} ${type}`),
    ["lines source", "orders-to-file sink"],
  );
  assert.match((await detail("orders-to-file")).tasks[0]?.trace ?? "", /Caused by: .*schema/);
  const hidden = await detail("orders-to-file", masked);
  assert.match(hidden.tasks[0]?.trace ?? "", /^Hidden/);
  const config = { config: {} };
  await assert.rejects(api("PUT", "/orders-to-file/config", config, masked), /hides fields/);

  const isIn = (state: string) => (one: ConnectorDetail) =>
    one.state === state && one.tasks[0]?.state === state;
  await api("POST", "/lines/pause", {});
  await eventually(nodeClock, "it pauses", () => detail("lines"), { holds: isIn("PAUSED") });
  await api("POST", "/lines/resume", {});
  await eventually(nodeClock, "it resumes", () => detail("lines"), { holds: isIn("RUNNING") });

  const { config: shown } = await detail("lines");
  assert.equal(shown["database.password"], "***");
  await api("PUT", "/lines/config", { config: { ...shown, topic: "other-lines" } });
  const kept = await connectCluster.call("GET", ["connectors", "lines", "config"]);
  const { topic, "database.password": password } = kept as Record<string, string>;
  assert.deepEqual([topic, password], ["other-lines", "secret"]);
  // The worker replaces the task after its response, so the old task may still take some lines.
  const appendLine = (): Promise<ConnectorDetail> => {
    appendFileSync(file, "more\n");
    return detail("lines");
  };
  await eventually(nodeClock, "it writes to the other topic", appendLine, {
    holds: ({ topics }) => topics.includes("other-lines"),
  });

  // With another converter, the failed task works after a restart.
  const sink = await detail("orders-to-file");
  const repaired = {
    ...sink.config,
    "value.converter": "org.apache.kafka.connect.storage.StringConverter",
  };
  await api("PUT", "/orders-to-file/config", { config: repaired });
  await api("POST", "/orders-to-file/tasks/0/restart", {});
  await eventually(nodeClock, "its task runs", () => detail("orders-to-file"), {
    holds: isIn("RUNNING"),
  });
  await eventually(
    nodeClock,
    "it writes the file",
    () => Promise.resolve(readFileSync(`${scratch.path}/out.txt`, "utf8")),
    { holds: (text) => text.includes("ada") },
  );
  await api("POST", "/orders-to-file/restart", {});
  for (const name of ["lines", "orders-to-file"]) await api("DELETE", `/${name}`);
  await eventually(nodeClock, "both are gone", () => api<ConnectorList>("GET", ""), {
    holds: ({ connectors }) => connectors.length === 0,
  });
});

test("the pages of connectors work with the keyboard alone", async () => {
  await createConnectors();
  await openConnectors();
  await page.getByText("1 failed").waitFor();
  assert.deepEqual(await violationsIn(page), []);
  await page.getByRole("link", { name: "orders-to-file" }).focus();
  await page.keyboard.press("Enter");
  await page.getByText("Caused by").first().waitFor();
  assert.deepEqual(await violationsIn(page), []);
  await page.getByRole("button", { name: "Pause" }).focus();
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Resume" }).waitFor();
  await page.getByRole("button", { name: "Delete" }).focus();
  await page.keyboard.press("Enter");
  await page.keyboard.type("orders-to-file");
  await page.keyboard.press("Enter");
  await page.waitForURL(/#\/connectors$/);
  await page.getByRole("link", { name: "orders-to-file" }).waitFor({ state: "detached" });
});

test("a connector is created and changed, with errors at their fields", async () => {
  const file = `${scratch.path}/created.txt`;
  appendFileSync(file, "one\n");
  await openConnectors();
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Create a connector", disabled: false }).press("Enter");
  await page.keyboard.type("created");
  await dialog
    .getByLabel("Plugin")
    .selectOption("org.apache.kafka.connect.file.FileStreamSourceConnector");
  const tasks = dialog.getByLabel("tasks.max", { exact: true });
  await tasks.fill("many");
  await dialog.getByLabel("file", { exact: true }).fill(file);
  await page.keyboard.press("Enter");
  await dialog.getByText(/Invalid value many/).waitFor();
  // The first wrong field has the focus, and its group is open.
  assert.equal(await page.locator(":focus").getAttribute("id"), await tasks.getAttribute("id"));
  await dialog.getByText(/Missing required configuration "topic"/).waitFor();
  assert.deepEqual(await violationsIn(page), []);
  await assert.rejects(detail("created"), /CONNECTOR_NOT_FOUND/);
  await page.keyboard.press("Control+A");
  await page.keyboard.type("1");
  await dialog.getByLabel("topic *", { exact: true }).fill("created-lines");
  await dialog.getByText("Error Handling").click();
  await dialog.getByLabel("errors.tolerance").fill("all");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { level: 1, name: "created" }).waitFor();
  const created = await detail("created");
  assert.equal(created.config["errors.tolerance"], "all");

  await page.getByRole("button", { name: "Change" }).click();
  await dialog.getByLabel("errors.tolerance").fill("some");
  await dialog.getByRole("button", { name: "Save" }).click();
  await dialog.getByText(/Invalid value some/).waitFor();
  await dialog.getByLabel("errors.tolerance").fill("");
  await dialog.getByLabel("Name of another setting").fill("database.password");
  await dialog.getByRole("button", { name: "Add a setting" }).click();
  await dialog.getByLabel("database.password").fill("secret");
  await dialog.getByRole("button", { name: "As JSON" }).click();
  assert.match(await dialog.getByLabel(/^Settings as JSON/).inputValue(), /database.password/);
  await dialog.getByRole("button", { name: "Save" }).click();
  await dialog.waitFor({ state: "detached" });
  const { config: shown } = await detail("created");
  assert.equal("errors.tolerance" in shown, false);
  assert.equal(shown["database.password"], "***");
  await assert.rejects(api("POST", "", { name: "copy", config: shown }), /no stored value/);
  const config = { ...shown, "database.password": "secret" };
  const again = { name: "created", config };
  await assert.rejects(api("POST", "", again), /already exists/);
  await assert.rejects(api("POST", "", again, masked), /hides fields/);
  await api("DELETE", "/created");

  // The request of Connect's own API can be pasted.
  await openConnectors();
  await page.getByRole("button", { name: "Create a connector" }).click();
  await dialog.getByRole("button", { name: "As JSON" }).click();
  const pasted = { name: "pasted", config: { ...config, name: "pasted", "tasks.max": "x" } };
  await dialog.getByLabel(/^Settings as JSON/).fill(JSON.stringify(pasted));
  await dialog.getByRole("button", { name: "Create", exact: true }).click();
  await dialog.getByText(/Invalid value x/).waitFor();
  await tasks.fill("1");
  await dialog.getByRole("button", { name: "Create", exact: true }).click();
  await page.getByRole("heading", { level: 1, name: "pasted" }).waitFor();
  await api("DELETE", "/pasted");
});

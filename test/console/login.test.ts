/** Logins of the console with the users of a broker that has no listener without them. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { after, before, test } from "node:test";
import type { Browser } from "playwright-core";
import { nodeHostPlatform } from "../../src/platform/node/host-platform.ts";
import { buildConsolePage } from "../../scripts/console-page.ts";
import { consoleAccess, type ConsoleAccess } from "../../src/host/console/console-access.ts";
import { consoleMasks } from "../../src/cli/console/console-masks.ts";
import { hostConsole, type ConsoleHost } from "../../src/host/console/console-host.ts";
import type { ConsoleHostOptions } from "../../src/host/console/console-options.ts";
import { addressesOfNode } from "../../src/host/console/node-addresses.ts";
import { connect } from "../../src/client/connect.ts";
import { ConnectClient } from "../../src/console/connect/connect-client.ts";
import type { AuditEntry } from "../../src/console/shared/audit-api.ts";
import { nodeClock } from "../../src/platform/node/clock.ts";
import { nodeHttp } from "../../src/platform/node/http.ts";
import { loadNodeConfig } from "../../src/config/node-config.ts";
import { makeAuthority } from "../../src/platform/node/certificates.fixture.ts";
import { nodePlatform } from "../../src/platform/node/platform.ts";
import { RegistryClient } from "../../src/schemas/registry-client.ts";
import { startNode, type RunningNode } from "../../src/server/node.ts";
import { silentLogger } from "../../src/telemetry/logger.ts";
import { launchBrowser, withoutBrowser } from "../browser.ts";
import { scratchFolder } from "../cli/moldau.fixture.ts";
import { violationsIn } from "./accessibility.fixture.ts";

const skip = { skip: withoutBrowser };
const scratch = scratchFolder();
let node: RunningNode;
let startConsole: (options: Partial<ConsoleHostOptions>) => Promise<ConsoleHost>;
let access: ConsoleAccess;
let host: ConsoleHost;
let readOnly: ConsoleHost;
let browser: Browser;

before(async () => {
  const login = "org.apache.kafka.common.security.plain.PlainLoginModule required";
  const { config } = loadNodeConfig({
    dataDirectory: scratch.path,
    flags: {
      set: [
        "listeners=SASL_PLAINTEXT://127.0.0.1:0",
        "sasl.enabled.mechanisms=PLAIN",
        "sasl.mechanism.inter.broker.protocol=PLAIN",
        `listener.name.sasl_plaintext.plain.sasl.jaas.config=${login} username="ada" password="secret" user_ada="secret" user_eve="hidden" user_bob="sawed";`,
        "connection.failed.authentication.delay.ms=0",
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users=User:ada;User:ANONYMOUS",
      ],
    },
  });
  node = await startNode({ platform: nodePlatform, config, logger: silentLogger });
  const source = { platform: nodeHostPlatform, config, addressesOf: addressesOfNode(node, config) };
  const decision = consoleAccess(source, "127.0.0.1");
  assert.ok("access" in decision);
  access = decision.access;
  startConsole = (options) =>
    hostConsole({
      platform: nodeHostPlatform,
      host: "127.0.0.1",
      port: 0,
      mayMove: false,
      logger: silentLogger,
      bootstrap: `127.0.0.1:${node.port}`,
      insight: undefined,
      ...access,
      ...options,
    });
  host = await startConsole({});
  readOnly = await startConsole({ isReadOnly: true });
  if (withoutBrowser !== false) return;
  await buildConsolePage();
  browser = await launchBrowser();
});

after(async () => {
  await browser?.close();
  await host?.close();
  await readOnly?.close();
  await node?.close();
  scratch.remove();
});

interface Sent {
  readonly method?: string;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly at?: ConsoleHost;
}

function api(path: string, { method = "GET", body, headers, at = host }: Sent = {}) {
  return fetch(`${at.url}${path}`, {
    method,
    headers: { "content-type": "application/json", ...headers },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
}

async function logIn(user: string, password: string, at = host): Promise<string> {
  const response = await api("/api/session", { method: "POST", body: { user, password }, at });
  assert.equal(response.status, 200);
  return response.headers.get("set-cookie") ?? "";
}

test("nothing of the cluster is shown without a login", async () => {
  for (const path of ["/api/cluster", "/api/live", "/api/nodes", "/api/topics/x", "/metrics"]) {
    assert.equal((await api(path)).status, 401, path);
  }
  const created = await api("/api/topics", { method: "POST", body: { name: "orders" } });
  assert.equal(created.status, 401);
  assert.equal((await api("/")).status, 200, "the page itself has no data");
});

test("a session has a safe cookie, and ends with the logout", async () => {
  const set = await logIn("ada", "secret");
  assert.match(set, /; HttpOnly/);
  assert.match(set, /; SameSite=Strict/);
  const headers = { cookie: set.replace(/;.*/, "") };
  assert.equal((await api("/api/cluster", { headers })).status, 200);
  assert.match(await (await api("/metrics", { headers })).text(), /^moldau_cluster_up 1$/m);
  const body = { name: "orders" };
  const foreign = { ...headers, origin: "http://evil.example" };
  assert.equal((await api("/api/topics", { method: "POST", body, headers: foreign })).status, 403);
  assert.equal((await api("/api/topics", { method: "POST", body, headers })).status, 201);
  await api("/api/session", { method: "DELETE", headers });
  assert.equal((await api("/api/cluster", { headers })).status, 401);
});

test("each user has the own rights on every page", async () => {
  const ada = { cookie: (await logIn("ada", "secret")).replace(/;.*/, "") };
  await api("/api/topics", { method: "POST", body: { name: "secrets" }, headers: ada });
  await api("/api/topics", { method: "POST", body: { name: "news" }, headers: ada });
  const sasl = { mechanism: "PLAIN", username: "ada", password: "secret" } as const;
  await using kafka = await connect(`127.0.0.1:${node.port}`, { sasl });
  await kafka.admin.createAcls([
    { resourceType: "topic", resourceName: "news", principal: "User:bob", operation: "read" },
  ]);
  const bob = { cookie: (await logIn("bob", "sawed")).replace(/;.*/, "") };
  for (const [path, status] of [
    ["/api/topics/news", 200],
    ["/api/topics/news/messages", 200],
    ["/api/topics/secrets", 403],
    ["/api/topics/secrets/messages", 403],
    ["/api/nodes", 200],
    ["/api/brokers/1/config", 403],
    ["/api/acls", 403],
    ["/api/users", 403],
    ["/api/quotas", 403],
  ] as const) {
    assert.equal((await api(path, { headers: bob })).status, status, path);
  }
  const deleted = await api("/api/topics/news", { method: "DELETE", headers: bob });
  assert.equal(deleted.status, 403);
  // The first time without the topic of the descriptions, then with it.
  const body = { description: "All news", labels: [], noteOffset: -1 };
  for (const [headers, status] of [
    [bob, 403],
    [ada, 200],
    [bob, 403],
  ] as const) {
    const described = await api("/api/topics/news/note", { method: "PUT", body, headers });
    assert.equal(described.status, status, await described.text());
  }
  assert.equal((await api("/api/topics/secrets/note", { headers: bob })).status, 403);
  assert.doesNotMatch(await (await api("/metrics", { headers: bob })).text(), /secrets/);
});

test("each cluster of a console has its own logins", async () => {
  const clusters = ["test", "prod"].map((name) => ({
    name,
    ...access,
    bootstrap: `127.0.0.1:${node.port}`,
    insight: undefined,
  }));
  const listen = { host: "127.0.0.1", port: 0, mayMove: false, logger: silentLogger };
  const several = await hostConsole({ platform: nodeHostPlatform, ...listen, clusters });
  try {
    const body = { user: "ada", password: "secret" };
    const path = "/clusters/prod/api/session";
    const response = await api(path, { method: "POST", body, at: several });
    const cookie = (response.headers.get("set-cookie") ?? "").replace(/;.*/, "");
    for (const [name, status] of [
      ["prod", 200],
      ["test", 401],
    ] as const) {
      const asked = await api(`/clusters/${name}/api/cluster`, {
        headers: { cookie },
        at: several,
      });
      assert.equal(asked.status, status, name);
    }
  } finally {
    await several.close();
  }
});

test("hidden fields are shown to the users that may see them", async () => {
  const sasl = { mechanism: "PLAIN", username: "ada", password: "secret" } as const;
  await using kafka = await connect(`127.0.0.1:${node.port}`, { sasl });
  await kafka.admin.createTopic({ name: "people" });
  await kafka.admin.createAcls([
    { resourceType: "topic", resourceName: "people", principal: "User:bob", operation: "read" },
  ]);
  await kafka.producer().send("people", { value: "+49 30 1234" });
  const hidden = consoleMasks({ mask: ["value"], "unmask-for": ["ada"] });
  const masked = await startConsole({ hidden });
  try {
    for (const [user, password, isShown] of [
      ["ada", "secret", true],
      ["bob", "sawed", false],
    ] as const) {
      const headers = { cookie: (await logIn(user, password, masked)).replace(/;.*/, "") };
      const messages = await api("/api/topics/people/messages", { headers, at: masked });
      assert.equal((await messages.text()).includes("1234"), isShown, user);
    }
  } finally {
    await masked.close();
  }
});

test("connectors, changes of schemas and the audit log are for users who may alter the cluster", async () => {
  // Nothing listens at port 1.
  const connectCluster = new ConnectClient("http://127.0.0.1:1", nodeHttp, nodeClock);
  const registry = new RegistryClient({ url: "http://127.0.0.1:1" }, nodeHttp);
  const auditFile = `${scratch.path}/audit.jsonl`;
  const console = await startConsole({ connectCluster, registry, auditFile });
  try {
    for (const [user, password, status] of [
      ["ada", "secret", 503],
      ["bob", "sawed", 403],
    ] as const) {
      const headers = { cookie: (await logIn(user, password, console)).replace(/;.*/, "") };
      const answer = await api("/api/connectors", { headers, at: console });
      assert.equal(answer.status, status, user);
      const change = { method: "PUT", body: { level: "NONE" }, headers, at: console };
      assert.equal((await api("/api/schema-compatibility", change)).status, status, user);
      const audit = await api("/api/audit", { headers, at: console });
      assert.equal(audit.status, user === "ada" ? 200 : 403);
    }
    const recorded = readFileSync(auditFile, "utf8").trim().split("\n");
    assert.deepEqual(
      recorded.map((line) => {
        const { user, code } = JSON.parse(line) as AuditEntry;
        return `${user} ${code}`;
      }),
      ["ada REGISTRY_UNAVAILABLE", "bob CLUSTER_AUTHORIZATION_FAILED"],
    );
  } finally {
    await console.close();
  }
});

test("with a certificate the console speaks HTTPS, and its cookie is for HTTPS only", async () => {
  const authority = makeAuthority("Test");
  const { cert, key } = authority.issue({ commonName: "console", names: ["127.0.0.1"] });
  const encrypted = await startConsole({ tls: () => Promise.resolve({ cert, key }) });
  try {
    const sent = request(`${encrypted.url}/api/session`, {
      method: "POST",
      ca: authority.cert,
      headers: { "content-type": "application/json" },
    }).end(JSON.stringify({ user: "ada", password: "secret" }));
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    response.resume();
    assert.equal(response.statusCode, 200);
    assert.match(response.headers["set-cookie"]?.[0] ?? "", /; Secure/);
  } finally {
    await encrypted.close();
  }
});

test("behind a proxy with TLS the cookie is sent over TLS only", async () => {
  const body = { user: "ada", password: "secret" };
  const headers = { "x-forwarded-proto": "https" };
  const response = await api("/api/session", { method: "POST", body, headers });
  assert.match(response.headers.get("set-cookie") ?? "", /; Secure/);
});

test("Prometheus logs in with a user and a password", async () => {
  const basic = (text: string) => ({ authorization: `Basic ${btoa(text)}` });
  assert.equal((await api("/metrics", { headers: basic("ada:secret") })).status, 200);
  assert.equal((await api("/metrics", { headers: basic("ada:wrong") })).status, 401);
  assert.equal((await api("/api/cluster", { headers: basic("ada:secret") })).status, 401);
});

test("wrong passwords lock the user for a short time", async () => {
  const statuses: number[] = [];
  for (let count = 0; count < 6; count++) {
    const body = { user: "eve", password: `guess ${count}` };
    statuses.push((await api("/api/session", { method: "POST", body })).status);
  }
  assert.deepEqual(statuses, [401, 401, 401, 401, 401, 429]);
  await logIn("ada", "secret");
});

test("a console that only reads refuses every change on the server", async () => {
  const headers = { cookie: (await logIn("ada", "secret", readOnly)).replace(/;.*/, "") };
  for (const [method, path] of [
    ["POST", "/api/topics"],
    ["DELETE", "/api/topics/orders"],
    ["POST", "/api/topics/orders/messages"],
    ["PATCH", "/api/topics/orders/config"],
    ["POST", "/api/moves"],
    ["PUT", "/api/throttle"],
    ["POST", "/api/acls"],
    ["POST", "/api/users"],
    ["POST", "/api/quotas"],
    ["POST", "/api/schemas/orders-value/versions"],
    ["POST", "/api/schemas/orders-value/delete"],
    ["PUT", "/api/schema-compatibility"],
  ] as const) {
    const response = await api(path, { method, body: {}, headers, at: readOnly });
    assert.equal(response.status, 403, `${method} ${path}`);
    assert.match(await response.text(), /READ_ONLY/);
  }
  assert.equal((await api("/api/cluster", { headers, at: readOnly })).status, 200);
});

test("users log in and out with the keyboard alone", skip, async () => {
  const page = await browser.newPage();
  page.setDefaultTimeout(20_000);
  await page.goto(`${host.url}/#/topics`);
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
  await page.close();
});

test("the login is accessible, light and dark, and fits a width of 360", skip, async () => {
  for (const colorScheme of ["light", "dark"] as const) {
    const viewport = { width: 360, height: 640 };
    const context = await browser.newContext({ colorScheme, bypassCSP: true, viewport });
    const page = await context.newPage();
    await page.goto(host.url);
    await page.getByLabel("User").waitFor();
    assert.deepEqual(await violationsIn(page), [], colorScheme);
    const { width = 0 } = (await page.locator("form").boundingBox()) ?? {};
    assert.ok(width > 0 && width <= viewport.width);
    await context.close();
  }
});

test("the page of a console that only reads offers no changes", skip, async () => {
  const page = await browser.newPage();
  page.setDefaultTimeout(20_000);
  await page.goto(`${readOnly.url}/#/topics/orders`);
  await page.getByLabel("User").fill("ada");
  await page.getByLabel("Password").fill("secret");
  await page.keyboard.press("Enter");
  await page.getByText("read only", { exact: true }).waitFor();
  await page.getByRole("heading", { level: 1, name: "orders" }).waitFor();
  for (const name of ["Produce", "Replay", "Delete"]) {
    assert.equal(await page.getByRole("button", { name, exact: true }).isVisible(), false, name);
  }
  await page.close();
});

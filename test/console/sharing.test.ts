/** A console that users on other machines reach, directly or through a proxy. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { clientAccess, describeConnection } from "../../src/tools/cli/console/client-access.ts";
import { httpsCertificate } from "../../src/tools/cli/console/https-certificate.ts";
import { startConsole } from "../../src/tools/cli/console/start-console.ts";
import { readOptions } from "../../src/tools/cli/command-line/option.ts";
import { start } from "../../src/tools/cli/commands/nodes/start.ts";
import {
  connectionFlags,
  connectionOptions,
  userConnection,
} from "../../src/tools/console/page/parts/code/connection-code.ts";
import { SESSIONS_MAX } from "../../src/tools/console/sessions/session-limit.ts";
import { hostRegistry } from "../../src/tools/host/registry-host.ts";
import { makeAuthority } from "../../src/common/platform/node/certificates.fixture.ts";
import { jsonRequest, type ConsoleClient } from "./console-client.fixture.ts";
import { ConsoleCluster } from "./console.fixture.ts";
import { AS_ADA, loginAccessOf, WITH_LOGINS } from "./logins.fixture.ts";

const host = "tools.example.test";
const origin = `https://${host}`;
const publicUrl = `${origin}/kafka/`;
const ADA = { user: "ada", password: "secret" };
let cluster: ConsoleCluster;
let published: ConsoleClient;

before(async () => {
  cluster = await ConsoleCluster.startBrokers({ settings: WITH_LOGINS });
  const sharing = { publicUrl, requiresHttps: true };
  published = await cluster.startConsole({ ...loginAccessOf(cluster), sharing });
});

after(() => cluster?.close());

function logIn(credentials: typeof ADA, headers: Record<string, string> = {}): Promise<Response> {
  return published.fetch("/api/session", jsonRequest("POST", credentials, headers));
}

test("users log in at the public address, whether or not the proxy passes the host on", async () => {
  for (const headers of [{ origin }, { origin, host }]) {
    const cookie = (await logIn(ADA, headers)).headers.get("set-cookie");
    assert.match(cookie ?? "", /Path=\/kafka\/; HttpOnly; Secure/);
  }
  for (const [headers, code] of [
    [{ host: "other.example.test" }, /WRONG_HOST/],
    [{ host, origin: `${origin}:8443` }, /CROSS_SITE/],
    [{ host, origin: `http://${host}` }, /HTTPS_REQUIRED/],
  ] as const) {
    assert.match(await (await logIn(ADA, headers)).text(), code);
  }
});

test("the metrics take a password only over HTTPS, also if it is known already", async () => {
  const authorization = `Basic ${btoa("ada:secret")}`;
  for (const [protocol, expected] of [
    ["https", /moldau_cluster_up/],
    ["http", /HTTPS_REQUIRED/],
  ] as const) {
    const headers = { authorization, "x-forwarded-proto": protocol };
    assert.match(await (await published.fetch("/metrics", { headers })).text(), expected);
  }
});

test("wrong passwords of one visitor do not lock the others behind the proxy", async () => {
  const from = (client: number) => ({ "x-forwarded-for": `192.0.2.${client}` });
  for (let count = 0; count < 20; count++) await logIn({ ...ADA, user: `u${count % 4}` }, from(1));
  assert.equal((await logIn(ADA, from(1))).status, 429);
  assert.equal((await logIn(ADA, from(2))).status, 200);
  assert.equal((await logIn({ ...ADA, user: "u0" }, from(2))).status, 429);
});

test("a user with many logins loses their own sessions, and locks nobody out", async () => {
  const EVE = { user: "eve", password: "hidden" };
  const earlier = [await logIn(ADA), await logIn(EVE)];
  for (let count = 0; count < SESSIONS_MAX; count++) await logIn(EVE);
  const statuses: number[] = [];
  for (const { headers } of [...earlier, await logIn(ADA)]) {
    const cookie = headers.get("set-cookie")?.split(";")[0] ?? "";
    statuses.push((await published.fetch("/api/cluster", { headers: { cookie } })).status);
  }
  assert.deepEqual(statuses, [200, 401, 200]);
});

const OF_PROXIES = ["forwarded", "via", "x-forwarded-for", "x-forwarded-proto", "x-real-ip"];

test("a console without logins refuses a proxy, unless logins are switched off", async () => {
  const connect = () => cluster.connect("console", AS_ADA);
  const off = { sharing: { login: "off" } } as const;
  await using local = await cluster.startConsole({ connect });
  await using open = await cluster.startConsole({ connect, ...off });
  const access = { ...cluster.access, connect };
  await using several = await cluster.startConsoleOf([
    { name: "prod", ...access },
    { name: "test", ...access, ...off },
  ]);
  for (const header of OF_PROXIES) {
    const headers = { [header]: "192.0.2.1" };
    for (const path of ["/", "/api/cluster", "/metrics"]) {
      assert.equal((await local.fetch(path)).status, 200);
      const refused = await local.fetch(path, { headers });
      assert.equal(refused.status, 403);
      assert.match(await refused.text(), /--console-url.*--console-login off.*--login off/);
      assert.equal((await open.fetch(path, { headers })).status, 200);
    }
    assert.equal((await local.fetch("/api/topics/any", { method: "DELETE", headers })).status, 403);
    assert.equal((await local.fetch("/health", { headers })).status, 200);
    assert.equal((await several.fetch("/clusters/prod/api/cluster", { headers })).status, 403);
    assert.equal((await several.fetch("/clusters/test/api/cluster", { headers })).status, 200);
  }
});

test("a local registry without logins refuses a proxy, and each remedy works", async () => {
  const { platform, fetch } = cluster.serving;
  const connect = () => cluster.connect("registry", AS_ADA);
  for (const [options, status] of [
    [{}, 403],
    [{ servesProxies: true }, 200],
    [{ host: "0.0.0.0" }, 200],
  ] as const) {
    const where = { platform, host: "127.0.0.1", port: 0, logger: cluster.logger };
    const registry = await hostRegistry({ ...where, connect, ...options });
    cluster.defer(() => registry.close());
    const url = `${registry.url.replace("0.0.0.0", "127.0.0.1")}/subjects`;
    assert.equal((await fetch(url)).status, 200);
    for (const header of OF_PROXIES)
      assert.equal((await fetch(url, { headers: { [header]: "192.0.2.1" } })).status, status);
  }
});

test("moldau console shares neither its login nor passwords by accident", () => {
  const unused = (): never => assert.fail("the decision must not connect");
  const token = { sasl: { mechanism: "OAUTHBEARER", token: unused } } as const;
  const provider = { issuer: origin, clientId: "console", scope: "", parameters: {} };
  const everywhere = { host: "0.0.0.0" };
  for (const [login, options, sharing, expected] of [
    [AS_ADA, {}, {}, "connect"],
    [AS_ADA, {}, { login: "required" }, "logIn"],
    [AS_ADA, {}, { publicUrl }, "logIn"],
    [AS_ADA, {}, { publicUrl, login: "off" }, "connect"],
    [AS_ADA, {}, { publicUrl: `http://${host}/` }, /without HTTPS/],
    [AS_ADA, everywhere, {}, /without HTTPS/],
    [AS_ADA, everywhere, { publicUrl }, "logIn"],
    [AS_ADA, everywhere, { requiresHttps: false }, "logIn"],
    [AS_ADA, { ...everywhere, tls: unused }, {}, "logIn"],
    [{}, everywhere, {}, "connect"],
    [{}, everywhere, { publicUrl }, /without logins/],
    [{ tls: {} }, everywhere, {}, /without logins/],
    [{ bootstrap: ["kafka:9092", "localhost:9092"] }, everywhere, {}, /without logins/],
    [token, {}, { publicUrl }, /with your token/],
    [token, { provider }, { publicUrl }, "provider"],
    [token, { provider }, { login: "off" }, /cannot be used with/],
  ] as const) {
    const decide = (): object =>
      clientAccess({
        client: { platform: cluster.serving.platform, bootstrap: ["kafka:9092"], ...login },
        connect: unused,
        host: "127.0.0.1",
        sharing: { requiresHttps: true, ...sharing },
        ...options,
      });
    const row = JSON.stringify([login, options, sharing]);
    if (typeof expected === "string") {
      const { connectRecorder, ...access }: { connectRecorder?: unknown } = decide();
      assert.deepEqual(Object.keys(access), [expected], row);
      // With logins, the login of the command only records the charts.
      assert.equal(connectRecorder !== undefined, expected !== "connect" && "sasl" in login, row);
    } else assert.throws(decide, expected, row);
  }
});

test("a node refuses passwords over HTTP, and has no such console at a public URL", async () => {
  const { platform } = cluster.serving;
  for (const [flags, requiresHttps, warning] of [
    [{}, true, /^$/],
    [{ console: "0.0.0.0:1" }, true, /^$/],
    [{ console: "0.0.0.0:1", "console-allow-http": true }, false, /^$/],
    [{ "console-url": publicUrl }, true, /^$/],
    [{ "console-url": `http://${host}` }, undefined, /^starting without a console/],
    [{ "console-url": `http://${host}`, "console-allow-http": true }, false, /^$/],
  ] as const) {
    const warnings: string[] = [];
    const plan = await startConsole({
      options: { ...readOptions(start.options), ...flags },
      env: {},
      logger: { ...cluster.logger, warn: (message) => void warnings.push(message) },
      bootstrap: cluster.bootstrap,
      source: { platform, config: cluster.node.broker.config, addressesOf: () => "" },
      folder: cluster.folder,
      listen: () => Promise.resolve(1),
    });
    assert.equal(plan?.sharing.requiresHttps, requiresHttps);
    assert.match(warnings.join(), warning);
  }
});

test("the files for HTTPS are checked at the start, and read again for a renewal", async () => {
  const authority = makeAuthority("Team");
  const issue = () => authority.issue({ commonName: host, names: [host] });
  const [first, second] = [issue(), issue()];
  const file = join(cluster.folder, "web.pem");
  const open = (content: string) => {
    writeFileSync(file, content);
    return httpsCertificate({ "https-cert": file });
  };
  assert.throws(() => httpsCertificate({ "https-key": file }), /needs --https-cert/);
  assert.throws(() => open(first.key), /has no certificate/);
  assert.throws(() => open(first.cert), /has no unencrypted private key/);
  assert.throws(() => open(first.cert + second.key), /does not match/);
  const read = open(`\uFEFF${first.key}${first.cert}`.replaceAll("\n", "\r\n"));
  writeFileSync(file, second.cert + second.key);
  assert.ok((await read?.())?.cert.includes(second.cert));
});

test("snippets connect like the console, or like the user who has logged in", () => {
  const client = { ...AS_ADA, platform: cluster.serving.platform, bootstrap: [], tls: { ca: "x" } };
  const describe = (source: string) => {
    const sources = new Map([["bootstrap.servers", source]]);
    return describeConnection(client, { profile: "prod", sources, properties: new Map() });
  };
  const connection = describe("profile prod");
  assert.doesNotMatch(JSON.stringify(connection), /secret/);
  assert.match(connectionOptions(connection), /tls: \{ ca: [^]*"PLAIN",\s+username: "ada"/);
  const login = { user: "bob", mechanism: "SCRAM-SHA-512", isEncrypted: true };
  const tls = { hasCa: false, hasCertificate: true };
  assert.match(connectionOptions({ tls }), /tls: \{ cert: .*, key: /);
  for (const [info, flags] of [
    [{ connection }, " --profile prod"],
    [{ connection, login }, " -b k:1 --user bob --tls --ca authority.pem"],
    [{ connection: { tls } }, " -b k:1 --tls --cert client.pem --cert-key client.pem"],
    [
      { connection: describe("--bootstrap") },
      " -b k:1 --user ada --sasl-mechanism PLAIN --tls --ca authority.pem",
    ],
  ] as const) {
    assert.equal(connectionFlags("k:1", userConnection(info)), flags);
  }
});

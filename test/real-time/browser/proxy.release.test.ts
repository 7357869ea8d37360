/** The commands behind a real nginx, with the configuration that the manual shows. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { after, test } from "node:test";
import type { Page } from "playwright-core";
import { makeAuthority } from "../../../src/common/platform/node/certificates.fixture.ts";
import { environment, scratchFolder } from "../../cli/moldau.fixture.ts";
import {
  bin,
  moldau,
  moldauOnMachine,
  outcomeOf,
  root,
  startBroker,
} from "../cli/process.fixture.ts";
import { reservePort, reservePorts } from "../ports.fixture.ts";
import {
  brokerSettings,
  CLIENT_ID,
  createProvider,
  logInAtProvider,
} from "./identity-provider.fixture.ts";
import { startNginx } from "./nginx.fixture.ts";
import { newPage, useBrowser } from "./windows.fixture.ts";

/** The browser resolves this name to 127.0.0.1. */
const HOST = "tools.example.test";
const scratch = scratchFolder();
const folder = scratch.path;
const env = { XDG_CONFIG_HOME: join(folder, "config") };
const ports = await reservePorts(["proxy", "console", "provider"]);
const brokerPort = await reservePort(3);
const publicUrl = `https://${HOST}:${ports.proxy}/kafka/`;
const { cert, key } = makeAuthority("Team").issue({ commonName: HOST, names: [HOST] });
fs.writeFileSync(join(folder, "cert.pem"), cert);
fs.writeFileSync(join(folder, "key.pem"), key);

useBrowser();
after(() => scratch.remove());

/** Only the ports, the host name and the folder of the certificate differ from the manual. */
function documentedServer(): string {
  const manual = fs.readFileSync(join(root, "docs/reference/console-sharing.md"), "utf8");
  return (/```nginx\n([^]*?)```/.exec(manual)?.[1] ?? assert.fail("the manual must have the block"))
    .replace("listen 443", `listen 127.0.0.1:${ports.proxy}`)
    .replace(":8080", `:${ports.console}`)
    .replace("tools.example.com", HOST)
    .replaceAll("/etc/nginx/tls", folder);
}

async function run(args: readonly string[]): Promise<void> {
  const { code, stderr } = await moldauOnMachine(args, { env });
  assert.equal(code, 0, stderr);
}

async function serveConsole(flags: readonly string[]): Promise<AsyncDisposable> {
  const args = [bin, "console", "--listen", `${ports.console}`, ...flags];
  const child = spawn(process.execPath, args, { env: environment(env), cwd: folder });
  const ended = outcomeOf(child);
  const first = await Promise.race([once(child.stdout, "data"), ended]);
  if ("stderr" in first) assert.fail(first.stderr);
  return {
    async [Symbol.asyncDispose]() {
      child.kill();
      await ended;
    },
  };
}

async function visit(url: string): Promise<Page> {
  const view = await newPage({ ignoreHTTPSErrors: true });
  await view.goto(`${url}#/topics`);
  return view;
}

function status(view: Page): Promise<number> {
  return view.evaluate("fetch('api/cluster').then(({ status }) => status)");
}

/** Logs in, sees a new topic without a reload, and logs out. */
async function workAt(url: string, topic: string): Promise<void> {
  const secure = join(folder, "moldau-data-secure");
  const program = fs.readFileSync(join(secure, "admin.mjs"), "utf8");
  await using view = await visit(url);
  assert.equal(await status(view), 401);
  await view.getByLabel("User").fill("admin");
  await view.getByLabel("Password").fill(/password: "(.*)"/.exec(program)?.[1] ?? "");
  const live = view.waitForResponse(/api\/live/);
  await view.keyboard.press("Enter");
  await live;
  await run(["topic", "create", topic, "--command-config", join(secure, "admin.properties")]);
  await view.getByRole("link", { name: topic }).waitFor();
  const [cookie] = await view.context().cookies();
  assert.deepEqual([cookie?.secure, cookie?.path], [true, new URL(view.url()).pathname]);
  await view.getByRole("button", { name: "Log out admin" }).click();
  await view.getByLabel("User").waitFor();
  assert.deepEqual(await view.context().cookies(), []);
}

test("moldau start has logins and live updates behind nginx", async () => {
  await using _proxy = await startNginx(folder, documentedServer());
  await using _broker = await startSecured([
    "--console",
    `${ports.console}`,
    "--console-url",
    publicUrl,
  ]);
  await workAt(publicUrl.slice(0, -1), "orders");
});

async function startSecured(flags: readonly string[]): Promise<AsyncDisposable> {
  const port = ["--port", `${brokerPort}`];
  const { code, stderr } = await moldau(["secure", ...port], { cwd: folder, env });
  assert.equal(code, 0, stderr);
  return startBroker(["start", ...port, ...flags], { folder, env });
}

test("moldau console refuses a proxy, and has logins behind nginx and with HTTPS", async () => {
  await using _broker = await startSecured(["--console", "off"]);
  const admin = ["--command-config", "moldau-data-secure/admin.properties"];
  const bareServer = documentedServer().replaceAll(/proxy_(?!pass).*/g, "");
  for (const [flags, expected] of [
    [[], /no logins[^]*--public-url[^]*--login off/],
    [["--login", "off"], /clusterId/],
  ] as const) {
    await using _proxy = await startNginx(folder, bareServer);
    await using _console = await serveConsole([...admin, ...flags]);
    const view = await visit(`${publicUrl}api/cluster`);
    assert.match(await view.content(), expected);
  }
  {
    await using _console = await serveConsole([...admin, "--public-url", publicUrl]);
    for (const [index, server] of [bareServer, documentedServer()].entries()) {
      await using _proxy = await startNginx(folder, server);
      await workAt(publicUrl, `payments-${index}`);
    }
  }
  const https = ["--https-cert", "cert.pem", "--https-key", "key.pem", "--login", "required"];
  await using _console = await serveConsole([...admin, ...https]);
  await workAt(`https://127.0.0.1:${ports.console}/`, "invoices");
});

test("users log in with OIDC behind nginx, at moldau dev and at one of two clusters", async () => {
  const issuer = `http://localhost:${ports.provider}`;
  const provider = createProvider(issuer, publicUrl, `${publicUrl}clusters/prod/`).callback();
  await using server = createServer((request, response) => {
    response.setHeader("connection", "close");
    void provider(request, response);
  });
  await once(server.listen(ports.provider, "127.0.0.1"), "listening");
  fs.writeFileSync(join(folder, "oidc.json"), JSON.stringify({ issuer, client_id: CLIENT_ID }));
  const flags = ["--console", "0", "--console-oidc", "oidc.json"];
  const set = brokerSettings(issuer).flatMap((setting) => ["--set", setting]);
  await using broker = await startBroker(["dev", ...flags, ...set], {
    folder,
    env: { MOLDAU_CONSOLE_URL: publicUrl },
  });
  for (const name of ["prod", "test"]) {
    await run(["profile", "create", name, "-b", broker.ready.bootstrap, "--yes"]);
  }
  const profiles = "--profile prod --profile test --oidc prod=oidc.json --oidc test=oidc.json";
  await using _console = await serveConsole([...profiles.split(" "), "--public-url", publicUrl]);
  const upstream = `http://127.0.0.1:${ports.console}`;
  for (const [address, path] of [
    [broker.ready.console ?? "", ""],
    [upstream, "clusters/prod/"],
  ] as const) {
    await using _proxy = await startNginx(folder, documentedServer().replace(upstream, address));
    const view = await visit(publicUrl);
    assert.equal(await status(view), 401);
    await logInAtProvider(view, issuer, "ada");
    assert.equal(view.url(), `${publicUrl}${path}#/topics`);
    assert.equal(await status(view), 200);
    await view.context().close();
  }
});

import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createSecureServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { testBroker } from "../../../src/testing/index.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { launchBrowser } from "../browser/chromium.fixture.ts";
import { startNginx } from "../browser/nginx.fixture.ts";
import { reservePort } from "../ports.fixture.ts";
import { assertAnswered, INSECURE_HOST, logIn, NotesServer, openTabs } from "./tabs.fixture.ts";

const scratch = scratchFolder();
const broker = await testBroker({ network: "tcp" });
const kafka = await broker.connect();
await kafka.admin.createTopic({ name: "notes" });
const browser = await launchBrowser();
after(async () => {
  await browser.close();
  await broker.close();
  scratch.remove();
});

async function open(t: TestContext) {
  const context = await browser.newContext({ ignoreHTTPSErrors: true });
  const server = await new NotesServer(kafka).listen(await reservePort());
  t.after(() => context.close());
  t.after(() => server[Symbol.asyncDispose]());
  const origin = `http://${INSECURE_HOST}:${server.port}`;
  await logIn(context, origin, "ann");
  await server.write();
  return { context, server, origin };
}

for (const host of ["127.0.0.1", INSECURE_HOST]) {
  test(`six tabs with six watches each go through a deployment behind nginx at ${host}`, async (t) => {
    const { context, server } = await open(t);
    const folder = join(scratch.path, host);
    const noRoute = join(folder, "no-route");
    const port = await reservePort();
    mkdirSync(folder);
    await using _ = await startNginx(
      folder,
      `server {
        listen 127.0.0.1:${port};
        location /other { return 200; }
        location / { if (-f ${noRoute}) { return 404; } proxy_pass http://127.0.0.1:${server.port}; }
      }`,
    );
    const origin = `http://${host}:${port}`;
    await logIn(context, origin, "ann");
    const tabs = await openTabs(context, `${origin}/?count=6`, 6);
    assert.equal(await tabs[0]!.evaluate("isSecureContext"), host === "127.0.0.1");
    await server.untilCurrent(tabs);

    const answers = new Map<number, Set<string>>();
    context.on("response", (response) => {
      const tab = tabs.indexOf(response.frame().page());
      answers.getOrInsert(response.status(), new Set()).add(`${tab} ${response.url()}`);
    });
    const untilAllGet = (status: number) =>
      eventually(nodeClock, `each watch gets status ${status}`, async () => {
        await assertAnswered(tabs);
        return answers.get(status)?.size === 36;
      });
    await server.stop();
    await untilAllGet(502);
    writeFileSync(noRoute, "");
    await untilAllGet(404);
    await server.write();
    await server.listen();
    rmSync(noRoute);
    await server.untilCurrent(tabs);
    await server.write();
    await server.untilCurrent(tabs);
  });
}

for (const fault of ["frozen", "crashed"]) {
  test(`a ${fault} tab with all streams does not hold up another tab`, async (t) => {
    const { context, server, origin } = await open(t);
    const [first] = await openTabs(context, `${origin}/?count=3`);
    await server.untilCurrent([first!]);
    const session = await context.newCDPSession(first!);
    if (fault === "frozen") {
      await session.send("Debugger.enable");
      await Promise.all([
        once(session as never, "Debugger.paused"),
        session.send("Debugger.pause"),
      ]);
    } else {
      session.send("Page.crash").catch(() => undefined);
      await first!.waitForEvent("crash");
    }
    const tabs = await openTabs(context, `${origin}/?count=6`);
    await server.untilCurrent(tabs);
    await server.write();
    await server.untilCurrent(tabs);
  });
}

test("routes that never answer hold up neither other watches nor other requests", async (t) => {
  const { context, server, origin } = await open(t);
  const tabs = await openTabs(context, `${origin}/?count=2&also=/hung/1&also=/hung/2`, 4);
  for (let round = 0; round < 3; round++) {
    await server.write();
    await server.untilCurrent(tabs);
  }
});

test("watches leave connections free in a browser that denies storage", async (t) => {
  const { context, server, origin } = await open(t);
  await context.addInitScript(`Object.defineProperty(globalThis, "indexedDB", {
    get() { throw new DOMException("denied", "SecurityError"); },
  })`);
  const tabs = await openTabs(context, `${origin}/?count=3`, 3);
  await server.untilCurrent(tabs);
  await server.write();
  await server.untilCurrent(tabs);
});

test("three watches of three tabs each find a stream that stays open", async (t) => {
  const { context, server, origin } = await open(t);
  const tabs = await openTabs(context, `${origin}/?count=1`, 3);
  await eventually(nodeClock, "twenty changes arrive without a new request", async () => {
    const { requests } = server;
    for (let round = 0; round < 20; round++) {
      await server.write();
      await server.untilCurrent(tabs);
    }
    return server.requests === requests;
  });
});

test("over HTTP/2 each watch keeps its first stream, and the page creates no database", async (t) => {
  const { context, server } = await open(t);
  const [key, cert] = ["key", "crt"].map((ending) =>
    readFileSync(new URL(`../../fixtures/key-stores/ec.${ending}`, import.meta.url)),
  );
  const secure = createSecureServer({ key, cert }, server.answer as never);
  await once(secure.listen(0, "127.0.0.1"), "listening");
  t.after(() => secure.close());
  const origin = `https://127.0.0.1:${(secure.address() as AddressInfo).port}`;
  await logIn(context, origin, "ann");
  const tabs = await openTabs(context, `${origin}/?count=6`);
  await server.untilCurrent(tabs);
  await server.write();
  await server.untilCurrent(tabs);
  assert.deepEqual([server.requests, server.view.status().viewers], [6, 6]);
  assert.deepEqual(await tabs[0]!.evaluate("indexedDB.databases()"), []);
});

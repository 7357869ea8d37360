import assert from "node:assert/strict";
import { after, test } from "node:test";
import { testBroker } from "../../../src/testing/index.ts";
import { borrowBrowser } from "../browser/shared-browser.fixture.ts";
import { INSECURE_HOST, logIn, NotesServer, openTabs } from "./tabs.fixture.ts";

const broker = await testBroker({ network: "tcp" });
const kafka = await broker.connect();
await kafka.admin.createTopic({ name: "notes" });
const server = await new NotesServer(kafka).listen();
const origin = `http://${INSECURE_HOST}:${server.port}`;
const borrowed = await borrowBrowser();
after(async () => {
  await borrowed.release();
  await server[Symbol.asyncDispose]();
  await broker.close();
});

test("three tabs with four watches each stay current on plain HTTP, and their other requests are answered", async () => {
  await using context = await borrowed.browser.newContext();
  await logIn(context, origin, "ann");
  const tabs = await openTabs(context, `${origin}/?count=4`, 3);
  assert.equal(await tabs[0]!.evaluate("isSecureContext"), false);
  await server.write();
  await server.untilCurrent(tabs);
});

test("after a login in another tab, a stream gets no further row of the former user", async () => {
  await using context = await borrowed.browser.newContext();
  await logIn(context, origin, "ann");
  const [first] = await openTabs(context, `${origin}/?count=1`);
  await server.write();
  await server.untilCurrent([first!]);
  await logIn(context, origin, "bob");
  const second = await openTabs(context, `${origin}/?count=1`);
  await server.untilCurrent(second, "bob");
  await first!.evaluate("seen.length = 0");
  await server.write();
  await server.untilCurrent([first!, ...second], "bob");
  assert.doesNotMatch(String(await first!.evaluate("seen")), /ann/);
});

test("after a login in the same tab, a new watch makes the running ones change their user", async () => {
  await using context = await borrowed.browser.newContext();
  await logIn(context, origin, "ann");
  const tabs = await openTabs(context, `${origin}/?count=1`);
  await server.write();
  await server.untilCurrent(tabs);
  await logIn(context, origin, "bob");
  await tabs[0]!.evaluate(
    `import("/browser.js").then(({ watchLive }) => void watchLive("/live/1", () => {}))`,
  );
  await server.untilCurrent(tabs, "bob");
});

test("a watch that starts leaves the stream of the same user open", async () => {
  await using context = await borrowed.browser.newContext();
  await logIn(context, origin, "ann");
  const { requests } = server;
  const tabs = await openTabs(context, `${origin}/?count=1`);
  await server.write();
  await server.untilCurrent(tabs);
  await tabs[0]!.evaluate(`import("/browser.js").then(({ watchLive }) =>
    new Promise((loaded) => void watchLive("/live/1", ({ note }) => note && loaded())))`);
  await server.write();
  await server.untilCurrent(tabs);
  assert.equal(server.requests - requests, 2);
});

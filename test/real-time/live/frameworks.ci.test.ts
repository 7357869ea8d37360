import assert from "node:assert/strict";
import { after, suite, test } from "node:test";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { testBroker } from "../../../src/testing/index.ts";
import { FRAMEWORKS, PAGE_ORIGIN, startFrameworks, type Stream } from "./frameworks.fixture.ts";

const broker = await testBroker({ network: "tcp" });
const kafka = await broker.connect();
await kafka.admin.createTopic({ name: "notes" });
const write = (key: string, value: string) => kafka.producer().send("notes", { key, value });
await write("anna/1", "first note");
await write("ben/1", "secret of ben");
const server = await startFrameworks(broker.bootstrap, FRAMEWORKS);
after(async () => {
  await server[Symbol.asyncDispose]();
  await broker.close();
});

/** These waits are shorter than the five minutes after which the server ends each stream. */
const until = (what: string, holds: () => boolean | Promise<boolean>) =>
  eventually(nodeClock, what, holds, { everyMs: 10 });

for (const name of FRAMEWORKS) {
  const untilViewers = (count: number) =>
    until(`there are ${count} viewers`, async () => (await server.ask(name, "viewers")) === count);

  suite(name, () => {
    test("a user gets small changes of their own rows while the stream is open, and is forgotten after leaving", async () => {
      {
        using stream = await server.open(name, "anna");
        await until("the snapshot arrives", () => stream.text.includes("first note"));
        await write("ben/2", "secret of ben");
        await write("anna/2", `note for ${name}.`);
        await until("the change arrives", () => stream.text.includes(`note for ${name}.`));
        assert.doesNotMatch(stream.text, /ben/);
        assert.match(stream.headers["content-type"] ?? "", /^text\/event-stream/);
        if (name.startsWith("fastify") || name === "hono")
          assert.equal(stream.headers["access-control-allow-origin"], PAGE_ORIGIN);
        await untilViewers(1);
      }
      await untilViewers(0);
    });

    test("a request without a login gets 401 and no rows", async () => {
      using stream = await server.open(name);
      await until("the response ends", () => stream.hasEnded);
      assert.equal(stream.status, 401);
      assert.doesNotMatch(stream.text, /note/);
    });

    test("a route that selects nothing sends a stream without views", async () => {
      using stream = await server.open(name, "guest");
      await until("the response ends", () => stream.hasEnded);
      assert.match(stream.headers["content-type"] ?? "", /^text\/event-stream/);
      assert.match(stream.text, /^data: .*"views":\[\]\}\n\n$/);
    });

    test("a HEAD request tells whether the route still selects the rows of a stream", async () => {
      const typeOf = async (user: string, method: string) => {
        using stream = await server.open(name, user, method);
        await until("the response begins", () => stream.status !== undefined);
        return stream.headers["content-type"];
      };
      const type = await typeOf("anna", "GET");
      assert.match(type ?? "", /; selection=[\w-]+$/);
      // Fastify's own HEAD route fails for a web `Response`. The page then requests a new stream.
      if (name !== "fastify, web response") assert.equal(await typeOf("anna", "HEAD"), type);
      for (const user of ["ben", "guest"]) assert.notEqual(await typeOf(user, "HEAD"), type);
      await untilViewers(0);
    });

    test("neither a HEAD request nor a user who leaves during the login stays a viewer", async () => {
      {
        using _ = await server.open(name, "slow");
        await until("the login begins", async () => (await server.ask(name, "slowLogins")) === 1);
      }
      using head = await server.open(name, "anna", "HEAD");
      await until("the response to HEAD arrives", () => head.status !== undefined);
      await server.ask(name, "endSlowLogins");
      await untilViewers(0);
    });
  });
}

test("each server shuts down while a viewer is connected, and leaves it no connection to come back on", async () => {
  using streams = new DisposableStack();
  const opened: Stream[] = [];
  for (const name of FRAMEWORKS) {
    const stream = streams.use(await server.open(name, "anna"));
    await until("the snapshot arrives", () => stream.text.includes("first note"));
    // Fastify removes this header from a web response, and closes such connections itself.
    if (name !== "http2" && name !== "fastify, web response")
      assert.equal(stream.headers.connection, "close", name);
    opened.push(stream);
  }
  for (const name of FRAMEWORKS) await server.ask(name, "shutDown");
  for (const name of FRAMEWORKS) await server.shutDown(name);
  await until("the streams end", () => opened.every(({ hasEnded }) => hasEnded));
});

test("after that, the process exits by itself", async () => {
  for (const name of FRAMEWORKS) await server.shutDown(name);
  assert.equal(await server.exit(), 0);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { Hono } from "hono";
import { SimClock } from "../../platform/simulated/clock.ts";
import type { UserConsole } from "../sessions/session.ts";
import { OnDemandConsole, UNUSED_MAX_MS } from "./on-demand-console.ts";

/** A console that counts its connections. */
function consoleUnderTest() {
  const clock = new SimClock();
  const counts = { opened: 0, closed: 0 };
  const routes = new Hono();
  routes.get("/", (context) => context.text("ok"));
  const state = {
    close: () => {
      counts.closed++;
      return Promise.resolve();
    },
  } as UserConsole["state"];
  const open = (): Promise<UserConsole> => {
    counts.opened++;
    return Promise.resolve({ state, routes });
  };
  const onDemand = new OnDemandConsole({ clock, open });
  const request = (onEnd = (ended: () => void): void => ended()): Promise<Response> =>
    onDemand.fetch(new Request("http://localhost/"), { remoteAddress: "127.0.0.1", onEnd });
  return { clock, counts, request, onDemand };
}

test("a cluster is connected with the first request, and disconnected when it is not used", async () => {
  const { clock, counts, request } = consoleUnderTest();
  assert.equal(counts.opened, 0);
  await request();
  await request();
  assert.deepEqual(counts, { opened: 1, closed: 0 });
  await clock.run({ untilMs: clock.monotonicMs() + UNUSED_MAX_MS + 1 });
  assert.deepEqual(counts, { opened: 1, closed: 1 });
  await request();
  assert.deepEqual(counts, { opened: 2, closed: 1 });
});

test("an open page or download keeps its cluster connected", async () => {
  const { clock, counts, request } = consoleUnderTest();
  let closePage = (): void => undefined;
  await request((ended) => (closePage = ended));
  await request();
  await clock.run({ untilMs: clock.monotonicMs() + 2 * UNUSED_MAX_MS });
  assert.equal(counts.closed, 0);
  closePage();
  await clock.run({ untilMs: clock.monotonicMs() + UNUSED_MAX_MS + 1 });
  assert.equal(counts.closed, 1);
});

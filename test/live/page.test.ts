import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { WatchLiveOptions } from "../../src/libraries/live/browser.ts";
import { SimClock } from "../../src/common/platform/simulated/clock.ts";
import { Page, type Connection, type Route } from "./page.fixture.ts";

/** A page, and a server that sends frames by hand. */
function open(t: TestContext, options?: WatchLiveOptions) {
  const clock = new SimClock();
  const send = (connection: Connection, frame: object): boolean =>
    connection.write(`data: ${JSON.stringify({ time: clock.monotonicMs(), ...frame })}\n\n`);
  const hello = (views: Record<string, string>): Route => {
    return (connection) => {
      connection.writeHead(200, { "content-type": "text/event-stream" });
      send(connection, { views: Object.entries(views) });
    };
  };
  const page = new Page(clock, hello({ view: "ann", other: "all" }), options);
  t.after(page.watch.stop);
  const change = async (frame: object): Promise<void> => {
    send(page.connection, { view: "view", stale: false, ...frame });
    await clock.advance(1);
  };
  const load = async (): Promise<void> => {
    await clock.advance(1);
    for (const view of ["view", "other"]) await change({ view, reset: true, set: [["a", 1]] });
  };
  const reconnect = async (route: Route): Promise<void> => {
    page.route = route;
    page.connection.destroy();
    await clock.advance(600);
  };
  return { clock, page, hello, change, load, reconnect };
}

const ROWS = new Map([["a", 1]]);

function assertCleared(page: Page): void {
  assert.deepEqual([page.views, [...page.drawn.values()]], [{}, [0, 0]]);
}

test("a watch begins with a call without views, so the rows of a former watch go", async () => {
  const clock = new SimClock();
  const page = new Page(clock, () => new Promise(() => undefined));
  await clock.advance(1);
  page.watch.stop();
  assert.deepEqual([page.calls, page.views], [1, {}]);
});

test("a change makes new objects for its view only, and a heartbeat calls nothing", async (t) => {
  const { page, load, change } = open(t);
  await load();
  const before = page.views;
  await change({});
  assert.equal(page.views, before);
  await change({ set: [[1, 2]], delete: ["a"] });
  assert.deepEqual([before["view"]?.rows, page.rows()], [ROWS, new Map([[1, 2]])]);
  assert.equal(page.views["other"], before["other"]);
});

test("an equal snapshot calls nothing, and another one keeps the values that are equal", async (t) => {
  const { page, load, change, reconnect } = open(t);
  await load();
  const kept = ["kept", { list: [1, { none: null }] }];
  const snapshot = async (...set: unknown[]): Promise<void> => {
    await reconnect(page.route);
    await change({ reset: true, more: true, set: [kept] });
    await change({ set });
    await change({ view: "other" });
  };
  await snapshot();
  const first = page.rows()!.get("kept");
  for (const value of [null, 0, "0", {}, [], [0], { 0: 0 }, { 1: 0 }, { 1: 0, 2: 0 }, { 1: 1 }]) {
    const { calls } = page;
    await snapshot(["b", value]);
    await snapshot(["b", value]);
    assert.deepEqual([page.calls, page.rows()!.get("b")], [calls + 1, value]);
    assert.equal(page.rows()!.get("kept"), first);
  }
  await snapshot();
  assert.deepEqual([...page.rows()!.keys()], ["kept"]);
});

for (const status of [301, 307, 400, 401, 403]) {
  test(`status ${status} empties each view and ends the watch`, async (t) => {
    const { page, load, reconnect, clock } = open(t);
    await load();
    await reconnect((connection) => connection.writeHead(status).end());
    assertCleared(page);
    assert.deepEqual(page.end, { reason: "refused", status: status < 400 ? 302 : status });
    assert.equal(clock.nextAtMs, undefined);
  });
}

for (const status of [200, 204, 404, 410, 419, 500]) {
  test(`status ${status} without a stream drops the rows, and is retried`, async (t) => {
    const { page, load, reconnect, clock } = open(t);
    await load();
    const { route } = page;
    await reconnect((connection) => connection.writeHead(status).end());
    assertCleared(page);
    page.route = route;
    await clock.advance(5_000);
    await load();
    assert.deepEqual(page.rows(), ROWS);
  });
}

test("headers may be a Headers, and their error drops the rows and is reported", async (t) => {
  let token: string | undefined = "ann";
  const headers = () => new Headers({ authorization: token!.trim() });
  const { page, load, reconnect } = open(t, { headers });
  await load();
  const { route } = page;
  let sent: string | null = null;
  await reconnect((connection, request) => {
    sent = new Headers(request.headers).get("authorization");
    route(connection, request);
  });
  await load();
  token = undefined;
  await reconnect(route);
  assertCleared(page);
  assert.deepEqual([sent, page.errors[0] instanceof TypeError, page.end], ["ann", true, undefined]);
});

for (const cause of ["an outage", "a sleep", "leaving the page"]) {
  test(`rows go after ${cause}, and return with the next stream`, async (t) => {
    const { page, load, reconnect, clock } = open(t);
    await load();
    const { route } = page;
    if (cause === "an outage") {
      await reconnect((connection) => connection.writeHead(503).end());
      await clock.advance(590_000);
      assert.deepEqual(page.rows(), ROWS);
      await clock.advance(10_000);
    } else if (cause === "a sleep") page.sleptMs = 600_000;
    else page.window.dispatchEvent(new Event("pagehide"));
    await clock.advance(500);
    assertCleared(page);
    page.route = route;
    await clock.advance(5_000);
    await load();
    assert.deepEqual(page.rows(), ROWS);
  });
}

test("a hidden tab gives up its connection, and reconnects as soon as it is visible", async (t) => {
  const { page, load, clock } = open(t);
  const setHidden = async (hidden: boolean, forMs: number): Promise<[number, boolean]> => {
    Object.assign(page.document, { hidden }).dispatchEvent(new Event("visibilitychange"));
    await clock.advance(forMs);
    return [page.connections.length, page.connection.destroyed];
  };
  await load();
  await setHidden(true, 2_000);
  assert.deepEqual(await setHidden(false, 2_000), [1, false]);
  assert.deepEqual(await setHidden(true, 3_001), [1, true]);
  await clock.advance(60_000);
  assert.deepEqual([page.connections.length, page.rows(), page.isStale()], [1, ROWS, true]);
  assert.deepEqual(await setHidden(false, 1), [2, false]);
  await load();
  assert.equal(page.isStale(), false);
});

test("outages keep the rows as stale, and are retried with growing pauses", async (t) => {
  const { page, load, reconnect, clock, hello } = open(t);
  await load();
  const failures: Route[] = [
    ...[408, 429, 502, 503, 504].map(
      (status): Route =>
        (one) =>
          one.writeHead(status).end(),
    ),
    (connection) =>
      connection.writeHead(200, { "content-type": "text/event-stream" }).write("data: {\n"),
    () => Promise.reject(new TypeError("Failed to fetch")),
  ];
  await reconnect((one, request) => failures[page.connections.length % 7]!(one, request));
  await clock.advance(60_000);
  assert.deepEqual([page.rows(), page.isStale(), page.end], [ROWS, true, undefined]);
  assert.ok(page.connections.length > 12 && page.connections.length < 50);
  page.route = hello({ view: "ann", other: "all" });
  await clock.advance(5_000);
  await load();
  assert.equal(page.isStale(), false);
});

test("pages return together through a proxy that trusts a server again only after a request has ended", async (t) => {
  const { clock, hello } = open(t);
  let nextTrialMs = clock.monotonicMs() + 10_000;
  let isTrusted = false;
  let streams = 0;
  const proxy: Route = (connection, request) => {
    if (!isTrusted && clock.monotonicMs() < nextTrialMs) return connection.writeHead(502).end();
    nextTrialMs = clock.monotonicMs() + 10_000;
    if (request.method === "HEAD") {
      isTrusted = true;
      return connection.writeHead(200).end();
    }
    streams++;
    return hello({ view: "ann" })(connection, request);
  };
  for (let count = 0; count < 5; count++) t.after(new Page(clock, proxy).watch.stop);
  await clock.advance(20_000);
  assert.equal(streams, 5);
});

test("status 404 ends only a watch that has had no stream for a minute", async (t) => {
  const { page, load, reconnect, clock, hello } = open(t);
  await load();
  const notFound: Route = (connection) => connection.writeHead(404).end();
  await reconnect(notFound);
  const [mounted, wrong] = [new Page(clock, notFound), new Page(clock, notFound)];
  t.after(mounted.watch.stop);
  await clock.advance(50_000);
  mounted.route = hello({ view: "ann" });
  await clock.advance(20_000);
  assert.deepEqual(
    [page.end, mounted.end, wrong.end],
    [undefined, undefined, { reason: "refused", status: 404 }],
  );
});

test("a first response that is no stream ends the watch", async () => {
  const clock = new SimClock();
  const page = new Page(clock, (one) => one.writeHead(200, { "content-type": "text/html" }));
  await clock.advance(1);
  assert.deepEqual(page.end, { reason: "refused", status: 200 });
});

for (const views of [{ view: "bob", other: "all" }, { other: "all" }]) {
  test(`a reconnect that selects ${JSON.stringify(views)} drops the former rows before any snapshot`, async (t) => {
    const { page, load, reconnect, hello } = open(t);
    await load();
    await reconnect(hello(views));
    assert.deepEqual(page.views, { other: { rows: ROWS, stale: false } });
    assert.equal(page.drawn.get("view"), 0);
  });
}

test("a snapshot that was cut off is never shown", async (t) => {
  const { page, load, reconnect, change } = open(t);
  await load();
  await change({ reset: true, more: true, set: [["half", 1]] });
  await reconnect(page.route);
  assert.deepEqual(page.rows(), ROWS);
  await change({ reset: true, more: true, set: [["b", 1]] });
  await change({ set: [["c", 1]] });
  assert.deepEqual([...page.rows()!.keys()], ["b", "c"]);
});

test("a view is stale while frames arrive that are ten seconds old", async (t) => {
  const { page, load, change, clock } = open(t);
  await load();
  const startMs = clock.monotonicMs();
  for (let second = 1; second <= 30; second++) {
    await clock.advance(1_000);
    // The link needs two seconds for the frames of one.
    await change({ time: startMs + second * 500, set: [["a", second]] });
    assert.equal(page.isStale(), second >= 20, `after ${second} seconds`);
  }
  await change({});
  assert.equal(page.isStale(), false);
});

test("a silent stream or request is given up, and each request gets fresh headers", async (t) => {
  let tokens = 0;
  const headers = () => Promise.resolve({ authorization: `${++tokens}` });
  const { page, load, clock } = open(t, { headers, credentials: "include" });
  await load();
  const requests: RequestInit[] = [];
  page.route = (_, request) => new Promise(() => requests.push(request));
  await clock.advance(10_600);
  assert.deepEqual([page.isStale(), page.connections.length], [true, 1]);
  await clock.advance(35_000);
  assert.deepEqual(
    requests.map((one) => [new Headers(one.headers).get("authorization"), one.credentials]),
    ["2", "3"].map((token) => [token, "include"]),
  );
});

test("an error of the page's function is reported, and the watch continues", async (t) => {
  const { page, load } = open(t);
  page.onChange = (views) => assert.deepEqual(views, {}, "cannot draw");
  await load();
  assert.deepEqual([page.errors.length, page.connections.length], [2, 1]);
});

for (const moment of ["at once", "while it reads", "during a pause"]) {
  for (const way of ["stop", "signal"]) {
    test(`${way} ends a watch ${moment}, and leaves no timer or connection`, async (t) => {
      const controller = new AbortController();
      const { page, load, clock } = open(t, { signal: controller.signal });
      if (moment !== "at once") await load();
      if (moment === "during a pause") page.connection.destroy();
      if (moment !== "at once") await clock.advance(1);
      const { calls, watch } = page;
      if (way === "stop") watch.stop();
      else controller.abort();
      assert.deepEqual(await watch, { reason: "stopped" });
      assert.deepEqual(
        [clock.nextAtMs, page.calls, page.connections.every((one) => one.destroyed)],
        [undefined, calls, true],
      );
    });
  }
}

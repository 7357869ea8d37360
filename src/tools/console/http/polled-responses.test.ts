import assert from "node:assert/strict";
import { test } from "node:test";
import { Hono } from "hono";
import { SimWorld } from "../../../common/platform/simulated/platform.ts";
import { POLL_END_HEADER, POLL_HEADER } from "../shared/poll-api.ts";
import { TextStream } from "./event-stream.ts";
import { pollResponses } from "./polled-responses.ts";

function scene() {
  const world = new SimWorld({ seed: 1 });
  const streams: TextStream[] = [];
  const app = new Hono();
  app.use(pollResponses(app, world.host("console").start().platform.clock));
  const late = Promise.withResolvers<void>();
  const signals: AbortSignal[] = [];
  app.get("/late", (context) => {
    signals.push(context.req.raw.signal);
    return late.promise.then(() => context.json({ code: "LATE" }, 503));
  });
  app.get("/refused", (context) => context.json({ code: "NO" }, 403));
  app.get("/search", () => {
    const stream = new TextStream();
    streams.push(stream);
    return stream.response("text/event-stream", () => new Promise(() => undefined), String);
  });
  const ask = async (id: string, header = POLL_HEADER, path = "/search") => {
    const asking = Promise.resolve(app.request(path, { headers: { [header]: id } }));
    const response = await world.clock.wait(asking);
    return [response.status, await response.text(), response.headers.has(POLL_HEADER)];
  };
  return { clock: world.clock, streams, ask, late, signals };
}

test("each request gets the next part of its own search, for as long as the page asks", async () => {
  const { clock, streams, ask } = scene();
  for (const id of ["a", "b"]) assert.deepEqual(await ask(id), [200, "", true]);
  for (let round = 0; round < 5; round++) {
    await clock.advance(8_000);
    for (const [index, stream] of streams.entries()) await stream.write(`${index}:${round}`);
    assert.deepEqual(await ask("b"), [200, `1:${round}`, true]);
    assert.deepEqual(await ask("a"), [200, `0:${round}`, true]);
  }
  await streams[0]!.write("last");
  streams[0]!.end();
  assert.deepEqual(await ask("a"), [200, "last", false]);
  assert.equal(streams.length, 2);
});

test("a search stops if its page says so, or no longer asks", async () => {
  const { clock, streams, ask } = scene();
  const stopped = () => streams.map(({ signal }) => signal.aborted);
  for (const id of ["a", "b"]) await ask(id);
  for (const id of ["a", "unknown"]) await ask(id, POLL_END_HEADER);
  assert.deepEqual(stopped(), [true, false]);
  await clock.advance(10_001);
  assert.deepEqual(stopped(), [true, true]);
});

test("a refusal stays as it is", async () => {
  assert.deepEqual(await scene().ask("a", POLL_HEADER, "/refused"), [403, '{"code":"NO"}', false]);
});

test("a route that answers late keeps no request waiting, and can be stopped", async () => {
  const { ask, late, signals } = scene();
  for (const id of ["a", "b", "a"])
    assert.deepEqual(await ask(id, POLL_HEADER, "/late"), [200, "", true]);
  await ask("b", POLL_END_HEADER, "/late");
  assert.deepEqual(
    signals.map(({ aborted }) => aborted),
    [false, true],
  );
  late.resolve();
  assert.deepEqual(await ask("a", POLL_HEADER, "/late"), [503, '{"code":"LATE"}', false]);
});

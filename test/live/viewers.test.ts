import assert from "node:assert/strict";
import { test } from "node:test";
import { json, topic } from "../../src/index.ts";
import {
  liveResponse,
  liveView,
  sendLive,
  type LiveSelection,
} from "../../src/libraries/live/index.ts";
import { markedBlock } from "../../scripts/docs/marked-blocks.ts";
import { Connection } from "./page.fixture.ts";
import { Scene } from "./scene.fixture.ts";

async function openView(scene: Scene, maxBytes?: number) {
  await scene.create("t");
  const declared = topic("t", { value: json<{ city?: string }>() });
  const view = liveView(scene.kafka, declared, { channel: ({ value }) => value.city, maxBytes });
  await view.ready();
  return view;
}

function connect(selection: LiveSelection, name = "view"): Connection {
  const connection = new Connection();
  sendLive(connection, { [name]: selection });
  return connection;
}

/** Writes rows of 1 KB, and returns them as a page should have them. */
async function fill(scene: Scene, count: number, version: number, prefix = "") {
  const value = { version, padding: "x".repeat(1_000) };
  const keys = Array.from({ length: count }, (_, key) => `${prefix}${key}`);
  const records = keys.map((key) => ({ key, value: JSON.stringify(value) }));
  await scene.writer.producer().sendAll("t", records);
  return new Map(keys.map((key) => [key, value]));
}

test("a stream equals the documented sample, and a page reads that sample", async () => {
  await using scene = await Scene.open();
  await scene.create("drivers");
  const declared = topic("drivers", { value: json<{ city: string }>() });
  const view = liveView(scene.kafka, declared, { channel: ({ value }) => value.city });
  await scene.write("drivers", "ann", '{\r\n"city": "Prague", "note": "a\\nb"}');
  const connection = connect(view.channel("Prague"), "drivers");
  await scene.until("the snapshot is sent", () => connection.chunks.length === 2);
  await scene.writer.producer().sendAll("drivers", [
    { key: "ann", value: '{"city":"Brno"}' },
    { key: "bob", value: '{"city":"Prague","id":9007199254740993}' },
    { key: "eve", value: '{"city":"Brno"}' },
    { key: "eve", value: null },
  ]);
  await scene.until("a heartbeat is sent", () => connection.chunks.length === 4, 6_500);
  const sample = `${markedBlock("live-frames")}\n`;
  assert.equal(connection.text.replace(/"time":\d+/g, '"time":0'), sample);

  const later = ': a comment\n\ndata: {"time":0,"new":1}\n\ndata: {"time":0,"view":"unknown"}\n\n';
  const page = scene.page((response) =>
    response.writeHead(200, connection.headers).write(sample + later),
  );
  await scene.until("the page has the view", () => page.isStale("drivers") === false);
  const bob = { city: "Prague", id: 9007199254740993n };
  assert.deepEqual(page.views, { drivers: { rows: new Map([["bob", bob]]), stale: false } });
});

test("views of one topic have different digests, also if their callbacks have the same code", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  const byField = (field: string) =>
    liveView(scene.kafka, topic("t", { value: json<Record<string, number>>() }), {
      channel: ({ value }) => value[field],
    });
  const views = [byField("customer"), byField("seller")];
  views.push(liveView(scene.kafka, "t", { channel: () => 7 }));
  const digests = [...views, ...views].map(
    (view) => /"views":.*/.exec(connect(view.channel(7)).text)![0],
  );
  assert.equal(new Set(digests).size, 3);
});

test("the route is asked again within recheckMs, and may then select nothing", async () => {
  await using scene = await Scene.open();
  const view = await openView(scene);
  let selection: LiveSelection | undefined = view.all();
  const page = scene.page((one) => sendLive(one, { view: selection }, { recheckMs: 2_000 }));
  await scene.shows(page, {});
  selection = undefined;
  await scene.until("the view is missing", () => page.rows() === undefined, 2_600);
  selection = view.all();
  await scene.shows(page, {});
  assert.match(await liveResponse({}).text(), /"views":\[\]/);
  assert.throws(() => liveResponse({}, { recheckMs: 300_001 }), /recheckMs/);
});

test("viewers of a selection share the bytes of a change, and others get nothing", async () => {
  await using scene = await Scene.open();
  const view = await openView(scene);
  const [one, two, other] = ["a", "a", "b"].map((name) => connect(view.channel(name)));
  await scene.until("the snapshots are sent", () => other!.chunks.length === 2);
  for (let count = 0; count < 10; count++)
    await scene.write("t", "key", `{"city":"a","count":${count}}`);
  await scene.pause(500);
  assert.deepEqual([one!.chunks.length, other!.chunks.length], [3, 2]);
  assert.equal(one!.chunks[2], two!.chunks[2]);
});

test("a new viewer does not hear of a key that left its channel before it came", async () => {
  await using scene = await Scene.open();
  const view = await openView(scene);
  connect(view.channel("a"));
  for (let waitMs = 0; waitMs < 200; waitMs += 10) {
    await scene.write("t", "secret", '{"city":"a"}');
    await scene.pause(300);
    await scene.write("t", "secret", '{"city":"b"}');
    await scene.pause(waitMs);
    const connection = connect(view.channel("a"));
    await scene.pause(300);
    assert.equal(connection.chunks.length, 2);
    connection.destroy();
  }
});

test("a stalled viewer has no queue, delays no other, and then gets only current rows", async () => {
  await using scene = await Scene.open();
  const view = await openView(scene);
  const [slow, fast] = [scene.page(view.all()), scene.page(view.all())];
  const rows = await fill(scene, 4, 0);
  await scene.shows(slow, rows);
  slow.connection.stall();
  for (let version = 1; version <= 20; version++) {
    for (const [key, value] of await fill(scene, 3, version)) rows.set(key, value);
    await scene.shows(fast, rows, 400);
  }
  assert.ok(slow.connection.writableLength < 4_000);
  await scene.write("t", "3", null);
  rows.delete("3");
  await scene.pause(300);
  slow.connection.resume();
  await scene.shows(slow, rows, 100);
  assert.doesNotMatch(slow.connection.text, /"version":([2-9]|1\d),/);
});

test("a large snapshot is sent in slices as the socket drains, and the page gets it at once", async () => {
  await using scene = await Scene.open();
  const view = await openView(scene);
  await fill(scene, 400, 1);
  const page = scene.page((connection) => {
    connection.stall();
    sendLive(connection, { view: view.all() });
  });
  await scene.pause(500);
  const rows = await fill(scene, 400, 2);
  for (const key of ["0", "399"]) {
    await scene.write("t", key, null);
    rows.delete(key);
  }
  for (let slice = 0; slice < 5; slice++) {
    await scene.pause(200);
    assert.ok(page.connection.writableLength > 60_000 && page.connection.writableLength < 70_000);
    page.connection.step();
  }
  assert.deepEqual(page.views, {});
  page.connection.resume();
  await scene.shows(page, rows);
  assert.equal(page.connections.length, 1);
});

test("a snapshot ends although new keys arrive faster than the viewer reads", async () => {
  await using scene = await Scene.open();
  const view = await openView(scene);
  await fill(scene, 150, 0);
  const page = scene.page((connection) => {
    connection.stall();
    sendLive(connection, { view: view.all() });
  });
  for (let round = 0; round < 6; round++) {
    await scene.pause(200);
    page.connection.step();
    await fill(scene, 100, 0, `round ${round} `);
  }
  assert.ok(page.rows()?.has("149"));
});

test("a viewer that misses many short-lived keys gets a snapshot instead of their deletions", async () => {
  await using scene = await Scene.open();
  const page = scene.page((await openView(scene)).all());
  await scene.shows(page, {});
  page.connection.stall();
  const rows = await fill(scene, 2, 0, "kept ");
  for (let round = 0; round < 3; round++) {
    await scene.pause(300);
    const keys = Array.from({ length: 500 }, (_, key) => `brief ${round} ${key}`);
    const records = keys.flatMap((key) => ["{}", null].map((value) => ({ key, value })));
    await scene.writer.producer().sendAll("t", records);
  }
  await scene.pause(300);
  page.connection.resume();
  await scene.until("a second snapshot is sent", () => /reset[^]*reset/.test(page.connection.text));
  await scene.shows(page, rows);
  assert.doesNotMatch(page.connection.text, /brief/);
});

test("missed keys stay within maxBytes: the viewer that is furthest behind gets a snapshot, and no other", async () => {
  await using scene = await Scene.open();
  const view = await openView(scene, 100_000);
  const [far, near] = [scene.page(view.all()), scene.page(view.all())];
  let rows = await fill(scene, 10, 0);
  for (const page of [far, near]) await scene.shows(page, rows);
  far.connection.stall();
  for (let version = 1; version <= 15; version++) {
    if (version === 13) near.connection.stall();
    rows = await fill(scene, 10, version);
    await scene.pause(300);
  }
  for (const page of [far, near]) page.connection.resume();
  for (const page of [far, near]) await scene.shows(page, rows);
  const snapshots = [far, near].map((page) => page.connection.text.match(/"reset"/g)!.length);
  assert.deepEqual(snapshots, [2, 1]);
});

test("a stalled viewer keeps only a slice of a large change", async () => {
  await using scene = await Scene.open();
  const page = scene.page((await openView(scene)).all());
  await scene.shows(page, {});
  page.connection.stall();
  const rows = await fill(scene, 400, 0);
  await scene.pause(300);
  assert.ok(page.connection.writableLength < 70_000);
  page.connection.resume();
  await scene.shows(page, rows);
});

test("viewers that have stalled longest are disconnected if their large rows exceed maxBytes", async () => {
  await using scene = await Scene.open();
  const view = await openView(scene, 600_000);
  await scene.write("t", "a", JSON.stringify({ padding: "x".repeat(200_000) }));
  const connections: Connection[] = [];
  while (connections.length < 4) {
    connections.push(connect(view.all()));
    connections.at(-1)!.stall();
    await scene.pause(500);
  }
  await scene.pause(2_000);
  assert.deepEqual(
    connections.map(({ destroyed }) => destroyed),
    [true, true, false, false],
  );
});

test("a viewer is disconnected after 30 seconds of a full socket, and any stream within five minutes", async () => {
  await using scene = await Scene.open();
  const view = await openView(scene);
  await fill(scene, 2, 0);
  const [stalled, healthy] = [connect(view.all()), connect(view.all())];
  stalled.stall();
  // Without a broker, virtual time passes faster.
  await scene.until("the snapshot is sent", () => healthy.chunks.length === 2);
  await scene.broker.faults.stop();
  const startMs = scene.clock.monotonicMs();
  await scene.pause(25_000);
  assert.equal(stalled.destroyed, false);
  await scene.until("the stalled viewer is disconnected", () => stalled.destroyed, 5_100);
  await scene.until("the stream has ended", () => healthy.writableFinished, 270_000);
  assert.ok(scene.clock.monotonicMs() - startMs > 235_000);
  assert.equal(view.status().viewers, 0);
});

test("closing a view ends its streams, also stalled ones, and later requests get 503", async () => {
  await using scene = await Scene.open();
  const view = await openView(scene);
  const other = liveView(scene.kafka, "t");
  const [healthy, stalled] = [new Connection(), new Connection()];
  for (const one of [healthy, stalled]) sendLive(one, { view: view.all(), other: other.all() });
  stalled.stall();
  await scene.until("the snapshots are sent", () => healthy.chunks.length === 3);
  await view.close();
  assert.deepEqual([healthy.writableEnded, stalled.destroyed], [true, true]);
  assert.equal(other.status().viewers, 0);
  assert.equal(connect(view.all()).status, 503);
  assert.equal(liveResponse({ view: view.all() }).status, 503);
});

test("a HEAD request, a client that has left and an invalid selection leave no viewer", async () => {
  await using scene = await Scene.open();
  const view = await openView(scene);
  const [head, left, invalid] = [new Connection(), new Connection(), new Connection()];
  head.req.method = "HEAD";
  await new Promise((resolve) => left.destroy().on("close", resolve));
  for (const one of [head, left]) sendLive(one, { view: view.all(), none: undefined });
  assert.deepEqual([head.status, head.writableEnded, head.text], [200, true, ""]);
  const { headers } = liveResponse({ view: view.all() });
  assert.equal(headers.get("cache-control"), "no-store, no-transform");
  assert.equal(headers.get("x-accel-buffering"), "no");
  for (const selections of [view, { view }, view.all(), { ok: view.all(), bad: { kind: "all" } }])
    assert.throws(() => sendLive(invalid, selections as never), { code: "INVALID_ARGUMENT" });
  await scene.pause(100);
  assert.deepEqual([invalid.status, view.status().viewers], [0, 0]);
});

test("a web stream has back pressure, and ends with its reader or its view", async () => {
  await using scene = await Scene.open();
  const view = await openView(scene);
  const open = () => liveResponse({ view: view.all() }).body!.getReader();
  const [slow, cancelled, stalled] = [open(), open(), open()];
  for (const reader of [slow, cancelled, stalled]) await reader.read();
  await cancelled.cancel();
  assert.equal(view.status().viewers, 2);
  for (let version = 0; version < 10; version++) {
    await fill(scene, 50, version);
    await scene.pause(300);
  }
  let text = "";
  while (!text.includes('"version":9')) text += Buffer.from((await slow.read()).value).toString();
  assert.doesNotMatch(text, /"version":[2-8]/);
  await view.close();
  assert.equal((await slow.read()).done, true);
  await assert.rejects(stalled.read());
});

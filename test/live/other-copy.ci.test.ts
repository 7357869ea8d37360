import assert from "node:assert/strict";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { build, stop } from "esbuild";
import { root } from "../../scripts/lib.ts";
import { avro, topic } from "../../src/index.ts";
import * as own from "../../src/libraries/live/index.ts";
import { Scene } from "./scene.fixture.ts";

test("a view works with the client and the codecs of another copy of the package", async (t) => {
  await mkdir(join(root, ".cache"), { recursive: true });
  const folder = await mkdtemp(join(root, ".cache", "live-copy-"));
  t.after(() => rm(folder, { recursive: true }));
  const outfile = join(folder, "live.mjs");
  const entryPoints = [join(root, "src/libraries/live/index.ts")];
  await build({ entryPoints, outfile, bundle: true, format: "esm", packages: "external" });
  await stop();
  const { liveView, sendLive }: typeof own = await import(pathToFileURL(outfile).href);

  await using scene = await Scene.open({ schemaRegistry: true });
  const declared = (registry: string) =>
    topic("t", { value: avro<string>({ registry, schema: '"string"' }) });
  const view = liveView(scene.kafka, declared("http://one"));
  await assert.rejects(view.ready(), { code: "UNKNOWN_TOPIC_OR_PARTITION" });
  await scene.create("t");
  await scene.writer.producer().send(declared("http://two"), { key: "a", value: "1" });
  await scene.write("t", "b", "not Avro");
  await scene.broker.schemaRegistry.stop();
  const page = scene.page((response) => sendLive(response, { view: view.all() }));
  await scene.pause(7_000);
  await scene.broker.schemaRegistry.start();
  await scene.shows(page, { a: "1" });
  assert.equal(view.status().badRecords, 1);
  // A bundler may give the route and the view different copies too.
  await scene.shows(
    scene.page((response) => own.sendLive(response, { view: view.all() })),
    { a: "1" },
  );
  await scene.kafka.close();
  assert.equal(view.status().state, "closed");
});

test("copies of a module share their marks on clients and headers", async () => {
  const marks = {
    "connect.ts": "needsBrokersToStart",
    "reading/consumer-record.ts": "rerunHeaders",
  };
  for (const [file, name] of Object.entries(marks)) {
    const url = pathToFileURL(join(root, "src/libraries/client", file)).href;
    const [one, other] = await Promise.all([import(url), import(`${url}?copy`)]);
    assert.ok(one[name] instanceof WeakSet && one[name] === other[name], name);
  }
});

import assert from "node:assert/strict";
import { test } from "node:test";
import type { ProgramRow } from "../../../src/tools/console/shared/streams-api.ts";
import type { TopicRow } from "../../../src/tools/console/shared/topic-api.ts";
import { streams, tumbling } from "../../../src/libraries/streams/index.ts";
import { commandsOf } from "../../cli/pairs/commands.fixture.ts";
import { Features } from "../../console/pairs/features.fixture.ts";
import { sales, Shop } from "./shop.fixture.ts";

test("the topics of a program are internal, and topics with similar names are not", async () => {
  await using features = await Features.start();
  const { ok, run, field } = commandsOf(features);
  const shop = new Shop(features.cluster);
  await (await shop.start("a")).close();
  const created = ["ship-manifest", "ship-status", "shop-own-changelog"];
  await features.kafka.admin.createTopics(created.map((name) => ({ name })));
  const similar = [...created, "shop-dead"].sort();
  assert.deepEqual(await field("topic list sh.*", "topic"), similar);
  assert.deepEqual(await field("topic describe shop-status ship-status", "internal"), [
    true,
    false,
  ]);
  const page = await features.console();
  const owned = (await field("topic list sh.* --internal", "topic")).filter(
    (name) => !similar.includes(String(name)),
  );
  assert.equal(owned.length, 6);
  assert.equal((await page.get<TopicRow>("/api/topics/shop-status")).program, "shop");
  await using _live = await page.watch();
  await features.cluster.broker.clock.advance(1_000);
  for (const name of [...owned, ...similar]) {
    const { isInternal, program } = await page.get<TopicRow>(`/api/topics/${String(name)}`);
    assert.deepEqual(
      [isInternal, program],
      owned.includes(name) ? [true, "shop"] : [false, undefined],
    );
  }
  for (const command of [
    "topic delete shop-counts-changelog",
    "topic empty shop-manifest",
    "topic alter shop-by-size-repartition -p 9",
    "config set topic shop-counts-changelog cleanup.policy=delete",
    "record delete shop-manifest --before latest",
  ]) {
    const { stdout, stderr } = await run(`${command} --dry-run -o table`);
    assert.match(stdout + stderr, /holds state of the stream program shop/, command);
  }
  await ok("topic delete --regex sh.* --yes");
  assert.deepEqual(await field("topic list sh.* --internal", "topic"), owned);
  features.cluster.broker.faults.answer("Fetch", "KAFKA_STORAGE_ERROR", { times: Infinity });
  const unreadable = await run("topic delete --regex sh.* --yes");
  assert.match(unreadable.stderr, /only internal topics match/);
});

test("a program that has failed shows its error and its topology until it runs again", async () => {
  await using features = await Features.start();
  const { kafka } = features;
  await kafka.admin.ensure(sales);
  const start = (change: () => number) => {
    const app = streams("shop");
    app.stream(sales).map(change).count("counts");
    return app.start(kafka);
  };
  const running = await start(() => assert.fail("no \u001b[2Jprice"));
  await kafka.producer().send(sales, { key: "tea", value: 1, partition: 1 });
  await assert.rejects(running.ended, { code: "STEP_FAILED" });
  const { state, failure, steps } = await kafka.admin.describeStreamProgram("shop");
  assert.deepEqual(
    [state, failure?.step, failure?.recordId, steps.length],
    ["stopped", "map:1", "sales-1@0", 3],
  );
  assert.deepEqual(running.status().failure, failure);
  const [row] = await (await features.console()).get<ProgramRow[]>("/api/streams");
  assert.deepEqual(row?.failure, failure);
  assert.match(
    await commandsOf(features).ok("streams describe shop -o table"),
    /with STEP_FAILED:\n.*sales-1@0: no {2}\[2Jprice\n.*onError/,
  );
  await (await start(() => 1)).close();
  assert.equal((await kafka.admin.describeStreamProgram("shop")).failure, undefined);
});

test("the status names the quiet partition that keeps the windows of a later stage open", async () => {
  await using features = await Features.start();
  const { kafka, cluster } = features;
  await kafka.admin.ensure(sales);
  await kafka.producer().sendAll(sales, [
    { key: "tea", value: 1, partition: 0, timestamp: 1_000 },
    { key: "jam", value: 1, partition: 1, timestamp: 1_000 },
    { key: "tea", value: 1, partition: 0, timestamp: 6_000_000 },
  ]);
  const app = streams("shop");
  const minutes = tumbling({ sizeMs: 60_000, graceMs: 0 });
  app
    .stream(sales)
    .window(minutes)
    .count("first")
    .final()
    .keyBy("all", () => "all")
    .window(minutes)
    .count("second");
  await using _running = await app.start(kafka);
  await cluster.broker.clock.advance(5_000);
  const text = await commandsOf(features).ok("streams describe shop -o table");
  assert.match(text, /^sales +1 +1970-01-01T00:00:01.000Z/m);
  assert.match(text, /^shop-all-repartition .* sales-1$/m);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { json, topic } from "../../../src/libraries/client/index.ts";
import { partitionOfKey } from "../../../src/libraries/client/producer/batches/partitioner.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { session, sliding, streams } from "../../../src/libraries/streams/index.ts";
import { ConsoleCluster } from "../../console/console.fixture.ts";
import { allOf } from "../../console/pairs/features.fixture.ts";
import { keysUpTo, MINUTE_MS, prices, rates, sales, Shop } from "./shop.fixture.ts";

test("each instance answers for all keys and windows", async () => {
  await using cluster = await ConsoleCluster.start();
  const shop = new Shop(cluster);
  const { counts, minutes } = shop.tables;
  const [a, b] = [await shop.start("a"), await shop.start("b")];
  await shop.shared(a, b);
  const keys = keysUpTo(8);
  const start = Math.floor(cluster.clock.nowMs() / MINUTE_MS) * MINUTE_MS;
  const [first, second] = [start - MINUTE_MS, start].map((at) => ({
    start: at,
    end: at + MINUTE_MS,
    value: 8,
  }));
  for (const window of [first!, second!]) {
    await shop.sell(keys, window.start);
    await shop.until(
      "all are counted",
      async () => (await a.get(minutes, { key: "small", ...window })) === 8,
    );
  }
  for (const running of [a, b]) {
    assert.deepEqual(
      await Promise.all(keys.map((key) => running.get(counts, key))),
      keys.map(() => 2),
    );
    assert.equal(await running.get(counts, "kéy"), undefined);
    assert.deepEqual((await allOf(running.all(counts))).map(({ key }) => key).sort(), keys);
    assert.deepEqual(await running.windows(minutes, "small"), [first, second]);
    assert.deepEqual(await running.windows(minutes, "small", { from: start }), [second]);
    assert.deepEqual(await running.windows(minutes, "small", { to: start - 1 }), [first]);
    assert.deepEqual(await running.windows(minutes, "smal"), []);
  }
  for (const wrong of [
    () => a.get(minutes, "small" as never),
    () => a.get(counts, null as never),
    () => a.windows(counts as never, "x"),
  ]) {
    await assert.rejects(wrong, { code: "INVALID_ARGUMENT" });
  }
  await a.close();
  await assert.rejects(a.get(counts, "x"), { code: "NOT_RUNNING" });
  await assert.rejects(allOf(a.watch(counts)), { code: "NOT_RUNNING" });
});

test("a key is found by the partitions of its own table, whatever else its stage reads", async () => {
  await using cluster = await ConsoleCluster.start();
  const { kafka } = cluster;
  const wide = topic("wide", { key: "string", value: json<number>(), partitions: 5 });
  const out = topic("out", { key: "string", value: json<number>() });
  const app = streams("mixed");
  const sold = app.stream(sales);
  const rekeyed = sold.keyBy("again", (_, { key }) => key, { partitions: 3 });
  const tables = [sold.count("of-source"), rekeyed.count("of-repartition")];
  const windows = sold.window(session({ gapMs: 10, graceMs: MINUTE_MS })).count("windows");
  sold.merge(rekeyed).merge(app.stream(wide)).to(out);
  for (const one of [sales, wide, out]) await kafka.admin.ensure(one);
  const shop = new Shop(cluster);
  const keys = keysUpTo(8);
  await shop.sell(keys);
  await using running = await app.start(kafka);
  const found = async (records: number): Promise<void> => {
    await shop.until("all records are committed", async () => {
      const results = await allOf(kafka.consume(out, { until: "end" }));
      return results.length === records && (await allOf(running.all(tables[1]!))).length === 8;
    });
    for (const key of keys) {
      for (const table of tables) assert.equal(await running.get(table, key), 1);
      assert.equal((await running.windows(windows, key)).length, 1);
    }
  };
  await found(16);
  await kafka
    .producer()
    .send(wide, { key: "k", value: 1, partition: (partitionOfKey("k", 5) + 1) % 5 });
  await found(17);
});

test("queries hide the rows that sessions, sliding windows and versions keep for themselves", async () => {
  await using cluster = await ConsoleCluster.start();
  const { kafka } = cluster;
  const app = streams("kinds");
  const sold = app.stream(sales);
  const sessions = sold.window(session({ gapMs: 10, graceMs: 100 })).count("sessions");
  const slides = sold.window(sliding({ sizeMs: 10, graceMs: 100 })).count("slides");
  const versions = app.table(prices, { historyMs: 100 });
  for (const topic of [sales, prices]) {
    await kafka.admin.ensure(topic);
    await kafka.producer().sendAll(
      topic,
      [25, 20].map((timestamp) => ({ key: "", value: timestamp, timestamp })),
    );
  }
  await using running = await app.start(kafka);
  assert.deepEqual((await running.watch(versions).next()).value, { key: "", value: 25 });
  await new Shop(cluster).until("they are merged", () =>
    running.get(sessions, { key: "", start: 20, end: 25 }),
  );
  assert.equal(await running.get(versions, ""), 25);
  assert.deepEqual(await allOf(running.all(versions)), [{ key: "", value: 25 }]);
  assert.deepEqual(await running.windows(sessions, ""), [{ start: 20, end: 25, value: 2 }]);
  assert.deepEqual(await running.windows(slides, ""), [
    { start: 10, end: 20, value: 1 },
    { start: 15, end: 25, value: 2 },
    { start: 21, end: 31, value: 1 },
  ]);
});

test("sessions are ordered and selected by their start, also if one encloses another", async () => {
  await using cluster = await ConsoleCluster.start();
  await cluster.kafka.admin.ensure(sales);
  const app = streams("enclosed");
  const table = app
    .stream(sales, { time: (time) => time })
    .window(session({ gapMs: 10, graceMs: 0 }), { keepMs: 1000 })
    .count("sessions");
  const records = [100, 111, 102, 95].map((value) => ({ key: "k", value }));
  await cluster.kafka.producer().sendAll(sales, records);
  await using running = await app.start(cluster.kafka);
  const starts = async (range = {}): Promise<number[]> =>
    (await running.windows(table, "k", range)).map(({ start }) => start);
  await new Shop(cluster).until("all are counted", async () => (await starts()).includes(95));
  assert.deepEqual(
    [await starts(), await starts({ from: 96 }), await starts({ to: 95 })],
    [[95, 100], [100], [95]],
  );
});

test("a watch fails with the error that has stopped its instance", async () => {
  await using cluster = await ConsoleCluster.start();
  const { kafka } = cluster;
  await kafka.admin.ensure(prices);
  const app = streams("strict");
  const table = app.table(prices);
  const running = await app.start(kafka);
  const onLoaded = (): void => void kafka.producer().post("prices", { key: "tea", value: "{" });
  await Promise.all([
    assert.rejects(running.ended),
    assert.rejects(allOf(running.watch(table, { onLoaded })), {
      code: "NOT_RUNNING",
      message: /JSON/,
    }),
  ]);
});

test("a watch gives rows, changes and deletions, also of filtered and global tables", async () => {
  await using cluster = await ConsoleCluster.start();
  const shop = new Shop(cluster);
  const running = await shop.start("a", { endpoint: undefined });
  const set = async (key: string, value: number | null): Promise<void> => {
    for (const topic of [prices, rates]) await cluster.kafka.producer().send(topic, { key, value });
  };
  await cluster.kafka.producer().send(prices, { key: "tea", value: 5 });
  await shop.until("the cheap row is stored", () => running.get(shop.tables.prices, "tea"));
  const loading = new AbortController();
  const onlyRows = { signal: loading.signal, onLoaded: () => loading.abort() };
  assert.deepEqual(await allOf(running.watch(shop.tables.dear, onlyRows)), []);
  await set("tea", 150);
  await shop.until("it is stored", () => running.get(shop.tables.dear, "tea"));
  await shop.until("it is loaded", () => running.get(shop.tables.rates, "tea"));
  const stop = new AbortController();
  let loaded = 0;
  const watches = [
    running.watch(shop.tables.prices, {
      onLoaded: () => {
        loaded++;
      },
    }),
    running.watch(shop.tables.dear, { signal: stop.signal }),
    running.watch(shop.tables.rates),
  ] as const;
  const next = () =>
    Promise.all(watches.map(async (watch): Promise<unknown> => (await watch.next()).value?.value));
  assert.deepEqual([await next(), loaded], [[150, "150 €", 150], 0]);
  await set("tea", 5);
  assert.deepEqual([await next(), loaded], [[5, null, 5], 1]);
  await set("tea", null);
  assert.deepEqual(await next(), [null, null, null]);

  const waiting = watches.map((watch) => watch.next());
  await watches[0].return?.();
  stop.abort();
  assert.equal((await waiting[1])?.done, true);
  await running.close();
  assert.ok((await Promise.all(waiting)).every(({ done }) => done));
});

test("a watch misses nothing and never goes back while rows change between its pages and their owner is killed", async () => {
  await using cluster = await ConsoleCluster.start();
  const shop = new Shop(cluster);
  const { counts } = shop.tables;
  const [a, b] = [await shop.start("a"), await shop.start("b")];
  await shop.shared(a, b);
  const keys = keysUpTo(1100);
  let rounds = 0;
  const round = async (): Promise<void> => {
    await shop.sell(keys);
    rounds++;
    await shop.until("all are counted", async () => {
      const rows = await allOf(a.all(counts));
      if (rounds > 1) assert.equal(rows.length, keys.length);
      return rows.filter(({ value }) => value === rounds).length === keys.length;
    });
  };
  await round();
  const seen = new Map<string, number>();
  let finished = 0;
  for await (const { key, value } of a.watch(counts)) {
    assert.ok(
      value !== null && value > (seen.get(key) ?? 0),
      `${key} went from ${seen.get(key)} to ${value}`,
    );
    seen.set(key, value);
    if (seen.size === 2) b.kill();
    if (seen.size <= 2 || (seen.size === keys.length && rounds === 3)) await round();
    if (value === 4 && ++finished === keys.length) break;
  }
  assert.equal(finished, keys.length);
});

test("a query does not see the rows of a transaction that has not committed", async () => {
  await using cluster = await ConsoleCluster.start();
  const shop = new Shop(cluster);
  const running = await shop.start("a", { commitMs: 2000 });
  const watch = running.watch(shop.tables.counts);
  await shop.sell(["tea"]);
  await watch.next();
  let watched: unknown;
  const watching = watch.next().then(({ value }) => (watched = value));
  cluster.broker.faults.answer("EndTxn", "COORDINATOR_LOAD_IN_PROGRESS", { times: Infinity });
  await shop.sell(["tea"]);
  await shop.until("it is in the changelog", async () => {
    const all = cluster.kafka.consume("shop-counts-changelog", {
      isolation: "read_uncommitted",
      until: "end",
    });
    return (await allOf(all)).length === 2;
  });
  assert.deepEqual([await running.get(shop.tables.counts, "tea"), watched], [1, undefined]);
  cluster.broker.faults.heal();
  assert.deepEqual(await watching, { key: "tea", value: 2 });
});

for (const [why, endpoint, code] of [
  ["has no endpoint", undefined, "NO_ENDPOINT"],
  [
    "has another secret",
    { host: "b", secret: "another secret of some length" },
    "ENDPOINT_REFUSED",
  ],
  [
    "cannot be reached",
    { host: "b", advertisedPort: 1, secret: "another secret of some length" },
    "STATE_UNAVAILABLE",
  ],
] as const) {
  test(`a query fails instead of giving a part if the other instance ${why}`, async () => {
    await using cluster = await ConsoleCluster.start();
    const shop = new Shop(cluster);
    const [a, b] = [await shop.start("a"), await shop.start("b", { endpoint })];
    await shop.until("b has sales", () =>
      b.status().tasks.some(({ stage, role }) => stage === "sales" && role === "active"),
    );
    await assert.rejects(allOf(a.all(shop.tables.counts, { timeoutMs: 1000 })), { code });
    await assert.rejects(allOf(a.watch(shop.tables.counts, { timeoutMs: 1000 })), { code });
    await b.close();
    await assert.rejects(b.get(shop.tables.counts, "tea"), { code: "NOT_RUNNING" });
    await shop.shared(a, await shop.start("b"));
    await shop.sell(keysUpTo(6));
    await shop.until(
      "the remedy gives all rows",
      async () => (await allOf(a.all(shop.tables.counts))).length === 6,
    );
  });
}

test("a watch that is behind for so long that deletions may be gone fails", async () => {
  await using cluster = await ConsoleCluster.start();
  const shop = new Shop(cluster);
  await (await shop.start("a")).close();
  await cluster.kafka.admin.alterConfigs(
    { type: "topic", name: "shop-counts-changelog" },
    { "delete.retention.ms": 20_000 },
  );
  const running = await shop.start("a");
  await shop.sell(["tea"]);
  const [slow, quick] = [running.watch(shop.tables.counts), running.watch(shop.tables.counts)];
  await Promise.all([slow.next(), quick.next()]);
  const waiting = quick.next();
  await sleep(cluster.clock, 12_000);
  await shop.sell(["tea"]);
  await assert.rejects(slow.next(), { code: "WATCH_TOO_SLOW" });
  assert.deepEqual((await waiting).value, { key: "tea", value: 2 });
  assert.deepEqual((await running.watch(shop.tables.counts).next()).value, {
    key: "tea",
    value: 2,
  });
});

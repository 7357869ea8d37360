import assert from "node:assert/strict";
import { test } from "node:test";
import { streams, testStreams, tumbling } from "../index.ts";
import { a, aEvents, b, out, written } from "../task/task.fixture.ts";

const keyed = Array.from("abcdefgh", (key) => ({ key, value: key }));

test("tables are read from all partitions, and a global table has all rows in each task", async () => {
  const app = streams("app");
  const table = app
    .stream(aEvents)
    .lookup(app.globalTable(b), { by: () => "h" })
    .toTable("t");
  const run = testStreams(app, { partitions: { a: 3, b: 2 } });
  await run.send(b, ...keyed);
  await run.send(a, ...keyed);
  await run.restart();
  assert.deepEqual(
    await run.rows(table),
    keyed.map(({ key }) => ({ key, value: [key, "h"] })),
  );
  for (const { key } of keyed) assert.deepEqual(await run.get(table, key), [key, "h"]);
});

test("each partition of a source has its own stream time", async () => {
  const app = streams("app");
  app
    .stream(a)
    .window(tumbling({ sizeMs: 10, graceMs: 0 }))
    .count("s");
  const run = testStreams(app, { partitions: 2 });
  for (const [partition, timestamp] of [
    [1, 50],
    [0, 5],
    [1, 5],
  ] as const)
    await run.send(a, { key: `k${partition}`, value: "x", partition, timestamp });
  assert.deepEqual(
    run.dropped.map(({ source }) => source),
    [{ topic: "a", partition: 1, offset: 1 }],
  );
});

test("a backlog runs after its last record, in an order that only the seed decides", async () => {
  const app = streams("app");
  app.stream(a).to(out);
  const orders = [];
  for (const seed of [1, 1, 2]) {
    const run = testStreams(app, { partitions: 3, seed });
    await run.backlog(async () => {
      await run.send(a, ...keyed);
      await run.advanceStreamTime(5);
      assert.deepEqual(await written(run), []);
    });
    orders.push(await written(run));
  }
  assert.equal(orders[0]?.length, keyed.length);
  assert.deepEqual(orders[0], orders[1]);
  assert.notDeepEqual(orders[0], orders[2]);
});

test("partitions that a real program could not have are refused", async () => {
  const app = streams("app");
  app.stream(a).lookup(app.table(b));
  assert.throws(() => testStreams(app, { partitions: 0 }), /partitions/);
  assert.throws(() => testStreams(app, { partitions: { c: 2 } }), /does not use the topic "c"/);
  const unequal = streams("app");
  const [two, three] = [2, 3].map((partitions) =>
    unequal.stream(a).repartition(`in-${partitions}`, { partitions }),
  );
  two!.merge(three!).count("n");
  assert.throws(() => testStreams(unequal, { partitions: 2 }), { code: "NOT_COPARTITIONED" });
  await assert.rejects(
    testStreams(app, { partitions: 2 }).send(a, { value: "x", partition: 2 }),
    /from 0 to 1/,
  );
});

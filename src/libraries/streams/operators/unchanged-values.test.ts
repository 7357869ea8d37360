import assert from "node:assert/strict";
import { test } from "node:test";
import { json } from "../../client/topics/codec.ts";
import { topic } from "../../client/topics/topic.ts";
import { streams, type App } from "../app.ts";
import { Task } from "../task/task.fixture.ts";
import { testStreams } from "../testing/test-streams.ts";
import { hopping, sliding } from "../topology/windows.ts";

const declare = <V>(name: string) =>
  topic(name, { key: json<object>(), value: json<V>(), tombstones: true });
const input = declare<object>("a");
const output = declare<unknown>("out");
const IDS = ["1790000000000000001", "1790000000000000002"];

const PROGRAMS: Record<string, (app: App) => void> = {
  filter: (app) =>
    app
      .stream(input)
      .filter(() => true)
      .to(output),
  repartition: (app) => app.stream(input).repartition("moved").to(output),
  distinct: (app) => app.stream(input).distinct("first").to(output),
  "second lookup"(app) {
    const table = app.table(input);
    app
      .stream(input)
      .lookup(table)
      .lookup(table)
      .map(([, row]) => row)
      .to(output);
  },
};

async function run(app: App, records: { key: string; value: string }[]): Promise<typeof records> {
  const driver = testStreams(app);
  await driver.send(input.name, ...records);
  return (await driver.read(output.name)).map(({ key, value }) => ({
    key: String(key),
    value: String(value),
  }));
}

for (const [name, declareSteps] of Object.entries(PROGRAMS)) {
  test(`a ${name} keeps the digits of large numbers in keys and values`, async () => {
    const app = streams("app");
    declareSteps(app);
    const records = IDS.flatMap((id) => [
      { key: `{"id":${id}}`, value: `{"id":${id}}` },
      { key: id, value: `[1,{"ids":[${id}]}]` },
    ]);
    assert.deepEqual(await run(app, records), records);
  });
}

test("a value that is a bare number keeps its digits unless a step changes it", async () => {
  const app = streams("app");
  app
    .stream(input)
    .flatMap((id) => [id, Number(id) * 2])
    .to(output);
  const results = await run(app, [{ key: "1", value: IDS[0]! }]);
  assert.deepEqual(
    results.map(({ value }) => value),
    [IDS[0], "3580000000000000000"],
  );
});

test("a spread keeps the digits of its fields, and no other field gets them", async () => {
  const app = streams("app");
  const extend = (value: object): object => ({ ...value, paid: true });
  const input = topic("a", {
    key: json<object>(),
    value: json<object>({ bigint: false }),
    tombstones: true,
  });
  app.stream(input).map(extend).to(output);
  app.table(input).map(extend).to(output);
  app
    .stream(input)
    .map(() => ({ id: Number(IDS[1]) }))
    .to(output);
  const fields = `"id":${IDS[0]},"other":${IDS[1]}`;
  const results = await run(app, [{ key: "1", value: `{${fields}}` }]);
  const extended = `{${fields},"paid":true}`;
  assert.deepEqual(
    results.map(({ value }) => value),
    [extended, extended, '{"id":1790000000000000000}'],
  );
});

test("a raw JSON number, as jsonSchema() reads it, survives branches and stores", async () => {
  const app = streams("app");
  const stream = app.stream(input).map(() => [JSON.rawJSON(IDS[0]!)]);
  stream.to(output);
  stream.repartition("moved").to(output);
  const result = { key: "1", value: `[${IDS[0]}]` };
  assert.deepEqual(await run(app, [{ key: "1", value: "1" }]), [result, result]);
});

test("a Set and a Map reach a JSON sink with their contents", async () => {
  const app = streams("app");
  app
    .stream(input)
    .map((value) => new Map([["seen", new Set([value])]]))
    .to(output);
  assert.deepEqual(await run(app, [{ key: "1", value: "2" }]), [
    { key: "1", value: '{"seen":[2]}' },
  ]);
});

test("a branch or a window that changes a value in place does not affect the others", async () => {
  const prices = topic("prices", {
    key: json<{ cents: number }>(),
    value: json<{ cents: number }>(),
  });
  const toEuros = (row: { cents: number }): number => (row.cents /= 100);
  const app = streams("app");
  app.stream(prices).map((row, { key }) => toEuros(row) + toEuros(key!));
  const table = app.table(prices);
  table.map(toEuros);
  const sums = table.regroup("sums", (_row, { key }) => `${key.cents}`, {
    start: () => 0,
    add: (sum, { cents }) => sum + cents,
    remove: (sum, { cents }) => sum - cents,
  });
  const size = { sizeMs: 10, graceMs: 10 };
  const windowed = [hopping({ ...size, everyMs: 1 }), sliding(size)].map((windows) =>
    app
      .stream(prices)
      .window(windows)
      .aggregate(windows.kind, { start: () => 0, add: (_last, row) => toEuros(row) }),
  );
  const driver = testStreams(app);
  for (const timestamp of [21, 22, 23])
    await driver.send(prices, { key: { cents: 7 }, value: { cents: 1_000 }, timestamp });
  assert.deepEqual(await driver.rows(sums), [{ key: "7", value: 1_000 }]);
  for (const lasts of windowed)
    assert.deepEqual(new Set((await driver.rows(lasts)).map(({ value }) => value)), new Set([10]));
});

class Price {
  cents = 1;
}

test("branches and windows warn once of a shared instance, unless it is frozen", () => {
  const size = { sizeMs: 10, graceMs: 0 };
  for (const windows of [undefined, hopping({ ...size, everyMs: 5 }), sliding(size)]) {
    const counts = [new Price(), Object.freeze(new Price()), { cents: 1 }].map((price) => {
      const app = streams("app");
      const stream = app.stream(input).map(() => ({ price }));
      if (windows === undefined) for (const sink of [output, output]) stream.to(sink);
      else stream.window(windows).aggregate("w", { start: () => 0, add: () => 1 });
      let count = 0;
      const task = new Task(app, {
        warn: () => {
          count++;
        },
      });
      for (const time of [20, 21]) task.send("a", "1", "1", time);
      return count;
    });
    assert.deepEqual(counts, [1, 0, 0]);
  }
});

test("a large number reaches a sink of another codec as a number, not as its digits", async () => {
  const floats = topic("out", { key: json<object>(), value: "float64" });
  const app = streams("app");
  app
    .stream(topic("a", { key: json<object>(), value: json<number>({ bigint: false }) }))
    .to(floats);
  const driver = testStreams(app);
  await driver.send("a", { value: IDS[0]! });
  assert.equal((await driver.read(floats))[0]?.value, Number(IDS[0]));
});

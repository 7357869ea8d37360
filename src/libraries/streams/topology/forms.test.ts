/** The forms that programs may use besides the basic ones, compared with plain loops over generated orders. */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { json } from "../../client/topics/codec.ts";
import { topic } from "../../client/topics/topic.ts";
import { streams } from "../app.ts";
import { keyText } from "../keys/key-text.ts";
import { testStreams } from "../testing/test-streams.ts";
import type { Sources, Stream, Table } from "./api.ts";
import { toMilliseconds } from "./event-time.ts";
import { tumbling } from "./windows.ts";

interface Order {
  readonly key: string;
  readonly customer: number | null;
  readonly at: number;
}

const orders = topic("orders", { key: "string", value: json<Order>() });
const customers = topic("customers", { key: "string", value: json<number>(), tombstones: true });
const even = topic("even", { key: "string", value: orders.value });
const odd = topic("odd", { key: "string", value: orders.value });
const by = (order: Order) => order.customer;

/** An order with the customers of its time. */
type Placed = Order & { readonly rows: ReadonlyMap<string, number | null> };
type Entry = readonly [key: unknown, value: unknown];

/** Equal keys must still meet after each form, so the values of each key are collected in a table. */
const collect = <V>(stream: Stream<string | null, V>) =>
  stream.aggregate("all", { start: () => "", add: (all, value) => `${all}${String(value)};` });

function collected(entries: readonly Entry[]): Entry[] {
  return Array.from(
    Map.groupBy(entries, ([key]) => key),
    ([key, group]) => [key, group.map(([, value]) => `${String(value)};`).join("")],
  );
}

const lastOfEachKey = (all: Placed[]) => [
  ...new Map(all.map((order) => [order.key, order])).values(),
];

const forms: Record<
  string,
  [
    (app: Sources) => Table<string, unknown> | Table<number, unknown>,
    (all: Placed[], rows: Placed["rows"]) => Entry[],
  ]
> = {
  "an array with a number as a key": [
    (app) =>
      collect(
        app
          .stream(orders)
          .keyBy("k", (order) => [order.key, order.customer])
          .map(({ at }) => at),
      ),
    (all) => collected(all.map(({ key, customer, at }) => [JSON.stringify([key, customer]), at])),
  ],
  "a lookup across partition counts": [
    (app) =>
      collect(
        app
          .stream(orders)
          .lookup(app.table(customers), { orFirstRow: false })
          .map(([, row]) => row ?? "-"),
      ),
    (all) => collected(all.map(({ key, rows }) => [key, rows.get(key) ?? "-"])),
  ],
  "a lookup by a field": [
    (app) =>
      collect(
        app
          .stream(orders)
          .lookup(app.table(customers), { by, orFirstRow: false })
          .map(([, row]) => row ?? "-"),
      ),
    (all) => collected(all.map(({ key, customer, rows }) => [key, rows.get(`${customer}`) ?? "-"])),
  ],
  "distinct by a field": [
    (app) =>
      collect(
        app
          .stream(orders)
          .distinct("d", { by })
          .map(({ at }) => at),
      ),
    (all) =>
      collected(
        all
          .filter(
            (order) =>
              order.customer !== null && order === all.find((first) => by(first) === by(order)),
          )
          .map(({ key, at }) => [key, at]),
      ),
  ],
  "a join with a filtered global table": [
    (app) =>
      app
        .table(orders)
        .leftJoin(
          "j",
          app.globalTable(customers).filter((row) => row > 3),
          { by },
        )
        .map(([, row]) => row ?? "-"),
    (all, rows) =>
      lastOfEachKey(all).map(({ key, customer }) => {
        const row = rows.get(`${customer}`) ?? 0;
        return [key, row > 3 ? row : "-"];
      }),
  ],
  "a regroup with a codec for its keys": [
    (app) =>
      app
        .table(orders)
        .regroup("g", by, { key: "int32", start: () => 0, add: (n) => n + 1, remove: (n) => n - 1 })
        .filter((n) => n > 0),
    (all) =>
      [...Map.groupBy(lastOfEachKey(all), by)]
        .filter(([key]) => key !== null)
        .map(([key, group]) => [key, group.length]),
  ],
};

const id = fc.nat(4);
const count = fc.integer({ min: 1, max: 4 });
const inputs = fc.record({
  events: fc.array(fc.tuple(fc.boolean(), id.map(String), fc.option(id)), { minLength: 10 }),
  partitions: fc.record({ orders: count, customers: count }),
  isBacklog: fc.boolean(),
  seed: fc.nat(),
});

for (const [name, [declare, model]] of Object.entries(forms)) {
  test(`${name} gives the rows of a plain loop`, () =>
    fc.assert(
      fc.property(inputs, async ({ events, isBacklog, ...options }) => {
        const app = streams("app");
        app.stream(customers);
        const table = declare(app);
        const driver = testStreams(app, options);
        const [all, rows] = [[] as Placed[], new Map<string, number | null>()];
        const write = async (): Promise<void> => {
          for (const [at, [isOrder, key, customer]] of events.entries()) {
            if (at === 7 && !isBacklog) await driver.restart();
            if (isOrder) {
              all.push({ key, customer, at, rows: new Map(rows) });
              await driver.send(orders, { key, value: { key, customer, at }, timestamp: at });
            } else {
              rows.set(key, customer === null ? null : at);
              await driver.send(customers, { key, value: rows.get(key)!, timestamp: at });
            }
          }
        };
        await (isBacklog ? driver.backlog(write) : write());
        const found = await driver.rows<unknown, unknown>(table);
        assert.deepEqual(
          new Map(found.map(({ key, value }) => [key, value])),
          new Map(model(all, rows)),
        );
        assert.equal(found.length, model(all, rows).length);
      }),
      { numRuns: 8 },
    ));
}

const order = (at: number) => ({ key: `${at}`, value: { key: "", customer: at, at } });

test("a view of a global table serves lookups by the record's key, and queries by a number", async () => {
  const app = streams("app");
  assert.equal(app.globalTable(customers), app.globalTable(customers));
  const view = app
    .globalTable(customers)
    .filter((row) => row > 1)
    .map((row, { key }) => key + row);
  const seen: unknown[] = [];
  app
    .stream(orders)
    .lookup(view)
    .forEach(([, row]) => seen.push(row));
  const driver = testStreams(app);
  await driver.send(customers, { key: "1", value: 1 }, { key: "2", value: 5 });
  await driver.send(orders, order(1), order(2), order(3));
  assert.deepEqual(seen, [undefined, "25", undefined]);
  assert.deepEqual([await driver.get(view, 1), await driver.get(view, 2)], [undefined, "25"]);
});

test("a rejection in forEach fails its record", async () => {
  const app = streams("app");
  app.stream(orders).forEach(() => Promise.reject(new Error("no mail")));
  await assert.rejects(testStreams(app).send(orders, order(1)), { code: "STEP_FAILED" });
});

test("each record goes to its chosen topic, and fails if that is not listed", async () => {
  const app = streams("app", { onError: "skip" });
  app.stream(orders).to(({ at }) => [even, "odd"][at] ?? orders, {
    topics: [odd, even],
    time: ({ at }) => new Date(at + 5),
  });
  const driver = testStreams(app);
  await driver.send(orders, order(0), order(1), order(2));
  const written = [await driver.read(even), await driver.read(odd)];
  assert.deepEqual(
    written.map((records) => records.map(({ timestamp }) => timestamp)),
    [[5], [6]],
  );
  assert.match(driver.dropped[0]!.reason, /orders is not in the option topics: odd, even/);
});

test("a topic is read twice with equal time functions, unless their results differ", async () => {
  const app = streams("app");
  const times: number[] = [];
  app
    .stream(orders, { time: (first) => new Date(first.at).toISOString() })
    .merge(app.stream(orders, { time: (at) => new Date(at.at).toISOString() }))
    .forEach((_, { time }) => times.push(time));
  await testStreams(app).send(orders, order(7));
  assert.deepEqual(times, [7, 7]);

  const shifted = streams("app", { onError: "skip" });
  for (const shift of [0, 1]) shifted.stream(orders, { time: ({ at }) => at + shift });
  await assert.rejects(testStreams(shifted).send(orders, order(7)), /the times 7 and 8/);
});

test("each way to write a time gives the same milliseconds", async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 0, max: 2 ** 42 }),
      fc.integer({ min: -12, max: 14 }),
      (ms, hours) => {
        const local = new Date(ms + hours * 3_600_000).toISOString().slice(0, -1);
        const offset = `${hours < 0 ? "-" : "+"}${`${Math.abs(hours)}`.padStart(2, "0")}`;
        const strings = [
          `${local}999${offset}:00`,
          `${local}${offset}00`,
          local.replace("T", " ") + offset,
        ];
        for (const time of [...strings, new Date(ms), new Date(ms).toISOString(), BigInt(ms)])
          assert.equal(toMilliseconds(time), ms);
      },
    ),
  );
  assert.equal(toMilliseconds("1970-01-02"), 86_400_000);
  for (const unclear of ["2025-03-30T12:00:00", "2025-02-30T12:00Z", "3/4/2025", "12", ""])
    assert.throws(() => toMilliseconds(unclear), { code: "INVALID_TIMESTAMP" });
});

test("a value that would share its string key with others is refused", () => {
  for (const key of [2 ** 53, NaN, {}, [new Date(0)]])
    assert.throws(() => keyText(key), { code: "MALFORMED" });
  assert.throws(() => keyText("a\ud83d"), /surrogate/);
  assert.equal(keyText([2n ** 64n, "1,2", [true]]), '[18446744073709551616,"1,2",[true]]');
});

test("a missing grace period is refused with an example", () => {
  // @ts-expect-error The grace period has no default.
  assert.throws(() => tumbling({ sizeMs: 10 }), { remedy: /graceMs: 60_000/ });
});

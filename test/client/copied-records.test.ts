/* oxlint-disable typescript/no-misused-spread -- these tests show what a program gets if it spreads a record */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { test } from "node:test";
import { Headers, topic } from "../../src/libraries/client/index.ts";
import type { ConsumerRecord, RawRecord } from "../../src/libraries/client/index.ts";
import { headersToWrite } from "../../src/libraries/client/topics/headers.ts";
import { streams, testStreams } from "../../src/libraries/streams/index.ts";
import { testBroker } from "../../src/testing/index.ts";

type Order = ConsumerRecord<string | null, string>;
const orders = topic("orders", { key: "string", value: "string" });

const COPIES: ((order: Order) => RawRecord)[] = [
  (order) => order,
  (order) => ({ ...order, value: "new" }),
  (order) => ({ ...order, key: "new" }),
  (order) => ({ ...order, partition: 99 }),
  ({ topic: _topic, headers: _headers, ...rest }) => rest,
  (order) => structuredClone(order),
  (order) => JSON.parse(JSON.stringify(order)) as RawRecord,
];

test("each way of sending places a copy by its key, and follows a partition without an offset", async (t) => {
  const broker = await testBroker({ clock: "virtual", seed: 1 });
  t.after(() => broker.close());
  const kafka = await broker.connect();
  const producer = kafka.producer();
  const source = await broker.topic(orders).create({ partitions: 2 });
  await source.produce(...Array.from({ length: 8 }, (_, id) => ({ key: `k${id}`, value: "old" })));
  const consumed = await source.records();
  const copies = consumed.flatMap((order) => COPIES.map((copy) => copy(order)));
  const written = [
    ...copies.map(({ key }) => ({ key, value: null })),
    ...consumed.map(({ key, topic: from }) => ({
      key,
      topic: from,
      value: "chosen",
      partition: 4,
    })),
  ];
  const records: RawRecord[] = [...copies, ...written];
  const ways: Record<string, (to: string) => Promise<unknown>> = {
    send: (to) => Promise.all(records.map((record) => producer.send(to, record))),
    sendAll: (to) => producer.sendAll(to, records),
    post(to) {
      for (const record of records) producer.post(to, record);
      return producer.flush();
    },
    writable: (to) => pipeline(Readable.from(records), producer.writable(to)),
    transaction: (to) => kafka.transaction("copier", (open) => open.sendAll(to, records)),
    kit: (to) => broker.topic(to).produce(...records),
    async worker(to) {
      const options = { group: "copier", transactional: true, until: "end" } as const;
      await kafka.worker(orders, options, async (order, { send }) => {
        for (const copy of COPIES) await send(to, copy(order));
      }).done;
      await producer.sendAll(to, written);
    },
  };
  for (const [way, sendTo] of Object.entries(ways)) {
    const target = await broker
      .topic(topic(way, { key: "string", value: "string", tombstones: true }))
      .create({ partitions: 5 });
    await sendTo(way);
    const sent = await target.records();
    const tombstones = sent.filter(({ isTombstone }) => isTombstone);
    const partitions = new Map(tombstones.map(({ key, partition }) => [key, partition]));
    assert.equal(sent.length, records.length, way);
    for (const { key, value, partition } of sent)
      assert.equal(partition, value === "chosen" ? 4 : partitions.get(key), way);
  }
});

test("a name after spread headers replaces or removes all its spread values", () => {
  const names = ["a", "7", "b", "a"];
  const spread: {} = new Headers(names.map((key) => ({ key, value: Buffer.from("old") })));
  for (const [given, expected] of [
    [{ ...spread, a: "new" }, "7=old b=old a=new"],
    [{ ...spread, a: undefined, 7: undefined }, "b=old"],
    [{ ...structuredClone(spread), a: [], b: [null, "new"] }, "7=old b=null b=new"],
    [{ b: "default", ...spread }, "b=default a=old 7=old b=old a=old"],
  ] as const) {
    const written = headersToWrite(given).map(
      ({ key, value }) => `${String(key)}=${String(value)}`,
    );
    assert.equal(written.join(" "), expected);
  }
});

test("the sink of a stream program does not inherit a header that is removed after a spread", async () => {
  const copies = topic("copies", { key: "string", value: "string" });
  const app = streams("copier");
  app.stream(orders).to(copies, {
    headers: (_value, { headers }) => ({ ...(headers as {}), token: undefined, n: "2" }),
  });
  const driver = testStreams(app);
  await driver.send(orders, {
    key: "a",
    value: "",
    headers: { token: "secret", n: "1", by: "me" },
  });
  const [copy] = await driver.read(copies);
  assert.deepEqual([copy!.headers.size, copy!.headers.toJSON()], [2, { by: "me", n: "2" }]);
});

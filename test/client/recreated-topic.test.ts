import assert from "node:assert/strict";
import { test } from "node:test";
import { testBroker } from "../../src/testing/index.ts";

for (const [onOutOfRange, reaction] of [
  ["earliest", "continues"],
  ["fail", "seeks"],
  ["fail", "closes"],
] as const) {
  test(`with onOutOfRange "${onOutOfRange}", a consumer notices a new topic that its client has looked up first, and ${reaction}`, async () => {
    await using broker = await testBroker({ clock: "virtual", seed: 1 });
    const kafka = await broker.connect();
    const orders = broker.topic("orders");
    await orders.create({ partitions: 1 });
    await orders.produce({ value: "old" });
    await using consumer = kafka.consume("orders", { group: "g", from: "earliest", onOutOfRange });
    const values: string[] = [];
    const read = async (): Promise<void> => {
      for await (const record of consumer) {
        values.push(String(record.value));
        if (values.at(-1) === "second") return await consumer.commit(record);
        if (values.length > 1) continue;
        consumer.pause();
        await broker.clock.advance(5000);
        await kafka.admin.deleteTopic("orders");
        await orders.create({ partitions: 1 });
        await orders.produce({ value: "first" }, { value: "second" });
        await kafka.cluster.metadataOf(["orders"]);
        consumer.resume();
      }
    };
    if (onOutOfRange === "fail") {
      await assert.rejects(read(), { code: "INCONSISTENT_TOPIC_ID" });
      if (reaction === "closes") return await consumer.close();
      consumer.seek({ topic: "orders", partition: 0 }, 0);
    }
    await read();
    assert.deepEqual(values, ["old", "first", "second"]);
  });
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { testBroker } from "./test-broker.ts";

test("several brokers replicate topics, and each of them may be killed", async () => {
  await using broker = await testBroker({ brokers: 3, clock: "virtual" });
  const kafka = await broker.connect();
  await kafka.admin.createTopic({ name: "orders", partitions: 3 });
  const producer = kafka.producer();
  let sent = 0;
  const send = async (): Promise<void> => {
    for (let count = 0; count < 6; count++) {
      await producer.send("orders", { key: String(sent), value: String(sent) });
      sent++;
    }
  };
  for (const id of [1, 2, 3]) {
    await broker.faults.kill({ broker: id });
    await send();
    await broker.faults.start({ broker: id });
  }
  assert.equal((await broker.topic("orders").records()).length, sent);
  assert.ok(broker.isRunning);
});

test("a broker that is cut off from the others leads nothing until the network works again", async () => {
  await using broker = await testBroker({ brokers: 3, clock: "virtual" });
  const kafka = await broker.connect();
  await kafka.admin.createTopic({ name: "orders", partitions: 3 });
  const leaders = async (): Promise<(number | null)[]> => {
    // A new client knows only the brokers that are in service.
    const reader = await broker.connect();
    const [topic] = await reader.admin.describeTopics(["orders"]);
    return topic!.value!.partitions.map(({ leader }) => leader);
  };
  assert.deepEqual((await leaders()).toSorted(), [1, 2, 3]);
  broker.faults.cut({ broker: 2 });
  await broker.clock.advance(20_000);
  assert.ok(!(await leaders()).includes(2));
  broker.faults.heal();
  await kafka.producer().send("orders", { value: "after" });
  assert.throws(() => broker.faults.cut({ broker: 4 }), /there is no broker 4/);
});

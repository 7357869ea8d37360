import assert from "node:assert/strict";
import { test } from "node:test";
import { testBroker } from "../../src/testing/index.ts";

const query = { topic: "orders", partition: 0, at: { timestamp: 0 } };

for (const code of ["REQUEST_TIMED_OUT", "OFFSET_NOT_AVAILABLE", "KAFKA_STORAGE_ERROR"] as const) {
  test(`listOffsets retries after ${code} until its timeout`, async () => {
    await using broker = await testBroker({ clock: "virtual", seed: 1 });
    await broker.topic("orders").create({ partitions: 1 });
    await broker.topic("orders").produce({ value: "v" });
    const { admin } = await broker.connect();

    broker.faults.answer("ListOffsets", code, { times: 2 });
    const [found] = await admin.listOffsets([query]);
    assert.equal(found?.value?.offset, 0);

    broker.faults.answer("ListOffsets", code, { times: Infinity });
    await assert.rejects(admin.listOffsets([query], { timeoutMs: 3000 }), {
      code: "TIMED_OUT",
      message: new RegExp(code),
    });
  });
}

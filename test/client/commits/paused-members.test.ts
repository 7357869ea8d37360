import assert from "node:assert/strict";
import { test } from "node:test";
import { testBroker } from "../../../src/testing/index.ts";

const METADATA_AGE_MS = 70_000;

for (const commit of ["manual", { everyMs: 0 }] as const) {
  test(`the offset of a consumer that was paused for long survives a restart (commit: ${JSON.stringify(commit)})`, async () => {
    const settings = {
      "offsets.retention.minutes": "1",
      "offsets.retention.check.interval.ms": "2000",
    };
    await using broker = await testBroker({ clock: "virtual", seed: 1, settings });
    const other = await broker.connect();
    await broker.topic("t").create({ partitions: 1 });
    await other.producer().send("t", { value: "v" });
    const kafka = await broker.connect({ metadataMaxAgeMs: METADATA_AGE_MS });
    const consumer = kafka.consume("t", { group: "g", groupProtocol: "consumer", commit });
    const loop = consumer.forEach(async (record) => {
      await consumer.commit(record);
      consumer.pause();
    });
    await broker.clock.advance(3 * METADATA_AGE_MS);
    await consumer.close();
    await loop;
    await broker.clock.advance(5_000);
    assert.deepEqual(
      (await other.admin.groupOffsets("g")).map(({ offset }) => offset),
      [1],
    );
  });
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { testBroker } from "../../../src/testing/index.ts";

const PAUSE_MS = 11 * 60_000;

for (const [commit, metadataMaxAgeMs] of [
  ["manual", 300_000],
  [{ everyMs: 0 }, 300_000],
  ["manual", 20_000],
] as const) {
  test(`the offset of a consumer that was paused for long survives a restart (${JSON.stringify({ commit, metadataMaxAgeMs })})`, async () => {
    const settings = {
      "offsets.retention.minutes": "1",
      "offsets.retention.check.interval.ms": "2000",
    };
    await using broker = await testBroker({ clock: "virtual", seed: 1, settings });
    const other = await broker.connect();
    await broker.topic("t").create({ partitions: 1 });
    await other.producer().send("t", { value: "v" });
    const kafka = await broker.connect({ metadataMaxAgeMs });
    const consumer = kafka.consume("t", { group: "g", groupProtocol: "consumer", commit });
    const loop = consumer.forEach(async (record) => {
      await consumer.commit(record);
      consumer.pause();
    });
    await broker.clock.advance(PAUSE_MS);
    await consumer.close();
    await loop;
    await broker.clock.advance(5_000);
    assert.deepEqual(
      (await other.admin.groupOffsets("g")).map(({ offset }) => offset),
      [1],
    );
  });
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { outboxOptions } from "../../src/libraries/postgres/outbox-options.ts";
import { BatchSender } from "../../src/libraries/postgres/relay/batch-sender.ts";
import { KitScene } from "../client/kit-scene.fixture.ts";

const NAME = "shop.outbox";
const DATABASE = { id: "1", name: "shop", stored: null, sent: null, error: null };
const EVENT = { id: "1", partition: null, timestamp: "0", key: null, value: null, headers: null };

test("a topic without a leader delays a batch for 15 seconds, and a stop does not wait for it", async () => {
  await using scene = await KitScene.open();
  const { clock, faults } = scene.broker;
  const kafka = await scene.connect();
  await kafka.admin.createTopic({ name: NAME, partitions: 1 });
  const settings = outboxOptions.read({ name: NAME, database: {}, query: async () => [] });
  const sender = new BatchSender(kafka, settings, DATABASE);
  const stop = new AbortController();
  await sender.recover(stop.signal);
  faults.answer("Metadata", "LEADER_NOT_AVAILABLE", { times: Infinity });
  const batch = { id: "a", events: [{ ...EVENT, topic: "orders" }], bytesMax: Infinity };
  const beganMs = clock.nowMs();
  const seconds = (): number => Math.round((clock.nowMs() - beganMs) / 1_000);
  assert.partialDeepStrictEqual(await sender.send(batch, stop.signal), { topic: "orders" });
  assert.equal(seconds(), 15);

  const stopped = assert.rejects(sender.send(batch, stop.signal), { code: "CANCELLED" });
  await scene.pause(1_000);
  stop.abort();
  await stopped;
  assert.equal(seconds(), 16);
  await sender.close();
});

/** How often workers and other consumers send heartbeats. */
import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { test } from "node:test";
import { group, openShop, orders } from "./shop.fixture.ts";

const REQUESTS = "tracing:moldau:client:request:start";

for (const [member, brokerMs, options, expectedMs] of [
  ["worker", 5_000, {}, 1_000],
  ["worker", 5_000, { transactional: true }, 1_000],
  ["worker", 4_000, {}, 4_000],
  ["worker", 500, {}, 500],
  ["worker", 5_000, { groupProtocol: "classic" }, 1_000],
  ["worker", 5_000, { groupProtocol: "classic", heartbeatIntervalMs: 2_000 }, 2_000],
  ["consumer", 5_000, {}, 5_000],
] as const) {
  test(`if the broker asks for ${brokerMs} ms, a ${member} with ${JSON.stringify(options)} sends a heartbeat every ${expectedMs} ms`, async (t) => {
    const settings = { "group.consumer.heartbeat.interval.ms": brokerMs };
    await using shop = await openShop("", { settings });
    await using running =
      member === "worker"
        ? shop.kafka.worker(orders, { group, ...options }, () => undefined)
        : shop.kafka.consume(orders, { group });
    if ("ready" in running) await running.ready();
    await shop.scene.pause(10_000);
    let heartbeats = 0;
    const count = (event: unknown): void => {
      if (/^(ConsumerGroup)?Heartbeat$/.test(Reflect.get(Object(event), "api"))) heartbeats++;
    };
    subscribe(REQUESTS, count);
    t.after(() => unsubscribe(REQUESTS, count));
    await shop.scene.pause(20_000);
    assert.ok(Math.abs(heartbeats - 20_000 / expectedMs) <= 1, `${heartbeats} heartbeats`);
  });
}

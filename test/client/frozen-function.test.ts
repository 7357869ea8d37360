/** A process is frozen for longer than a gateway keeps idle connections. Its next call comes before any timer. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Kafka } from "../../src/index.ts";
import { SimConnection } from "../../src/common/platform/simulated/connection.ts";
import { openMachines } from "./worker/machines.fixture.ts";
import { orders } from "./worker/shop.fixture.ts";

const FREEZE_MS = 4 * 60_000;

const CALLS: Record<string, (kafka: Kafka) => Promise<unknown>> = {
  "a send": (kafka) => kafka.producer().send(orders.name, { partition: 0, value: "a" }),
  "a call of the admin": (kafka) => kafka.admin.describeTopic(orders.name),
  "a reading": (kafka) => Array.fromAsync(kafka.consume(orders.name, { until: "end" })),
};

for (const [name, call] of Object.entries(CALLS)) {
  for (const pending of ["no request", "a request", "a response"]) {
    test(`after a freeze with ${pending} under way, ${name} takes a new connection at once`, async (t) => {
      await using shop = await openMachines();
      const { kafka, network } = await shop.spawn("function");
      const { clock } = kafka.cluster.platform;
      await call(kafka);
      const old = new Set(network.connections);
      const early = pending === "no request" ? undefined : kafka.admin.listTopics();
      const write = t.mock.method(SimConnection.prototype, "write").mock;
      while (early !== undefined && write.callCount() === 0) await Promise.resolve();
      network.life.stall(shop.broker.platform().clock, clock.monotonicMs() + FREEZE_MS);
      const thawedMs = clock.monotonicMs();
      const settled = early?.catch(() => undefined);
      write.resetCalls();
      if (pending === "a response") await settled;
      await call(kafka);
      assert.equal(write.calls.filter((one) => old.has(one.this as SimConnection)).length, 0);
      assert.ok(clock.monotonicMs() - thawedMs < 1_000);
      await settled;
    });
  }
}

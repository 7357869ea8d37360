import assert from "node:assert/strict";
import { test } from "node:test";
// oxlint-disable-next-line no-restricted-imports -- NestJS runs on the clock of the machine
import { setTimeout as sleep } from "node:timers/promises";
import { ClientKafka } from "@nestjs/microservices";
import { testBroker, type TestBroker } from "moldau/testing";
import { firstValueFrom } from "rxjs";
import { startOrders } from "./orders.module.ts";
import { PaymentGateway } from "./payment-gateway.ts";

/** NestJS adds `-server` to the name of the group. */
const GROUP = "orders-server";

async function startBroker(): Promise<TestBroker> {
  const broker = await testBroker({ network: "tcp" });
  await broker.topic("orders-dead").create({ partitions: 1, config: { "retention.ms": -1 } });
  return broker;
}

async function until(isDone: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await isDone())) await sleep(100);
}

test("the service answers an order with its total", async () => {
  await using broker = await startBroker();
  const service = await startOrders(broker.bootstrap);
  const client = new ClientKafka({
    client: { brokers: [broker.bootstrap] },
    subscribe: { fromBeginning: true },
  });
  try {
    client.subscribeToResponseOf("order-total");
    await client.connect();
    const items = [
      { cents: 250, count: 2 },
      { cents: 99, count: 1 },
    ];
    assert.deepEqual(await firstValueFrom(client.send("order-total", { items })), { cents: 599 });
  } finally {
    await client.close();
    await service.close();
  }
});

test(
  "failed orders become dead letters, and the valid one is charged by a rerun",
  { timeout: 120_000 },
  async () => {
    await using broker = await startBroker();
    const { admin } = await broker.connect();
    const service = await startOrders(broker.bootstrap);
    try {
      const gateway = service.get(PaymentGateway);
      gateway.isAvailable = false;
      const orders = [{ id: "a" }, { id: "b", cents: 599 }].map((order) => JSON.stringify(order));
      await broker.topic("order-placed").produce(...orders.map((value) => ({ key: "ada", value })));
      const list = () => admin.deadLetters({ group: GROUP, topic: "orders-dead" });
      await until(async () => (await list()).causes.length === 2);
      const { causes } = await list();
      assert.deepEqual(causes.map(({ name, message }) => `${name}: ${message}`).sort(), [
        "Error: the gateway is unavailable",
        "InvalidOrder: the order has no amount",
      ]);

      gateway.isAvailable = true;
      const outage = causes.find(({ name }) => name === "Error");
      await admin.rerunDeadLetters(GROUP, { cause: outage?.id });
      await until(() => gateway.charged.size > 0);
      assert.deepEqual([...gateway.charged], [["b", 599]]);
    } finally {
      await service.close();
    }
  },
);

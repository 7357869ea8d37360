import assert from "node:assert/strict";
import { test } from "node:test";
import { ClientKafka } from "@nestjs/microservices";
import { testBroker } from "moldau/testing";
import { firstValueFrom } from "rxjs";
import { startOrders } from "./orders.module.ts";

test("the service answers an order with its total", async () => {
  await using broker = await testBroker({ network: "tcp" });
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

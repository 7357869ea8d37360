import { Module, type INestMicroservice } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { Transport, type MicroserviceOptions } from "@nestjs/microservices";
import { OrdersController } from "./orders.controller.ts";

@Module({ controllers: [OrdersController] })
class OrdersModule {}

/** Starts the service, and resolves when it has joined its group. */
export async function startOrders(bootstrap: string): Promise<INestMicroservice> {
  const app = await NestFactory.createMicroservice<MicroserviceOptions>(OrdersModule, {
    transport: Transport.KAFKA,
    options: {
      client: { brokers: bootstrap.split(",") },
      consumer: { groupId: "orders" },
      subscribe: { fromBeginning: true },
    },
  });
  await app.listen();
  return app;
}

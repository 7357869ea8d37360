import { Module, type INestMicroservice } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { Transport, type MicroserviceOptions } from "@nestjs/microservices";
import { BillingController, InvalidOrder } from "./billing.controller.ts";
import { OrdersController } from "./orders.controller.ts";
import { PaymentGateway } from "./payment-gateway.ts";

@Module({ controllers: [OrdersController, BillingController], providers: [PaymentGateway] })
class OrdersModule {}

// The types of NestJS lack `failures`, so TypeScript accepts it only in a variable.
const consumer = {
  groupId: "orders",
  failures: {
    retry: { attempts: (error: unknown) => (error instanceof InvalidOrder ? 1 : 3) },
    deadLetter: "orders-dead",
  },
};

/** Starts the service, and resolves when it has joined its group. */
export async function startOrders(bootstrap: string): Promise<INestMicroservice> {
  const app = await NestFactory.createMicroservice<MicroserviceOptions>(OrdersModule, {
    transport: Transport.KAFKA,
    options: {
      client: { brokers: bootstrap.split(",") },
      consumer,
      subscribe: { fromBeginning: true },
    },
  });
  await app.listen();
  return app;
}

import { startOrders } from "./orders.module.ts";

const app = await startOrders(process.env["KAFKA_BOOTSTRAP"] ?? "localhost:9092");
app.enableShutdownHooks();

import { connect, type Kafka } from "moldau";
import { postgresOutbox, type Outbox } from "moldau/postgres";
import type { Database, Queryable } from "./database.ts";
import { overdueOrders, placedOrders } from "./topics.ts";

/** What the services share. */
export interface Shop {
  readonly kafka: Kafka;
  readonly database: Database;
  readonly outbox: Outbox<Queryable>;
}

/** Needs no broker, so the shop also starts during an outage. */
export async function openShop(
  database: Database,
  { bootstrap, outboxName }: { bootstrap: string; outboxName: string },
): Promise<Shop> {
  const kafka = await connect(bootstrap, { clientId: "outbox-shop", lazy: true });
  const outbox = postgresOutbox(kafka, {
    name: outboxName,
    schema: "outbox_shop",
    topics: [placedOrders, overdueOrders],
    ...database.adapter,
  });
  await outbox.install();
  return { kafka, database, outbox };
}

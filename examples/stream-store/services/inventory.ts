/**
 * Ships paid orders and updates the stock.
 *
 * Processes each payment exactly once. The database stores a shipment in the same transaction as the stock, and the worker
 * writes its event in the same transaction as the offset of the payment. After a crash between the two, the payment is
 * read again, and the event is made from the stored shipment.
 */
import { join } from "node:path";
import { openDatabase, transaction } from "../database.ts";
import { FirstRecords } from "../first-records.ts";
import { headersFrom, runService } from "../service.ts";
import { inventory, payments, unreadablePayments, type Shipment } from "../topics.ts";

/** Pieces in a delivery from the supplier. It comes when less than a tenth of that is left. */
const DELIVERY = 10_000;
const BATCH_MAX = 500;
const TABLES = `
  CREATE TABLE IF NOT EXISTS stock (item TEXT PRIMARY KEY, quantity INTEGER);
  CREATE TABLE IF NOT EXISTS shipped (order_id TEXT PRIMARY KEY, shipment TEXT)`;

await runService("inventory", async ({ kafka, stopping, folder, send }) => {
  const database = openDatabase(join(folder, "inventory.db"), TABLES);
  const firstRecords = new FirstRecords(database);
  const find = database.prepare("SELECT shipment FROM shipped WHERE order_id = ?");
  const add = database.prepare("INSERT INTO shipped VALUES (?, ?)");
  const take = database.prepare(
    `INSERT INTO stock VALUES (?, ?) ON CONFLICT (item) DO UPDATE
     SET quantity = quantity - ? + CASE WHEN quantity - ? < ${DELIVERY / 10} THEN ${DELIVERY} ELSE 0 END
     RETURNING quantity`,
  );
  const ship = ({ orderId, item, quantity }: Omit<Shipment, "stock" | "shippedMs">): Shipment => {
    const stored = find.get(orderId)?.["shipment"];
    if (stored !== undefined) return JSON.parse(String(stored)) as Shipment;
    const stock = Number(take.get(item, DELIVERY - quantity, quantity, quantity)?.["quantity"]);
    const shipment = { orderId, item, quantity, stock, shippedMs: Date.now() };
    add.run(orderId, JSON.stringify(shipment));
    return shipment;
  };

  const worker = kafka.worker(
    payments,
    {
      group: "shop.inventory",
      transactional: true,
      // A transaction for each event would keep the brokers busy.
      batch: { max: BATCH_MAX, withinMs: 1000 },
      // Only the database or the brokers can fail here, so no payment is given up.
      deadLetter: false,
      onDecodeError: { deadLetter: unreadablePayments.name },
      signal: stopping,
    },
    async (batch, call) => {
      const firsts = firstRecords.among(batch, ({ value }) => value.orderId);
      const events = transaction(database, () =>
        firsts.map(({ value, headers }) => ({
          key: value.orderId,
          value: ship(value),
          headers: headersFrom("inventory", headers),
        })),
      );
      await Promise.all(events.map((event) => call.send(inventory, event)));
    },
  );
  send({ kind: "ready" });
  await worker.done;
  database.close();
});

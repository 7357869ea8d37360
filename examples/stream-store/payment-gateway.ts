/**
 * The payment gateway, a database here. Like those of payment providers, it charges an order only once, however often it
 * is asked: the order id is the idempotency key.
 */
import { join } from "node:path";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { RetryLater, Unprocessable } from "moldau/client";
import { openDatabase } from "./database.ts";
import type { GatewayState } from "./messages.ts";
import { pause } from "./service.ts";
import type { Order } from "./topics.ts";

/** The gateway refuses this one order. Retries do not help until somebody has fixed the cause. */
export class UnknownVoucher extends Unprocessable {
  override readonly name = "UnknownVoucher";
}

export class PaymentGateway {
  state: GatewayState = { delayMs: 100, downUntilMs: 0, vouchersUntilMs: 0 };
  readonly #database: DatabaseSync;
  readonly #insert: StatementSync;
  readonly #find: StatementSync;

  constructor(folder: string) {
    this.#database = openDatabase(
      join(folder, "payments.db"),
      "CREATE TABLE IF NOT EXISTS payments (order_id TEXT PRIMARY KEY, amount INTEGER, paid_ms INTEGER)",
    );
    this.#insert = this.#database.prepare("INSERT OR IGNORE INTO payments VALUES (?, ?, ?)");
    this.#find = this.#database.prepare("SELECT paid_ms FROM payments WHERE order_id = ?");
  }

  /**
   * Charges an order and returns the time of its payment. A repeated request is answered at once. That matters after a
   * poison order, when the worker passes the orders of the failed batch again, one at a time.
   */
  async charge({ id: orderId, amount, voucher, placedMs }: Order): Promise<number> {
    if (this.#find.get(orderId) === undefined) await pause(this.state.delayMs);
    if (Date.now() < this.state.downUntilMs) throw new RetryLater("the gateway does not answer");
    if (voucher !== undefined && placedMs > this.state.vouchersUntilMs)
      throw new UnknownVoucher(`the voucher ${voucher} is not registered`);
    this.#insert.run(orderId, amount, Date.now());
    return Number(this.#find.get(orderId)?.["paid_ms"]);
  }

  close(): void {
    this.#database.close();
  }
}

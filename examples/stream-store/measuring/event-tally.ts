/** Counts the events of the shop's topics, keeps the newest ones, and passes those about orders to the check. */
import { orderNumber, OrderSet } from "../order-set.ts";
import type { FeedEntry, ShopState, Totals } from "../shop-state.ts";
import { order, shortName, type FraudAlert, type Order } from "../topics.ts";
import type { ShopRecord } from "./log-reader.ts";
import type { OrderChecker } from "./order-check.ts";

const FEED_MAX = 14;
const LIST_MAX = 6;

export class EventTally {
  /** The offsets that the live sales figures have reached, by topic and partition. */
  counted: Readonly<Record<string, number>> = {};
  readonly #checker: OrderChecker;
  readonly #paid = new OrderSet();
  readonly #shipped = new OrderSet();
  readonly #alerted = new OrderSet();
  readonly #everOverdue = new OrderSet();
  /** The order of each dead letter by its origin, because the marker of a discard names only the origin. */
  readonly #letters = new Map<string, number>();
  #overdue = 0;
  #notified = 0;
  #unreadable = 0;
  readonly #events: FeedEntry[] = [];
  readonly #alerts: FraudAlert[] = [];
  readonly #newestOverdue: Order[] = [];

  constructor(checker: OrderChecker) {
    this.#checker = checker;
  }

  get totals(): Omit<Totals, "atMs" | "perSecond"> {
    return {
      shipped: this.#shipped.size,
      notified: this.#notified,
      alerts: this.#alerted.size,
      overdue: this.#overdue,
      everOverdue: this.#everOverdue.size,
      unreadable: this.#unreadable,
    };
  }

  get recent(): ShopState["recent"] {
    return {
      events: [...this.#events],
      alerts: [...this.#alerts],
      overdue: [...this.#newestOverdue],
    };
  }

  take(record: ShopRecord): void {
    switch (record.topic) {
      case "shop.orders": {
        const { id, quantity, item } = record.value;
        this.#checker.sawOrder(orderNumber(id), record);
        return this.#addEvent(record, `${id}: ${quantity} × ${item}`);
      }
      case "shop.payments": {
        const number = orderNumber(record.value.orderId);
        this.#checker.sawPayment(number);
        if (!this.#paid.add(number))
          return this.#addEvent(record, `${record.value.orderId} paid again`);
        if (this.#everOverdue.has(number)) this.#overdue--;
        return this.#addEvent(record, `${record.value.orderId} paid`);
      }
      case "shop.inventory": {
        const { orderId, stock } = record.value;
        if (!this.#shipped.add(orderNumber(orderId))) return;
        return this.#addEvent(record, `${orderId} shipped, ${stock} left`);
      }
      case "shop.notifications":
        this.#notified++;
        return;
      case "shop.fraud-alerts":
        if (!this.#alerted.add(orderNumber(record.value.orderId))) return;
        addFirst(this.#alerts, LIST_MAX, record.value);
        return this.#addEvent(record, `${record.value.orderId}: ${record.value.reason}`);
      case "shop.orders-unpaid": {
        const number = orderNumber(record.value.id);
        if (!this.#everOverdue.add(number)) return;
        if (!this.#paid.has(number)) this.#overdue++;
        return addFirst(this.#newestOverdue, LIST_MAX, record.value);
      }
      case "shop.orders-unreadable":
      case "shop.payments-unreadable":
        this.#unreadable++;
        return this.#addEvent(record, "stored an event that does not match its schema");
      case "shop.sales":
        if (record.key === "live") this.counted = record.value?.offsets ?? {};
        return;
      case "shop.orders-failed":
        return this.#takeLetter(record);
    }
  }

  /** The dead letter topic has letters, copies that ask for a rerun, and markers that discard a letter. */
  #takeLetter({ headers, value, offset }: ShopRecord): void {
    const header = (name: string): string | undefined =>
      headers.text(`moldau.deadletter.${name}`) ?? undefined;
    const origin = ["partition", "offset", "timestamp"].map(header).join();
    if (header("action") === "discard") {
      const number = this.#letters.get(origin);
      if (number !== undefined) this.#checker.sawDiscard(number);
      return;
    }
    const id = orderIn(value)?.id;
    if (id === undefined) return;
    this.#letters.set(origin, orderNumber(id));
    this.#checker.sawLetter(orderNumber(id), offset);
  }

  #addEvent({ topic, timestamp }: ShopRecord, text: string): void {
    addFirst(this.#events, FEED_MAX, { atMs: timestamp, topic: shortName(topic), text });
  }
}

/** The order in a dead letter. Any program can write to that topic too. */
function orderIn(value: unknown): Order | undefined {
  try {
    return order.parse(JSON.parse(String(value)));
  } catch {
    return undefined;
  }
}

/** Adds an entry to a list that shows the newest ones first. */
function addFirst<T>(list: T[], max: number, entry: T): void {
  list.unshift(entry);
  if (list.length > max) list.pop();
}

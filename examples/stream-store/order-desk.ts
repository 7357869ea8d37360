/**
 * Accepts orders. An order is accepted once the shop's database has it. The row is deleted after the broker has acknowledged
 * the event, so no accepted order is lost if the shop crashes or the broker is down.
 */
import type { Kafka, Producer } from "moldau/client";
import { join } from "node:path";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { catalog, priceOf } from "./catalog.ts";
import { openDatabase, transaction } from "./database.ts";
import { orderId, orderNumber, OrderSet } from "./order-set.ts";
import { pause } from "./service.ts";
import { orders, PARTITIONS_PER_REGION, regions, type Order, type Region } from "./topics.ts";

/** How often generated orders are placed. */
const TRAFFIC_EVERY_MS = 50;
/** Orders that were due earlier are left out, so that one turn stays short. */
const CATCH_UP_MAX_MS = 250;
/** No more orders are generated while this many wait for the broker. */
const WAITING_MAX = 100_000;
const BATCH_MAX = 500;
const RETRY_MS = 500;
const PIECES_MAX = 10;
/** `outbox` has the orders that are still to be sent, and `accepted` keeps the number of every order. */
const TABLES = `
  CREATE TABLE IF NOT EXISTS outbox (number INTEGER PRIMARY KEY, placed TEXT, traceparent TEXT);
  CREATE TABLE IF NOT EXISTS accepted (number INTEGER PRIMARY KEY);
  CREATE TRIGGER IF NOT EXISTS accept AFTER INSERT ON outbox
    BEGIN INSERT OR IGNORE INTO accepted VALUES (NEW.number); END;
  INSERT OR IGNORE INTO accepted SELECT number FROM outbox`;

export class OrderDesk {
  /** Generated orders per second. */
  traffic = 0;
  readonly #database: DatabaseSync;
  readonly #insert: StatementSync;
  readonly #waiting: StatementSync;
  readonly #done: StatementSync;
  readonly #accepted: StatementSync;
  readonly #producer: Producer;
  readonly #timer: NodeJS.Timeout;
  readonly #sending: Promise<void>;
  /** The numbers from `#next` on that other programs have used. */
  readonly #taken = new Set<number>();
  #next: number;
  #placedCount = 0;
  #waitingCount: number;
  #owed = 0;
  #generatedMs = performance.now();
  #isClosed = false;
  #wake: () => void = () => undefined;

  private constructor(kafka: Kafka, database: DatabaseSync, lastInLog: number) {
    this.#database = database;
    this.#insert = database.prepare("INSERT INTO outbox VALUES (?, ?, ?)");
    this.#waiting = database.prepare(
      `SELECT number, placed, traceparent FROM outbox ORDER BY number LIMIT ${BATCH_MAX}`,
    );
    this.#done = database.prepare("DELETE FROM outbox WHERE number <= ?");
    this.#accepted = database.prepare(
      "SELECT number FROM accepted WHERE number > ? AND number <= ?",
    );
    this.#waitingCount = this.#numberFrom("SELECT COUNT(*) FROM outbox") ?? 0;
    this.#next = Math.max(lastInLog, this.#numberFrom("SELECT MAX(number) FROM accepted") ?? 0) + 1;
    this.#producer = kafka.producer({
      // Each region has its own partitions.
      partitioner: ({ key, headers, partitionCount }) => {
        const region = headers.find((header) => header.key === "region")?.value?.toString() ?? "";
        const first = Math.max(0, regions.indexOf(region as Region)) * PARTITIONS_PER_REGION;
        return (first + ((key?.at(-1) ?? 0) % PARTITIONS_PER_REGION)) % partitionCount;
      },
    });
    this.#timer = setInterval(() => this.#generate(), TRAFFIC_EVERY_MS);
    this.#sending = this.#send();
  }

  /** Reads the existing orders from the topic and the database, to continue their numbers. */
  static async open(kafka: Kafka, folder: string): Promise<OrderDesk> {
    const inLog = new OrderSet();
    let last = 0;
    const earlier = kafka.consume(orders, {
      from: "earliest",
      until: "end",
      onDecodeError: "skip",
    });
    for await (const { value } of earlier) {
      inLog.add(orderNumber(value.id));
      last = Math.max(last, orderNumber(value.id));
    }
    const database = openDatabase(join(folder, "shop.db"), TABLES);
    // A crash may have come between the acknowledgement of these orders and their deletion.
    const remove = database.prepare("DELETE FROM outbox WHERE number = ?");
    for (const { number } of database.prepare("SELECT number FROM outbox").all())
      if (inLog.has(Number(number))) remove.run(Number(number));
    return new OrderDesk(kafka, database, last);
  }

  /** The number of the newest order. */
  get last(): number {
    return this.#next - 1;
  }

  /** How many orders it has accepted since it was opened. */
  get placed(): number {
    return this.#placedCount;
  }

  /** How many orders wait for the brokers. */
  get unsent(): number {
    return this.#waitingCount;
  }

  /** The brokers have acknowledged all orders before this number. */
  get firstUnsent(): number {
    return this.#numberFrom("SELECT MIN(number) FROM outbox") ?? this.#next;
  }

  /** The numbers of the accepted orders after `after`, up to `last`. */
  *acceptedBetween(after: number, last: number): Generator<number> {
    for (const { number } of this.#accepted.iterate(after, last)) yield Number(number);
  }

  /** Leaves out a number that the log already has. Services would take a second order with it for a repetition. */
  avoid(number: number): void {
    if (number >= this.#next) this.#taken.add(number);
  }

  /** Stores an order in the database. A poison order is paid with a voucher that the gateway does not know yet. */
  place(region: Region, item: string, quantity: number, isPoison = false): Order {
    while (this.#taken.delete(this.#next)) this.#next++;
    const number = this.#next++;
    const order: Order = {
      id: orderId(number),
      region,
      item,
      quantity,
      amount: (priceOf(item) ?? 0) * quantity,
      placedMs: Date.now(),
      ...(isPoison && { voucher: `GIFT-${number}` }),
    };
    this.#insert.run(number, JSON.stringify(order), traceparent());
    this.#placedCount++;
    this.#waitingCount++;
    this.#wake();
    return order;
  }

  /** Stops generating orders, and sends all accepted ones. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#isClosed = true;
    this.#wake();
    await this.#sending;
    await this.#producer.close();
    this.#database.close();
  }

  /** Sends stored orders in the order of their numbers. After `close` it ends with the last one. */
  async #send(): Promise<void> {
    for (;;) {
      const rows = this.#waiting.all();
      if (rows.length === 0) {
        if (this.#isClosed) return;
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        continue;
      }
      try {
        await this.#producer.sendAll(orders, rows.map(recordOf));
        this.#done.run(Number(rows.at(-1)?.["number"]));
        this.#waitingCount -= rows.length;
      } catch (thrown) {
        // The brokers may have the orders all the same. Services recognise a repeated one by its id.
        console.error(`orders wait for the broker: ${String(thrown)}`);
        await pause(RETRY_MS);
      }
    }
  }

  #numberFrom(query: string): number | undefined {
    const [value] = Object.values(this.#database.prepare(query).get() ?? {});
    return typeof value === "number" ? value : undefined;
  }

  #generate(): void {
    // Timers are late on a busy machine, so the elapsed time counts.
    const nowMs = performance.now();
    const due = (this.traffic * Math.min(nowMs - this.#generatedMs, CATCH_UP_MAX_MS)) / 1000;
    this.#owed = (this.#owed % 1) + due;
    this.#generatedMs = nowMs;
    transaction(this.#database, () => {
      for (; this.#owed >= 1 && this.#waitingCount < WAITING_MAX; this.#owed--) {
        // Some regions and products are more popular than others.
        const region = regions[Math.floor(Math.random() ** 1.4 * regions.length)] ?? "EU";
        const { item } = catalog[Math.floor(Math.random() ** 1.7 * catalog.length)] ?? catalog[0];
        this.place(region, item, 1 + Math.floor(Math.random() ** 3 * PIECES_MAX));
      }
    });
  }
}

function recordOf(row: Readonly<Record<string, unknown>>) {
  const value = JSON.parse(String(row["placed"])) as Order;
  const traceparent = String(row["traceparent"]);
  return { key: value.id, value, headers: { source: "shop", traceparent, region: value.region } };
}

/** A random trace in the format of W3C Trace Context. */
function traceparent(): string {
  const hex = (length: number): string =>
    Array.from({ length }, () => Math.floor(Math.random() * 16).toString(16)).join("");
  return `00-${hex(32)}-${hex(16)}-01`;
}

/** Reads the shop's topics from their beginning, without a group, and knows how far it has come. */
import type { Consumer, Kafka, RecordOf } from "moldau/client";
import { setImmediate } from "node:timers/promises";
import {
  failedOrders,
  fraudAlerts,
  inventory,
  notifications,
  orders,
  payments,
  sales,
  unpaidOrders,
  unreadableOrders,
  unreadablePayments,
} from "../topics.ts";
import type { Bounds } from "./positions.ts";
import { RecordCounts } from "./record-counts.ts";

const topics = [
  orders,
  payments,
  inventory,
  notifications,
  fraudAlerts,
  unpaidOrders,
  sales,
  unreadableOrders.name,
  unreadablePayments.name,
  failedOrders.name,
] as const;
const names: ReadonlySet<string> = new Set(
  topics.map((topic) => (typeof topic === "string" ? topic : topic.name)),
);

export type ShopRecord = RecordOf<(typeof topics)[number]>;

type TopicPartition = Pick<Bounds, "topic" | "partition">;

/** Records in one turn of the event loop. */
const POLL_MAX = 500;
const POLL_WAIT_MS = 50;

export class LogReader implements AsyncDisposable {
  readonly #consumer: Consumer<typeof topics>;
  readonly #take: (record: ShopRecord) => void;
  readonly #counts = new Map<string, RecordCounts>();

  constructor(kafka: Kafka, take: (record: ShopRecord) => void) {
    this.#consumer = kafka.consume(topics, { from: "earliest", onDecodeError: "skip" });
    this.#take = take;
  }

  /** Reads up to these offsets, for at most `maxMs`. Returns whether it has reached all of them. */
  async readTo(bounds: readonly Bounds[], end: "stable" | "end", maxMs: number): Promise<boolean> {
    const untilMs = Date.now() + maxMs;
    while (!bounds.every((one) => this.#hasReached(one, one[end]))) {
      if (Date.now() >= untilMs) return false;
      for (const record of await this.#consumer.poll(POLL_WAIT_MS, { max: POLL_MAX })) {
        this.#countsOf(record).add(record.offset);
        this.#take(record);
      }
      // Buffered records arrive without a wait, which would keep the server from answering.
      await setImmediate();
    }
    return true;
  }

  /** The number of valid, committed records before an offset. */
  countBefore(partition: TopicPartition, offset: number): number {
    return this.#countsOf(partition).before(offset);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#consumer.close();
  }

  #hasReached({ topic, partition, first }: Bounds, offset: number): boolean {
    if (!names.has(topic) || offset <= first) return true;
    const isAssigned = this.#consumer.assignment.some(
      (one) => one.topic === topic && one.partition === partition,
    );
    return isAssigned && (this.#consumer.position({ topic, partition }) ?? 0) >= offset;
  }

  #countsOf({ topic, partition }: TopicPartition): RecordCounts {
    const key = `${topic}-${partition}`;
    let counts = this.#counts.get(key);
    if (counts === undefined) this.#counts.set(key, (counts = new RecordCounts()));
    return counts;
  }
}

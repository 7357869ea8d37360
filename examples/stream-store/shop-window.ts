/** Data for the page: figures from the topics, and the lag of each group. */
import type { DeadLetterList, Kafka, TopicDescription } from "moldau/client";
import type { WindowResult } from "moldau/streams";
import type { Stage } from "./messages.ts";
import { OrderSet } from "./order-set.ts";
import { pause } from "./service.ts";
import {
  allTopics,
  dailyRevenue,
  driverLocations,
  failedOrders,
  fraudAlerts,
  inventory,
  notifications,
  orders,
  payments,
  sales,
  TIME_ZONE,
  unpaidOrders,
  unreadableOrders,
  unreadablePayments,
  type FraudAlert,
  type Location,
  type Order,
  type Sales,
} from "./topics.ts";

/** The page shows names without it. */
const PREFIX = "shop.";
const FEED_MAX = 14;
const ALERTS_MAX = 6;
const LAG_EVERY_MS = 500;
const LAG_SAMPLES_MAX = 240;
const BROKERS_EVERY_MS = 500;
const FAILURES_EVERY_MS = 1000;
const CALL_MAX_MS = 2000;

const groups = ["payments", "inventory", "notifications", "fraud", "live-analytics", "unpaid"].map(
  (name) => `${PREFIX}${name}`,
);

export interface GroupView {
  readonly group: string;
  readonly lag: number;
  readonly members: readonly {
    readonly client: string;
    readonly partitions: readonly number[];
  }[];
}

export interface BrokerView {
  readonly id: number;
  readonly isUp: boolean;
  /** The partitions that it leads: `orders-3`. */
  readonly leads: readonly string[];
  /** Number of its replicas that still copy what the leader has. */
  readonly replicasBehind: number;
}

/** An entry in the list of events. */
export interface FeedEntry {
  readonly atMs: number;
  readonly topic: string;
  readonly text: string;
}

export interface View {
  readonly atMs: number;
  readonly stage: Stage | undefined;
  /** The four numbers must be equal once all orders are processed. */
  readonly check: {
    readonly placed: number;
    readonly paid: number;
    readonly shipped: number;
    readonly counted: number;
  };
  readonly notified: number;
  /** Events that did not match their schema. */
  readonly unreadable: number;
  /** The orders that `payments` retries, and its dead letters by cause. */
  readonly failures: Pick<DeadLetterList, "failing" | "causes">;
  /** Dead letters that were discarded. Their orders are never paid. */
  readonly discarded: number;
  readonly groups: readonly GroupView[];
  readonly brokers: readonly BrokerView[];
  readonly lagHistory: readonly {
    readonly atMs: number;
    readonly lags: Readonly<Record<string, number>>;
  }[];
  readonly sales: Sales | undefined;
  /** The revenue since midnight, in cents. */
  readonly today: { readonly revenue: number; readonly timeZone: string };
  readonly replays: readonly { readonly name: string; readonly sales: Sales }[];
  readonly feed: readonly FeedEntry[];
  /** The newest fraud alerts. */
  readonly alerts: readonly FraudAlert[];
  /** Orders that were not paid in time. */
  readonly unpaid: { readonly count: number; readonly newest: readonly Order[] };
}

/** Reads all topics without a consumer group. */
export class ShopWindow {
  stage: Stage | undefined;
  readonly #kafka: Kafka;
  readonly #stopping: AbortSignal;
  readonly #placed: OrderSet;
  readonly #paid = new OrderSet();
  readonly #shipped = new OrderSet();
  #notified = 0;
  #unreadable = 0;
  #failures: View["failures"] = { failing: [], causes: [] };
  #discarded = 0;
  #groups: readonly GroupView[] = [];
  #brokers: readonly BrokerView[] = [];
  readonly #lagHistory: View["lagHistory"][number][] = [];
  readonly #sales = new Map<string, Sales>();
  readonly #days = new Map<number, WindowResult<number | null>>();
  readonly #feed: FeedEntry[] = [];
  readonly #alerts: FraudAlert[] = [];
  readonly #unpaid = new OrderSet();
  readonly #newestUnpaid: Order[] = [];
  readonly #drivers = new Map<string, Location>();

  constructor(kafka: Kafka, stopping: AbortSignal, placed: OrderSet) {
    this.#kafka = kafka;
    this.#stopping = stopping;
    this.#placed = placed;
  }

  /** Runs until the service stops. */
  async watch(): Promise<void> {
    await Promise.all([
      this.#followEvents(),
      this.#followDrivers(),
      this.#followLag(),
      this.#followFailures(),
      this.#followBrokers(),
    ]);
  }

  view(): View {
    const atMs = Date.now();
    const today = [...this.#days.values()].find(({ start, end }) => start <= atMs && atMs < end);
    return {
      atMs,
      stage: this.stage,
      check: {
        placed: this.#placed.size,
        paid: this.#paid.size,
        shipped: this.#shipped.size,
        counted: this.#sales.get("live")?.orders ?? 0,
      },
      notified: this.#notified,
      unreadable: this.#unreadable,
      failures: this.#failures,
      discarded: this.#discarded,
      groups: this.#groups,
      brokers:
        this.stage?.broker === "down"
          ? this.#brokers.map((broker) => ({ ...broker, isUp: false, leads: [] }))
          : this.#brokers,
      lagHistory: this.#lagHistory,
      sales: this.#sales.get("live"),
      today: { revenue: today?.value ?? 0, timeZone: TIME_ZONE },
      replays: [...this.#sales]
        .filter(([name]) => name !== "live")
        .map(([name, of]) => ({ name, sales: of })),
      feed: this.#feed,
      alerts: this.#alerts,
      unpaid: { count: this.#unpaid.size, newest: this.#newestUnpaid },
    };
  }

  drivers(): readonly Location[] {
    return [...this.#drivers.values()];
  }

  async #followEvents(): Promise<void> {
    const consumer = this.#kafka.consume(
      [
        orders,
        payments,
        inventory,
        notifications,
        fraudAlerts,
        unpaidOrders,
        unreadableOrders.name,
        unreadablePayments.name,
        failedOrders.name,
        sales,
        dailyRevenue,
      ],
      { from: "earliest", onDecodeError: "skip", signal: this.#stopping },
    );
    for await (const record of consumer) {
      const { topic } = record;
      switch (topic) {
        case "shop.orders":
          this.#placed.add(record.value.id);
          this.#addToFeed(
            record,
            `${record.value.id}: ${record.value.quantity} × ${record.value.item}`,
          );
          break;
        case "shop.payments":
          if (this.#paid.add(record.value.orderId))
            this.#addToFeed(record, `${record.value.orderId} paid`);
          break;
        case "shop.inventory":
          if (this.#shipped.add(record.value.orderId)) {
            const left = record.value.stock.toLocaleString("en");
            this.#addToFeed(record, `${record.value.orderId} shipped, ${left} left`);
          }
          break;
        case "shop.notifications":
          this.#notified++;
          break;
        case "shop.fraud-alerts":
          this.#addToFeed(record, `${record.value.orderId}: ${record.value.reason}`);
          addFirst(this.#alerts, ALERTS_MAX, record.value);
          break;
        case "shop.orders-unpaid":
          if (this.#unpaid.add(record.value.id))
            addFirst(this.#newestUnpaid, ALERTS_MAX, record.value);
          break;
        case "shop.orders-unreadable":
        case "shop.payments-unreadable":
          this.#unreadable++;
          this.#addToFeed(record, "stored an event that does not match its schema");
          break;
        case "shop.orders-failed":
          if (record.headers.text("moldau.deadletter.action") === "discard") this.#discarded++;
          break;
        case "shop.daily-revenue":
          this.#days.set(record.value.start, record.value);
          break;
        case "shop.sales":
          if (record.value !== null) this.#sales.set(record.key ?? "", record.value);
          break;
      }
    }
  }

  #addToFeed({ topic, timestamp }: { topic: string; timestamp: number }, text: string): void {
    addFirst(this.#feed, FEED_MAX, { atMs: timestamp, topic: topic.replace(PREFIX, ""), text });
  }

  async #followDrivers(): Promise<void> {
    const consumer = this.#kafka.consume(driverLocations, {
      from: "latest",
      onDecodeError: "skip",
      signal: this.#stopping,
    });
    for await (const batch of consumer.batches({ max: 500 })) {
      for (const { value } of batch) this.#drivers.set(value.driver, value);
    }
  }

  async #followLag(): Promise<void> {
    const { admin } = this.#kafka;
    while (!this.#stopping.aborted) {
      try {
        const found = await admin.groupLagOf(groups, {
          withMembers: true,
          timeoutMs: CALL_MAX_MS,
        });
        this.#groups = found.map(({ name, value }) => ({
          group: name.replace(PREFIX, ""),
          lag: value?.lag ?? 0,
          members: (value?.description?.members ?? []).map(({ clientId, assignment }) => ({
            client: clientId,
            partitions: assignment
              .filter(({ topic }) => topic !== failedOrders.name)
              .map(({ partition }) => partition)
              .sort((a, b) => a - b),
          })),
        }));
        const lags = Object.fromEntries(this.#groups.map(({ group, lag }) => [group, lag]));
        this.#lagHistory.push({ atMs: Date.now(), lags });
        if (this.#lagHistory.length > LAG_SAMPLES_MAX) this.#lagHistory.shift();
      } catch {
        // The broker is down, which the page already shows.
      }
      await pause(LAG_EVERY_MS);
    }
  }

  async #followFailures(): Promise<void> {
    const { admin } = this.#kafka;
    const options = { group: `${PREFIX}payments`, timeoutMs: CALL_MAX_MS, signal: this.#stopping };
    while (!this.#stopping.aborted) {
      try {
        const { failing, causes } = await admin.deadLetters(options);
        this.#failures = { failing, causes };
      } catch {
        // The broker is down, or the group has not started yet.
      }
      await pause(FAILURES_EVERY_MS);
    }
  }

  async #followBrokers(): Promise<void> {
    const { admin } = this.#kafka;
    const names = allTopics.map(({ name }) => name);
    while (!this.#stopping.aborted) {
      try {
        const { brokers } = await admin.describeCluster({ timeoutMs: CALL_MAX_MS });
        const topics = await admin.describeTopics(names, { timeoutMs: CALL_MAX_MS });
        this.#brokers = brokersOf(
          brokers.filter(({ isFenced }) => !isFenced).map(({ id }) => id),
          topics.flatMap(({ value }) => value ?? []),
        );
      } catch {
        // A broker that is busy or down does not answer. The next call may go to another one.
      }
      await pause(BROKERS_EVERY_MS);
    }
  }
}

/** The brokers with the partitions of the shop, also those that are down. */
function brokersOf(
  liveIds: readonly number[],
  topics: readonly TopicDescription[],
): readonly BrokerView[] {
  const partitions = topics.flatMap(({ name, partitions: all }) =>
    all.map((one) => ({ ...one, name: `${name.replace(PREFIX, "")}-${one.partition}` })),
  );
  const ids = new Set([...liveIds, ...partitions.flatMap(({ replicas }) => replicas)]);
  return [...ids]
    .sort((a, b) => a - b)
    .map((id) => ({
      id,
      isUp: liveIds.includes(id),
      leads: partitions.filter(({ leader }) => leader === id).map(({ name }) => name),
      replicasBehind: partitions.filter(
        ({ replicas, isr }) => replicas.includes(id) && !isr.includes(id),
      ).length,
    }));
}

/** Adds an entry to a list that shows the newest ones first. */
function addFirst<T>(list: T[], max: number, entry: T): void {
  list.unshift(entry);
  if (list.length > max) list.pop();
}

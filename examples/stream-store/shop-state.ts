/**
 * What the page receives from the shop.
 *
 * - `GET /api/state` has a `ShopState`, which the page requests four times a second. `GET /api/history` has the `Sample[]` before it.
 * - `GET /api/live` sends the `LiveRows`, for `watchLive` of `moldau/browser`.
 *
 * It posts JSON to `/api/actions` (an `Action` of `messages.ts`), `/api/orders` and `/api/poison-orders` (region, item
 * and quantity) and `/api/rerun`. `GET /api/catalog` lists the items and regions.
 *
 * An unknown figure is null, never 0. A measurement that fails keeps its last result, whose `atMs` then tells its age.
 * All times are those of the server, so compare them with `ShopState.atMs`.
 */
import type { DeadLetterList } from "moldau/client";
import type { Stage, Status } from "./messages.ts";
import type { DaySales, FraudAlert, Location, Order, Region, Sales } from "./topics.ts";

export interface ShopState {
  readonly atMs: number;
  /** The positions of the controls, and the address of the console. */
  readonly stage: Stage | null;
  /** Orders that the shop has accepted in a second, over the last two seconds. It is known without the brokers. */
  readonly ordersPerSecond: number | null;
  /** The orders in the shop's database that no broker has acknowledged yet. It is known without the brokers. */
  readonly unsent: number;
  readonly check: OrderCheck | null;
  /** The partitions of `orders`. */
  readonly log: { readonly atMs: number; readonly partitions: readonly OrderPartition[] } | null;
  readonly cluster: { readonly atMs: number; readonly brokers: readonly Broker[] } | null;
  readonly services: Readonly<Record<ServiceName, ServiceState>>;
  /** The orders that `payments` retries, at most one for each partition, and its dead letters by cause. */
  readonly failures: {
    readonly atMs: number;
    readonly failing: readonly FailingOrder[];
    readonly causes: DeadLetterList["causes"];
  } | null;
  readonly totals: Totals | null;
  /** The newest replay since the start of the demo. Its verdict is its row of the live view `sales`. */
  readonly replay: Replay | null;
  /** The newest entries of each list, newest first. */
  readonly recent: {
    readonly events: readonly FeedEntry[];
    readonly alerts: readonly FraudAlert[];
    readonly overdue: readonly Order[];
  };
  /** The newest sample of the history. Append it if its `atMs` is new. */
  readonly sample: Sample | null;
}

/** The id is unknown until the shop has read the order, and for a dead letter that runs again. */
export type FailingOrder = DeadLetterList["failing"][number] & {
  readonly orderId: string | undefined;
};

/**
 * One check of all accepted orders by their ids. Each order is in exactly one term:
 * placed = paid + waiting + inShop + deadLetters + discarded + lost.
 */
export interface OrderCheck {
  readonly atMs: number;
  /** True while no new check succeeds, for example without brokers. Show "checking" then, and not "0 lost". */
  readonly isChecking: boolean;
  readonly placed: number;
  readonly paid: number;
  /** In the log, where `payments` has not read them yet or retries them. */
  readonly waiting: number;
  /** In the shop's database, and not yet in the log. */
  readonly inShop: number;
  /** Including those that are queued to run again. */
  readonly deadLetters: number;
  readonly discarded: number;
  readonly lost: number;
  /** The orders that have more than one payment in the log. They count once in `paid`. */
  readonly repeated: number;
  /** Each of these lists has the ids of the first ten orders. */
  readonly lostIds: readonly string[];
  readonly deadIds: readonly string[];
  readonly repeatedIds: readonly string[];
}

/** The services that read `orders`. */
export type OrderReader = "payments" | "fraud" | "analytics" | "unpaid";
/** The services that have a consumer group. */
export type Reader = OrderReader | "inventory" | "notifications";
export type ServiceName = Reader | "shop" | "rides";

export interface OrderPartition {
  readonly partition: number;
  readonly region: Region;
  /** The offset of the oldest order that the log keeps. */
  readonly first: number;
  /** The offset of the next order. */
  readonly end: number;
  /** The id of the broker; null while the partition has no leader. */
  readonly leader: number | null;
  /** A group is missing if its position is unknown. `replay` is there while a replay runs. */
  readonly marks: Readonly<Partial<Record<OrderReader | "replay", Mark>>>;
}

/** The position of a group in a partition. */
export interface Mark {
  /** Null before the first commit. The group then begins at `first`. */
  readonly committed: number | null;
  /** The records from the position to `end`. */
  readonly lag: number;
  /** The number of the instance that has the partition: 2 for `payments-2`. Null if none has it. */
  readonly instance: number | null;
}

export interface Broker {
  readonly id: number;
  readonly isUp: boolean;
  /** Whether it is up, and an in-sync replica of every partition of `orders`. */
  readonly hasFullCopy: boolean;
  /** The number of its replicas, of all topics of the shop, that are not in sync. */
  readonly replicasBehind: number;
  /** The partitions that it leads, of all topics of the shop: `orders-3`. */
  readonly leads: readonly string[];
}

export interface ServiceState {
  /** Null until the supervisor has reported. */
  readonly status: Status | null;
  /** When the status began. */
  readonly sinceMs: number | null;
  /** The numbers of the instances that have a process: 2 for `payments-2`, and 1 for a service with one instance. */
  readonly instances: readonly number[];
  /**
   * The records of the shop's topics that its group has not processed, without transaction markers. Always null for
   * `shop` and `rides`, which have no group.
   */
  readonly lag: { readonly atMs: number; readonly records: number } | null;
}

/** What the topics contain. Null until the shop has read them to their ends. */
export interface Totals {
  readonly atMs: number;
  readonly shipped: number;
  readonly notified: number;
  readonly alerts: number;
  /** Orders that were not paid in time, and are still not paid. */
  readonly overdue: number;
  /** Orders that were not paid in time, including those that were paid later. */
  readonly everOverdue: number;
  /** Events that did not match their schema. */
  readonly unreadable: number;
  /** New records in a second, over the last two seconds. */
  readonly perSecond: Readonly<Record<LogName, number | null>>;
}

export type LogName = "orders" | "payments" | "inventory" | "locations";

export interface Replay {
  /** Its key in the live view `sales`, such as `batch-analytics-2`. */
  readonly name: string;
  readonly isRunning: boolean;
}

export interface FeedEntry {
  readonly atMs: number;
  readonly topic: string;
  readonly text: string;
}

/** A point of the charts. The history has two for each second of the last two minutes, oldest first. */
export interface Sample {
  readonly atMs: number;
  readonly ordersPerSecond: number | null;
  /** A service is missing while its lag is unknown. */
  readonly lags: Readonly<Partial<Record<Reader, number>>>;
}

/** The value of a row in each live view. */
export interface LiveRows {
  /** The key is `live`, or the name of a replay that has finished. */
  readonly sales: Sales;
  /** The key is the driver's name. */
  readonly drivers: Location;
  /**
   * One row with the key `live`: the sales of the newest day with an order. They are today's if `start <= atMs < end`.
   * Otherwise, nothing was sold today.
   */
  readonly today: DaySales;
}

/** Measures the logs twice a second: the groups' positions and lags, the totals and rates, and the check for lost orders. */
import { isKafkaError, type Kafka } from "moldau/client";
import type { OrderDesk } from "../order-desk.ts";
import { orderNumber } from "../order-set.ts";
import { pause } from "../service.ts";
import type { LogName, OrderPartition, Sample, ShopState, Totals } from "../shop-state.ts";
import { driverLocations, failedOrders, inventory, orders, payments } from "../topics.ts";
import { EventTally } from "./event-tally.ts";
import { orderPartitions, serviceLags } from "./lags.ts";
import { LogReader } from "./log-reader.ts";
import { OrderChecker, type DeskReading, type Place, type Terms } from "./order-check.ts";
import { boundsOf, measurePositions, nextOffset, readers, type Positions } from "./positions.ts";
import { Rate } from "./rate.ts";
import type { SettledOrders } from "./settled-orders.ts";

const EVERY_MS = 500;

/** The result of one round. */
export interface LogReading {
  readonly atMs: number;
  readonly partitions: readonly Omit<OrderPartition, "leader">[];
  readonly groups: Positions["groups"];
  readonly lags: Sample["lags"];
  readonly totals: Totals;
  readonly recent: ShopState["recent"];
}

export interface LogWatchOptions {
  readonly kafka: Kafka;
  readonly desk: OrderDesk;
  readonly settled: SettledOrders;
  readonly stopping: AbortSignal;
  /** The group of the replay that runs now. */
  readonly replayGroup: () => string | undefined;
}

export class LogWatch {
  reading: LogReading | undefined;
  check: (Terms & { readonly atMs: number }) | undefined;
  readonly #options: LogWatchOptions;
  /** The checker that made the last check. */
  #checker: OrderChecker | undefined;

  constructor(options: LogWatchOptions) {
    this.#options = options;
  }

  /** Includes the orders that were accepted since the last check. */
  placedNow(): number {
    return this.#checker?.placedUpTo(this.#options.desk.last) ?? 0;
  }

  /** The id of an order that waits at this place. */
  idAt(place: Place): string | undefined {
    return this.#checker?.idAt(place);
  }

  /** Runs until the service stops. If a log was replaced or the consumer fails, it reads all topics again. */
  async run(): Promise<void> {
    while (!this.#options.stopping.aborted) {
      try {
        await this.#follow();
      } catch (thrown) {
        if (!isKafkaError(thrown)) throw thrown;
        await pause(EVERY_MS);
      }
    }
  }

  async #follow(): Promise<void> {
    const { kafka, desk, settled, stopping, replayGroup } = this.#options;
    const checker = new OrderChecker(settled, (after, last) => desk.acceptedBetween(after, last));
    const tally = new EventTally(checker);
    await using reader = new LogReader(kafka, (record) => {
      if (record.topic === "shop.orders") desk.avoid(orderNumber(record.value.id));
      tally.take(record);
    });
    const rates = new LogRates();
    let before: Positions | undefined;
    for (let nextMs = 0; !stopping.aborted; await pause(Math.max(0, nextMs - Date.now()))) {
      nextMs = Date.now() + EVERY_MS;
      const deskReading = { last: desk.last, firstUnsent: desk.firstUnsent };
      const replay = replayGroup();
      const groups = Object.values(readers).map(({ group }) => group);
      // Without an answer the last results stay, and the page shows their age.
      const positions = await measurePositions(kafka.admin, groups.concat(replay ?? [])).catch(
        () => undefined,
      );
      if (positions === undefined) continue;
      if (before !== undefined && isReplaced(before, positions)) return;
      before = positions;
      if (!(await reader.readTo(positions.bounds, "stable", EVERY_MS))) continue;
      const { atMs } = positions;
      this.reading = {
        atMs,
        partitions: orderPartitions(positions, reader, replay),
        groups: positions.groups,
        lags: serviceLags(positions, reader, tally.counted),
        totals: { atMs, ...tally.totals, perSecond: rates.add(positions, reader) },
        recent: tally.recent,
      };
      await this.#checkOrders(checker, reader, positions, deskReading);
    }
  }

  async #checkOrders(
    checker: OrderChecker,
    reader: LogReader,
    positions: Positions,
    desk: DeskReading,
  ): Promise<void> {
    const facts = {
      desk,
      unreadFrom: boundsOf(positions, orders.name).map((bounds) =>
        nextOffset(positions, readers.payments.group, bounds),
      ),
      firstLetter: boundsOf(positions, failedOrders.name)[0]?.first ?? 0,
    };
    let terms = checker.check(facts);
    if (terms.lost > 0) {
      // An open transaction may hide the payment of an order that the group has passed. So only the very end proves a loss.
      const evidence = boundsOf(positions, orders.name, payments.name, failedOrders.name);
      if (!(await reader.readTo(evidence, "end", EVERY_MS))) return;
      terms = checker.check(facts);
    }
    this.#checker = checker;
    this.check = { atMs: positions.atMs, ...terms };
  }
}

/** Whether a topic was created again or has lost its newest records. The offsets that were read are then wrong. */
function isReplaced(before: Positions, now: Positions): boolean {
  if (before.topicIds !== now.topicIds || before.bounds.length !== now.bounds.length) return true;
  return now.bounds.some(
    // Positions of drivers are not read here, and may be lost with their broker.
    ({ topic, end }, index) =>
      topic !== driverLocations.name && end < (before.bounds[index]?.end ?? 0),
  );
}

class LogRates {
  readonly #orders = new Rate();
  readonly #payments = new Rate();
  readonly #inventory = new Rate();
  readonly #locations = new Rate();

  add(positions: Positions, reader: LogReader): Record<LogName, number | null> {
    const measure = (rate: Rate, topic: string): number | null => {
      let total = 0;
      for (const bounds of boundsOf(positions, topic)) {
        // Drivers write without transactions, so each offset is a record.
        const isPlain = topic === driverLocations.name;
        total += isPlain ? bounds.stable : reader.countBefore(bounds, bounds.stable);
      }
      rate.add(positions.atMs, total);
      return rate.perSecond;
    };
    return {
      orders: measure(this.#orders, orders.name),
      payments: measure(this.#payments, payments.name),
      inventory: measure(this.#inventory, inventory.name),
      locations: measure(this.#locations, driverLocations.name),
    };
  }
}

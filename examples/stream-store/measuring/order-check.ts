/**
 * Finds lost orders and repeated payments by their ids. An order that the shop has accepted is lost if it is neither paid, a dead letter,
 * discarded, in the shop's database, nor in the log ahead of the committed offset of `payments`.
 *
 * A check looks only at the orders that are new, that `payments` has passed since the last check, or that are still in doubt.
 */
import { OrderSet, orderId } from "../order-set.ts";
import type { OrderCheck } from "../shop-state.ts";
import type { Outcome, SettledOrders } from "./settled-orders.ts";

const IDS_MAX = 10;

/** The position of an order in `orders`. */
export interface Place {
  readonly partition: number;
  readonly offset: number;
}

/** What the shop's database said. */
export interface DeskReading {
  /** The highest number of an accepted order. */
  readonly last: number;
  /** The brokers have acknowledged all orders before this number. */
  readonly firstUnsent: number;
}

/** Facts for a check, gathered in this order. Afterwards the logs must be read to their ends. */
export interface Facts {
  readonly desk: DeskReading;
  /** For each partition of `orders`, the offset at which `payments` would continue. */
  readonly unreadFrom: readonly number[];
  /** The first offset of the dead letter topic. */
  readonly firstLetter: number;
}

export type Terms = Omit<OrderCheck, "atMs" | "isChecking">;

export class OrderChecker {
  readonly #settled: SettledOrders;
  readonly #acceptedBetween: (after: number, last: number) => Iterable<number>;
  /** The orders that the shop has accepted, and those that other programs or earlier runs have written to the log. */
  readonly #placed = new OrderSet();
  /** Topics are not read in step, so a payment can arrive before its order. */
  readonly #payments = new OrderSet();
  readonly #repeated = new OrderSet();
  readonly #repeatedIds: string[] = [];
  readonly #discards = new Set<number>();
  /** For each partition, the offsets of the open orders that `payments` has not passed, in the order of the log. */
  readonly #unread: Map<number, number>[] = [];
  /** All other open orders, with their place if the log has shown them. */
  readonly #inDoubt = new Map<number, Place | undefined>();
  /** The offset of each order's newest dead letter. */
  readonly #letters = new Map<number, number>();
  #lastAccepted = 0;

  constructor(
    settled: SettledOrders,
    acceptedBetween: (after: number, last: number) => Iterable<number>,
  ) {
    this.#settled = settled;
    this.#acceptedBetween = acceptedBetween;
    for (const number of settled.numbers()) this.#placed.add(number);
  }

  sawOrder(number: number, { partition, offset }: Place): void {
    if (!this.#isOpenAfterPlacing(number)) return;
    // The shop may send an order twice. The newest copy counts.
    this.#forget(number);
    (this.#unread[partition] ??= new Map()).set(number, offset);
  }

  sawPayment(number: number): void {
    if (!this.#payments.add(number) && this.#repeated.add(number) && this.#repeated.size <= IDS_MAX)
      this.#repeatedIds.push(orderId(number));
    if (this.#placed.has(number)) this.#settle(number, "paid");
  }

  sawLetter(number: number, offset: number): void {
    this.#letters.set(number, offset);
  }

  sawDiscard(number: number): void {
    this.#discards.add(number);
    if (this.#placed.has(number)) this.#settle(number, "discarded");
  }

  check({ desk, unreadFrom, firstLetter }: Facts): Terms {
    for (const number of this.#acceptedBetween(this.#lastAccepted, desk.last)) {
      if (!this.#placed.has(number) && this.#isOpenAfterPlacing(number))
        this.#inDoubt.set(number, undefined);
    }
    this.#lastAccepted = desk.last;

    const terms = { waiting: 0, inShop: 0, deadLetters: 0, lost: 0 };
    this.#unread.forEach((unread, partition) => {
      for (const [number, offset] of unread) {
        if (offset >= (unreadFrom[partition] ?? 0)) break;
        unread.delete(number);
        this.#inDoubt.set(number, { partition, offset });
      }
      terms.waiting += unread.size;
    });

    const lostIds: string[] = [];
    const deadIds: string[] = [];
    for (const [number, place] of this.#inDoubt) {
      // A reset of the group can move its offset back before the order.
      if (place !== undefined && place.offset >= (unreadFrom[place.partition] ?? 0))
        terms.waiting++;
      else if ((this.#letters.get(number) ?? -1) >= firstLetter) {
        if (++terms.deadLetters <= IDS_MAX) deadIds.push(orderId(number));
      } else if (place === undefined && number >= desk.firstUnsent) terms.inShop++;
      else if (++terms.lost <= IDS_MAX) lostIds.push(orderId(number));
    }
    this.#settled.save();
    const { paid, discarded } = this.#settled;
    const repeats = { repeated: this.#repeated.size, repeatedIds: [...this.#repeatedIds] };
    return { placed: this.#placed.size, paid, discarded, ...terms, ...repeats, lostIds, deadIds };
  }

  /** The id of an order that waits at this place. */
  idAt({ partition, offset }: Place): string | undefined {
    const [number, at] = this.#unread[partition]?.entries().find((one) => one[1] >= offset) ?? [];
    return at === offset ? orderId(number!) : undefined;
  }

  /** The number of placed orders, with those that the shop has accepted since the last check. */
  placedUpTo(last: number): number {
    let placed = this.#placed.size;
    for (const number of this.#acceptedBetween(this.#lastAccepted, last))
      if (!this.#placed.has(number)) placed++;
    return placed;
  }

  /** Counts an order as placed. Returns whether it is still to be paid. */
  #isOpenAfterPlacing(number: number): boolean {
    this.#placed.add(number);
    if (this.#payments.has(number)) this.#settle(number, "paid");
    else if (this.#discards.has(number)) this.#settle(number, "discarded");
    return !this.#settled.has(number);
  }

  #settle(number: number, outcome: Outcome): void {
    this.#settled.add(number, outcome);
    this.#forget(number);
    this.#letters.delete(number);
  }

  #forget(number: number): void {
    this.#inDoubt.delete(number);
    this.#unread.forEach((unread) => unread.delete(number));
  }
}

/**
 * Chooses the check of the orders that the whole page shows. Each order is in the shop's database for a moment, and a
 * term for that would flicker in the sum. So the page briefly keeps a check without such an order. If no other one
 * comes, the term appears and stays for a while.
 */
import type { OrderCheck } from "../shop-state.ts";
import type { Moment } from "./moment.ts";

const KEPT_AGE_MAX_MS = 2000;
const IN_SHOP_STAYS_MS = 2000;

export class SteadyCheck {
  #shown: OrderCheck | null = null;
  #inShopMs = -Infinity;

  /** The moment with the check to show. */
  apply(moment: Moment): Moment {
    const { state, nowMs } = moment;
    const { check } = state;
    const isFleeting =
      check?.isChecking === false && check.inShop > 0 && check.lost === 0 && !this.hasInShop(nowMs);
    const canKeep = this.#shown !== null && nowMs - this.#shown.atMs < KEPT_AGE_MAX_MS;
    if (!isFleeting || !canKeep) this.#shown = check;
    if ((this.#shown?.inShop ?? 0) > 0) this.#inShopMs = nowMs;
    return { ...moment, state: { ...state, check: this.#shown } };
  }

  /** Whether the sum has the term for the orders in the shop's database. */
  hasInShop(nowMs: number): boolean {
    return nowMs - this.#inShopMs < IN_SHOP_STAYS_MS;
  }
}

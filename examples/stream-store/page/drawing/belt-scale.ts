/** Chooses how many orders a block stands for. All belts share this scale. */

/** The mark that is furthest behind stays within this share of the belt. */
const FILL_MAX = 0.9;
/** Faster blocks would flicker. */
const BLOCKS_PER_SECOND_MAX = 5;
/** A finer scale must have been enough for this long, so that the scale does not jump back and forth. */
const SHRINK_AFTER_MS = 3000;

interface Demand {
  /** The blocks that fit on a belt. */
  readonly blocks: number;
  /** The largest number of orders that a belt must show. */
  readonly orders: number;
  /** New orders in a second, on one belt. */
  readonly perSecond: number;
  readonly nowMs: number;
}

export class BeltScale {
  #perBlock = 1;
  #neededMs = 0;

  perBlock({ blocks, orders, perSecond, nowMs }: Demand): number {
    const least = Math.max(
      orders / (Math.max(1, blocks) * FILL_MAX),
      perSecond / BLOCKS_PER_SECOND_MAX,
    );
    const roomy = roundUp(least * 1.3);
    if (roomy >= this.#perBlock) this.#neededMs = nowMs;
    if (nowMs - this.#neededMs > SHRINK_AFTER_MS) this.#perBlock = roomy;
    this.#perBlock = Math.max(this.#perBlock, roundUp(least));
    return this.#perBlock;
  }
}

/** The next of 1, 2, 5, 10, 20, 50 and so on. */
function roundUp(value: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, value)));
  return ([1, 2, 5].find((step) => step * power >= value) ?? 10) * power;
}

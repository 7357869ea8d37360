/** A set of orders with one bit per order number, small even for millions of orders. */
export class OrderSet {
  #bits = new Uint8Array(1024);
  #size = 0;

  /** Number of different orders. */
  get size(): number {
    return this.#size;
  }

  has(number: number): boolean {
    return ((this.#bits[number >> 3] ?? 0) & (1 << (number & 7))) !== 0;
  }

  /** Adds an order. Returns false if the set already has it. */
  add(number: number): boolean {
    if (this.has(number)) return false;
    const at = number >> 3;
    if (at >= this.#bits.length) {
      const grown = new Uint8Array(Math.max(at + 1, this.#bits.length * 2));
      grown.set(this.#bits);
      this.#bits = grown;
    }
    this.#bits[at] = (this.#bits[at] ?? 0) | (1 << (number & 7));
    this.#size++;
    return true;
  }

  *[Symbol.iterator](): Generator<number> {
    for (let number = 0; number < this.#bits.length * 8; number++)
      if (this.has(number)) yield number;
  }
}

/** The id of an order: `order-17` for number 17. */
export function orderId(number: number): string {
  return `order-${number}`;
}

/** The number of an id that has passed the schema of its topic. */
export function orderNumber(id: string): number {
  return Number(id.slice("order-".length));
}

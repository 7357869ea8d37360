import type { ByteString } from "./byte-string.ts";

const PLACES_MIN = 16;
const LOAD_MAX = 0.6;
const LOAD_MIN = 0.15;
const GOLDEN_RATIO = 0x9e3779b1;

/** What a table needs for each entry, on average. */
export const TABLE_ENTRY_BYTES = 20;
/** No entry has this address. */
export const NOWHERE = 0;

/** Without the seed, nobody can choose keys that collide. */
export function hashOf(key: ByteString, seed: number): number {
  let hash = seed;
  for (let at = 0; at < key.length; at++) {
    hash = Math.imul(hash ^ key.charCodeAt(at), GOLDEN_RATIO);
    hash ^= hash >>> 15;
  }
  return Math.imul(hash, GOLDEN_RATIO) >>> 1;
}

/**
 * Finds the addresses of keys by their hashes, with linear probing. It lies outside of the heap,
 * unlike a `Map`.
 */
export class KeyTable {
  size = 0;
  readonly #isKeyAt: (address: number, key: ByteString) => boolean;
  /** Each place is a hash and an address. */
  #places = new Uint32Array(2 * PLACES_MIN);

  constructor(isKeyAt: (address: number, key: ByteString) => boolean) {
    this.#isKeyAt = isKeyAt;
  }

  find(hash: number, key: ByteString): number {
    const places = this.#places;
    for (let at = this.#homeOf(hash); ; at = this.#after(at)) {
      const address = places[at + 1]!;
      if (address === NOWHERE || (places[at] === hash && this.#isKeyAt(address, key)))
        return address;
    }
  }

  /** The key must be new. */
  add(hash: number, address: number): void {
    if (++this.size > (this.#places.length / 2) * LOAD_MAX) this.#resize(2 * this.#places.length);
    this.#insert(hash, address);
  }

  move(hash: number, { from, to }: Record<"from" | "to", number>): void {
    this.#places[this.#placeOf(hash, from) + 1] = to;
  }

  remove(hash: number, address: number): void {
    const places = this.#places;
    const mask = places.length - 1;
    let gap = this.#placeOf(hash, address);
    // A search ends at a gap, so each later entry whose search passes the gap moves into it.
    for (let at = this.#after(gap); places[at + 1] !== NOWHERE; at = this.#after(at)) {
      if (((at - this.#homeOf(places[at]!)) & mask) < ((at - gap) & mask)) continue;
      places[gap] = places[at]!;
      places[gap + 1] = places[at + 1]!;
      gap = at;
    }
    places[gap + 1] = NOWHERE;
    if (--this.size < (places.length / 2) * LOAD_MIN && places.length > 2 * PLACES_MIN)
      this.#resize(places.length / 2);
  }

  #homeOf(hash: number): number {
    return (hash >>> 1) & (this.#places.length - 2);
  }

  #after(at: number): number {
    return (at + 2) & (this.#places.length - 1);
  }

  /** For `NOWHERE` it is the first free place. */
  #placeOf(hash: number, address: number): number {
    let at = this.#homeOf(hash);
    while (this.#places[at + 1] !== address) at = this.#after(at);
    return at;
  }

  #insert(hash: number, address: number): void {
    const at = this.#placeOf(hash, NOWHERE);
    this.#places[at] = hash;
    this.#places[at + 1] = address;
  }

  #resize(length: number): void {
    const old = this.#places;
    this.#places = new Uint32Array(length);
    for (let at = 0; at < old.length; at += 2)
      if (old[at + 1] !== NOWHERE) this.#insert(old[at]!, old[at + 1]!);
  }
}

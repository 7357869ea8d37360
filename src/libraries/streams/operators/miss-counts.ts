import type { ByteString } from "../state/byte-string.ts";

const BUCKET_BITS = 11;
const BUCKET_SLOTS = 4;
const SLOTS = BUCKET_SLOTS << BUCKET_BITS;
/** 2^32 divided by the golden ratio. Its multiples are spread evenly. */
const GOLDEN = 0x9e3779b1;

/**
 * Counts the lookups without a row by the hash of their key, in fixed memory. If a bucket is full, two keys share
 * a count, and each owns it with the probability of its share ("unbiased space saving"). So the sum is exact if
 * all keys or none are taken, and otherwise an estimate without bias.
 */
export class MissCounts {
  readonly #hashes = new Int32Array(SLOTS);
  readonly #counts = new Uint32Array(SLOTS);
  #random = 0;

  add(key: ByteString): void {
    const hash = hashOf(key);
    const counts = this.#counts;
    const first = firstSlotOf(hash);
    let smallest = first;
    for (let slot = first; slot < first + BUCKET_SLOTS; slot++) {
      if (this.#hashes[slot] === hash) {
        counts[slot]!++;
        return;
      }
      if (counts[slot]! < counts[smallest]!) smallest = slot;
    }
    this.#random = (Math.imul(this.#random, GOLDEN) + 1) | 0;
    if ((this.#random >>> 0) * ++counts[smallest]! < 2 ** 32) this.#hashes[smallest] = hash;
  }

  /** Returns the count of a key, and forgets it. */
  take(key: ByteString): number {
    const hash = hashOf(key);
    const first = firstSlotOf(hash);
    for (let slot = first; slot < first + BUCKET_SLOTS; slot++) {
      if (this.#hashes[slot] !== hash) continue;
      const count = this.#counts[slot]!;
      this.#counts[slot] = 0;
      return count;
    }
    return 0;
  }
}

/** FNV-1a. */
function hashOf(key: ByteString): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
  return hash;
}

function firstSlotOf(hash: number): number {
  return (Math.imul(hash, GOLDEN) >>> (32 - BUCKET_BITS)) * BUCKET_SLOTS;
}

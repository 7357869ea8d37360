import { hash } from "node:crypto";
import { assert } from "../../core/assert.ts";

/** 16 bytes for the digest and 8 for the offset. */
const SLOT_BYTES = 24;
const DIGEST_WORDS = 4;
/** Slots hold the offset plus one, so new memory is free slots, and a large table need not be filled first. */
const FREE = 0;

/**
 * The newest offset of each key, by the MD5 digest of the key, in a fixed amount of memory. The
 * length of a key does not matter.
 */
export class OffsetMap {
  readonly #digests: Int32Array;
  readonly #offsets: Float64Array;
  readonly #keysMax: number;
  readonly #digest = new Int32Array(DIGEST_WORDS);
  #size = 0;

  /**
   * @param keys as many as there may be; less memory is taken for few.
   * @param bytesMax `log.cleaner.dedupe.buffer.size`.
   * @param loadFactor `log.cleaner.io.buffer.load.factor`: how full the table may get.
   */
  constructor(keys: number, bytesMax: number, loadFactor: number) {
    const slots = Math.min(Math.ceil(keys / loadFactor) + 1, Math.floor(bytesMax / SLOT_BYTES));
    // One free slot ends each search.
    this.#keysMax = Math.min(Math.floor(slots * loadFactor), slots - 1);
    assert(this.#keysMax > 0, "the offset map must have room for at least one key", { bytesMax });
    this.#digests = new Int32Array(slots * DIGEST_WORDS);
    this.#offsets = new Float64Array(slots);
  }

  /** Number of keys. */
  get size(): number {
    return this.#size;
  }

  /**
   * Sets the offset of a key, which must be above all before. False if the table is full and the
   * key is new.
   */
  put(key: Uint8Array, offset: number): boolean {
    const slot = this.#find(key);
    if (this.#offsets[slot] === FREE) {
      if (this.#size === this.#keysMax) return false;
      this.#size++;
      this.#digests.set(this.#digest, slot * DIGEST_WORDS);
    }
    this.#offsets[slot] = offset + 1;
    return true;
  }

  /** The newest offset of a key, or −1. */
  get(key: Uint8Array): number {
    return this.#offsets[this.#find(key)]! - 1;
  }

  /** The slot of a key, or the free one for it. Sets {@link #digest}. */
  #find(key: Uint8Array): number {
    const digest = this.#digest;
    // A text, because a buffer for each key would take five times as long.
    const text = hash("md5", key, "binary");
    for (let word = 0, at = 0; word < DIGEST_WORDS; word++, at += 4) {
      digest[word] =
        text.charCodeAt(at) |
        (text.charCodeAt(at + 1) << 8) |
        (text.charCodeAt(at + 2) << 16) |
        (text.charCodeAt(at + 3) << 24);
    }
    const digests = this.#digests;
    const offsets = this.#offsets;
    let slot = (digest[0]! >>> 0) % offsets.length;
    while (offsets[slot] !== FREE) {
      const at = slot * DIGEST_WORDS;
      if (
        digests[at] === digest[0] &&
        digests[at + 1] === digest[1] &&
        digests[at + 2] === digest[2] &&
        digests[at + 3] === digest[3]
      ) {
        return slot;
      }
      if (++slot === offsets.length) slot = 0;
    }
    return slot;
  }
}

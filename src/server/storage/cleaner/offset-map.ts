import { assert } from "../../../common/core/assert.ts";
import { ROW_WORDS, type ScannedKeys } from "./scanned-keys.ts";

/** 16 bytes for the digest and 8 for the offset. They lie together, so that a search misses the CPU's cache once. */
const SLOT_BYTES = 24;
const SLOT_WORDS = SLOT_BYTES / 4;
const DIGEST_WORDS = 4;
/** Slots hold the offset plus one, so new memory is free slots, and a large table need not be filled first. */
const FREE = 0;
/** If the memory allows, the table gets at most this full. A search for a missing key reads 9 slots then, and 50 at 0.9. */
const PREFERRED_LOAD_FACTOR = 0.75;
const FREED_BYTES = 512 * 1024;
/** The compiler would remove loads whose result is stored nowhere. */
const prefetched = new Int32Array(1);

/**
 * The newest offset of each key, by the digest of the key, in a fixed amount of memory. The
 * length of a key does not matter.
 */
export class OffsetMap {
  /** It is resizable, because a large buffer of a fixed size makes V8 collect its whole heap. */
  readonly #memory: ArrayBuffer;
  /** Two views of the same slots. */
  readonly #digests: Int32Array;
  readonly #offsets: Float64Array;
  readonly #keysMax: number;
  readonly #slots: number;
  #size = 0;

  /**
   * @param keys as many as there may be; less memory is taken for few.
   * @param bytesMax `log.cleaner.dedupe.buffer.size`.
   * @param loadFactor `log.cleaner.io.buffer.load.factor`: how full the table may get.
   */
  constructor(keys: number, bytesMax: number, loadFactor: number) {
    const wanted = Math.ceil(keys / Math.min(loadFactor, PREFERRED_LOAD_FACTOR)) + 1;
    const slots = Math.min(wanted, Math.floor(bytesMax / SLOT_BYTES));
    // One free slot ends each search.
    this.#keysMax = Math.min(Math.floor(slots * loadFactor), slots - 1);
    assert(this.#keysMax > 0, "the offset map must have room for at least one key", { bytesMax });
    this.#slots = slots;
    this.#memory = new ArrayBuffer(slots * SLOT_BYTES, { maxByteLength: slots * SLOT_BYTES });
    this.#digests = new Int32Array(this.#memory);
    this.#offsets = new Float64Array(this.#memory);
  }

  /** Frees a part of the memory, which takes time. Returns whether more is left. The map is useless afterwards. */
  freePart(): boolean {
    this.#memory.resize(Math.max(0, this.#memory.byteLength - FREED_BYTES));
    return this.#memory.byteLength > 0;
  }

  /** Number of keys. */
  get size(): number {
    return this.#size;
  }

  /**
   * Sets the offset of a key, which must be above all before. False if the table is full and the
   * key is new.
   */
  put({ words }: ScannedKeys, row: number, offset: number): boolean {
    const from = row * ROW_WORDS;
    const slot = this.#find(words, from);
    if (this.#offsets[offsetIndex(slot)] === FREE) {
      if (this.#size === this.#keysMax) return false;
      this.#size++;
      for (let word = 0; word < DIGEST_WORDS; word++)
        this.#digests[slot * SLOT_WORDS + word] = words[from + word]!;
    }
    this.#offsets[offsetIndex(slot)] = offset + 1;
    return true;
  }

  /** The newest offset of a key, or −1. */
  get({ words }: ScannedKeys, row: number): number {
    return this.#offsets[offsetIndex(this.#find(words, row * ROW_WORDS))]! - 1;
  }

  /** Loads the first slot of each key into the CPU's cache. These loads overlap, unlike those of successive searches. */
  prefetch({ words, count }: ScannedKeys): void {
    const digests = this.#digests;
    let bits = 0;
    for (let row = 0; row < count; row++) {
      const at = this.#firstSlot(words[row * ROW_WORDS]!) * SLOT_WORDS;
      bits |= digests[at]! | digests[at + SLOT_WORDS - 1]!;
    }
    prefetched[0] = bits;
  }

  #firstSlot(word: number): number {
    return ((word >>> 0) * 2 ** -32 * this.#slots) >>> 0;
  }

  /** The slot of the digest at `from`, or the free one for it. */
  #find(words: Int32Array, from: number): number {
    const digests = this.#digests;
    const offsets = this.#offsets;
    let slot = this.#firstSlot(words[from]!);
    while (offsets[offsetIndex(slot)] !== FREE) {
      const at = slot * SLOT_WORDS;
      if (
        digests[at] === words[from] &&
        digests[at + 1] === words[from + 1] &&
        digests[at + 2] === words[from + 2] &&
        digests[at + 3] === words[from + 3]
      ) {
        return slot;
      }
      if (++slot === this.#slots) slot = 0;
    }
    return slot;
  }
}

/** The offset is the last of a slot's three numbers of 64 bits. */
function offsetIndex(slot: number): number {
  return slot * 3 + 2;
}

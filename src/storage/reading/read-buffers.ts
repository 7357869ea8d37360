/** Smaller reads use Node's own pool of small buffers. */
const SMALLEST_BYTES = 32 * 1024;
const LARGEST_BYTES = 1024 * 1024;

/** The most memory that free buffers use together. */
export const POOLED_READ_BYTES_MAX = 16 * 1024 * 1024;

/**
 * Buffers for records on their way to a consumer, which are reused after sending. A new buffer for
 * each read would cost page faults, about as much as the copy itself.
 */
export class ReadBuffers {
  readonly #maxBytes: number;
  readonly #poison: boolean;
  /** Free buffers by size, which is a power of two. */
  readonly #free = new Map<number, Buffer[]>();
  #freeBytes = 0;

  constructor(options: { readonly maxBytes?: number | undefined; readonly poison?: boolean } = {}) {
    this.#maxBytes = options.maxBytes ?? POOLED_READ_BYTES_MAX;
    this.#poison = options.poison ?? false;
  }

  get freeBytes(): number {
    return this.#freeBytes;
  }

  /** A buffer of at least `sizeBytes`. */
  take(sizeBytes: number): Buffer {
    if (sizeBytes <= SMALLEST_BYTES) return Buffer.allocUnsafe(sizeBytes);
    if (sizeBytes > LARGEST_BYTES) return Buffer.allocUnsafeSlow(sizeBytes);
    const size = powerOfTwo(sizeBytes);
    const buffer = this.#free.get(size)?.pop();
    if (buffer === undefined) return Buffer.allocUnsafeSlow(size);
    this.#freeBytes -= size;
    return buffer;
  }

  /** Returns a buffer, once, after its last use. */
  give(buffer: Buffer): void {
    const size = buffer.length;
    if (size <= SMALLEST_BYTES || size > LARGEST_BYTES || size !== powerOfTwo(size)) return;
    if (this.#poison) buffer.fill(POISON);
    if (this.#freeBytes + size > this.#maxBytes) return;
    let free = this.#free.get(size);
    if (free === undefined) {
      free = [];
      this.#free.set(size, free);
    }
    free.push(buffer);
    this.#freeBytes += size;
  }
}

/** The content of released buffers in tests, to find late reads. */
export const POISON = 0xdb;

function powerOfTwo(size: number): number {
  return 2 ** Math.ceil(Math.log2(size));
}

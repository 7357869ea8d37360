import type { Clock, Timer } from "../../../common/platform/clock.ts";
import type { FetchSource, PendingFetch } from "./wait.ts";

/** Memory for the copied records of responses that are not sent yet. Regions of files take none. */
export const FETCH_MEMORY_BYTES = 256 * 1024 * 1024;
/** Until this much is held, every fetch gets what it asks for. */
export const PLENTY_BYTES = 64 * 1024 * 1024;
/** When the memory is used up, readers of recent records still have this much together … */
export const RECENT_RESERVE_BYTES = 64 * 1024 * 1024;
/** … and each follower has this much. */
export const FOLLOWER_RESERVE_BYTES = 16 * 1024 * 1024;
/** A connection may always have this much on its way. Kafka has buffers of that size for each TLS connection. */
export const CONNECTION_BYTES_MIN = 64 * 1024;
/** A client that needs longer for a response is slow. It then gets what it can take in this time. */
export const PROMPT_MS = 1000;
/** A fetch gets at most this part of the free memory, so that some is left for many others. */
const SHARE_PART = 64;
/** Waiting fetches are woken when no more than this is held. */
const WAKE_BYTES = FETCH_MEMORY_BYTES * (15 / 16);
/** While fetches wait for memory, this often the server closes connections that read nothing. */
const FULL_CHECK_MS = 1000;
/** The key of the reserve for recent records. The other keys are the ids of followers. */
const RECENT = -1;

/** Who asks for memory. */
export interface Reader {
  readonly connection: object;
  /** Set if a broker replicates. */
  readonly followerId?: number | undefined;
}

/** What one response may copy. */
export interface Allowance {
  readonly bytes: number;
  /** Whether it may have a first batch that is larger. */
  readonly allowsLargerBatch: boolean;
}

/** What a connection has done while memory was short. */
interface Pace {
  heldBytes: number;
  /** The limit for `heldBytes`. It doubles with each response that the client takes promptly. */
  windowBytes: number;
  isSlow: boolean;
}

const UNLIMITED: Allowance = { bytes: Infinity, allowsLargerBatch: true };
const UNKNOWN: Readonly<Pace> = { heldBytes: 0, windowBytes: CONNECTION_BYTES_MIN, isSlow: false };

/**
 * Bounds the memory for records on their way to readers, so that slow readers delay only themselves. While memory is short, a
 * connection gets large responses only after it has taken smaller ones promptly. If it is used up all the same, followers and readers
 * of recent records have reserves. Only a fetch whose next batch exceeds {@link CONNECTION_BYTES_MIN} can have to wait for others.
 */
export class FetchMemory implements FetchSource {
  readonly #clock: Clock;
  readonly #waiting = new Set<PendingFetch>();
  readonly #paces = new WeakMap<object, Pace>();
  /** The part of `heldBytes` that each reserve has given. */
  readonly #reservedBytes = new Map<number, number>();
  #heldBytes = 0;
  #timer: Timer | undefined;
  #onFull: (() => void) | undefined;
  #isClosed = false;

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  get isShort(): boolean {
    return this.#heldBytes >= PLENTY_BYTES;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  allowanceOf(reader: Reader, isRecent: boolean): Allowance {
    if (!this.isShort) return UNLIMITED;
    const pace = this.#paces.get(reader.connection) ?? UNKNOWN;
    const freeBytes =
      Math.max(0, FETCH_MEMORY_BYTES - this.#heldBytes) +
      this.#freeBytesOf(reserveOf(reader, pace, isRecent));
    if (reader.followerId !== undefined && freeBytes > 0) return UNLIMITED;
    const shareBytes = Math.min(pace.windowBytes, Math.floor(freeBytes / SHARE_PART));
    return {
      bytes: Math.max(0, Math.max(shareBytes, CONNECTION_BYTES_MIN) - pace.heldBytes),
      allowsLargerBatch: freeBytes > 0 && pace.heldBytes < CONNECTION_BYTES_MIN,
    };
  }

  /** Counts records that are not on their way yet. Call the result once, when they no longer count. */
  hold(bytes: number): () => void {
    this.#heldBytes += bytes;
    return () => {
      this.#heldBytes -= bytes;
      if (this.#waiting.size > 0 && this.#heldBytes <= WAKE_BYTES) this.#wake();
    };
  }

  /** Counts the records of a response. Call the result once, when it is sent or dropped. */
  holdFor(reader: Reader, bytes: number, isRecent: boolean): () => void {
    if (!this.isShort || bytes === 0) return this.hold(bytes);
    const pace = this.#paces.getOrInsert(reader.connection, { ...UNKNOWN });
    const isFull = this.#heldBytes >= FETCH_MEMORY_BYTES;
    const reserve = isFull ? reserveOf(reader, pace, isRecent) : undefined;
    const startMs = this.#clock.monotonicMs();
    const release = this.hold(bytes);
    pace.heldBytes += bytes;
    this.#addToReserve(reserve, bytes);
    return () => {
      const tookMs = this.#clock.monotonicMs() - startMs;
      pace.heldBytes -= bytes;
      pace.isSlow = tookMs > PROMPT_MS;
      pace.windowBytes = pace.isSlow
        ? Math.floor((bytes * PROMPT_MS) / tookMs)
        : Math.max(pace.windowBytes, 2 * bytes);
      this.#addToReserve(reserve, -bytes);
      release();
    };
  }

  addWaiting(fetch: PendingFetch): void {
    this.#waiting.add(fetch);
    this.#timer ??= this.#clock.setTimer(FULL_CHECK_MS, () => this.#checkFull());
  }

  removeWaiting(fetch: PendingFetch): void {
    this.#waiting.delete(fetch);
  }

  /** Calls `listener` every second while fetches wait because the memory is used up. It closes connections that read nothing. */
  whenFull(listener: () => void): void {
    this.#onFull = listener;
  }

  /** The waiting fetches are answered, and none waits for memory from now on. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#wake();
  }

  #freeBytesOf(reserve: number | undefined): number {
    if (reserve === undefined) return 0;
    const sizeBytes = reserve === RECENT ? RECENT_RESERVE_BYTES : FOLLOWER_RESERVE_BYTES;
    return Math.max(0, sizeBytes - (this.#reservedBytes.get(reserve) ?? 0));
  }

  #addToReserve(reserve: number | undefined, bytes: number): void {
    if (reserve === undefined) return;
    const wasEmpty = this.#freeBytesOf(reserve) === 0;
    this.#reservedBytes.set(reserve, (this.#reservedBytes.get(reserve) ?? 0) + bytes);
    if (wasEmpty && this.#freeBytesOf(reserve) > 0) this.#wake();
  }

  #wake(): void {
    for (const fetch of this.#waiting) fetch.grown(Number.POSITIVE_INFINITY);
  }

  #checkFull(): void {
    this.#timer = undefined;
    if (this.#waiting.size === 0) return;
    if (this.#heldBytes > WAKE_BYTES) this.#onFull?.();
    this.#timer = this.#clock.setTimer(FULL_CHECK_MS, () => this.#checkFull());
  }
}

/** A slow consumer has no reserve, even at the end of a log. */
function reserveOf(
  { followerId }: Reader,
  { isSlow }: Pace,
  isRecent: boolean,
): number | undefined {
  return followerId ?? (isRecent && !isSlow ? RECENT : undefined);
}

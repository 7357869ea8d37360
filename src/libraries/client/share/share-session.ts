import type { SharePartition } from "./share-partition.ts";

/** Starts a session, with all partitions. */
export const INITIAL_EPOCH = 0;
/** Ends the session after its acknowledgements, and releases locked records. */
export const FINAL_EPOCH = -1;
const EPOCH_MAX = 2 ** 31 - 1;

/** The session fields of a ShareFetch. */
export interface ShareSessionRequest {
  readonly epoch: number;
  readonly added: readonly SharePartition[];
  readonly forgotten: readonly SharePartition[];
}

/**
 * The share session of a member with one broker (KIP-932). The broker remembers the partitions and the acquired
 * records. Each ShareFetch and ShareAcknowledge increases the epoch, so requests follow one after the other.
 */
export class ShareSession {
  #epoch = INITIAL_EPOCH;
  #known = new Map<string, SharePartition>();

  /** The epoch of the next request. */
  get epoch(): number {
    return this.#epoch;
  }

  get isOpen(): boolean {
    return this.#epoch !== INITIAL_EPOCH;
  }

  /** Prepares a request for exactly these partitions. */
  prepare(wanted: readonly SharePartition[]): ShareSessionRequest {
    const before = this.isOpen ? this.#known : new Map<string, SharePartition>();
    const next = new Map(wanted.map((partition) => [partition.key, partition]));
    this.#known = next;
    return {
      epoch: this.#epoch,
      added: wanted.filter(({ key }) => !before.has(key)),
      forgotten: [...before.values()].filter(({ key }) => !next.has(key)),
    };
  }

  /** The partition in a response. */
  find(key: string): SharePartition | undefined {
    return this.#known.get(key);
  }

  /** Call this after a response without an error code. */
  answered(): void {
    this.#epoch = nextEpoch(this.#epoch);
  }

  /** The broker does not know the session, or may have changed it: the next request starts a new one. */
  lost(): void {
    this.#epoch = INITIAL_EPOCH;
    this.#known = new Map();
  }
}

/** The epoch after this one. */
export function nextEpoch(epoch: number): number {
  return epoch >= EPOCH_MAX ? 1 : epoch + 1;
}

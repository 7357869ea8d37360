import type { Clock } from "../../../common/platform/clock.ts";
import type { ConsumerMetrics } from "../diagnostics/client-metrics.ts";
import { WakeTimer } from "../reading/wake-timer.ts";
import type { AcquiredChunk } from "./acquired-chunk.ts";
import type { ShareRecord } from "./share-record.ts";

/** The consumer of a buffer. */
export interface BufferOwner {
  readonly metrics: ConsumerMetrics;
  readonly options: { readonly renewLocks: boolean };
  /** Whether the program gets a record that was taken. If not, the owner acknowledges it. */
  admits(record: ShareRecord): boolean;
}

/** Acquired records: those to take, and those that are not acknowledged. Renews their locks. */
export class ShareBuffer {
  /** The chunk of the last record that {@link take} returned. */
  takenFrom: AcquiredChunk | undefined;
  readonly #owner: BufferOwner;
  readonly #clock: Clock;
  readonly #row: AcquiredChunk[] = [];
  /** Chunks with locked records. */
  readonly #locked = new Set<AcquiredChunk>();
  readonly #renewal: WakeTimer;

  constructor(owner: BufferOwner, clock: Clock) {
    this.#owner = owner;
    this.#clock = clock;
    this.#renewal = new WakeTimer(clock, () => this.#renew());
  }

  /** Whether more records may be acquired. */
  get needsRecords(): boolean {
    return this.#row.length === 0;
  }

  /** Whether there are records to take now. */
  get hasUntaken(): boolean {
    return this.#row.some((chunk) => chunk.hasUntaken);
  }

  /** Whether the program has records that it has not acknowledged. */
  get hasHeld(): boolean {
    for (const chunk of this.#locked) if (chunk.heldCount > 0 && !chunk.isDone) return true;
    return false;
  }

  /** Jobs with more deliveries come first, because a job before them could crash the process, and cost them another. */
  add(chunk: AcquiredChunk): void {
    this.#lock(chunk);
    const at = this.#row.findLastIndex((other) => other.deliveryCount >= chunk.deliveryCount);
    this.#row.splice(at + 1, 0, chunk);
  }

  /** Makes a record that was taken the next one to take, which costs no delivery. A member that is closing has released it. */
  putBack(from: AcquiredChunk, record: ShareRecord, { isUnmovable = false } = {}): void {
    if (record.isAcknowledged) return;
    const chunk = from.again(record);
    chunk.isUnmovable = isUnmovable;
    this.#lock(chunk);
    this.#row.unshift(chunk);
  }

  #lock(chunk: AcquiredChunk): void {
    for (const locked of this.#locked) if (locked.isDone) this.#locked.delete(locked);
    this.#locked.add(chunk);
    if (this.#owner.options.renewLocks) this.#renewal.wakeAt(chunk.renewAtMs);
  }

  #renew(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const chunk of this.#locked) {
      if (chunk.renewAtMs <= nowMs) chunk.renew();
      this.#renewal.wakeAt(chunk.renewAtMs);
    }
  }

  /** The next record whose lock has not expired. Throws like {@link AcquiredChunk.take}. */
  take(): ShareRecord | undefined {
    for (;;) {
      const chunk = this.#row[0];
      if (chunk === undefined) return undefined;
      chunk.dropIfLate();
      const record = chunk.isOver ? undefined : chunk.take();
      if (record !== undefined) {
        if (!this.#owner.admits(record)) continue;
        this.takenFrom = chunk;
        return record;
      }
      this.#row.shift();
      const { metrics } = this.#owner;
      metrics.recordsConsumed += chunk.recordsRead;
      metrics.bytesConsumed += chunk.bytesRead;
    }
  }

  /** A new loop begins: the locks of records that earlier loops have left unacknowledged are no longer renewed. */
  letGoOfAll(): void {
    for (const chunk of this.#locked) chunk.letGoOfAll();
  }

  releaseUntaken(): void {
    for (const chunk of this.#row) chunk.drop(true);
  }

  /** Releases all locked records. */
  releaseAll(): void {
    this.#renewal.cancel();
    for (const chunk of this.#locked) chunk.releaseAll();
  }
}

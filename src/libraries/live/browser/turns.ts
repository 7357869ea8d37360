/** Decides how long a request of a watch may keep its connection. */
import { slotsFor, type Turn } from "./slots.ts";

/** The server sends a frame about every five seconds, so a connection that is silent this long is lost. */
export const SILENCE_MS = 20_000;
/** A watch that takes turns begins at most one request in the time that its snapshots cost, within these limits. */
export const TURN_EVERY_MS = { min: 1_000, max: 5_000 };
/** The cost of snapshots is a time: one millisecond for this many bytes, and a multiple of their delay beyond the usual one. */
const COST = { bytesPerMs: 20, usualDelayMs: 500, delayFactor: 20 };
/** If another watch needs the spare slot, the route has this long to answer, and then its views to begin their snapshots. */
const SPARE_MS = { answer: 2_000, snapshot: 7_000 };
/** A watch whose requests time out stays away from the spare slot for twice their time, and at most this long. */
const SPARE_BAN_MS = 60_000;
/** A watch that has waited this long for a slot tells costly streams to end too, because it would become stale. */
const URGENT_MS = 1_500;
/** The message of an urgent watch counts this long. That watch repeats it while it waits. */
const URGED_MS = 1_000;

export class Turns {
  /** The time at which the last request was sent. */
  requestedMs = 0;
  /** The time at which another watch last said that it had waited too long. */
  urgedMs = -Infinity;
  /** Whether the request has had all its snapshots. */
  #isLoaded = false;
  /** The request's share of the browser's connections, if they are limited. */
  #turn: Turn | undefined;
  /** The time at which the watch began to wait for a slot. */
  #queuedMs = Infinity;
  /** The delay and the cost of the last snapshots. */
  #last = { delayMs: 0, costMs: 0 };
  /** The time of the requests that have timed out since the last snapshots. */
  #wastedMs = 0;

  get isUrgent(): boolean {
    return performance.now() - this.#queuedMs > URGENT_MS && this.#wastedMs < SILENCE_MS;
  }

  /** Resolves when a request may be sent. Its turn lasts until `signal` is aborted. */
  async take(url: string | URL, signal: AbortSignal, onWanted: () => void): Promise<void> {
    this.#isLoaded = false;
    signal.addEventListener("abort", () => this.#end());
    const slots = slotsFor(url);
    this.#queuedMs = performance.now();
    const turn = await slots?.take({
      signal,
      isCheap: this.#last.costMs + this.#wastedMs <= TURN_EVERY_MS.min,
      spareFromMs: this.#queuedMs + Math.min(2 * this.#wastedMs, SPARE_BAN_MS),
      onWanted,
    });
    signal.throwIfAborted();
    this.#turn = turn;
    this.#queuedMs = Infinity;
    this.requestedMs = performance.now();
  }

  noteLoaded(bytes: number): void {
    if (this.#isLoaded) return;
    const delayMs = performance.now() - this.requestedMs;
    const lateMs = Math.max(0, delayMs - COST.usualDelayMs);
    this.#last = { delayMs, costMs: bytes / COST.bytesPerMs + lateMs * COST.delayFactor };
    this.#isLoaded = true;
    this.#wastedMs = 0;
  }

  /** Returns the time from this request to the next one, if the request has had its share of a connection. */
  overAfterMs(request: { hasAnswer: boolean; isLoading: boolean }): number | undefined {
    const turn = this.#turn;
    if (turn === undefined) return undefined;
    const { delayMs, costMs } = this.#last;
    const usedMs = performance.now() - this.requestedMs;
    if (this.#isLoaded) {
      const isUrged = performance.now() - this.urgedMs < URGED_MS;
      const mayKeep = costMs > TURN_EVERY_MS.min && usedMs < costMs && !isUrged;
      return !turn.mayStream || (turn.isWanted && !mayKeep) ? costMs : undefined;
    }
    if (!turn.isWanted || request.isLoading) return undefined;
    // Only the spare slot is taken early from a request that still waits for its snapshots.
    const spareMs = request.hasAnswer ? SPARE_MS.snapshot : SPARE_MS.answer;
    return usedMs >= Math.max(turn.isSpare ? spareMs : SILENCE_MS, 2 * delayMs) ? 0 : undefined;
  }

  #end(): void {
    const usedMs = performance.now() - this.requestedMs;
    if (this.#turn && !this.#isLoaded && usedMs >= SPARE_MS.answer) this.#wastedMs += usedMs;
    this.#turn = undefined;
    this.#queuedMs = Infinity;
  }
}

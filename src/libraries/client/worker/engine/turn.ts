import { retryLaterIn } from "../../failures/handler-errors.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { Slots } from "./slots.ts";
import type { Delivery } from "./source.ts";

/** A retry after a shorter call goes before those of a service that hangs. */
const QUICK_MS = 1_000;

/** What the turns of an engine share. */
export interface TurnContext {
  readonly slots: Slots;
  /** **Retries take at most half of the slots**, because a service that is down often hangs. A retry needs one of these too. */
  readonly retrySlots: Slots;
  onAtWork(isAtWork: boolean): void;
}

/** The engine's state of a lane: its delivery, its slot, and what it knows of the failures. A failed record waits without a slot. */
export class Turn {
  delivery: Delivery;
  /** How often the first record has failed here, including the errors that use up no attempt. */
  errors = 0;
  /** The count of successes in the partition when the last call began. */
  successesBefore = 0;
  /** How long the last failed call has taken. */
  lastCallMs = 0;
  /** Whether the last call has timed out, or has failed in an earlier turn or instance. */
  mayHang: boolean;
  readonly #context: TurnContext;
  #slot: "none" | "plain" | "retry" = "none";
  #isAlone = false;
  /** For each half of a failed batch that is not done, the number of records after it. The present half is the last. */
  #halves: number[] | undefined;

  constructor(context: TurnContext, delivery: Delivery, hasSlot: boolean) {
    this.#context = context;
    this.delivery = delivery;
    this.mayHang = delivery.hasFailed === true;
    if (this.mayHang) this.errors = 1;
    if (!hasSlot) return;
    this.#slot = "plain";
    this.setAtWork(true);
  }

  /** Whether the next call needs no {@link takeSlot}. */
  get isReady(): boolean {
    return (
      this.#slot === "plain" &&
      this.errors === 0 &&
      !this.#isAlone &&
      !this.delivery.runsAlone &&
      !this.#context.slots.isPaused
    );
  }

  /** The number of records for the next call. A rerun, and a record that has failed before or cannot be decoded, runs singly. */
  get callLength(): number {
    const { delivery } = this;
    const { records, failures } = delivery;
    if (records.length === 1 || delivery.runsAlone) return 1;
    const isSingle = (record: ConsumerRecord): boolean =>
      record.isRerun ||
      delivery.errorOf(record) !== undefined ||
      (!failures.isClean && failures.attemptsOf(record.offset) > 0);
    const limit = records.length - (this.#halves?.at(-1) ?? 0);
    let end = 0;
    while (end < limit && !isSingle(records[end]!)) end++;
    return Math.max(1, end);
  }

  /** The error of the first record, if no attempt can decode it. */
  get undecodable(): Error | undefined {
    const error = this.delivery.errorOf(this.delivery.records[0]!);
    return error === undefined || retryLaterIn(error) !== undefined ? undefined : error;
  }

  /** Resolves with false if the wait is cancelled. */
  async takeSlot(): Promise<boolean> {
    const { slots, retrySlots } = this.#context;
    const { waits, runsAlone } = this.delivery;
    const isRetry = this.errors > 0;
    this.freeSlot();
    if (isRetry && !(await retrySlots.take(waits, { isUrgent: this.lastCallMs < QUICK_MS })))
      return false;
    while (await slots.take(waits, { isExclusive: runsAlone })) {
      if (!slots.isPaused && !waits.aborted) {
        this.#slot = isRetry ? "retry" : "plain";
        this.#isAlone = runsAlone;
        this.setAtWork(true);
        return true;
      }
      slots.release();
    }
    if (isRetry) retrySlots.release();
    return false;
  }

  freeSlot(): void {
    if (this.#slot === "none") return;
    if (this.#slot === "retry") this.#context.retrySlots.release();
    this.#context.slots.release();
    this.#slot = "none";
    this.setAtWork(false);
  }

  setAtWork(isAtWork: boolean, delivery = this.delivery): void {
    delivery.setAtWork(isAtWork);
    this.#context.onAtWork(isAtWork);
  }

  /** The first records have failed together, so their halves get a call each. */
  halve(count: number): void {
    const after = this.delivery.records.length - count;
    this.#halves ??= [];
    this.#halves.push(after + Math.floor(count / 2));
    this.errors = 0;
  }

  done(count: number, outcome: "success" | "letter"): void {
    const { delivery } = this;
    delivery.done(count, outcome);
    this.errors = 0;
    this.mayHang = false;
    while ((this.#halves?.at(-1) ?? -1) >= delivery.records.length) this.#halves!.pop();
    if (this.#slot !== "retry") return;
    this.#slot = "plain";
    this.#context.retrySlots.release();
  }

  /** Ends the delivery. Returns whether the lane has another one, which keeps the slot. */
  next(): boolean {
    const next = this.delivery.end();
    if (next === undefined) return false;
    this.delivery = next;
    return true;
  }
}

import { MoldauError } from "../../core/errors.ts";
import type { Timer } from "../../platform/clock.ts";
import type { ByteString } from "../state/byte-string.ts";
import type { TimeBounds } from "../task/contract.ts";
import type { Item } from "./item.ts";
import { Operator, type Job, type Place } from "./operator.ts";
import { Queue } from "./queue.ts";
import { holdBefore } from "./stream-time.ts";

/** The records that the step takes for each call that may run. A commit waits for all of them. */
const RECORDS_PER_CALL_MAX = 4;

export interface MapAsyncSettings {
  readonly change: (value: unknown, meta: Item & { readonly signal: AbortSignal }) => unknown;
  readonly concurrency: number;
  readonly timeoutMs: number;
}

interface Call {
  readonly item: Item;
  readonly sequence: number;
  /** The time of the input when the record came. Later steps see it until the result has left. */
  readonly bounds: TimeBounds;
  nextOfKey: Call | undefined;
  outcome: PromiseSettledResult<unknown> | undefined;
}

export class MapAsync extends Operator {
  readonly #settings: MapAsyncSettings;
  /** The calls of the current job. They start only if it succeeds. */
  readonly #added: Call[] = [];
  readonly #inOrder = new Queue<Call>();
  readonly #startable = new Queue<Call>();
  readonly #lastOfKey = new Map<ByteString, Call>();
  readonly #running = new Map<Call, { readonly abort: AbortController; readonly timer: Timer }>();

  constructor(place: Place, settings: MapAsyncSettings) {
    super(place);
    this.#settings = settings;
  }

  get isFull(): boolean {
    return this.#inOrder.size >= RECORDS_PER_CALL_MAX * this.#settings.concurrency;
  }

  /** The number of the input record whose result leaves next, or `Infinity`. */
  get nextSequence(): number {
    return this.#inOrder.first?.sequence ?? Infinity;
  }

  override receive(item: Item): void {
    const { bounds } = this.place.inputs[0] ?? this;
    const { sequence } = this.task;
    this.#added.push({
      item,
      sequence,
      bounds: { ...bounds },
      nextOfKey: undefined,
      outcome: undefined,
    });
  }

  override undo(): void {
    this.#added.length = 0;
  }

  override updateTime(): void {
    const call = this.#inOrder.first;
    if (call === undefined) return super.updateTime();
    Object.assign(this.bounds, call.bounds);
    holdBefore(this.bounds, Math.max(call.item.time, call.bounds.reached));
  }

  /** Starts the calls of a job that has succeeded. */
  startAdded(): void {
    for (const call of this.#added) {
      const key = call.item.rawKey;
      const before = key === null ? undefined : this.#lastOfKey.get(key);
      if (before === undefined) this.#startable.push(call);
      else before.nextOfKey = call;
      if (key !== null) this.#lastOfKey.set(key, call);
      this.#inOrder.push(call);
    }
    this.#added.length = 0;
    this.#startCalls();
  }

  /** The job that passes on the next result, if its call has ended. */
  take(): Job | undefined {
    const call = this.#inOrder.first;
    if (call?.outcome === undefined) return undefined;
    this.#inOrder.shift();
    const { item, outcome } = call;
    const run = () => {
      if (outcome.status === "rejected") throw outcome.reason;
      this.forward(item.with(outcome.value));
    };
    return { operator: this, item, run };
  }

  close(): void {
    for (const { abort, timer } of this.#running.values()) {
      timer.cancel();
      abort.abort();
    }
    this.#running.clear();
  }

  #startCalls(): void {
    while (this.#running.size < this.#settings.concurrency) {
      const call = this.#startable.shift();
      if (call === undefined) return;
      this.#start(call);
    }
  }

  #start(call: Call): void {
    const { change, timeoutMs } = this.#settings;
    const abort = new AbortController();
    const timer = this.task.clock.setTimer(timeoutMs, () => {
      const reason = new MoldauError(`the call did not end within ${timeoutMs} ms`, {
        code: "TIMED_OUT",
        remedy: "Check the service that mapAsync calls, or raise its timeoutMs.",
      });
      abort.abort(reason);
      this.#end(call, { status: "rejected", reason });
    });
    this.#running.set(call, { abort, timer });
    const meta = Object.assign(call.item.with(call.item.value), { signal: abort.signal });
    new Promise((resolve) => resolve(change(meta.value, meta))).then(
      (value) => this.#end(call, { status: "fulfilled", value }),
      (reason: unknown) => this.#end(call, { status: "rejected", reason }),
    );
  }

  #end(call: Call, outcome: PromiseSettledResult<unknown>): void {
    this.#running.get(call)?.timer.cancel();
    if (!this.#running.delete(call)) return;
    call.outcome = outcome;
    if (call.nextOfKey !== undefined) this.#startable.push(call.nextOfKey);
    else if (call.item.rawKey !== null) this.#lastOfKey.delete(call.item.rawKey);
    this.#startCalls();
    if (call === this.#inOrder.first) this.task.wake();
  }
}

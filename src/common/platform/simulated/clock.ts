import TinyQueue from "tinyqueue";
import type { Clock, Timer, VirtualActivity } from "../clock.ts";
import { nodeClock } from "../node/clock.ts";
import { yieldToEventLoop } from "../waiting.ts";
import { SimProcessLife } from "./process-life.ts";
import type { SimTrace } from "./trace.ts";

/** Label of the timers of programs, to tell them from pending events of the network and disks. */
export const TIMER = "timer";

/** The clock of a world. Its network and disks schedule their events on it, each with a label. */
export interface WorldClock extends Clock {
  /** Like {@link Clock.setTimer}, with a label for the trace. */
  schedule(delayMs: number, label: string, fire: () => void): Timer;
}

/** Why {@link SimClock.run} returned. */
export type RunEnd = "idle" | "time" | "events" | "stopped";

export interface RunOptions {
  /** Returns when no event is left before this time of {@link SimClock.monotonicMs}. */
  readonly untilMs?: number;
  /** Returns after as many events. */
  readonly eventsMax?: number;
  /** Called before each event, after all promises have settled. Returning true ends the run. */
  readonly stop?: () => boolean;
}

/** Default limit of events, so that a world that is never idle ends too. */
const EVENTS_MAX = 10_000_000;
/** Default start of the wall clock. */
const START_MS = 1_700_000_000_000;

class SimEvent implements Timer {
  readonly atMs: number;
  readonly order: number;
  readonly label: string;
  fire: (() => void) | undefined;

  constructor(atMs: number, order: number, label: string, fire: () => void) {
    this.atMs = atMs;
    this.order = order;
    this.label = label;
    this.fire = fire;
  }

  cancel(): void {
    this.fire = undefined;
  }
}

/**
 * Virtual time: a queue of events, run one at a time in the order of their times, then of scheduling. Time
 * passes only between events. All promises settle between two events, in the order of the engine's queue, so
 * that a run depends only on its seed.
 */
export class SimClock implements WorldClock {
  readonly #trace: SimTrace | undefined;
  readonly #startMs: number;
  readonly #queue = new TinyQueue<SimEvent>([], (a, b) => a.atMs - b.atMs || a.order - b.order);
  #order = 0;
  #nowMs = 0;
  #wallShiftMs = 0;

  constructor(options: { readonly startMs?: number; readonly trace?: SimTrace } = {}) {
    this.#startMs = options.startMs ?? START_MS;
    this.#trace = options.trace;
  }

  nowMs(): number {
    return Math.floor(this.#startMs + this.#nowMs + this.#wallShiftMs);
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    return this.schedule(delayMs, TIMER, fire);
  }

  defer(fire: () => void): void {
    this.schedule(0, "defer", fire);
  }

  /** Like {@link setTimer}, with a label for the trace. */
  schedule(delayMs: number, label: string, fire: () => void): Timer {
    const delay = Number.isFinite(delayMs) ? Math.max(delayMs, 0) : Number.MAX_SAFE_INTEGER;
    const event = new SimEvent(this.#nowMs + delay, this.#order++, label, fire);
    this.#queue.push(event);
    return event;
  }

  /** Moves the wall clock forwards or backwards. The monotonic clock stays. */
  shiftWallClock(byMs: number): void {
    this.#wallShiftMs += byMs;
    this.#trace?.note("wall clock", byMs);
  }

  /** Number of queued events, including cancelled ones. */
  get waiting(): number {
    return this.#queue.length;
  }

  /** Time of the next event, by {@link monotonicMs}; `undefined` when there is none. */
  get nextAtMs(): number | undefined {
    return this.#next()?.atMs;
  }

  /** Runs the next event. The caller makes sure that all promises have settled. */
  step(): void {
    const event = this.#next();
    if (event === undefined) return;
    this.#queue.pop();
    this.#nowMs = Math.max(this.#nowMs, event.atMs);
    if (this.#trace !== undefined) this.#trace.nowMs = this.#nowMs;
    this.#trace?.note(event.label, this.#nowMs);
    event.fire?.();
  }

  /** Moves the time forwards, but not beyond the next event. */
  passTo(atMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, Math.min(atMs, this.nextAtMs ?? Infinity));
  }

  /** Runs the events that are due. Rejects with the error that an event throws. */
  async run(options: RunOptions = {}): Promise<RunEnd> {
    const { untilMs = Infinity, eventsMax = EVENTS_MAX, stop } = options;
    for (let events = 0; ;) {
      await worldSettled();
      while (realWork.size > 0) await promisesSettled();
      if (stop?.() === true) return "stopped";
      const event = this.#next();
      if (event === undefined || event.atMs > untilMs) {
        if (untilMs !== Infinity) this.passTo(untilMs);
        return event === undefined ? "idle" : "time";
      }
      if (events++ === eventsMax) return "events";
      this.step();
    }
  }

  /** Runs the events of the next `durationMs`. */
  advance(durationMs: number): Promise<RunEnd> {
    return this.run({ untilMs: this.#nowMs + durationMs });
  }

  /** Runs until the promise settles, and returns its result. Throws when the world is idle before. */
  async wait<T>(promise: Promise<T>, eventsMax = EVENTS_MAX): Promise<T> {
    let settled = false;
    const note = (): void => {
      settled = true;
    };
    promise.then(note, note);
    const end = await this.run({ eventsMax, stop: () => settled });
    if (!settled) throw new Error(`the promise never settles: the world is at rest (${end})`);
    return promise;
  }

  /** The first event that is not cancelled; it stays in the queue. */
  #next(): SimEvent | undefined {
    const queue = this.#queue;
    while (queue.length > 0 && queue.peek()!.fire === undefined) queue.pop();
    return queue.peek();
  }
}

/** No event of any world runs until these have settled. */
const realWork = new Set<Promise<unknown>>();

/** One turn of the real event loop, after which every promise that can settle has settled. */
export async function promisesSettled(): Promise<void> {
  do {
    if (realWork.size > 0) await Promise.allSettled(realWork);
    await yieldToEventLoop(nodeClock);
  } while (realWork.size > 0);
}

/** Callbacks that are requested at once. A loop of Node runs them all, and settles the promises after each. */
const CALLBACKS_AT_ONCE = 64;
let callbacksAhead = 0;
/** Worlds that wait for their next event. Each callback resolves the first. */
const waitingWorlds: (() => void)[] = [];

function settled(): void {
  callbacksAhead--;
  waitingWorlds.shift()?.();
}

/** As {@link promisesSettled}, and cheaper: a world has no real sockets, for which the event loop would look each time. */
function worldSettled(): Promise<void> {
  return new Promise((resolve) => {
    waitingWorlds.push(resolve);
    if (callbacksAhead >= waitingWorlds.length) return;
    for (; callbacksAhead < CALLBACKS_AT_ONCE; callbacksAhead++) nodeClock.defer(settled);
  });
}

/**
 * The clock of one process. After the process is killed its timers never fire, and new ones have no effect.
 */
export class SimProcessClock implements Clock {
  readonly virtual: VirtualActivity | undefined;
  readonly #clock: WorldClock;
  readonly #life: SimProcessLife;
  readonly #wallShiftMs: () => number;

  /** `wallShiftMs` is how far the wall clock of the host is ahead of that of the world. */
  constructor(
    clock: WorldClock,
    life: SimProcessLife = new SimProcessLife(),
    wallShiftMs: () => number = () => 0,
  ) {
    this.virtual = clock.virtual;
    this.#clock = clock;
    this.#life = life;
    this.#wallShiftMs = wallShiftMs;
  }

  nowMs(): number {
    return this.#clock.nowMs() + this.#wallShiftMs();
  }

  monotonicMs(): number {
    return this.#life.monotonicMs(this.#clock);
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    const aheadMs = this.monotonicMs() - this.#clock.monotonicMs();
    // As in Node, a timer that is due can still be cancelled while it waits for a blocked process.
    let pending: (() => void) | undefined = fire;
    const event = this.#clock.schedule(aheadMs + delayMs, TIMER, () =>
      this.#life.call(() => pending?.()),
    );
    return {
      cancel: () => {
        pending = undefined;
        event.cancel();
      },
    };
  }

  defer(fire: () => void): void {
    this.setTimer(0, fire);
  }

  standStillFor(work: Promise<unknown>): void {
    const forget = (): boolean => realWork.delete(work);
    realWork.add(work);
    work.then(forget, forget);
  }

  kill(): void {
    this.#life.end();
  }
}

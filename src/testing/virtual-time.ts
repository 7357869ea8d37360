import type { Timer, VirtualActivity } from "../common/platform/clock.ts";
import { nodeClock } from "../common/platform/node/clock.ts";
import { promisesSettled, SimClock, TIMER } from "../common/platform/simulated/clock.ts";
import { sleep } from "../common/platform/waiting.ts";
import { MachineCalls } from "./machine-calls.ts";
import { TestActivity } from "./test-activity.ts";
import type { TestTime } from "./test-time.ts";

/** The pause between two steps of time while a loop works. */
const LOOK_MS = 1;
/** Turns of the event loop without new work after which everything is settled. */
const QUIET_TURNS = 2;

/** How much faster than the machine's clock time may pass while a loop works on a record. */
const PACE_AT_WORK = 50;
/** Most real time that counts between two checks, so that a busy machine does not accelerate virtual time. */
const LOOK_MS_MAX = 10;

interface Waiter {
  /** End of the wait; `undefined` waits until nothing is in progress. */
  readonly untilMs: number | undefined;
  readonly resolve: () => void;
}

export interface VirtualTimeOptions {
  /** The initial time, in milliseconds since 1970. */
  readonly startMs: number;
  /** Whether time passes by itself when everything waits for it. Otherwise only {@link VirtualTime.advance} moves it. */
  readonly flows: boolean;
  /** Whether the program works on a record, perhaps with a database that does not know this clock. Then time is slower. */
  readonly isAtWork?: () => boolean;
}

/**
 * A clock without real waiting: when all promises have settled and no call of the machine is pending, time jumps to the
 * next event.
 */
export class VirtualTime implements TestTime {
  readonly virtual: VirtualActivity = new TestActivity(this);
  readonly #clock: SimClock;
  readonly #waiters = new Set<Waiter>();
  readonly #machineCalls = new MachineCalls();
  readonly #flows: boolean;
  readonly #isAtWork: () => boolean;
  /** Number of callers that wait and need time to pass. */
  #hurrying = 0;
  #underWay = 0;
  /** Pending work of the machine, which needs real time. */
  #machineWork = 0;
  /** Changes whenever an event is scheduled. */
  #scheduled = 0;
  #wake: (() => void) | undefined;
  #isClosed = false;

  constructor({ startMs, flows, isAtWork = () => false }: VirtualTimeOptions) {
    this.#clock = new SimClock({ startMs });
    this.#flows = flows;
    this.#isAtWork = isAtWork;
    this.#drive().catch(throwAlone);
  }

  nowMs(): number {
    return this.#clock.nowMs();
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    return this.schedule(delayMs, TIMER, fire);
  }

  defer(fire: () => void): void {
    this.schedule(0, TIMER, fire);
  }

  schedule(delayMs: number, label: string, fire: () => void): Timer {
    const isWork = delayMs <= 0 || label !== TIMER;
    if (isWork) this.#underWay++;
    let isOver = false;
    const over = (): boolean => {
      if (isOver) return false;
      isOver = true;
      if (isWork) this.#underWay--;
      return true;
    };
    const timer = this.#clock.schedule(delayMs, label, () => {
      if (over()) fire();
    });
    this.#scheduled++;
    this.#wakeUp();
    return {
      cancel() {
        if (over()) timer.cancel();
      },
    };
  }

  begin(): () => void {
    this.#machineWork++;
    let isDone = false;
    return () => {
      if (isDone) return;
      isDone = true;
      this.#machineWork--;
      this.#wakeUp();
    };
  }

  settle(): Promise<void> {
    return this.#wait(undefined);
  }

  advance(durationMs: number): Promise<void> {
    return this.#wait(this.#clock.monotonicMs() + durationMs);
  }

  async passDuring<T>(work: () => Promise<T>): Promise<T> {
    this.#hurrying++;
    this.virtual.wake();
    this.#wakeUp();
    try {
      return await work();
    } finally {
      this.#hurrying--;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#machineCalls.close();
    this.#wakeUp();
    for (const { resolve } of this.#waiters) resolve();
    this.#waiters.clear();
  }

  #wait(untilMs: number | undefined): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    this.virtual.wake();
    return new Promise((resolve) => {
      this.#waiters.add({ untilMs, resolve });
      this.#wakeUp();
    });
  }

  #wakeUp(): void {
    this.#wake?.();
    this.#wake = undefined;
  }

  async #drive(): Promise<void> {
    for (let quiet = 0; !this.#isClosed;) {
      const before = this.#scheduled;
      await promisesSettled();
      if (this.#isClosed) return;
      const clock = this.#clock;
      const nextMs = clock.nextAtMs;
      if (nextMs !== undefined && nextMs <= clock.monotonicMs()) {
        quiet = 0;
        this.#step();
        continue;
      }
      quiet = this.#scheduled === before ? quiet + 1 : 0;
      if (quiet < QUIET_TURNS) continue;
      if (this.#serveWaiters(nextMs)) quiet = 0;
      else if (!this.#mayPass(nextMs)) await this.#somethingNew();
      else {
        await this.#machineCalls.ended();
        // Calls of the machine that have ended may have scheduled events that are due now.
        if (this.#scheduled === before && !this.#isClosed) {
          if (this.#isHurried(nextMs) || !this.#isAtWork()) this.#pass(nextMs);
          else await this.#passSlowly(nextMs);
        }
        quiet = 0;
      }
    }
  }

  /** Whether a wait has ended: its caller runs before time continues. */
  #serveWaiters(nextMs: number | undefined): boolean {
    const nowMs = this.#clock.monotonicMs();
    const isAtRest = this.#underWay + this.#machineWork === 0;
    let isAny = false;
    for (const waiter of this.#waiters) {
      const { untilMs, resolve } = waiter;
      const isOver = untilMs === undefined ? isAtRest : untilMs <= nowMs;
      if (!isOver) continue;
      this.#waiters.delete(waiter);
      isAny = true;
      resolve();
    }
    if (isAny) return true;
    const targetMs = this.#targetMs();
    if (targetMs === undefined || (nextMs !== undefined && nextMs <= targetMs)) return false;
    this.#clock.passTo(targetMs);
    return true;
  }

  /** The next time that a caller waits for. */
  #targetMs(): number | undefined {
    let target: number | undefined;
    for (const { untilMs } of this.#waiters) {
      if (untilMs !== undefined) target = Math.min(target ?? Infinity, untilMs);
    }
    return target;
  }

  #mayPass(nextMs: number | undefined): nextMs is number {
    if (nextMs === undefined || this.#machineWork > 0) return false;
    return this.#flows || this.#isHurried(nextMs);
  }

  /** Whether time may pass up to here. */
  #isHurried(nextMs: number): boolean {
    if (this.#hurrying > 0) return true;
    const targetMs = this.#targetMs();
    if (targetMs !== undefined && nextMs <= targetMs) return true;
    // Callers that wait until nothing is in progress need time to pass.
    return this.#underWay > 0 && [...this.#waiters].some(({ untilMs }) => untilMs === undefined);
  }

  #pass(nextMs: number): void {
    this.#clock.passTo(nextMs);
    this.#step();
  }

  async #passSlowly(nextMs: number): Promise<void> {
    const beganMs = nodeClock.monotonicMs();
    await sleep(nodeClock, LOOK_MS);
    const lookMs = Math.min(nodeClock.monotonicMs() - beganMs, LOOK_MS_MAX);
    this.#clock.passTo(Math.min(nextMs, this.#clock.monotonicMs() + lookMs * PACE_AT_WORK));
  }

  #step(): void {
    try {
      this.#clock.step();
    } catch (thrown) {
      throwAlone(thrown);
    }
  }

  #somethingNew(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }
}

/** Throws outside of any caller, as a failing timer does. */
function throwAlone(thrown: unknown): void {
  nodeClock.defer(() => {
    throw thrown;
  });
}

import { largest } from "../../../../common/core/lists.ts";
import type { Clock, Timer } from "../../../../common/platform/clock.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { remedyFor } from "../../failures/failure-text.ts";
import type { Call } from "./call.ts";
import type { Slots } from "./slots.ts";

const CHECK_MS_MAX = 1_000;
/** How long a call may take to react to its signal, unless its timeout is shorter. */
const ABORT_GRACE_MS = 5_000;

export interface WatchPlan {
  readonly cluster: Cluster;
  readonly group: string;
  readonly timeoutMs: number;
  /** When a call without a timeout counts as stuck. */
  readonly maxPollIntervalMs: number;
}

/** Aborts and reports the calls that take too long. One timer serves all calls, and runs only while there are some. */
export class CallWatch {
  /** The running calls, in the order of their beginning. */
  readonly calls: Call[] = [];
  readonly #plan: WatchPlan;
  readonly #clock: Clock;
  readonly #stuckMs: number;
  readonly #checkMs: number;
  readonly #slots: Slots;
  readonly #onAlive: () => void;
  #timer: Timer | undefined;
  #isStopped = false;

  /** `onAlive` is called at each check during a pause, and while a call is not stuck. */
  constructor(plan: WatchPlan, slots: Slots, onAlive: () => void) {
    const { timeoutMs, maxPollIntervalMs } = plan;
    this.#plan = plan;
    this.#clock = plan.cluster.platform.clock;
    this.#stuckMs =
      timeoutMs === Infinity ? maxPollIntervalMs : timeoutMs + Math.min(timeoutMs, ABORT_GRACE_MS);
    this.#checkMs = Math.max(1, Math.min(CHECK_MS_MAX, maxPollIntervalMs / 4, timeoutMs));
    this.#slots = slots;
    this.#onAlive = onAlive;
  }

  /** The age of the oldest call that was reported as stuck, or -1. */
  get stuckAgeMs(): number {
    const nowMs = this.#clock.monotonicMs();
    return largest(
      Array.from(this.calls, ({ isStuck, beganMs }) => (isStuck ? nowMs - beganMs : -1)),
      -1,
    );
  }

  /** A call or a pause has begun. */
  wake(): void {
    if (this.#timer === undefined) this.#schedule(this.#checkMs);
  }

  /** A `Set` or `splice` would allocate for each call. */
  remove(call: Call): void {
    const { calls } = this;
    for (let at = calls.indexOf(call) + 1; at < calls.length; at++) calls[at - 1] = calls[at]!;
    calls.pop();
    if (call.isStuck) this.#slots.setStuck(false);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #schedule(delayMs: number): void {
    if (!this.#isStopped) this.#timer = this.#clock.setTimer(delayMs, () => this.#checkAll());
  }

  #checkAll(): void {
    const nowMs = this.#clock.monotonicMs();
    let nextMs = this.#slots.isPaused ? this.#checkMs : Infinity;
    for (const call of this.calls) {
      if (!call.isStuck)
        nextMs = Math.min(nextMs, this.#checkMs, this.#check(call, nowMs - call.beganMs));
    }
    this.#timer = undefined;
    if (nextMs === Infinity) return;
    this.#schedule(Math.ceil(nextMs));
    this.#onAlive();
  }

  /** Returns the time until the call's timeout, or `Infinity`. */
  #check(call: Call, ageMs: number): number {
    const { timeoutMs } = this.#plan;
    if (ageMs >= timeoutMs && !call.isOverdue) {
      if (call.brokerWaits > 0) this.#warnOfBrokers(call);
      call.timeOut(timeoutMs);
    } else if (call.brokerWaits > 0) {
      // A restart does not help in an outage of the brokers, so the time to react to the signal begins when they answer.
      if (call.isOverdue) call.beganMs += ageMs - timeoutMs;
    } else if (ageMs >= this.#stuckMs) this.#report(call, ageMs);
    return ageMs < timeoutMs ? timeoutMs - ageMs : Infinity;
  }

  #warnOfBrokers(call: Call): void {
    const { cluster, group } = this.#plan;
    const remedy = "Check the network, and run `moldau cluster health`.";
    cluster.logger.warn(
      "a transaction is still waiting for the brokers, and the worker keeps trying",
      { group, ...placeOf(call), remedy },
    );
  }

  #report(call: Call, ageMs: number): void {
    const { cluster, group } = this.#plan;
    const place = placeOf(call);
    const message = call.isOverdue
      ? "a call has not returned, although its signal was aborted"
      : "a call has not returned within maxPollIntervalMs";
    const cause = { name: "StuckCall", message };
    const sinceMs = this.#clock.nowMs() - ageMs;
    call.isStuck = true;
    call.delivery.stuck?.();
    this.#slots.setStuck(true);
    const canReset = !call.delivery.failures.isOfJob;
    call.delivery.failures.stuck(place.offset, cause, sinceMs);
    cluster.logger.warn(message, {
      group,
      ...place,
      runningMs: Math.round(ageMs),
      remedy: remedyFor(group, { ...place, ...cause, sinceMs, attempts: 0 }, [], canReset),
    });
  }
}

function placeOf({ delivery: { partition, offset } }: Call) {
  return { topic: partition.topic, partition: partition.partition, offset };
}

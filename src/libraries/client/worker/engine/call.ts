import type { Cluster } from "../../cluster/cluster.ts";
import { clientError } from "../../errors/errors.ts";
import { RetryLater } from "../../failures/handler-errors.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { WorkerCall } from "../worker-function.ts";
import type { Delivery } from "./source.ts";

export type Given = ConsumerRecord | ConsumerRecord[];

/** The program's function. */
export type Work = (given: Given, call: WorkerCall) => unknown;

/**
 * A transaction of Kafka or PostgreSQL around the program's function. It returns normally if it has committed, so it must not commit
 * if the call's signal was aborted before `next` returned.
 */
export type Around = (given: Given, call: Call, next: Work) => Promise<void>;

/** One run of the program's function, for the first `count` records of a delivery. */
export class Call {
  readonly delivery: Delivery;
  readonly count: number;
  /** The first record that the function gets. */
  readonly record: ConsumerRecord;
  /** When the call began, on the monotonic clock. */
  beganMs: number;
  /** The number of things that its transaction awaits from the brokers. */
  brokerWaits = 0;
  isOverdue = false;
  /** Whether its transaction was waiting for the brokers when it became overdue. */
  isLateByBrokers = false;
  isStuck = false;
  /** Whether the worker has stopped, or has lost the delivery. */
  isCancelled = false;
  onEnded: (() => void) | undefined;
  readonly #cluster: Cluster;
  readonly #controller = new AbortController();

  constructor(
    cluster: Cluster,
    delivery: Delivery,
    record: ConsumerRecord,
    count: number,
    nowMs: number,
  ) {
    this.#cluster = cluster;
    this.delivery = delivery;
    this.count = count;
    this.record = record;
    this.beganMs = nowMs;
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** The time until {@link restartTimeout} does not count. */
  pauseTimeout(): void {
    this.beganMs = Infinity;
  }

  /** Gives the call its whole timeout from now on. */
  restartTimeout(): void {
    this.beganMs = this.#cluster.platform.clock.monotonicMs();
  }

  timeOut(timeoutMs: number): void {
    this.isOverdue = true;
    this.isLateByBrokers = this.brokerWaits > 0;
    const message = `the call took longer than timeoutMs (${timeoutMs} ms)`;
    this.#controller.abort(new DOMException(message, "TimeoutError"));
  }

  cancel(reason: string): void {
    this.isCancelled = true;
    this.#controller.abort(clientError("CANCELLED", reason));
  }

  /** For a retry that may hang again, so that a rebalance or a stop does not wait for it. */
  cancelWith(signal: AbortSignal): void {
    const cancel = (): void => this.cancel("the worker stops, or gives the partition up");
    signal.addEventListener("abort", cancel);
    this.onEnded = () => signal.removeEventListener("abort", cancel);
  }

  /** Call this after a wait, before the program's function. */
  cancelIfLost(): void {
    if (this.delivery.isLost(this.#cluster.platform.clock.monotonicMs())) this.cancelAsLost();
  }

  cancelAsLost(): void {
    const { isOfJob } = this.delivery.failures;
    this.cancel(isOfJob ? "the job has lost its lock" : "the group has taken the partition away");
  }

  /** Whether it has timed out, and no broker is to blame. */
  get isTooSlow(): boolean {
    return this.isOverdue && !this.#hasMetOutage;
  }

  get #hasMetOutage(): boolean {
    return this.isLateByBrokers || this.#cluster.lastSilenceMs >= this.beganMs;
  }

  /** **A function that returns after its signal was aborted has failed**, because it may have left work out. */
  checkReturn(): void {
    if (!this.isOverdue && !this.isCancelled) return;
    const cause: unknown = this.signal.reason;
    throw this.#hasMetOutage ? new RetryLater("a broker did not answer in time", { cause }) : cause;
  }
}

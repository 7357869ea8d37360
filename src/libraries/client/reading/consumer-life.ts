import type { Timer } from "../../../common/platform/clock.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { ConsumerCloseOptions } from "./consumer-arguments.ts";
import type { ReadingCore } from "./reading-core.ts";

/**
 * How long a consumer keeps its partitions after a loop has ended. A program that starts the next loop at once saves
 * its group a rebalance; a consumer that is no longer used does not hold up the others.
 */
const KEPT_MS = 200;

/** A consumer that its client can close. */
export interface Closable {
  readonly isClosed: boolean;
  readonly isAtWork: boolean;
  close(options?: ConsumerCloseOptions): Promise<void>;
}

/** The consumers that a client closes with itself. Idle ones are removed, so that they can be garbage collected. */
export interface KeptConsumers {
  add(consumer: Closable): unknown;
  delete(consumer: Closable): unknown;
}

type Core = Pick<ReadingCore<unknown>, "cluster" | "metrics" | "isStopping"> & {
  readonly options: {
    readonly group: string | undefined;
    readonly signal: AbortSignal | undefined;
  };
  reactivate(): void;
};

/** What a consumer or a share consumer does at each step of its life. */
export interface LifeSteps {
  readonly kept: KeptConsumers | undefined;
  /** The entry in `kept`. */
  readonly owner: Closable | undefined;
  /** Joins the group, or finds the partitions. */
  begin(): Promise<void>;
  /** Releases what an idle consumer does not need. Never rejects. */
  leave(): Promise<void>;
  close(drainMs: number): Promise<void>;
  /** The program's signal was aborted. */
  readonly onAbort: () => void;
}

/** Consumers without a running loop, by client. */
const idleConsumers = new WeakMap<Cluster, Set<ConsumerLife>>();

/**
 * Starts a consumer, makes it leave while no loop reads, and closes it, in this order. After an error many programs create a new
 * consumer and drop the old one without closing it. In a group its partitions would not be read until `maxPollIntervalMs` has passed.
 */
export class ConsumerLife {
  readonly #core: Core;
  readonly #steps: LifeSteps;
  #timer: Timer | undefined;
  #isIdle = false;
  #isSuspended = false;
  #starting: Promise<void> | undefined;
  #leaving: Promise<void> | undefined;
  #closing: Promise<void> | undefined;

  constructor(core: Core, steps: LifeSteps) {
    this.#core = core;
    this.#steps = steps;
  }

  /** Makes idle members of the group leave before another consumer of the same client joins. */
  static async relieve(cluster: Cluster, group: string): Promise<void> {
    const idle = [...(idleConsumers.get(cluster) ?? [])];
    const others = idle.filter((one) => one.#core.options.group === group);
    await Promise.all(others.map((one) => one.#leave()));
  }

  /** Whether no loop is running. */
  get isIdle(): boolean {
    return this.#isIdle;
  }

  get isClosed(): boolean {
    return this.#closing !== undefined;
  }

  /** Set while the consumer leaves because no loop was running. Never rejects. */
  get leaving(): Promise<void> | undefined {
    return this.#leaving;
  }

  /** Follows the program's signal from now on. */
  listen(): void {
    const { signal } = this.#core.options;
    signal?.addEventListener("abort", this.#steps.onAbort);
    if (signal?.aborted === true) this.#steps.onAbort();
  }

  /** Only the first call does something, unless it fails or the consumer has left since. */
  start(): Promise<void> {
    if (!this.isClosed) this.#resume();
    if (this.isClosed || this.#core.isStopping) return Promise.resolve();
    this.#starting ??= this.#begin().catch((thrown: unknown) => {
      this.forgetStart();
      // Closing while it starts is no error.
      if (!this.isClosed && !this.#core.isStopping) throw thrown;
    });
    return this.#starting;
  }

  /** The consumer is no member any more, so the next loop joins again. */
  forgetStart(): void {
    this.#starting = undefined;
  }

  loopStarted(): void {
    this.#isIdle = false;
    this.#endWait();
  }

  loopEnded(keptMs = KEPT_MS): void {
    if (this.isClosed) return;
    const { cluster } = this.#core;
    this.#isIdle = true;
    idleConsumers.set(cluster, (idleConsumers.get(cluster) ?? new Set()).add(this));
    this.#timer?.cancel();
    this.#timer = cluster.platform.clock.setTimer(keptMs, () => void this.#leave());
  }

  /** Drops all references to the consumer from outside, so that it can be garbage collected. */
  suspend(): void {
    const { cluster, metrics, options } = this.#core;
    const { kept, owner, onAbort } = this.#steps;
    this.#isSuspended = true;
    options.signal?.removeEventListener("abort", onAbort);
    cluster.metrics.remove(metrics);
    if (owner !== undefined) kept?.delete(owner);
  }

  close(drainMs: number): Promise<void> {
    this.#core.options.signal?.removeEventListener("abort", this.#steps.onAbort);
    this.loopStarted();
    return (this.#closing ??= this.#steps.close(drainMs));
  }

  async #begin(): Promise<void> {
    await this.#leaving;
    // The consumer may have released its connections while a call waited.
    this.#resume();
    await this.#steps.begin();
  }

  #resume(): void {
    if (!this.#isSuspended) return;
    const { kept, owner } = this.#steps;
    this.#isSuspended = false;
    if (owner !== undefined) kept?.add(owner);
    this.#core.cluster.metrics.restore(this.#core.metrics);
    this.#core.reactivate();
    this.listen();
  }

  #endWait(): void {
    this.#timer?.cancel();
    idleConsumers.get(this.#core.cluster)?.delete(this);
  }

  #leave(): Promise<void> {
    this.#endWait();
    this.#leaving ??= this.#steps.leave().finally(() => (this.#leaving = undefined));
    return this.#leaving;
  }
}

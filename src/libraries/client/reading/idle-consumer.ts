import type { Timer } from "../../../common/platform/clock.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { ConsumerCloseOptions } from "./consumer-arguments.ts";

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

/** Consumers without a running loop, by client. */
const idleConsumers = new WeakMap<Cluster, Set<IdleConsumer>>();

/**
 * Releases partitions, connections and memory of a consumer that no loop reads. After an error many programs create a
 * new consumer and drop the old one without closing it. In a group its partitions would not be read until
 * `maxPollIntervalMs` has passed.
 */
export class IdleConsumer {
  readonly #cluster: Cluster;
  readonly #group: string | undefined;
  readonly #leave: () => Promise<void>;
  #timer: Timer | undefined;
  #isIdle = false;

  /** `leave` releases everything. It never rejects. */
  constructor(cluster: Cluster, group: string | undefined, leave: () => Promise<void>) {
    this.#cluster = cluster;
    this.#group = group;
    this.#leave = leave;
  }

  /** Whether no loop is running. */
  get isIdle(): boolean {
    return this.#isIdle;
  }

  /** A loop has ended. */
  loopEnded(keptMs = KEPT_MS): void {
    this.#isIdle = true;
    let others = idleConsumers.get(this.#cluster);
    if (others === undefined) idleConsumers.set(this.#cluster, (others = new Set()));
    others.add(this);
    this.#timer?.cancel();
    const { clock } = this.#cluster.platform;
    this.#timer = clock.setTimer(keptMs, () => void this.#leaveNow());
  }

  /** The program used the consumer without a loop: the time starts again. */
  used(): void {
    if (this.#isIdle) this.loopEnded();
  }

  /** A loop starts, or the consumer is closed. */
  stop(): void {
    this.#isIdle = false;
    this.#forget();
  }

  #forget(): void {
    this.#timer?.cancel();
    idleConsumers.get(this.#cluster)?.delete(this);
  }

  #leaveNow(): Promise<void> {
    this.#forget();
    return this.#leave();
  }

  /** Makes idle members of the group leave before another consumer of the same client joins. */
  static async relieve(cluster: Cluster, group: string): Promise<void> {
    const others = [...(idleConsumers.get(cluster) ?? [])].filter((one) => one.#group === group);
    await Promise.all(others.map((one) => one.#leaveNow()));
  }
}

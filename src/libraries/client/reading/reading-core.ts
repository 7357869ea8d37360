import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { ConsumerMetrics } from "../diagnostics/client-metrics.ts";
import type { Membership } from "../group/membership.ts";

/** A loop that takes records. It tracks which of them the program is processing. */
export interface RecordLoop<P> {
  /** The first offset of the partition that was taken and is not processed; `undefined` if there is none. */
  firstUndone(partition: P): number | undefined;
  /**
   * Where a commit of the program without an argument stops, if not at {@link firstUndone}. The body of a loop commits its own record or
   * batch, but never records that have not reached the program.
   */
  firstExcluded?(partition: P): number | undefined;
  /** Whether the program is processing records of this loop. */
  readonly isAtWork: boolean;
  /** Whether the program is processing records of the partition. Without this method, all records that are not processed count. */
  isAtWorkOn?(partition: P): boolean;
  /** Whether the program calls `poll`: then only its next call shows that records are processed. */
  readonly isPolled?: boolean;
  /** How many more records the program can start on now, for loops over several at a time. */
  readonly room?: number;
  /** Another loop starts: puts back records that have not reached the program. */
  abandon(): void;
}

/**
 * How long `close` waits for records in process, by default: less than the 10 seconds after which Docker kills a
 * container.
 */
export const CLOSE_DRAIN_MS = 5_000;

/** The base of consumers and share consumers for their loops: waiting for records, failures, and closing. */
export abstract class ReadingCore<P> {
  /** The assigned partitions. */
  abstract readonly partitions: ReadonlyMap<string, TopicPartition>;
  readonly cluster: Cluster;
  readonly channel: string;
  readonly metrics: ConsumerMetrics;
  /** Set for members of a group. */
  membership: Membership | undefined;
  /** The running loop, or the last one. */
  loop: RecordLoop<P> | undefined;
  /**
   * Whether loops get no more records, because the consumer will close once the program has processed those that it
   * has.
   */
  isStopping = false;
  /** Whether loops get no records for now, because the next one needs a schema registry that is not available. */
  isHeldUp = false;
  /** Whether loops must call {@link progressed}. */
  watchesProgress = false;
  readonly #closing = new AbortController();
  readonly #waiting = new Set<() => void>();
  readonly #progressListeners = new Set<() => void>();
  #failure: unknown;
  #hasFailed = false;

  constructor(cluster: Cluster, purpose: string, metrics: ConsumerMetrics) {
    this.cluster = cluster;
    this.channel = cluster.newChannel(purpose);
    this.metrics = metrics;
  }

  /** Aborted when the consumer is closed. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Copies of the assigned partitions for the program, without their state. */
  topicPartitions(): TopicPartition[] {
    return [...this.partitions.values()].map(({ topic, partition }) => ({ topic, partition }));
  }

  /** Whether a loop waits for records. */
  get isWaitedFor(): boolean {
    return this.#waiting.size > 0;
  }

  get isFailing(): boolean {
    return this.#hasFailed;
  }

  /** Ends the running loop with an error. Later errors are dropped until the program got this one. */
  fail(thrown: unknown): void {
    if (this.#hasFailed || this.closing.aborted) return;
    this.#hasFailed = true;
    this.#failure = thrown;
    this.wakeLoop();
  }

  /** Throws the error of {@link fail} once. The next loop tries again. */
  throwFailure(): void {
    if (!this.#hasFailed) return;
    const failure = this.#failure;
    this.#hasFailed = false;
    this.#failure = undefined;
    throw failure;
  }

  /** Resolves when there may be a record or an error, or after the time. */
  waitForChange(maxWaitMs = Infinity): Promise<void> {
    return new Promise((resolve) => {
      const timer =
        maxWaitMs === Infinity
          ? undefined
          : this.cluster.platform.clock.setTimer(maxWaitMs, () => done());
      const done = (): void => {
        timer?.cancel();
        this.#waiting.delete(done);
        resolve();
      };
      this.#waiting.add(done);
    });
  }

  wakeLoop(): void {
    if (this.#waiting.size === 0) return;
    for (const wake of this.#waiting) wake();
  }

  /** Calls the listener whenever records were processed. Returns a function that removes it. */
  onProgress(listener: () => void): () => void {
    this.#progressListeners.add(listener);
    this.watchesProgress = true;
    return () => {
      this.#progressListeners.delete(listener);
      this.watchesProgress = this.#progressListeners.size > 0;
    };
  }

  /** Loops call this when records were processed. */
  progressed(): void {
    for (const listener of this.#progressListeners) listener();
  }

  get #isBusy(): boolean {
    return this.loop?.isAtWork === true;
  }

  /** Gives loops no more records. Calls `idle` when the program has processed those that it has. */
  stopThen(idle: () => void): void {
    this.isStopping = true;
    this.wakeLoop();
    const callWhenIdle = (): void => {
      if (this.#isBusy) return;
      stopWatching();
      idle();
    };
    const stopWatching = this.onProgress(callWhenIdle);
    callWhenIdle();
  }

  /** How long `close` waits by default. Only the next `poll` would show that its records are processed. */
  get drainMs(): number {
    return this.loop?.isPolled === true ? 0 : CLOSE_DRAIN_MS;
  }

  /** Resolves when the program has processed its records, at the latest after the time. */
  drained(drainMs: number): Promise<void> {
    return this.untilProgress(() => drainMs <= 0 || !this.#isBusy, drainMs);
  }

  /** Resolves when processed records have made the condition true, at the latest after the time or the signal. */
  untilProgress(isDone: () => boolean, timeoutMs: number, signal?: AbortSignal): Promise<void> {
    if (isDone() || signal?.aborted === true) return Promise.resolve();
    return new Promise((resolve) => {
      const done = (): void => {
        timer.cancel();
        stop();
        signal?.removeEventListener("abort", done);
        resolve();
      };
      const timer = this.cluster.platform.clock.setTimer(timeoutMs, done);
      const stop = this.onProgress(() => {
        if (isDone()) done();
      });
      signal?.addEventListener("abort", done);
    });
  }

  /** Aborts {@link closing}. */
  protected abort(): void {
    this.#closing.abort();
  }
}

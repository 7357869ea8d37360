import { sleep } from "../../../common/platform/waiting.ts";
import { backoffMs } from "../../../common/wire/backoff.ts";
import { checkRetention } from "../admin/declared-retention.ts";
import { TopicMismatch } from "../admin/ensure.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { Consumer, insideOf, type ConsumerParts } from "../consumer/consumer.ts";
import type { ConsumerCore } from "../consumer/core/consumer-core.ts";
import type { ForEach } from "../consumer/loops/for-each.ts";
import { Gauges } from "../diagnostics/gauges.ts";
import { isRetriableError } from "../errors.ts";
import { createDeadLetterTopic } from "../failures/create-dead-letter-topic.ts";
import { loggable } from "../failures/record-retries.ts";
import { InstanceLock } from "../group/epoch/instance-lock.ts";
import { consumerCloseOptions, type ConsumerCloseOptions } from "../reading/consumer-arguments.ts";
import type { TopicsToRead } from "../reading/topic-selection.ts";
import type { AnyTopic } from "../topics/topic.ts";
import { CodecWatch } from "./codec-watch.ts";
import { checkWorkerFunction, guardedWork } from "./guarded-work.ts";
import { warnOfReplay } from "./replay-warning.ts";
import { warnIfNothingMatches, warnOfOtherFunction } from "./topic-warnings.ts";
import { WorkerCalls } from "./worker-calls.ts";
import { workerExtensions, type WorkerExtension } from "./worker-extension.ts";
import { workerGauges } from "./worker-gauges.ts";
import { workerMembership } from "./worker-membership.ts";
import { WorkerLetters } from "./worker-letters.ts";
import { workerSettingsOf, type WorkerOptions, type WorkerSettings } from "./worker-options.ts";
import { WorkerBacklog, type WorkerStatus } from "./worker-status.ts";
import { WorkerTransactions } from "./worker-transactions.ts";

/** How long a stop waits for calls, and then for the brokers. Kubernetes kills a pod after 30 seconds. */
const DRAIN_MS = 20_000;
const LAST_COMMIT_MS = 5_000;
const REFRESH_MS = 10_000;
const RESTART_BACKOFF = { firstMs: 1_000, maxMs: 30_000 };

/**
 * Calls a function for each record of some topics, with retries, dead letters and a timeout. `kafka.worker` creates and starts it.
 * It commits a record only after a success or a dead letter, so none is lost, but a record can run twice.
 */
export class Worker implements AsyncDisposable {
  /**
   * Resolves when the worker has stopped, or has reached `until`. Rejects only with an error that no retry can cure, such as a
   * missing permission.
   */
  readonly done: Promise<void>;
  readonly #settings: WorkerSettings;
  readonly #consumer: Consumer;
  readonly #core: ConsumerCore;
  readonly #calls: WorkerCalls;
  readonly #transactions: WorkerTransactions | undefined;
  readonly #backlog: WorkerBacklog;
  readonly #letters: WorkerLetters;
  readonly #codecs: CodecWatch;
  readonly #stopRequest = new AbortController();
  readonly #stopped = Promise.withResolvers<void>();
  readonly #onSignal = (): void => this.#beginStop(DRAIN_MS);
  readonly #extension: WorkerExtension | undefined;
  /** The declared topics whose retention is unknown, because they are missing or the brokers have not answered. */
  readonly #unchecked: Set<AnyTopic>;
  #loop: ForEach | undefined;
  /** Never rejects. */
  #partsClosed: Promise<void> | undefined;
  #hasJoined = false;
  #isClosed = false;
  #failure: { readonly thrown: unknown } | undefined;

  /** Throws `INVALID_ARGUMENT` for invalid topics and options. */
  constructor(
    cluster: Cluster,
    topics: TopicsToRead,
    options: WorkerOptions,
    work: (given: never, call: never) => unknown,
    parts: ConsumerParts = {},
  ) {
    const settings = workerSettingsOf(options);
    checkWorkerFunction(work);
    this.#settings = settings;
    const { locks } = cluster.platform;
    const lock =
      settings.removePredecessors && locks ? new InstanceLock(locks, cluster.logger) : undefined;
    this.#extension = workerExtensions.get(work);
    this.#consumer = new Consumer(cluster, topics, settings.consume, {
      ...parts,
      createMembership: workerMembership(parts, lock),
      rules: this.#extension?.readingRules,
    });
    const { core, decoding, retries } = insideOf(this.#consumer);
    decoding.warnsOfRerun = false;
    core.history.expectsCommits = true;
    this.#core = core;
    this.#unchecked = new Set(core.selection.declared);
    this.#transactions = settings.transactional
      ? new WorkerTransactions(this.#consumer, core, settings, (error) => this.#fail(error))
      : undefined;
    this.#calls = new WorkerCalls(core, settings, guardedWork(core, work), this.#transactions);
    this.#extension?.attach((error) => this.#fail(error));
    this.#calls.isExtended = this.#extension !== undefined;
    this.#backlog = new WorkerBacklog(core);
    this.#letters = new WorkerLetters(core, settings);
    decoding.onLetter = (letter) => this.#letters.written(letter);
    if (retries !== undefined) retries.onLetter = decoding.onLetter;
    this.#codecs = new CodecWatch(core, settings.timeoutMs);
    this.done = this.#stopped.promise.then(() => {
      if (this.#failure !== undefined) throw this.#failure.thrown;
    });
    void warnOfOtherFunction(core, work);
    settings.signal?.addEventListener("abort", this.#onSignal);
    if (settings.signal?.aborted === true) this.#onSignal();
    void this.#followRebalances();
    void this.#refreshStatus();
    // A stop may give up on a call or on the brokers, but the lock must outlast both the calls and the membership.
    void this.#run()
      .then(() => this.#partsClosed)
      .then(() => lock?.release());
  }

  /** Answers a probe, without a request to the brokers. */
  status(): WorkerStatus {
    const stuckAgeMs = Math.max(this.#loop?.watch.stuckAgeMs ?? -1, this.#codecs.stuckAgeMs);
    const isStandingBy = this.#extension?.isStandingBy === true;
    const ready = (this.#hasJoined || isStandingBy) && !this.#stopRequest.signal.aborted;
    return {
      ready,
      // In an outage, a call without the signal is stuck until its library gives up. A producer takes two minutes for that.
      alive: stuckAgeMs < this.#core.options.maxPollIntervalMs && this.#failure === undefined,
      stuck: stuckAgeMs >= 0,
      lag: ready && this.#hasJoined ? this.#backlog.lag : undefined,
      oldestFailure: this.#backlog.oldestFailure,
      deadLetters: this.#letters.count,
    };
  }

  /**
   * Waits up to `drainMs` (default 20,000) for the running calls, aborts the rest, commits and leaves the group. Errors go to
   * {@link done}. Within the worker's own function it resolves at once, so that this call can finish.
   */
  stop(options: ConsumerCloseOptions = {}): Promise<void> {
    const { drainMs = DRAIN_MS } = consumerCloseOptions.read(options);
    // oxlint-disable-next-line typescript/unbound-method -- it marks a stack frame and is not called
    const isWithinCall = this.isAtWork && this.#core.drainMsOf(this.stop) === 0;
    this.#beginStop(drainMs);
    return isWithinCall ? Promise.resolve() : this.#stopped.promise;
  }

  /** The same as {@link stop}, under the name that producers and consumers have. */
  close(options?: ConsumerCloseOptions): Promise<void> {
    return this.stop(options);
  }

  /** Whether the worker has stopped. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether a call is running. */
  get isAtWork(): boolean {
    return !this.#isClosed && this.#consumer.isAtWork;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Starts again after transient errors, such as an outage of the brokers during the start. */
  async #run(): Promise<void> {
    const { logger, platform } = this.#core.cluster;
    const { signal } = this.#stopRequest;
    for (let failures = 1; !signal.aborted; failures++) {
      try {
        await this.#consume();
        this.#beginStop(DRAIN_MS);
      } catch (thrown) {
        this.#failIfLasting(thrown);
        if (signal.aborted) return;
        const fields = { group: this.#settings.group, error: loggable(thrown) };
        logger.warn("a worker starts again after a transient error", fields);
        await sleep(platform.clock, backoffMs(platform.random, failures, RESTART_BACKOFF), signal);
      }
    }
  }

  async #consume(): Promise<void> {
    const { order, concurrency, maxAtWork, batches, timeoutMs, consume } = this.#settings;
    await this.#checkTopics();
    if (this.#stopRequest.signal.aborted) return;
    await this.#extension?.prepare(this.#stopRequest.signal);
    if (this.#stopRequest.signal.aborted) return;
    const { cluster, selection, closing: signal } = this.#core;
    if (consume.deadLetter !== undefined)
      await createDeadLetterTopic(cluster, consume.deadLetter, selection.names ?? [], { signal });
    if (this.#loop === undefined && !this.#settings.hasChosenStart)
      await warnOfReplay(this.#core, this.#settings.group);
    this.#loop = insideOf(this.#consumer).loop({
      order,
      slots: concurrency,
      maxAtWork,
      isAlwaysLimited: true,
      batches,
      handlerFor: (calls) => this.#calls.handlerFor(calls),
      worker: {
        timeoutMs,
        onJoined: () => (this.#hasJoined = true),
        onError: (thrown) => this.#failIfLasting(thrown),
      },
    });
    this.#calls.all = this.#loop.watch.all;
    await this.#loop.run();
  }

  async #followRebalances(): Promise<void> {
    for await (const rebalance of this.#consumer.rebalances()) {
      this.#calls.onRebalance();
      if (!this.#core.isStopping) this.#transactions?.onRebalance(rebalance);
    }
  }

  async #refreshStatus(): Promise<void> {
    const { clock } = this.#core.cluster.platform;
    const { signal } = this.#stopRequest;
    const attributes = { "messaging.consumer.group.name": this.#settings.group };
    const gauges = new Gauges(workerGauges(clock), attributes, () => this.status());
    for (let round = 0; !signal.aborted; round++) {
      gauges.register();
      if (this.#loop !== undefined) this.#codecs.check(this.#loop.decodings);
      // By then, a topic that is created at the same time exists.
      if (round === 1) await warnIfNothingMatches(this.#core);
      await this.#backlog.refreshEnds();
      if (round > 0) await this.#checkTopics();
      await sleep(clock, REFRESH_MS, signal);
    }
    await this.#stopped.promise;
    gauges.close();
  }

  async #checkTopics(): Promise<void> {
    const { signal } = this.#stopRequest;
    const checks = [...this.#unchecked].map(async (topic) => {
      try {
        await checkRetention(this.#core.cluster, topic, { signal });
        this.#unchecked.delete(topic);
      } catch (thrown) {
        if (thrown instanceof TopicMismatch) this.#fail(thrown);
      }
    });
    await Promise.all(checks);
  }

  #failIfLasting(thrown: unknown): void {
    if (!isRetriableError(thrown)) this.#fail(thrown);
  }

  #fail(thrown: unknown): void {
    if (this.#stopRequest.signal.aborted) return;
    this.#failure = { thrown };
    this.#beginStop(DRAIN_MS);
  }

  #beginStop(drainMs: number): void {
    if (this.#stopRequest.signal.aborted) return;
    this.#stopRequest.abort();
    this.#settings.signal?.removeEventListener("abort", this.#onSignal);
    this.#stopped.resolve(this.#close(drainMs));
  }

  async #close(drainMs: number): Promise<void> {
    const core = this.#core;
    const closing = this.#closeParts(drainMs);
    this.#partsClosed = closing.catch(() => undefined);
    try {
      await Promise.race([closing, core.drained(drainMs)]);
      await core.cluster.deadline({ timeoutMs: LAST_COMMIT_MS }).within(closing);
    } catch (thrown) {
      const fields = { group: this.#settings.group, error: loggable(thrown) };
      core.cluster.logger.warn(
        "a worker has stopped without its last commit, so some records may run again",
        fields,
      );
    }
    this.#isClosed = true;
  }

  async #closeParts(drainMs: number): Promise<void> {
    try {
      await this.#consumer.close({ drainMs });
    } finally {
      await this.#transactions?.close();
    }
  }
}

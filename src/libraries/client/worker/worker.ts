import { sleep } from "../../../common/platform/waiting.ts";
import { backoffMs } from "../../../common/wire/backoff.ts";
import { checkRetention } from "../calls/declared-retention.ts";
import { TopicMismatch } from "../calls/ensure.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { ConsumerParts } from "../consumer/consumer-session.ts";
import { Gauges } from "../diagnostics/gauges.ts";
import { isKafkaError, isRetriableError, withGrant } from "../errors/errors.ts";
import { createDeadLetterTopic } from "../retries/create-dead-letter-topic.ts";
import { loggable, RecordRetries, type LetterListener } from "../retries/record-retries.ts";
import { consumerCloseOptions, type ConsumerCloseOptions } from "../reading/consumer-arguments.ts";
import type { TopicsToRead } from "../reading/topic-selection.ts";
import type { AnyTopic } from "../topics/topic.ts";
import type { Work } from "./engine/call.ts";
import { runCalls, type Running } from "./engine/run-calls.ts";
import { GroupReading } from "./group/group-reading.ts";
import { checkWorkerFunction } from "./guarded-work.ts";
import { queueOptionsOf } from "./queue/queue-options.ts";
import { QueueReading } from "./queue/queue-reading.ts";
import type { Reading } from "./reading.ts";
import type { WorkerExtension } from "./worker-extension.ts";
import { workerGauges } from "./worker-gauges.ts";
import { WorkerLetters } from "./worker-letters.ts";
import { workerSettingsOf, type WorkerOptions, type WorkerSettings } from "./worker-options.ts";
import type { WorkerStatus } from "./worker-status.ts";
import { nameOf } from "../failures/retry-policy.ts";
import type { Permission } from "../errors/permissions.ts";
import { memberPermissions } from "../reading/member-permissions.ts";

/** How long a stop waits for calls, and then for the brokers. Kubernetes kills a pod after 30 seconds. */
const DRAIN_MS = 20_000;
const LAST_COMMIT_MS = 5_000;
const REFRESH_MS = 10_000;
const RESTART_BACKOFF = { firstMs: 1_000, maxMs: 30_000 };

/** Parts that a library above the client, or a test, passes in. */
export interface WorkerParts extends Pick<ConsumerParts, "createMembership"> {
  /** A `WorkerExtension`, whose type would bring the engine into the published declarations. */
  readonly extension?: object | undefined;
}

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
  readonly #cluster: Cluster;
  readonly #work: Work;
  readonly #reading: Reading;
  readonly #retries: RecordRetries;
  readonly #letters: WorkerLetters;
  /** Resolves when the last call has returned. */
  readonly #ended = Promise.withResolvers<void>();
  readonly #closed = new AbortController();
  readonly #stopRequest = new AbortController();
  readonly #stopped = Promise.withResolvers<void>();
  readonly #onSignal = (): void => this.#beginStop(DRAIN_MS);
  readonly #extension: WorkerExtension | undefined;
  /** The declared topics whose retention is unknown, because they are missing or the brokers have not answered. */
  readonly #unchecked: Set<AnyTopic>;
  #running: Running | undefined;
  #failure: { readonly thrown: unknown } | undefined;

  /** Throws `INVALID_ARGUMENT` for invalid topics and options. */
  constructor(
    cluster: Cluster,
    topics: TopicsToRead,
    options: WorkerOptions,
    work: (given: never, call: never) => unknown,
    { extension, createMembership }: WorkerParts = {},
  ) {
    const settings = workerSettingsOf(options);
    checkWorkerFunction(work);
    this.#settings = settings;
    this.#cluster = cluster;
    this.#work = work;
    this.#extension = extension as WorkerExtension | undefined;
    const onLetter: LetterListener = (letter) => this.#letters.written(letter);
    this.#reading =
      settings.order === "none"
        ? new QueueReading(cluster, topics, settings, {
            options: queueOptionsOf(options, extension !== undefined),
            work,
            onLetter,
            onFatal: (error) => this.#fail(error),
          })
        : new GroupReading(cluster, topics, settings, {
            createMembership,
            rules: this.#extension?.readingRules,
            work,
            onLetter,
            onFatal: (error) => this.#fail(error),
          });
    const { selection } = this.#reading;
    this.#unchecked = new Set(selection.declared);
    this.#retries = new RecordRetries(cluster, settings.group, settings.retryPolicy, {
      onLetter,
      permissions: this.#permissions(),
    });
    this.#letters = new WorkerLetters(
      { cluster, selection, closing: this.#closed.signal },
      settings,
    );
    this.done = this.#stopped.promise.then(() => {
      if (this.#failure !== undefined) throw this.#failure.thrown;
    });
    settings.signal?.addEventListener("abort", this.#onSignal);
    if (settings.signal?.aborted === true) this.#onSignal();
    void this.#refreshStatus();
    this.#ended.resolve(this.#run());
  }

  /** Answers a probe, without a request to the brokers. */
  status(): WorkerStatus {
    const stuckAgeMs = Math.max(this.#running?.stuckAgeMs ?? -1, this.#reading.stuckAgeMs);
    const hasJoined = this.#running !== undefined;
    const isStandingBy = this.#extension?.isStandingBy === true;
    const ready = (hasJoined || isStandingBy) && !this.#stopRequest.signal.aborted;
    return {
      ready,
      // In an outage, a call without the signal is stuck until its library gives up. A producer takes two minutes for that.
      alive: stuckAgeMs < this.#settings.maxPollIntervalMs && this.#failure === undefined,
      stuck: stuckAgeMs >= 0,
      lag: ready && hasJoined ? this.#reading.lag : undefined,
      ...(ready && hasJoined && this.#reading.keys),
      oldestFailure: this.#reading.oldestFailure,
      deadLetters: this.#letters.count,
    };
  }

  /**
   * Waits up to `drainMs` (default 20,000) for the running calls, aborts the rest, commits and leaves the group. Errors go to
   * {@link done}. Within the worker's own function it resolves at once, so that this call can finish.
   */
  stop(options: ConsumerCloseOptions = {}): Promise<void> {
    const { drainMs = DRAIN_MS } = consumerCloseOptions.read(options);
    const isWithinCall = this.#running?.isWithinCall === true;
    this.#beginStop(drainMs);
    return isWithinCall ? Promise.resolve() : this.#stopped.promise;
  }

  /** The same as {@link stop}, under the name that producers and consumers have. */
  close(options?: ConsumerCloseOptions): Promise<void> {
    return this.stop(options);
  }

  /** Whether the worker has stopped. */
  get isClosed(): boolean {
    return this.#closed.signal.aborted;
  }

  /** Whether a call is running. */
  get isAtWork(): boolean {
    return !this.isClosed && this.#running?.isAtWork === true;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Starts again after transient errors, such as an outage of the brokers during the start. */
  async #run(): Promise<void> {
    const { logger, platform } = this.#cluster;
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
    const settings = this.#settings;
    const { signal } = this.#stopRequest;
    await this.#checkTopics();
    if (signal.aborted) return;
    await this.#extension?.prepare(signal, (error) => this.#fail(error));
    if (signal.aborted) return;
    if (this.#running === undefined) await this.#prepareLetters();
    const source = await this.#reading.open();
    if (signal.aborted) return;
    const plan = {
      ...settings,
      cluster: this.#cluster,
      isBatched: settings.batches !== undefined,
      pausesAll: settings.order === "partition",
      retries: this.#retries,
      around: this.#extension?.around ?? this.#reading.around,
      onError: (thrown: unknown) => this.#failIfLasting(thrown),
    };
    this.#running = runCalls(source, plan, this.#work);
    await this.#running.done;
  }

  async #prepareLetters(): Promise<void> {
    const { deadLetter, declaredDeadLetter = deadLetter } = this.#settings.retryPolicy;
    if (declaredDeadLetter === undefined) return;
    const { signal } = this.#stopRequest;
    const sources = this.#reading.selection.names ?? [];
    await createDeadLetterTopic(this.#cluster, declaredDeadLetter, sources, { signal });
    await this.#retries.prepare(signal);
  }

  async #refreshStatus(): Promise<void> {
    const { clock } = this.#cluster.platform;
    // The long jobs of a queue need their leases during the stop too.
    const { signal } = this.#closed;
    const attributes = { "messaging.consumer.group.name": this.#settings.group };
    const gauges = new Gauges(workerGauges(clock), attributes, () => this.status());
    for (let round = 0; !signal.aborted; round++) {
      gauges.register();
      await this.#reading.refresh(round);
      if (round > 0 && !this.#stopRequest.signal.aborted) await this.#checkTopics();
      await sleep(clock, REFRESH_MS, signal);
    }
    gauges.close();
  }

  async #checkTopics(): Promise<void> {
    const { signal } = this.#stopRequest;
    const checks = [...this.#unchecked].map(async (topic) => {
      try {
        await checkRetention(this.#cluster, topic, { signal });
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
    const refused = isKafkaError(thrown) ? thrown.context.topic : undefined;
    this.#failure = { thrown: withGrant(thrown, this.#permissions(refused)) };
    this.#beginStop(DRAIN_MS);
  }

  /** Only a refusal tells the name of a topic that matches a pattern, or to which the function sends. */
  #permissions(refused?: string): Permission[] {
    const { group, order, transactional, retryPolicy, consume } = this.#settings;
    const { selection } = this.#reading;
    const { deadLetter } = retryPolicy;
    const { onDecodeError } = consume;
    const found = refused === undefined || refused === deadLetter ? [] : [refused];
    const read = found.filter((name) => selection.includes(name, false));
    return [
      ...memberPermissions({
        group,
        isShared: order === "none",
        sources: selection.names ?? read,
        deadLetter,
        targets: [
          ...(typeof onDecodeError === "object" ? [nameOf(onDecodeError.deadLetter)] : []),
          ...(transactional && read.length === 0 ? found : []),
        ],
        isTransactional: transactional,
      }),
      ...(this.#extension?.permissions ?? []),
    ];
  }

  #beginStop(drainMs: number): void {
    if (this.#stopRequest.signal.aborted) return;
    this.#stopRequest.abort();
    this.#settings.signal?.removeEventListener("abort", this.#onSignal);
    this.#stopped.resolve(this.#close(drainMs));
  }

  async #close(drainMs: number): Promise<void> {
    this.#reading.stop();
    await this.#running?.stop(drainMs);
    const closing = Promise.all([this.#reading.close(this.#ended.promise), this.#retries.close()]);
    try {
      await this.#cluster.deadline({ timeoutMs: LAST_COMMIT_MS }).within(closing);
    } catch (thrown) {
      const fields = { group: this.#settings.group, error: loggable(thrown) };
      this.#cluster.logger.warn(
        "a worker has stopped without its last commit, so some records may run again",
        fields,
      );
    }
    this.#closed.abort();
  }
}

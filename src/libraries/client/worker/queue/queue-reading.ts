import { groupFactsOf, lagFrom, type GroupFacts, type PartitionFacts } from "../../calls/lag.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { listOffsets, OffsetSpec } from "../../consumer/positions/list-offsets.ts";
import { isKafkaError, kafkaError } from "../../errors/errors.ts";
import type { LetterListener } from "../../retries/record-retries.ts";
import type { TopicSelection, TopicsToRead } from "../../reading/topic-selection.ts";
import { FailedJobs } from "../../share/failed-jobs.ts";
import { ShareCore } from "../../share/share-core.ts";
import { ShareDecoding } from "../../share/share-decoding.ts";
import type { ShareOptions } from "../../share/share-options.ts";
import { ShareReruns } from "../../share/share-reruns.ts";
import { CodecWatch } from "../codec-watch.ts";
import type { Source } from "../engine/source.ts";
import type { Reading } from "../reading.ts";
import { registerWorker } from "../running-workers.ts";
import type { WorkerSettings } from "../worker-options.ts";
import type { WorkerStatus } from "../worker-status.ts";
import { OutageGuard } from "./job-failures.ts";
import { JobSource, type JobParts } from "./job-source.ts";
import { lostJobs } from "./lost-jobs.ts";

/** If the brokers take longer to tell the lag, it is unknown. */
const LAG_MS = 5_000;
/** How long a stop waits for the jobs that are being moved. After that such a job may run twice. */
const MOVE_MS = 2_000;

export interface QueueParts {
  /** The options of the share group's member. */
  readonly options: ShareOptions;
  /** The program's function. */
  readonly work: unknown;
  readonly onLetter: LetterListener;
  /** Ends the worker. */
  readonly onFatal: (error: unknown) => void;
}

/** The membership of a worker with `order: "none"` in a share group, and in that of its reruns. */
export class QueueReading implements Reading {
  readonly selection: TopicSelection;
  lag: WorkerStatus["lag"];
  readonly #core: ShareCore;
  readonly #reruns: ShareReruns;
  readonly #parts: JobParts;
  readonly #codecs: CodecWatch;
  readonly #acceptsLosses: boolean;
  readonly #onFatal: QueueParts["onFatal"];
  #known: readonly PartitionFacts[] = [];
  #source: JobSource | undefined;

  constructor(cluster: Cluster, topics: TopicsToRead, settings: WorkerSettings, parts: QueueParts) {
    const core = ShareCore.of(cluster, topics, parts.options);
    const deadLetter = core.options.deadLetter!;
    registerWorker(core, parts.work, { sharesReruns: true });
    this.selection = core.selection;
    this.#core = core;
    this.#acceptsLosses = settings.consume.onOutOfRange === "earliest";
    this.#onFatal = parts.onFatal;
    const failedJobs = new FailedJobs(core, deadLetter);
    this.#reruns = new ShareReruns(core, deadLetter, failedJobs, { isNeeded: true });
    this.#parts = {
      core,
      decoding: new ShareDecoding(core, parts.onLetter),
      guard: new OutageGuard(settings.retryPolicy),
      failedJobs,
      concurrency: settings.concurrency,
    };
    this.#codecs = new CodecWatch(core, settings.timeoutMs);
  }

  get oldestFailure(): WorkerStatus["oldestFailure"] {
    let oldest: WorkerStatus["oldestFailure"];
    for (const { failure } of this.#source?.waiting.all ?? [])
      if (failure !== undefined && failure.sinceMs < (oldest?.sinceMs ?? Infinity))
        oldest = failure;
    return oldest;
  }

  get stuckAgeMs(): number {
    return this.#codecs.stuckAgeMs;
  }

  async open(): Promise<Source> {
    const source = new JobSource(this.#parts, this.#reruns, () => this.#join());
    this.#source = source;
    await source.open();
    return source;
  }

  /** No job is taken before the worker can read the reruns, because it moves jobs there. */
  async #join(): Promise<void> {
    const core = this.#core;
    if (core.membership !== undefined) return;
    // The first fetch would pass the deleted jobs.
    await this.#readFacts();
    try {
      await core.join();
    } catch (cause) {
      if (!isKafkaError(cause) || cause.code !== "GROUP_ID_NOT_FOUND") throw cause;
      const { group } = core.options;
      throw kafkaError(`the group ${group} is no share group, so it cannot have order "none"`, {
        code: cause.code,
        retriable: false,
        cause,
        context: { group },
        remedy: "Give the queue a group of its own. It begins with the first record of the topic.",
      });
    }
    await this.#reruns.start();
    core.throwFailure();
  }

  async refresh(): Promise<void> {
    if (this.#source === undefined) return;
    this.#codecs.check(this.#source.decodings);
    const facts = await this.#readFacts().catch(this.#onFatal);
    const { lag, partitions = [] } = facts ? lagFrom(facts) : {};
    const own = partitions.filter(({ hasReruns }) => !hasReruns);
    // The group has no partitions until its first member has got some.
    this.lag = own.length > 0 ? (lag ?? undefined) : undefined;
    this.#source.leaseLongJobs(own);
    await this.#makeWay(this.#source).catch(() => undefined);
  }

  async #makeWay({ waiting }: JobSource): Promise<void> {
    if (waiting.reruns.size === 0) return;
    const { cluster, options, closing: signal } = this.#core;
    const indexes = new Set(Array.from(waiting.reruns, (rerun) => rerun.partition.partition));
    const places = Array.from(indexes, (partition) => ({ topic: options.deadLetter!, partition }));
    const call = { timeoutMs: LAG_MS, signal, readCommitted: true };
    const ends = await listOffsets(cluster, places, OffsetSpec.latest, call);
    waiting.makeWay(new Map(ends.map(({ partition, offset }) => [partition, offset])));
  }

  /** Resolves with `undefined` if the brokers do not answer. Throws if jobs were lost. */
  async #readFacts(): Promise<GroupFacts | undefined> {
    const { cluster, options, closing: signal } = this.#core;
    const call = { timeoutMs: LAG_MS, signal, withMembers: false };
    const selector = { group: options.group, type: "Share" } as const;
    const [found] = await groupFactsOf(cluster, [selector], call).catch(() => []);
    if (found?.value === undefined) return undefined;
    const own = found.value.partitions.filter(({ hasReruns }) => !hasReruns);
    const loss = lostJobs(options.group, own, own);
    if (loss !== undefined && !this.#acceptsLosses) throw loss;
    // Members may have finished these since the last check.
    const reason = lostJobs(options.group, this.#known, own)?.message;
    if (reason) cluster.logger.error("jobs may be lost", { group: options.group, reason });
    this.#known = loss === undefined ? own : [];
    return found.value;
  }

  stop(): void {
    this.#core.isEnding = true;
    this.#core.isStopping = true;
  }

  async close(): Promise<void> {
    const { core, failedJobs, decoding } = this.#parts;
    await failedJobs.written(MOVE_MS);
    const deadline = core.cluster.deadline();
    await Promise.all([core.close(deadline), this.#reruns.stop(deadline)]);
    await Promise.all([failedJobs.close(), decoding.close()]);
    core.cluster.metrics.remove(core.metrics);
  }
}

import type { Cluster } from "../../cluster/cluster.ts";
import { ConsumerSession, type ConsumerParts } from "../../consumer/consumer-session.ts";
import type { ConsumerCore } from "../../consumer/core/consumer-core.ts";
import type { AssignedPartition } from "../../consumer/state/assigned-partition.ts";
import { createMembership } from "../../group/create-membership.ts";
import { InstanceLock } from "../../group/epoch/instance-lock.ts";
import { warnIfNothingMatches } from "../../reading/missing-topics.ts";
import type { TopicSelection, TopicsToRead } from "../../reading/topic-selection.ts";
import type { Around } from "../engine/call.ts";
import type { Source } from "../engine/source.ts";
import { KeyLanes } from "../keys/key-lanes.ts";
import type { Reading } from "../reading.ts";
import { warnOfReplay } from "../replay-warning.ts";
import { registerWorker } from "../running-workers.ts";
import { WORKER_HEARTBEAT_MS, type WorkerSettings } from "../worker-options.ts";
import { WorkerBacklog, type WorkerStatus } from "../worker-status.ts";
import { CodecWatch } from "../codec-watch.ts";
import { GroupSource } from "./group-source.ts";
import { WorkerTransactions } from "./worker-transactions.ts";

export interface GroupParts extends ConsumerParts {
  /** The program's function. */
  readonly work: unknown;
  /** Ends the worker. */
  readonly onFatal: (error: Error) => void;
}

/** A worker's membership in a consumer group. */
export class GroupReading implements Reading {
  readonly selection: TopicSelection;
  readonly around: Around | undefined;
  readonly #settings: WorkerSettings;
  readonly #session: ConsumerSession;
  readonly #core: ConsumerCore;
  readonly #lock: InstanceLock | undefined;
  readonly #transactions: WorkerTransactions | undefined;
  readonly #backlog: WorkerBacklog;
  readonly #codecs: CodecWatch;
  #source: GroupSource | undefined;

  constructor(cluster: Cluster, topics: TopicsToRead, settings: WorkerSettings, parts: GroupParts) {
    const { locks } = cluster.platform;
    const lock =
      settings.removePredecessors && locks ? new InstanceLock(locks, cluster.logger) : undefined;
    const create = parts.createMembership ?? createMembership;
    const keysOf = (partition: AssignedPartition): KeyLanes =>
      new KeyLanes(this.#core, partition, settings.maxAtWork);
    const session = new ConsumerSession(cluster, topics, settings.consume, {
      ...parts,
      rules: settings.order === "key" ? { ...parts.rules, keysOf } : parts.rules,
      retryPolicy: settings.retryPolicy,
      createMembership: (_, options, listener) =>
        create(cluster, { ...options, preferredIntervalMs: WORKER_HEARTBEAT_MS, lock }, listener),
    });
    const { core } = session;
    core.history.expectsCommits = true;
    registerWorker(core, parts.work);
    const transactions = settings.transactional
      ? new WorkerTransactions(session, settings, parts.onFatal)
      : undefined;
    this.selection = core.selection;
    this.around = transactions && ((given, call, next) => transactions.run(given, call, next));
    this.#settings = settings;
    this.#session = session;
    this.#core = core;
    this.#lock = lock;
    this.#transactions = transactions;
    this.#backlog = new WorkerBacklog(core);
    this.#codecs = new CodecWatch(core, settings.timeoutMs);
  }

  get lag(): WorkerStatus["lag"] {
    return this.#backlog.lag;
  }

  get keys(): Pick<WorkerStatus, "waitingKeys" | "unread"> | undefined {
    return this.#settings.order === "key" ? this.#backlog.keys : undefined;
  }

  get oldestFailure(): WorkerStatus["oldestFailure"] {
    return this.#backlog.oldestFailure;
  }

  get stuckAgeMs(): number {
    return this.#codecs.stuckAgeMs;
  }

  async open(): Promise<Source> {
    const { group, hasChosenStart } = this.#settings;
    if (this.#source === undefined && !hasChosenStart) await warnOfReplay(this.#core, group);
    const source = new GroupSource(this.#session, this.#settings);
    this.#source = source;
    await source.open();
    return source;
  }

  async refresh(round: number): Promise<void> {
    if (this.#source !== undefined) this.#codecs.check(this.#source.decodings);
    // By then, a topic that is created at the same time exists.
    if (round === 1) await warnIfNothingMatches(this.#core);
    await this.#backlog.refreshEnds();
  }

  stop(): void {
    this.#core.isStopping = true;
  }

  async close(ended: Promise<void>): Promise<void> {
    try {
      await this.#session.close(0);
    } finally {
      // A stop may give up on a call or on the brokers, but the lock must outlast both the calls and the membership.
      void ended.then(() => this.#lock?.release());
      await this.#transactions?.close();
    }
  }
}

import type { Clock, Timer } from "../../../common/platform/clock.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import { ConfigResourceType } from "../../../libraries/client/calls/config-values.ts";
import type { ClusterSample, Retentions, TopicRetention } from "./cluster-sample.ts";
import { GroupSampler } from "./group-sampler.ts";
import { TopicSampler } from "./topic-sampler.ts";
import type { RecentChanges } from "./recent-changes.ts";
import { AuthorizationError } from "../../../libraries/client/errors/errors.ts";
import type { TopicOwners } from "../../admin/stream-programs/topic-owners.ts";
import { OwnerSampler } from "./owner-sampler.ts";
import type { RecordCounter } from "../../admin/counting/record-counter.ts";
import { CountSampler } from "./count-sampler.ts";
import { ProgramSampler } from "./program-sampler.ts";
import { DENIAL_KEPT_MS } from "../sessions/user-rights.ts";
import { isWrongLogin } from "../sessions/wrong-login.ts";

/** Two samples a second while a page is open, otherwise one in five seconds for the charts. */
const WATCHED_EVERY_MS = 500;
const UNWATCHED_EVERY_MS = 5000;
/** The minimum pause between two samples, as a multiple of the time that one takes. It limits the load on large clusters. */
const PAUSE_FACTOR = 2;
/**
 * The pause that even a page that has just opened waits for. A sample reads its figures at any time while it runs, so only
 * the pause is sure to lie between two readings. Without it a busy topic could have a rate of 0.
 */
const PAUSE_MIN_MS = 250;
/** A sample also takes long if the process is suspended meanwhile. */
const PAUSE_MAX_MS = 10_000;
/** Short enough that a deleted ACL takes effect within a minute. */
const CONFIGS_EVERY_MS = 40_000;
/** Topics per request for settings. */
const CONFIGS_CHUNK = 100;
const CALL_MAX_MS = 5000;
const RETRY_MS = 1000;
/** A sample that begins so much later than planned shows that the process or the machine was suspended. */
const LATE_MAX_MS = 15_000;

const wantedConfigs = [
  "retention.ms",
  "retention.bytes",
  "cleanup.policy",
  "remote.storage.enable",
] as const;

export interface SamplerOptions {
  readonly kafka: Kafka;
  readonly counter: RecordCounter;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Changes since a time, in milliseconds since 1970. `isWatched` while a page or a scrape waits for samples. */
  readonly recentChanges: (
    sinceMs: number,
    periodMs: number,
    isWatched: boolean,
  ) => Promise<RecentChanges>;
  readonly onSample: (sample: ClusterSample) => void;
  readonly onRetention: (retention: Retentions) => void;
  readonly onOwners: (owners: TopicOwners) => void;
  /** The cluster did not answer. The sampler tries again. */
  readonly onTrouble: (reason: string) => void;
}

/** Fetches topics, offsets and groups of a cluster regularly. */
export class Sampler {
  readonly #options: SamplerOptions;
  readonly #owners: OwnerSampler;
  readonly #programs: ProgramSampler;
  readonly #topics: TopicSampler;
  readonly #groups: GroupSampler;
  readonly #counts: CountSampler;
  #timer: Timer | undefined;
  #isRunning = false;
  #isClosed = false;
  #watchers = 0;
  #sampledMs = 0;
  #plannedMs = 0;
  #endedMs = -Infinity;
  #hasGap = true;
  #retention = new Map<string, TopicRetention | "not allowed">();
  #configsMs = -Infinity;

  constructor(options: SamplerOptions) {
    this.#options = options;
    this.#owners = new OwnerSampler(options.kafka.cluster);
    this.#programs = new ProgramSampler(options.kafka.cluster);
    this.#topics = new TopicSampler(options.kafka);
    this.#counts = new CountSampler(options.counter);
    this.#groups = new GroupSampler(options.kafka);
  }

  /** Samples from now on, also if no page is ever opened. */
  start(): void {
    if (!this.#isRunning) this.#schedule(0);
  }

  /** Samples at the higher rate until the returned function is called. */
  watch(): () => void {
    this.#watchers++;
    if (this.#watchers === 1 && !this.#isRunning) this.#schedule(0);
    let isOver = false;
    return () => {
      if (isOver) return;
      isOver = true;
      this.#watchers--;
    };
  }

  /** Fetches the retention of a topic again, because its settings changed. */
  forgetRetention(topic: string): void {
    this.#retention.delete(topic);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  get #everyMs(): number {
    return this.#watchers > 0 ? WATCHED_EVERY_MS : UNWATCHED_EVERY_MS;
  }

  #schedule(wantedMs: number): void {
    if (this.#isClosed) return;
    const { clock } = this.#options;
    const delayMs = Math.max(wantedMs, this.#endedMs + PAUSE_MIN_MS - clock.monotonicMs());
    this.#timer?.cancel();
    this.#plannedMs = clock.nowMs() + delayMs;
    this.#timer = clock.setTimer(delayMs, () => void this.#tick());
  }

  async #tick(): Promise<void> {
    const { clock, logger, onTrouble } = this.#options;
    if (this.#isRunning || this.#isClosed) return;
    this.#isRunning = true;
    const beganMs = clock.monotonicMs();
    const wasWatched = this.#watchers > 0;
    this.#hasGap ||= clock.nowMs() - this.#plannedMs > LATE_MAX_MS;
    let retryMs: number | undefined;
    try {
      await this.#sample();
      await this.#learnRetention();
    } catch (thrown) {
      this.#hasGap = true;
      // Brokers log each login that they refuse.
      const unwatchedMs = isWrongLogin(thrown) ? DENIAL_KEPT_MS : UNWATCHED_EVERY_MS;
      retryMs = this.#watchers > 0 ? RETRY_MS : unwatchedMs;
      if (!this.#isClosed) {
        const reason = messageOf(thrown);
        logger.debug("the console could not read the cluster's state", { reason });
        onTrouble(reason);
      }
    }
    this.#isRunning = false;
    this.#endedMs = clock.monotonicMs();
    const tookMs = this.#endedMs - beganMs;
    const pauseMs = Math.min(tookMs * PAUSE_FACTOR, PAUSE_MAX_MS);
    const isAwaited = !wasWatched && this.#watchers > 0;
    this.#schedule(retryMs ?? (isAwaited ? 0 : Math.max(this.#everyMs - tookMs, pauseMs)));
  }

  async #sample(): Promise<void> {
    const { clock, counter, recentChanges, onOwners, onSample } = this.#options;
    const beganMs = clock.nowMs();
    const moved = await recentChanges(this.#sampledMs, this.#everyMs, this.#watchers > 0);
    // The brokers do not count a marker as a write.
    const written = moved.topics && new Set([...moved.topics, ...counter.topicsInTransaction()]);
    const [offsets, groups] = await Promise.all([
      this.#topics.sample({ ...moved, topics: written }),
      this.#groups.sample(moved),
    ]);
    const atMs = clock.nowMs();
    const topics = await this.#counts.sample(offsets, groups);
    const owners = await this.#owners.sample(this.#topics.names);
    onOwners(owners);
    const programs = await this.#programs.sample(new Set(owners.values()), this.#watchers > 0);
    // Set after success only: the next sample then covers the time of a failed one too.
    this.#sampledMs = beganMs;
    const gap = this.#hasGap && ({ isAfterGap: true } as const);
    this.#hasGap = false;
    if (!this.#isClosed) onSample({ atMs, ...gap, topics, groups, programs });
  }

  /** Leaves out the topics whose settings the user is still denied, since brokers log denials. */
  async #withoutDenied(names: readonly string[]): Promise<readonly string[]> {
    const described = await this.#options.kafka.admin.describeTopics(
      names.filter((name) => this.#retention.get(name) === "not allowed"),
      { includeAuthorizedOperations: true, timeoutMs: CALL_MAX_MS },
    );
    const denied = described
      .filter(({ value }) => value?.authorizedOperations?.includes("describeConfigs") === false)
      .map(({ name }) => name);
    return names.filter((name) => !denied.includes(name));
  }

  /** Fetches the settings of new topics, and regularly those of all topics. */
  async #learnRetention(): Promise<void> {
    const { kafka, clock, onRetention } = this.#options;
    const nowMs = clock.monotonicMs();
    const isDue = nowMs - this.#configsMs >= CONFIGS_EVERY_MS;
    const names = this.#topics.names.filter((name) => isDue || !this.#retention.has(name));
    if (isDue) {
      this.#configsMs = nowMs;
      const alive = new Set(names);
      for (const name of this.#retention.keys()) if (!alive.has(name)) this.#retention.delete(name);
    }
    if (names.length === 0) return;
    for (let from = 0; from < names.length; from += CONFIGS_CHUNK) {
      const allowed = await this.#withoutDenied(names.slice(from, from + CONFIGS_CHUNK));
      const resources = allowed.map((name) => ({ type: ConfigResourceType.topic, name }));
      const described = await kafka.admin.describeConfigsOf(resources, {
        names: wantedConfigs,
        includeSynonyms: false,
        timeoutMs: CALL_MAX_MS,
      });
      for (const [index, { value, error }] of described.entries()) {
        const name = resources[index]?.name ?? "";
        if (error instanceof AuthorizationError) this.#retention.set(name, "not allowed");
        if (value === undefined) continue;
        const of = new Map(value.map((entry) => [entry.name, entry.value ?? ""]));
        this.#retention.set(name, {
          ms: Number(of.get("retention.ms") ?? -1),
          bytes: Number(of.get("retention.bytes") ?? -1),
          isTiered: of.get("remote.storage.enable") === "true",
          cleanupPolicy: of.get("cleanup.policy") ?? "delete",
        });
      }
    }
    if (!this.#isClosed) onRetention(new Map(this.#retention));
  }
}

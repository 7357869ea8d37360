import { messageOf } from "../../../common/core/errors.ts";
import type { Timer } from "../../../common/platform/clock.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { CallOptions, Cluster, TopicMetadata } from "../cluster/cluster.ts";
import type { Deadline } from "../cluster/deadline.ts";
import type { PartitionLayout, TopicLayouts } from "./assignors/assignor.ts";
import type { Subscription } from "./membership.ts";
import { sameWords } from "./partition-set.ts";
import { compilePattern, matchingTopics, type TopicPattern } from "./topic-pattern.ts";

/** Until metadata is requested again after a failure, or for subscribed topics that do not exist yet. */
const MISSING_RETRY_MS = 5_000;

/** The layout of a topic that has to be assigned again. */
const OUTDATED = "?";

export interface TopicWatchOptions {
  readonly group: string;
  readonly subscription: Subscription;
  /** How old metadata may become before it is refreshed. */
  readonly maxAgeMs: number;
  /** The subscription matches other topics now. */
  readonly onTopics: (topics: readonly string[]) => void;
  /** Watched topics were created or deleted, or their partitions or racks changed. */
  readonly onLayout: () => void;
}

/**
 * Evaluates subscriptions for classic groups, in which the clients do that: finds the topics that match a pattern and,
 * for the leader, the partitions of all topics that members subscribe to. Refreshes metadata from time to time and
 * reports changes.
 */
export class TopicWatch {
  readonly #cluster: Cluster;
  readonly #options: TopicWatchOptions;
  #subscription: Subscription;
  #pattern: TopicPattern | undefined;
  #topics: readonly string[] = [];
  /** The layout of each topic in the last assignment, as text that changes with partitions and racks. */
  #layouts: ReadonlyMap<string, string> | undefined;
  /** Whether a member of the group has a rack. */
  #hasRacks = false;
  /** The racks of brokers by id, including brokers that are down at the moment. */
  readonly #racks = new Map<number, string | null>();
  #timer: Timer | undefined;
  #isStopped = false;
  /** Counts subscriptions, so that a late response for an earlier one is dropped. */
  #turn = 0;

  constructor(cluster: Cluster, options: TopicWatchOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#subscription = options.subscription;
  }

  /** The topics that the subscription matches. Throws `INVALID_REGULAR_EXPRESSION`. */
  async topics(deadline: Deadline): Promise<readonly string[]> {
    this.#isStopped = false;
    const subscription = this.#subscription;
    if (subscription.kind === "topics") this.#topics = subscription.topics;
    else {
      this.#pattern = await compilePattern(
        subscription.pattern,
        this.#options.group,
        subscription.fallback,
      );
      const all = await this.#cluster.metadataOf(null, optionsOf(deadline));
      this.#topics = matchingTopics(all, this.#pattern);
    }
    this.#schedule();
    return this.#topics;
  }

  /** Changes the subscription. `onTopics` is called once its topics are known. */
  subscribe(subscription: Subscription): void {
    this.#turn++;
    this.#subscription = subscription;
    this.#pattern = undefined;
    if (subscription.kind === "topics") this.#found(subscription.topics);
    else void this.#look();
  }

  /**
   * For the leader: returns the partitions of the topics that members subscribe to, and watches them from then on.
   * Watches racks as well if members have some (KIP-881).
   */
  async lead(
    topics: readonly string[],
    hasRacks: boolean,
    deadline: Deadline,
  ): Promise<TopicLayouts> {
    this.#hasRacks = hasRacks;
    const found = await this.#cluster.metadataOf(topics, optionsOf(deadline));
    const layouts = new Map<string, readonly PartitionLayout[]>();
    for (const { name, partitions, errorCode } of found) {
      if (name === null || partitions.length === 0 || errorCode !== ErrorCode.NONE) continue;
      layouts.set(name, this.#layoutOf(partitions));
    }
    this.#layouts = new Map(topics.map((name) => [name, textOf(layouts.get(name) ?? [])]));
    this.#schedule();
    return layouts;
  }

  /** The assignment lacked partitions of this topic, so the next refresh reports a change. */
  markOutdated(topic: string): void {
    this.#layouts = new Map(this.#layouts).set(topic, OUTDATED);
  }

  /** Another member leads the group: stops watching partitions. */
  follow(): void {
    this.#layouts = undefined;
  }

  /** Stops until {@link topics} is called again. */
  stop(): void {
    this.#isStopped = true;
    this.#turn++;
    this.#timer?.cancel();
  }

  /** Looks for changes in metadata that the client has already, without a request. */
  compareKnown(): void {
    if (this.#layouts === undefined) return;
    for (const [name, text] of this.#layouts) {
      const known = this.#cluster.knownTopic(name);
      if (known !== undefined && textOf(this.#layoutOf(known.partitions)) !== text) {
        this.#options.onLayout();
        return;
      }
    }
  }

  #schedule(): void {
    this.#timer?.cancel();
    if (this.#isStopped) return;
    const { maxAgeMs } = this.#options;
    const isMissing = [...(this.#layouts?.values() ?? [])].includes("");
    const delayMs = isMissing ? Math.min(MISSING_RETRY_MS, maxAgeMs) : maxAgeMs;
    this.#timer = this.#cluster.platform.clock.setTimer(delayMs, () => void this.#look());
  }

  /** Requests metadata and looks for changes. */
  async #look(): Promise<void> {
    if (this.#subscription.kind === "topics" && this.#layouts === undefined) return;
    const turn = this.#turn;
    try {
      await this.#lookAt(turn);
    } catch (thrown) {
      const { group } = this.#options;
      this.#cluster.logger.debug("topics could not be looked up", {
        group,
        reason: messageOf(thrown),
      });
    }
    if (turn === this.#turn) this.#schedule();
  }

  async #lookAt(turn: number): Promise<void> {
    const subscription = this.#subscription;
    const wanted = subscription.kind === "pattern" ? null : [...(this.#layouts?.keys() ?? [])];
    const found = await this.#cluster.metadataOf(wanted);
    if (subscription.kind === "pattern") {
      this.#pattern ??= await compilePattern(
        subscription.pattern,
        this.#options.group,
        subscription.fallback,
      );
      if (turn !== this.#turn || this.#isStopped) return;
      this.#found(matchingTopics(found, this.#pattern));
    }
    if (turn !== this.#turn || this.#isStopped || this.#layouts === undefined) return;
    const now = new Map<string, string>();
    for (const { name, partitions } of found) {
      if (name !== null) now.set(name, textOf(this.#layoutOf(partitions)));
    }
    const changed = [...this.#layouts].some(([name, text]) => (now.get(name) ?? "") !== text);
    if (changed) this.#options.onLayout();
  }

  #found(topics: readonly string[]): void {
    if (sameWords(topics, this.#topics)) return;
    this.#topics = topics;
    this.#options.onTopics(topics);
  }

  #layoutOf(partitions: TopicMetadata["partitions"]): PartitionLayout[] {
    for (const [id, { rack }] of this.#cluster.brokers) this.#racks.set(id, rack);
    const layouts = partitions.map(({ partitionIndex, replicaNodes }) => ({
      partition: partitionIndex,
      racks: this.#hasRacks ? replicaNodes.flatMap((id) => this.#racks.get(id) ?? []) : [],
    }));
    return layouts.sort((a, b) => a.partition - b.partition);
  }
}

/** Empty if the topic does not exist. */
function textOf(layouts: readonly PartitionLayout[]): string {
  return layouts
    .map(({ partition, racks }) => `${partition}:${[...new Set(racks)].sort().join(",")}`)
    .join(";");
}

function optionsOf(deadline: Deadline): CallOptions {
  return { timeoutMs: deadline.remainingMs(), signal: deadline.signal };
}

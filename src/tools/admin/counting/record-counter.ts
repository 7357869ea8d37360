import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { Deadline } from "../../../libraries/client/cluster/deadline.ts";
import { listOffsets } from "../../../libraries/client/calls/offsets.ts";
import { callOptions, chunksOf } from "../../../libraries/client/calls/requests/routes.ts";
import { expectedError } from "../../../libraries/client/calls/requests/settle.ts";
import { describeProducers } from "../../../libraries/client/calls/transactions.ts";
import { fetchBatches } from "../../../libraries/client/admin/fetch-batches.ts";
import { PartitionCounter, type LogToCount } from "./partition-counter.ts";
import { UNCOUNTED, type RecordCounts } from "../../../common/core/counts/record-counts.ts";
import { describeTraits, type TopicTraits } from "./topic-traits.ts";

/** Limits of the load on the brokers. */
const BURST_BYTES = 16 * 1024 * 1024;
const BYTES_PER_SECOND = 1024 * 1024;
/** This part of the budget is for the newest offsets, which rates and most lags need. */
const RESERVED_BYTES = BURST_BYTES / 2;
const NEWEST_OFFSETS = 2000;
const PARTITION_FETCH_BYTES = 256 * 1024;
/** A transaction marker takes 78 bytes. */
const PROBE_BYTES = 128;
const PARTITIONS_PER_FETCH = 1000;
const TOPICS_PER_REQUEST = 100;
/** Limits of memory. An offset takes one byte. */
const PARTITION_OFFSETS_MAX = 250_000;
const OFFSETS_MAX = 4_000_000;
const TRAITS_EVERY_MS = 60_000;
const UPDATE_MAX_MS = 5000;

interface TopicCounters {
  readonly name: string;
  readonly partitions: Map<number, PartitionCounter>;
  traits: TopicTraits | undefined;
  traitsMs: number;
}

/**
 * Counts the records of partitions. Kafka has no request for that, so this reads the batch headers
 * of transactional and compacted partitions. A count that it cannot finish is an upper bound.
 */
export class RecordCounter {
  readonly #cluster: Cluster;
  /** By topic id, because a re-created topic has other records. */
  readonly #topics = new Map<string, TopicCounters>();
  #budget = { bytes: BURST_BYTES, atMs: -Infinity };
  #running: Promise<void> | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  countsOf(topicId: string, partition: number): RecordCounts {
    return this.#topics.get(topicId)?.partitions.get(partition)?.counts ?? UNCOUNTED;
  }

  /** The names of the topics whose end a marker is going to move. */
  topicsInTransaction(): string[] {
    return [...this.#topics.values()]
      .filter(({ partitions }) => [...partitions.values()].some((log) => log.hasOpenTransaction))
      .map(({ name }) => name);
  }

  keepTopics(topicIds: ReadonlySet<string>): void {
    for (const id of this.#topics.keys()) if (!topicIds.has(id)) this.#topics.delete(id);
  }

  /** Reads what is new in these logs. After `waitMs` it resolves, and reading continues. */
  async update(logs: readonly LogToCount[], waitMs = UPDATE_MAX_MS): Promise<void> {
    const timeout = Promise.withResolvers<"timeout">();
    const timer = this.#cluster.platform.clock.setTimer(waitMs, () => timeout.resolve("timeout"));
    try {
      while (this.#running !== undefined) {
        if ((await Promise.race([this.#running, timeout.promise])) === "timeout") return;
      }
      this.#running = this.#read(logs)
        .catch((thrown: unknown) => void expectedError(thrown))
        .finally(() => (this.#running = undefined));
      await Promise.race([this.#running, timeout.promise]);
    } finally {
      timer.cancel();
    }
  }

  async #read(logs: readonly LogToCount[]): Promise<void> {
    const deadline = this.#cluster.deadline({ timeoutMs: UPDATE_MAX_MS });
    const nowMs = this.#cluster.platform.clock.monotonicMs();
    const earnedBytes = ((nowMs - this.#budget.atMs) * BYTES_PER_SECOND) / 1000;
    this.#budget = { bytes: Math.min(BURST_BYTES, this.#budget.bytes + earnedBytes), atMs: nowMs };
    const counters = logs
      .map((log) => this.#counterFor(log))
      .filter(({ log }) => log.startOffset < log.endOffset);
    await this.#learnTraits(counters, nowMs, deadline);
    await this.#learnProducers(counters, nowMs, deadline);
    const window = this.#windowOffsets();
    for (const counter of counters) counter.keepNewest(window);
    const unread = counters.filter((log) => (log.nextProbe() ?? log.nextFetch()) !== undefined);
    await this.#learnLocalStarts(unread, deadline);
    // A marker at the end decides whether a group is stuck, so these small reads come first.
    if (this.#budget.bytes > 0) await this.#fetch(unread, "probe", deadline);
    let hasLearned = true;
    while (hasLearned && this.#budget.bytes > 0) {
      hasLearned = await this.#fetch(unread, "batches", deadline);
    }
  }

  #counterFor(log: LogToCount): PartitionCounter {
    const topic = this.#topics.getOrInsertComputed(log.topicId, () => ({
      name: log.topic,
      partitions: new Map(),
      traits: undefined,
      traitsMs: -Infinity,
    }));
    let counter = topic.partitions.get(log.partition);
    // A new leader may have truncated the log and written other batches at the same offsets.
    if (counter === undefined || log.leaderEpoch > counter.log.leaderEpoch) {
      counter = new PartitionCounter(log);
      topic.partitions.set(log.partition, counter);
    } else if (log.endOffset >= counter.log.endOffset) {
      counter.log = log;
    }
    return counter;
  }

  #windowOffsets(): number {
    let mapped = 0;
    for (const { partitions } of this.#topics.values()) {
      for (const { hasGaps } of partitions.values()) if (hasGaps) mapped++;
    }
    return Math.min(PARTITION_OFFSETS_MAX, Math.ceil(OFFSETS_MAX / mapped));
  }

  async #learnTraits(
    counters: readonly PartitionCounter[],
    nowMs: number,
    deadline: Deadline,
  ): Promise<void> {
    const topics = new Set(counters.flatMap(({ log }) => this.#topics.get(log.topicId) ?? []));
    const due = [...topics].filter(({ traitsMs }) => nowMs - traitsMs >= TRAITS_EVERY_MS);
    for (const chunk of chunksOf(due, TOPICS_PER_REQUEST)) {
      const names = chunk.map(({ name }) => name);
      const traits = await describeTraits(this.#cluster, names, callOptions(deadline));
      for (const topic of chunk) {
        topic.traits = traits.get(topic.name);
        topic.traitsMs = nowMs;
      }
    }
    for (const counter of counters) {
      counter.learnTraits(this.#topics.get(counter.log.topicId)?.traits, nowMs);
    }
  }

  async #learnProducers(
    counters: readonly PartitionCounter[],
    nowMs: number,
    deadline: Deadline,
  ): Promise<void> {
    const due = counters.filter((counter) => counter.needsProducers(nowMs));
    if (due.length === 0) return;
    const logs = due.map(({ log }) => log);
    const found = await describeProducers(this.#cluster, logs, callOptions(deadline));
    for (const [index, { value = [] }] of found.entries()) due[index]?.learnProducers(value, nowMs);
  }

  async #learnLocalStarts(
    counters: readonly PartitionCounter[],
    deadline: Deadline,
  ): Promise<void> {
    const due = counters.filter(({ needsLocalStart }) => needsLocalStart);
    if (due.length === 0) return;
    const queries = due.map(({ log }) => ({ ...log, at: "earliestLocal" as const }));
    const found = await listOffsets(this.#cluster, queries, callOptions(deadline));
    for (const [index, counter] of due.entries()) {
      counter.localStartOffset = found[index]?.value?.offset ?? counter.localStartOffset;
    }
  }

  /** Fetches once from each leader. Returns whether any counter has learned something. */
  async #fetch(
    counters: readonly PartitionCounter[],
    purpose: "probe" | "batches",
    deadline: Deadline,
  ): Promise<boolean> {
    const isProbe = purpose === "probe";
    const maxBytes = isProbe ? PROBE_BYTES : PARTITION_FETCH_BYTES;
    const distanceMax = this.#budget.bytes > RESERVED_BYTES ? Infinity : NEWEST_OFFSETS;
    const queries = counters
      .flatMap((counter) => {
        const offset = isProbe ? counter.nextProbe() : counter.nextFetch();
        return offset === undefined ? [] : [{ ...counter.log, offset, maxBytes, counter }];
      })
      .filter(({ offset, endOffset }) => endOffset - offset <= distanceMax)
      .sort((a, b) => a.endOffset - a.offset - (b.endOffset - b.offset))
      .slice(0, PARTITIONS_PER_FETCH);
    const { fetched, isThrottled } = await fetchBatches(this.#cluster, queries, deadline);
    let hasLearned = false;
    for (const [{ counter, offset }, batches] of fetched) {
      this.#budget.bytes -= batches.records?.length ?? 0;
      if (isProbe) counter.learnProbe(offset, batches);
      else if (counter.learnBatches(offset, batches)) hasLearned = true;
    }
    // The user's quota is better spent on the user's consumers.
    if (isThrottled) this.#budget.bytes = -BURST_BYTES;
    return hasLearned;
  }
}

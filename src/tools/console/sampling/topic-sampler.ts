import type { Kafka } from "../../../libraries/client/kafka.ts";
import type { TopicDescription } from "../../../libraries/client/calls/describe-topics.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { PartitionSample, TopicSample } from "./cluster-sample.ts";
import type { RecentChanges } from "./recent-changes.ts";
import {
  replicationOf,
  withTargets,
  type TargetedTopic,
} from "../../../libraries/client/calls/target-replicas.ts";

/** Partitions per request for offsets, so that no response blocks the event loop for long. */
const OFFSETS_CHUNK = 1000;
/** Every end offset is fetched at least this often, even if the broker has counted no write. */
const ROUND_MS = 10_000;
/** Start offsets change only through retention and deleted records. */
const START_OFFSETS_EVERY_MS = 10_000;
/** The wait before topics are listed again, as a multiple of the time that the last list took. */
const LIST_REST_FACTOR = 20;
/** Topics are listed at least this often, because a changed ACL does not change their version. */
const LIST_EVERY_MS = 30_000;
const CALL_MAX_MS = 5000;

interface Known {
  readonly described: TargetedTopic;
  /** Offsets in the order of `described.partitions`; `undefined` until a leader has told them. */
  readonly starts: (number | undefined)[];
  readonly ends: (number | undefined)[];
  /** The partitions whose leader has not told the end offset when it was last asked. */
  readonly stale: Set<number>;
  sample: TopicSample | undefined;
}

/** Fetches topics and their offsets, but only what may have changed since the last sample. */
export class TopicSampler {
  readonly #kafka: Kafka;
  readonly #nowMs: () => number;
  #topics = new Map<string, Known>();
  #version: unknown;
  #listedMs = -Infinity;
  #listTookMs = 0;
  #startOffsetsMs = -Infinity;
  #roundBeganMs = -Infinity;
  /** Topics whose offsets this round has not fetched yet. */
  #round: string[] = [];
  /** Topics whose offsets were never fetched. */
  #unknown: string[] = [];

  constructor(kafka: Kafka) {
    this.#kafka = kafka;
    this.#nowMs = () => kafka.cluster.platform.clock.monotonicMs();
  }

  /** All topics. An unchanged topic is the same object as in the sample before. */
  async sample(moved: RecentChanges): Promise<readonly TopicSample[]> {
    await this.#list(moved.topicsVersion);
    const nowMs = this.#nowMs();
    const wantsStarts = nowMs - this.#startOffsetsMs >= START_OFFSETS_EVERY_MS;
    if (wantsStarts) this.#startOffsetsMs = nowMs;
    const asked = this.#toAsk(moved, nowMs);
    await this.#learnOffsets(asked, "latest");
    if (wantsStarts) await this.#learnOffsets([...this.#topics.values()], "earliest");
    return [...this.#topics.values()].map((known) => (known.sample ??= sampleOf(known)));
  }

  /** Names of all topics. */
  get names(): readonly string[] {
    return [...this.#topics.keys()];
  }

  async #list(version: unknown): Promise<void> {
    const beganMs = this.#nowMs();
    const isKnown = version !== undefined && version === this.#version;
    const rests = beganMs - this.#listedMs < this.#listTookMs * LIST_REST_FACTOR;
    const isRecent = beganMs - this.#listedMs < LIST_EVERY_MS;
    if (isRecent && (isKnown || (version === undefined && rests))) return;
    const listed = await this.#kafka.admin.listTopics({
      includeInternal: true,
      timeoutMs: CALL_MAX_MS,
    });
    const targeted = await withTargets(this.#kafka.cluster, listed);
    this.#version = version;
    this.#listedMs = this.#nowMs();
    this.#listTookMs = this.#listedMs - beganMs;
    const topics = new Map<string, Known>();
    for (const described of targeted) {
      const before = this.#topics.get(described.name);
      const isSame = before?.described.topicId === described.topicId;
      topics.set(described.name, {
        described,
        starts: described.partitions.map((_one, at) => (isSame ? before.starts[at] : undefined)),
        ends: described.partitions.map((_one, at) => (isSame ? before.ends[at] : undefined)),
        stale: isSame ? before.stale : new Set(),
        sample: undefined,
      });
      // The offsets of new partitions are unknown.
      const isNew = ({ leader }: { leader: number | null }, at: number): boolean =>
        leader !== null && before?.ends[at] === undefined;
      if (!isSame || described.partitions.some(isNew)) {
        this.#unknown.push(described.name);
        this.#startOffsetsMs = -Infinity;
      }
    }
    this.#topics = topics;
  }

  /** Topics with new records, and a share of the others, so that a round covers all topics. */
  #toAsk({ topics: moved, periodMs, isOurs }: RecentChanges, nowMs: number): readonly Known[] {
    if (moved === undefined) return [...this.#topics.values()];
    if (this.#round.length === 0 && nowMs - this.#roundBeganMs >= ROUND_MS) {
      this.#round = [...this.#topics.keys()];
      this.#roundBeganMs = nowMs;
    }
    const share = Math.ceil((this.#topics.size * periodMs) / ROUND_MS);
    const names = new Set([...moved, ...this.#unknown.splice(0), ...this.#round.splice(0, share)]);
    const asked: Known[] = [];
    for (const [name, known] of this.#topics) {
      // This broker does not count writes to partitions that other brokers lead.
      const isSeen = known.described.partitions.every(({ leader }) => isOurs(leader));
      if (names.has(name) || !isSeen || known.stale.size > 0) asked.push(known);
    }
    return asked;
  }

  async #learnOffsets(topics: readonly Known[], at: "latest" | "earliest"): Promise<void> {
    const { admin } = this.#kafka;
    const partitions = partitionsWithLeader(topics);
    for (let from = 0; from < partitions.length; from += OFFSETS_CHUNK) {
      const queries = partitions.slice(from, from + OFFSETS_CHUNK).map((one) => ({ ...one, at }));
      const answers = await admin.listOffsets(queries, { timeoutMs: CALL_MAX_MS });
      for (const { topic, partition, value } of answers) {
        const known = this.#topics.get(topic);
        if (known === undefined) continue;
        const offset = value?.offset ?? undefined;
        if (at === "latest" && known.stale.has(partition) !== (offset === undefined)) {
          if (!known.stale.delete(partition)) known.stale.add(partition);
          known.sample = undefined;
        }
        const index = indexOf(known.described, partition);
        const offsets = at === "latest" ? known.ends : known.starts;
        if (index < 0 || offset === undefined || offsets[index] === offset) continue;
        offsets[index] = offset;
        known.sample = undefined;
      }
    }
  }
}

function partitionsWithLeader(topics: readonly Known[]): readonly TopicPartition[] {
  const partitions: TopicPartition[] = [];
  for (const { described } of topics) {
    for (const { partition, leader } of described.partitions) {
      if (leader !== null) partitions.push({ topic: described.name, partition });
    }
  }
  return partitions;
}

/** Usually a partition's index is its number, unless the description leaves some out. */
function indexOf({ partitions }: TopicDescription, partition: number): number {
  return partitions[partition]?.partition === partition
    ? partition
    : partitions.findIndex((one) => one.partition === partition);
}

function sampleOf({ described, starts, ends, stale }: Known): TopicSample {
  return {
    name: described.name,
    topicId: described.topicId ?? described.name,
    isInternal: described.isInternal,
    ...replicationOf(described),
    partitions: described.partitions.map((one, index): PartitionSample => ({
      partition: one.partition,
      leader: one.leader ?? -1,
      leaderEpoch: one.leaderEpoch ?? -1,
      replicas: one.replicas,
      isr: one.isr,
      startOffset: starts[index] ?? 0,
      endOffset: ends[index] ?? 0,
      ...(ends[index] === undefined ? { isUnknown: true } : {}),
      ...(one.leader !== null && stale.has(one.partition) ? { isStale: true } : {}),
    })),
  };
}

/** Timestamps and offsets can have another meaning in the topic or cluster to which they are copied. */
import { bytesText, countText } from "../../core/quantity-text.ts";
import { topicPartitionName } from "../../core/topic-partition.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import type { PartitionOffset } from "../../client/admin/log-positions.ts";
import type { OffsetMove } from "../groups/offset-moves.ts";
import { sentenceAbout } from "./name-list.ts";
import { readSettings, type Settings } from "./optional-reads.ts";
import { limitText } from "./setting-risks.ts";

const DEFAULT_RETENTION_MS = 604_800_000;
const NAMES = ["cleanup.policy", "retention.ms", "retention.bytes", "message.timestamp.type"];

interface CopiedRecord {
  readonly timestamp?: number | undefined;
  readonly key?: Uint8Array | string | null | undefined;
  readonly value: Uint8Array | string | null;
}

/** Counts the copied records that the retention of their new topic deletes. */
export class ExpiringRecords {
  readonly #cluster: Cluster;
  readonly #topic: string;
  readonly #isKnown: boolean;
  readonly #retentionMs: number;
  readonly #retentionBytes: number;
  #count = 0;
  #bytes = 0;
  #expired = 0;
  #newestExpiredMs = 0;

  private constructor(cluster: Cluster, topic: string, settings: Settings) {
    const deletes = settings.get("cleanup.policy")?.value?.includes("delete") ?? true;
    const limitOf = (name: string, assumed: number): number => {
      const limit = Number(settings.get(name)?.value ?? assumed);
      return deletes && limit >= 0 ? limit : Infinity;
    };
    const getsNewTimes = settings.get("message.timestamp.type")?.value === "LogAppendTime";
    this.#cluster = cluster;
    this.#topic = topic;
    this.#isKnown = settings.has("retention.ms");
    this.#retentionMs = getsNewTimes ? Infinity : limitOf("retention.ms", DEFAULT_RETENTION_MS);
    this.#retentionBytes = limitOf("retention.bytes", Infinity);
  }

  /** `model` is the topic whose settings a missing `topic` would get. */
  static async of(cluster: Cluster, topic: string, model = topic): Promise<ExpiringRecords> {
    const resources = Array.from(
      new Set([topic, model]),
      (name) => ({ type: "topic", name }) as const,
    );
    const described = await readSettings(cluster, resources, NAMES);
    return new ExpiringRecords(cluster, topic, described.find(({ size }) => size > 0) ?? new Map());
  }

  add({ timestamp = -1, key, value }: CopiedRecord): void {
    this.#count++;
    this.#bytes += (key?.length ?? 0) + (value?.length ?? 0);
    if (timestamp < 0 || this.#cluster.platform.clock.nowMs() - timestamp <= this.#retentionMs)
      return;
    this.#expired++;
    this.#newestExpiredMs = Math.max(this.#newestExpiredMs, timestamp);
  }

  warnings(): string[] {
    const topic = this.#topic;
    const warnings: string[] = [];
    if (this.#expired > 0) {
      const limit = limitText("retention.ms", this.#retentionMs);
      const rule = this.#isKnown
        ? `The topic ${topic} keeps records for ${limit}, so it`
        : `The retention of the topic ${topic} is unknown. With Kafka's default of ${limit}, it`;
      warnings.push(
        `${rule} can delete ${this.#expired} of ${countText(this.#count, "record")} at once: those up to ${new Date(this.#newestExpiredMs).toISOString()}. To keep them, raise its retention.ms before you copy, or give them new timestamps.`,
      );
    }
    // All records can go to one partition.
    if (this.#bytes > this.#retentionBytes) {
      warnings.push(
        `The records have ${bytesText(this.#bytes)} without compression, and a partition of the topic ${topic} keeps ${bytesText(this.#retentionBytes)}, so the oldest records can be deleted at once.`,
      );
    }
    return warnings;
  }
}

/** Finds the first record of each partition that has another offset in a copy, which counts from 0 without gaps. */
export class ShiftedOffsets {
  readonly #counts = new Map<number, number>();
  readonly #shifts = new Map<number, string>();

  /** Takes the records of one topic, in their order. */
  add({ topic, partition, offset }: PartitionOffset): void {
    const copied = this.#counts.get(partition) ?? 0;
    this.#counts.set(partition, copied + 1);
    if (offset === copied || this.#shifts.has(partition)) return;
    this.#shifts.set(
      partition,
      `${topicPartitionName(topic, partition)} (${offset} becomes ${copied})`,
    );
  }

  warnings(): string[] {
    return sentenceAbout(
      [...this.#shifts.values()],
      (list) =>
        `In a copy, the records get other offsets: ${list}. The committed offsets of groups do not fit there, so reset the groups to a time.`,
    );
  }
}

/** Names the given offsets that are outside their logs. */
export function offsetRisks(moves: readonly OffsetMove[]): string[] {
  const outside = (sign: number): string[] =>
    moves.flatMap(({ topic, partition, offset, given = offset }) =>
      Math.sign(given - offset) === sign
        ? `${topicPartitionName(topic, partition)} (${given} becomes ${offset})`
        : [],
    );
  return [
    ...sentenceAbout(
      outside(1),
      (list) =>
        `These offsets are beyond the end of their logs, so the group skips all records that are there: ${list}. If the topic is a copy, reset the group to a time.`,
    ),
    ...sentenceAbout(
      outside(-1),
      (list) =>
        `These offsets are before the start of their logs, so their records no longer exist: ${list}.`,
    ),
  ];
}

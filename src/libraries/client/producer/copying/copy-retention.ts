/** Refuses to write records that the retention of their new topic would delete at once. */
import { bytesText, durationText } from "../../../../common/core/quantity-text.ts";
import { commandFor } from "../../../../common/core/shell-word.ts";
import { listOffsets } from "../../calls/offsets.ts";
import { orUnknown, readRetentions, type TopicRetention } from "../../calls/topic-retention.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { clientError, type KafkaError } from "../../errors/errors.ts";
import { partitionOfKey } from "../batches/partitioner.ts";
import type { RawRecord } from "../records/producer-record.ts";

const BRIEFLY = { timeoutMs: 5000 } as const;

export interface Copy {
  readonly target: string;
  readonly source?: string | undefined;
  /** The value of `--new-timestamps`, if the command has that flag. */
  readonly hasNewTimes?: boolean;
  /** How a program gives its records new timestamps. */
  readonly remedy?: string;
}

/** Infinite if the topic has no such limit, or does not tell it to this user. */
type Limits = Pick<TopicRetention, "ms" | "bytes" | "segmentMs">;
export type Placed = Pick<RawRecord, "key" | "partition" | "timestamp">;

/**
 * Retention deletes a log from its start, up to the first segment with a record that has not expired. So an old record
 * is safe behind a recent one, as when a dead letter returns to a topic that is in use.
 */
export class CopyRetention {
  /** Says if nothing can be checked. */
  readonly warnings: string[] = [];
  readonly #copy: Copy;
  readonly #limits: Limits;
  readonly #oldestMs: number;
  /** The source keeps records no longer. It has expired ones from this time on only until the rest of their segment expires. */
  readonly #expiringFromMs: number;
  readonly #bytes: number[];
  /** The partitions that have no recent record yet. */
  readonly #exposed = new Set<number>();
  #expiredMs: number | undefined;
  #hasRecent = false;

  private constructor(cluster: Cluster, copy: Copy, own: Limits, ofSource: Limits) {
    this.#copy = copy;
    this.#limits = {
      ...own,
      ms: copy.hasNewTimes === true ? Infinity : own.ms,
      bytes: ofSource.bytes <= own.bytes ? Infinity : own.bytes,
    };
    const nowMs = cluster.platform.clock.nowMs();
    this.#oldestMs = nowMs - this.#limits.ms;
    this.#expiringFromMs =
      ofSource.ms <= own.ms ? nowMs - ofSource.ms - ofSource.segmentMs : Infinity;
    this.#bytes = cluster.knownTopic(copy.target)?.partitions.map(() => 0) ?? [];
  }

  static async of(cluster: Cluster, copy: Copy): Promise<CopyRetention> {
    const { target: topic, source } = copy;
    const found = await readRetentions(cluster, [topic, source ?? topic], BRIEFLY);
    await orUnknown(cluster.metadataOf([topic], BRIEFLY));
    const ofSource = limitsOf(found.get(source ?? ""));
    const retention = new CopyRetention(cluster, copy, limitsOf(found.get(topic)), ofSource);
    if (!found.has(topic) && retention.#bytes.length > 0 && copy.hasNewTimes !== true)
      retention.warnings.push(`The retention of ${topic} is unknown, and may delete old records.`);
    if (retention.#oldestMs <= 0) return retention;
    const at = { timestamp: retention.#oldestMs };
    const queries = retention.#bytes.map((_, partition) => ({ topic, partition, at }));
    const recent = await orUnknown(listOffsets(cluster, queries, BRIEFLY));
    for (const { partition } of queries)
      if ((recent?.[partition]?.value?.offset ?? -1) < 0) retention.#exposed.add(partition);
    return retention;
  }

  /** Whether further records can lead to a refusal, so that the preview must continue. */
  get needsPreview(): boolean {
    return this.#exposed.size > 0 || this.#limits.bytes < Infinity;
  }

  /** Takes the records in their order before the first is written. Call {@link endPreview} after the last. */
  preview(record: RawRecord): void {
    this.check(record);
    if (this.#limits.bytes === Infinity) return;
    const size = (record.key?.length ?? 0) + (record.value?.length ?? 0);
    const partition = this.#partitionOf(record);
    if (partition !== undefined) this.#bytes[partition]! += size;
    else for (const one of this.#bytes.keys()) this.#bytes[one]! += size / this.#bytes.length;
  }

  endPreview(): void {
    if (this.#expiredMs !== undefined && !this.#hasRecent) throw this.#tooOld(this.#expiredMs);
    if (this.#bytes.some((bytes) => bytes > this.#limits.bytes)) {
      const limit = `keeps ${bytesText(this.#limits.bytes)} in a partition`;
      throw this.#refusal(`${limit}, so it would delete the first records at once`, "bytes");
    }
  }

  /** Throws for a record that is too old. A pipe has no preview, and needs this before each write. */
  check(record: Placed): void {
    if (this.#exposed.size === 0) return;
    if (this.wouldRefuse(record)) throw this.#tooOld(record.timestamp!);
    if (this.#isExposed(record)) this.#expiredMs = record.timestamp;
    if (this.#isExpired(record)) return;
    this.#hasRecent = true;
    this.#exposed.delete(this.#partitionOf(record) ?? -1);
  }

  /** The copies with the current time that must precede a record, for `writeAbortedCopies`. */
  currentCopiesFor(record: RawRecord): RawRecord[] {
    if (!this.#isExposed(record)) return [];
    const own = this.#partitionOf(record);
    const partitions = own === undefined ? [...this.#exposed] : [own];
    for (const partition of partitions) this.#exposed.delete(partition);
    return partitions.map((partition) => ({ ...record, partition, timestamp: undefined }));
  }

  wouldRefuse(record: Placed): boolean {
    return this.#isExposed(record) && record.timestamp! < this.#expiringFromMs;
  }

  #isExpired({ timestamp = -1 }: Placed): boolean {
    return timestamp >= 0 && timestamp < this.#oldestMs;
  }

  #isExposed(record: Placed): boolean {
    if (this.#exposed.size === 0 || !this.#isExpired(record)) return false;
    const partition = this.#partitionOf(record);
    return partition === undefined || this.#exposed.has(partition);
  }

  #partitionOf({ partition, key = null }: Placed): number | undefined {
    const count = this.#bytes.length;
    if (partition !== undefined || count === 1) return Math.min(partition ?? 0, count - 1);
    if (key === null) return undefined;
    return partitionOfKey(typeof key === "string" ? Buffer.from(key) : key, count);
  }

  #tooOld(timestamp: number): KafkaError {
    const limit = durationText(this.#limits.ms);
    const time = new Date(timestamp).toISOString();
    return this.#refusal(
      `keeps records for ${limit}, so it would delete a record of ${time} at once`,
      "ms",
    );
  }

  #refusal(reason: string, unit: "ms" | "bytes"): KafkaError {
    const { target, hasNewTimes, remedy } = this.#copy;
    const command = commandFor("topic alter", target, [`-c retention.${unit}=-1`]);
    const other = hasNewTimes === false ? "Pass --new-timestamps" : remedy;
    const start = unit === "ms" && other !== undefined ? `${other}, or raise` : "Raise";
    return clientError("RETENTION_TOO_SHORT", `the topic ${target} ${reason}`, {
      remedy: `${start} its retention first: ${command}`,
    });
  }
}

function limitsOf(retention: TopicRetention | undefined): Limits {
  const { ageMsMax: ms = Infinity, bytes = Infinity, segmentMs = 0 } = retention ?? {};
  return { ms, bytes, segmentMs };
}

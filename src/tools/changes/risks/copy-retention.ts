/** Refuses to copy or import records that the retention of their new topic would delete at once. */
import { MoldauError } from "../../../common/core/errors.ts";
import { bytesText } from "../../../common/core/quantity-text.ts";
import { commandFor } from "../../../common/core/shell-word.ts";
import { listOffsets } from "../../../libraries/client/admin/offsets.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { partitionOfKey } from "../../../libraries/client/producer/batches/partitioner.ts";
import type { RawRecord } from "../../../libraries/client/producer/records/producer-record.ts";
import { BRIEFLY, orUnknown, readSettings, type Settings } from "./optional-reads.ts";
import { limitText } from "./setting-risks.ts";

const NAMES = ["cleanup.policy", "retention.ms", "retention.bytes", "message.timestamp.type"];

export interface Copy {
  readonly target: string;
  readonly source?: string;
  /** The value of `--new-timestamps`, if the command has that flag. */
  readonly hasNewTimes?: boolean;
}

/** Infinite if the topic has no such limit, or does not tell it to this user. */
interface Limits {
  readonly ms: number;
  readonly bytes: number;
}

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
  /** The source keeps records no longer, so it has expired ones only because recent ones follow them. */
  readonly #isAsInSource: boolean;
  readonly #bytes: number[];
  /** The partitions that have no recent record yet. */
  readonly #exposed = new Set<number>();
  #expiredMs: number | undefined;

  private constructor(cluster: Cluster, copy: Copy, own: Limits, ofSource: Limits) {
    this.#copy = copy;
    this.#limits = {
      ms: copy.hasNewTimes === true ? Infinity : own.ms,
      bytes: ofSource.bytes <= own.bytes ? Infinity : own.bytes,
    };
    this.#oldestMs = cluster.platform.clock.nowMs() - this.#limits.ms;
    this.#isAsInSource = ofSource.ms <= own.ms;
    this.#bytes = cluster.knownTopic(copy.target)?.partitions.map(() => 0) ?? [];
  }

  static async of(cluster: Cluster, copy: Copy): Promise<CopyRetention> {
    const { target: topic, source } = copy;
    const resources = [...new Set([topic, source ?? topic])].map(
      (name) => ({ type: "topic", name }) as const,
    );
    const [own, ofSource = source === topic ? own : undefined] = await readSettings(
      cluster,
      resources,
      NAMES,
    );
    await orUnknown(cluster.metadataOf([topic]));
    const retention = new CopyRetention(cluster, copy, limitsOf(own), limitsOf(ofSource));
    if (own?.size === 0 && retention.#bytes.length > 0 && copy.hasNewTimes !== true)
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
    if (this.#expiredMs !== undefined && this.#exposed.size > 0)
      throw this.#tooOld(this.#expiredMs);
    if (this.#bytes.some((bytes) => bytes > this.#limits.bytes)) {
      const limit = `keeps ${bytesText(this.#limits.bytes)} in a partition`;
      throw this.#refusal(`${limit}, so it would delete the first records at once`, "bytes");
    }
  }

  /** Throws for a record that is too old. A pipe has no preview, and needs this before each write. */
  check(record: RawRecord): void {
    if (this.#exposed.size === 0) return;
    const { timestamp = -1 } = record;
    const isExpired = timestamp >= 0 && timestamp < this.#oldestMs;
    const partition = this.#partitionOf(record);
    if (isExpired && (partition === undefined || this.#exposed.has(partition))) {
      if (!this.#isAsInSource) throw this.#tooOld(timestamp);
      this.#expiredMs = timestamp;
    } else if (!isExpired && this.#isAsInSource) this.#exposed.clear();
    else if (partition !== undefined) this.#exposed.delete(partition);
  }

  #partitionOf({ partition, key = null }: RawRecord): number | undefined {
    const count = this.#bytes.length;
    if (partition !== undefined || count === 1) return Math.min(partition ?? 0, count - 1);
    if (key === null) return undefined;
    return partitionOfKey(typeof key === "string" ? Buffer.from(key) : key, count);
  }

  #tooOld(timestamp: number): MoldauError {
    const limit = limitText("retention.ms", this.#limits.ms);
    const time = new Date(timestamp).toISOString();
    return this.#refusal(
      `keeps records for ${limit}, so it would delete a record of ${time} at once`,
      "ms",
    );
  }

  #refusal(reason: string, unit: keyof Limits): MoldauError {
    const { target, hasNewTimes } = this.#copy;
    const command = commandFor("topic alter", target, [`-c retention.${unit}=-1`]);
    const start =
      unit === "ms" && hasNewTimes === false ? "Pass --new-timestamps, or raise" : "Raise";
    return new MoldauError(`the topic ${target} ${reason}`, {
      code: "RETENTION_TOO_SHORT",
      remedy: `${start} its retention first: ${command}`,
    });
  }
}

function limitsOf(settings: Settings | undefined): Limits {
  const valueOf = (name: string): string => settings?.get(name)?.value ?? "-1";
  const limitOf = (name: string): number => {
    const limit = Number(valueOf(name));
    return valueOf("cleanup.policy").includes("delete") && limit >= 0 ? limit : Infinity;
  };
  const getsNewTimes = valueOf("message.timestamp.type") === "LogAppendTime";
  return {
    ms: getsNewTimes ? Infinity : limitOf("retention.ms"),
    bytes: limitOf("retention.bytes"),
  };
}

/** Copies records from one topic to the end of another, for the command `replay` and the console. */
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { WRITE_LARGE_RECORDS } from "../../../libraries/client/options/topic-limits.ts";
import { CopyRetention } from "../../../libraries/client/producer/copying/copy-retention.ts";
import type { ProducerOptions } from "../../../libraries/client/producer/producer-options.ts";
import { Producer } from "../../../libraries/client/producer/producer.ts";
import type { RawRecord } from "../../../libraries/client/producer/records/producer-record.ts";
import { createTopicLike } from "../../admin/create-topic-like.ts";
import type { OffsetSpans, Place } from "../../selection/offset-spans.ts";
import { returnDeadLetter } from "./dead-letter-return.ts";
import { copyOfRecord, type SourceRecord } from "./record-copy.ts";
import { TopicWriter, type WriterOptions, type Written } from "./topic-writer.ts";

export interface ReplayOptions {
  readonly source: string;
  readonly target: string;
  /** Creates a missing target like the source. */
  readonly create: boolean;
  /** If it is undefined, a record keeps its partition if the target has one with this number. */
  readonly keepPartitions: boolean | undefined;
  readonly newTimestamps: boolean;
}

/** Reads the chosen records until the signal is aborted. */
export type ReplaySource = (sink: ReplaySink, signal: AbortSignal) => Promise<void>;

export interface ReplaySink {
  /** Gets the offsets that will be read, before the first record. */
  readonly begin?: (offsets: OffsetSpans) => void;
  readonly take: (records: readonly (SourceRecord & Place)[]) => Promise<void> | void;
}

export class Replay {
  readonly retention: CopyRetention;
  /** 0 in a dry run, if the target does not exist. */
  readonly partitions: number;
  readonly #cluster: Cluster;
  readonly #options: ReplayOptions;

  private constructor(
    cluster: Cluster,
    options: ReplayOptions,
    partitions: number,
    retention: CopyRetention,
  ) {
    this.#cluster = cluster;
    this.#options = options;
    this.partitions = partitions;
    this.retention = retention;
  }

  /** Finds the target. Unless this is a dry run, it may create it. */
  static async prepare(cluster: Cluster, options: ReplayOptions, isDry: boolean): Promise<Replay> {
    const { source, target, create, newTimestamps: hasNewTimes } = options;
    const [found] = await cluster.metadataOf([target]);
    const isMissing = found?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (isMissing && create && !isDry) await createTopicLike(cluster, { source, target });
    const partitions = isMissing && isDry ? 0 : (await cluster.topic(target)).partitions.length;
    const retention = await CopyRetention.of(cluster, { source, target, hasNewTimes });
    return new Replay(cluster, options, partitions, retention);
  }

  /** Reads the records until it is clear that the target's retention keeps them. Throws if it does not. */
  async checkRetention(read: ReplaySource, signal: AbortSignal): Promise<void> {
    const { retention } = this;
    if (!retention.needsPreview) return;
    const enough = new AbortController();
    const take: ReplaySink["take"] = (records) => {
      for (const record of records) retention.preview(this.#copyOf(record));
      if (!retention.needsPreview) enough.abort();
    };
    const stop = AbortSignal.any([signal, enough.signal]);
    await read({ take }, stop).catch((thrown: unknown) => {
      if (!stop.aborted) throw thrown;
    });
    if (!signal.aborted) retention.endPreview();
  }

  copy(read: ReplaySource, options: WriterOptions, sending?: ProducerOptions): Promise<Written> {
    const cluster = this.#cluster;
    const producer = new Producer(cluster, {
      ...WRITE_LARGE_RECORDS,
      ...sending,
      createTopics: false,
      checkRetention: false,
    });
    const writer = new TopicWriter(producer, this.#options.target, cluster.platform.clock, options);
    const sink: ReplaySink = {
      begin: (offsets) => (writer.planned = offsets),
      take: async (records) => {
        for (const record of records) {
          const copy = this.#copyOf(record);
          this.retention.check(copy);
          if (!(await writer.write(copy, record))) return;
        }
      },
    };
    return writer.run(() => read(sink, writer.signal));
  }

  #copyOf(record: SourceRecord): RawRecord {
    const { partitions } = this;
    const { target: topic, keepPartitions, newTimestamps: newTimestamp } = this.#options;
    const keepPartition = keepPartitions ?? record.partition < partitions;
    const copy = copyOfRecord(record, { keepPartition, newTimestamp });
    return keepPartitions === true ? copy : returnDeadLetter(copy, { topic, partitions });
  }
}

export async function countRecords(read: ReplaySource, signal: AbortSignal): Promise<number> {
  let count = 0;
  await read({ take: (records) => void (count += records.length) }, signal);
  return count;
}

import { MoldauError } from "../../core/errors.ts";
import type { ObjectStore } from "../../platform/object-store.ts";
import { ErrorCode, errorName } from "../../protocol/error-code.ts";
import { buildBatch, buildControlBatch, type BatchOptions } from "../../records/build.ts";
import { batchesIn } from "../../records/record-batch.ts";
import type { Log } from "../../storage/log.ts";
import { decodeProducerSnapshot } from "../../storage/producers/producer-snapshot.ts";
import { SegmentState, type RemoteSegment } from "../../tiering/catalogue/remote-segment.ts";
import { encodeSegmentEvent, metadataPartitionOf } from "../../tiering/catalogue/segment-event.ts";
import { unlessLost } from "../format/framing.ts";
import { readCopy } from "../format/points.ts";
import type { PartitionBackup } from "../format/schemas.ts";
import { createCorrection, type Correction } from "./corrections.ts";
import { damagedPack } from "./refusal.ts";
import { CATALOGUE_TOPIC, firstProducerId, type NewCluster } from "./restored-metadata.ts";
import type { RestorePlan } from "./restore-plan.ts";

const SEGMENTS_PER_BATCH = 200;
const PRODUCER_EPOCH_MAX = 32_767;
const COORDINATOR_TOPICS = new Set(["__consumer_offsets", "__share_group_state"]);

/** Offsets whose records were left out because of a damaged pack. */
export interface SkippedRecords {
  readonly topic: string;
  readonly partition: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
}

/** Fills empty logs. Their committed bytes depend only on the point and the claim, so replicas on different machines are equal. */
export class RestoredLogs {
  /** The objects that a download has found missing or damaged. */
  readonly damagedPacks = new Set<string>();
  /** Called for each copy that was downloaded. */
  onCopy: ((sizeBytes: number) => void) | undefined;
  readonly #store: ObjectStore;
  readonly #plan: RestorePlan;
  readonly #cluster: NewCluster;
  readonly #skipsDamaged: boolean;
  readonly #skipped = new Map<string, SkippedRecords>();
  /** The segments, grouped by their partition of `__remote_log_metadata`. */
  readonly #segments: ReadonlyMap<number, RemoteSegment[]>;
  readonly #surplus: ReadonlyMap<number, RemoteSegment[]>;

  constructor(store: ObjectStore, plan: RestorePlan, cluster: NewCluster, skipsDamaged: boolean) {
    this.#store = store;
    this.#plan = plan;
    this.#cluster = cluster;
    this.#skipsDamaged = skipsDamaged;
    const count = plan.image.topic(CATALOGUE_TOPIC)?.partitions.length ?? 1;
    const surplus = (cluster.isReadOnly ? [] : plan.surplus).map((name) => ({
      ...name,
      endOffset: name.startOffset,
      maxTimestampMs: -1,
      sizeBytes: 0,
      leaderEpochs: [{ epoch: 0, startOffset: name.startOffset }],
      isTransactionIndexEmpty: true,
      brokerId: -1,
      eventTimestampMs: plan.point.timeMs,
    }));
    this.#segments = Map.groupBy(plan.segments, (segment) => metadataPartitionOf(segment, count));
    this.#surplus = Map.groupBy(surplus, (segment) => metadataPartitionOf(segment, count));
  }

  get skipped(): SkippedRecords[] {
    return [...this.#skipped.values()];
  }

  /**
   * Fills a log from its backup. Added records get `partitionLeaderEpoch`, which the lost cluster never
   * reached.
   */
  async fill(log: Log, saved: PartitionBackup, partitionLeaderEpoch: number): Promise<void> {
    const { image, point } = this.#plan;
    const correction = createCorrection(log.topic, this.#plan, this.#cluster.generations);
    await this.#initializeLogStart(log, saved);
    await this.#download(log, saved, correction);
    // If the last records were compacted or skipped, a marker of an unused producer id preserves the log end
    // offset.
    if (log.logEndOffset < saved.endOffset)
      this.#appendAbortMarker(log, 0, {
        baseOffset: saved.endOffset - 1,
        partitionLeaderEpoch,
        producerId: firstProducerId(image, this.#cluster) - 1,
        producerEpoch: 0,
      });
    for (const open of log.activeProducers()) {
      if (open.currentTransactionStartOffset < 0) continue;
      const producerEpoch = Math.min(open.producerEpoch + 1, PRODUCER_EPOCH_MAX);
      this.#appendAbortMarker(log, Math.max(0, open.coordinatorEpoch), {
        baseOffset: log.logEndOffset,
        partitionLeaderEpoch,
        producerId: open.producerId,
        producerEpoch,
      });
    }
    for (const record of correction?.records() ?? [])
      this.#append(
        log,
        buildBatch([{ ...record, timestamp: point.timeMs }], {
          baseOffset: log.logEndOffset,
          partitionLeaderEpoch,
        }),
      );
    log.advanceHighWatermark(log.logEndOffset);
    log.advanceLogStartOffset(saved.logStartOffset);
  }

  /**
   * Fills a partition of `__remote_log_metadata`. After a late upload, machines find different surplus
   * segments. So each replica writes them above the high watermark in its own epoch, and followers truncate
   * to the first leader's.
   */
  fillCatalogue(log: Log, replicaIndex: number): void {
    this.#appendSegmentEvents(
      log,
      this.#segments.get(log.partition) ?? [],
      SegmentState.COPY_FINISHED,
      0,
    );
    log.advanceHighWatermark(log.logEndOffset);
    this.#appendSegmentEvents(
      log,
      this.#surplus.get(log.partition) ?? [],
      SegmentState.DELETE_STARTED,
      1 + replicaIndex,
    );
  }

  async #initializeLogStart(log: Log, saved: PartitionBackup): Promise<void> {
    const { logStartOffset, copyStartOffset: offset, leaderEpochs, openTransactions } = saved;
    if (offset > logStartOffset) {
      const producers =
        openTransactions.length === 0 ? [] : decodeProducerSnapshot(openTransactions, log.name);
      if (
        !(await log.tiering.startAt(
          { logStartOffset, offset, leaderEpochs, producers },
          () => true,
        ))
      )
        throw unwritable(log.folder);
    } else if (offset > 0) log.truncateFullyAndStartAt(offset);
  }

  async #download(
    log: Log,
    saved: PartitionBackup,
    correction: Correction | undefined,
  ): Promise<void> {
    for (const copy of saved.copies) {
      const bytes = await unlessLost(readCopy(this.#store, copy));
      this.onCopy?.(copy.sizeBytes);
      if (bytes === undefined) this.damagedPacks.add(copy.pack);
      if (bytes === undefined) {
        if (!this.#skipsDamaged) throw damagedPack(this.#store.url, copy.pack);
        const { topic, partition } = log;
        const nextOffset = allowsGap(log) ? copy.nextOffset : saved.endOffset;
        const range = {
          topic,
          partition,
          firstOffset: log.logEndOffset,
          lastOffset: nextOffset - 1,
        };
        this.#skipped.set(`${log.name} ${range.firstOffset}`, range);
        if (nextOffset === saved.endOffset) return;
        continue;
      }
      const [first] = batchesIn(bytes);
      // DeleteRecords may have put the log start within the first copy.
      if (
        copy === saved.copies[0] &&
        saved.tiered.length === 0 &&
        first !== undefined &&
        first.baseOffset < log.logEndOffset
      )
        log.truncateFullyAndStartAt(first.baseOffset);
      this.#append(log, bytes);
      log.advanceHighWatermark(log.logEndOffset);
      if (correction !== undefined) for (const batch of batchesIn(bytes)) correction.read(batch);
    }
  }

  #appendSegmentEvents(
    log: Log,
    segments: readonly RemoteSegment[],
    state: SegmentState,
    partitionLeaderEpoch: number,
  ): void {
    const timestamp = this.#plan.point.timeMs;
    for (let at = 0; at < segments.length; at += SEGMENTS_PER_BATCH) {
      const values = segments.slice(at, at + SEGMENTS_PER_BATCH).flatMap((segment) => [
        encodeSegmentEvent({ kind: "add", segment }),
        encodeSegmentEvent({
          kind: "update",
          segment,
          state,
          brokerId: segment.brokerId,
          eventTimestampMs: timestamp,
        }),
      ]);
      const records = values.map((value) => ({ timestamp, key: null, value }));
      this.#append(
        log,
        buildBatch(records, { baseOffset: log.logEndOffset, partitionLeaderEpoch }),
      );
    }
  }

  #appendAbortMarker(log: Log, coordinatorEpoch: number, options: BatchOptions): void {
    // The key version, the value version and the type of an abort marker are all 0.
    const marker = {
      timestamp: this.#plan.point.timeMs,
      key: Buffer.alloc(4),
      value: Buffer.alloc(6),
    };
    marker.value.writeInt32BE(coordinatorEpoch, 2);
    this.#append(log, buildControlBatch(marker, { ...options, isTransactional: true }));
  }

  #append(log: Log, batches: Buffer): void {
    const { errorCode } = log.appendAsFollower(batches, this.#plan.point.timeMs);
    if (errorCode !== ErrorCode.NONE) throw unwritable(log.folder, errorName(errorCode));
  }
}

/**
 * Whether the log may continue after skipped records. Not with an open transaction: its abort marker may be
 * in the gap, and the producer's next commit would expose aborted records. Not for coordinators either, whose
 * records depend on earlier ones.
 */
function allowsGap(log: Log): boolean {
  return (
    !COORDINATOR_TOPICS.has(log.topic) &&
    log.activeProducers().every((producer) => producer.currentTransactionStartOffset < 0)
  );
}

export function unwritable(path: string, reason = "the disk has refused a write"): MoldauError {
  return new MoldauError(`${path} cannot be restored: ${reason}`, {
    code: "DISK_FAILED",
    remedy: "Check the disk and its free space, and run the restore again.",
  });
}

import { firstIndex } from "../../../common/core/lists.ts";
import type { Uuid } from "../../../common/core/uuid.ts";
import { sharedEndOffset, type LogHistory } from "./log-history.ts";
import { SegmentState, type RemoteSegment, type TopicIdPartition } from "./remote-segment.ts";
import type { SegmentEvent } from "./segment-event.ts";

/** Number of deleted segments to remember per partition, because an upload may complete after the deletion. */
const DELETED_SEGMENTS_MAX = 256;

/** Offsets of a log, both inclusive, and the finished segment that has them. */
export interface TieredRange {
  readonly segment: RemoteSegment;
  readonly startOffset: number;
  /**
   * This offset is below the end of the segment if the rest of the segment diverges from this log, as after
   * an unclean election. Records and abort markers beyond it must not be used.
   */
  readonly endOffset: number;
}

/** The segments of one partition in the bucket, of all its leaders. Only {@link apply} changes them. */
export class SegmentCatalogue implements TopicIdPartition {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  /** The gaps in its partition of `__remote_log_metadata`, as an accepted loss leaves them. */
  eventGaps = 0;
  /** The value of {@link eventGaps} at the start of the last complete search for unlisted segments. */
  searchedGaps = 0;
  readonly #copying = new Map<Uuid, RemoteSegment>();
  readonly #finished = new Map<Uuid, RemoteSegment>();
  readonly #deleting = new Map<Uuid, RemoteSegment>();
  readonly #deleted = new Set<Uuid>();
  /** The finished segments by start offset. Segments of different leaders may overlap. */
  readonly #sorted: RemoteSegment[] = [];
  /**
   * For each entry of `#sorted`, an upper bound on the end offsets of that segment and all earlier ones. The
   * bounds never decrease, which allows a binary search.
   */
  readonly #reach: number[] = [];
  #sizeBytes = 0;
  #expiredOffset = -1;
  #lastDeletionMs: number | undefined;

  constructor({ topic, topicId, partition }: TopicIdPartition) {
    this.topic = topic;
    this.topicId = topicId;
    this.partition = partition;
  }

  /**
   * The segments in `COPY_FINISHED`, including divergent ones, by start offset. The array changes with the
   * catalogue.
   */
  get finished(): readonly RemoteSegment[] {
    return this.#sorted;
  }

  /** The segments in `COPY_STARTED`. */
  get copying(): ReadonlyMap<Uuid, RemoteSegment> {
    return this.#copying;
  }

  /** The segments in `DELETE_STARTED`. */
  get deleting(): ReadonlyMap<Uuid, RemoteSegment> {
    return this.#deleting;
  }

  /** When the latest segment reached `DELETE_FINISHED`, by the clock of the broker that deleted it. */
  get lastDeletionMs(): number | undefined {
    return this.#lastDeletionMs;
  }

  /** Whether offsets that it lacks may still be in the bucket, so that nothing may treat them as gone. */
  get awaitsSearch(): boolean {
    return this.searchedGaps < this.eventGaps;
  }

  get isEmpty(): boolean {
    return this.#copying.size + this.#finished.size + this.#deleting.size === 0;
  }

  /** Bytes of records in {@link finished}. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The highest offset of the finished segments that a leader began to delete, or −1. */
  get expiredOffset(): number {
    return this.#expiredOffset;
  }

  /** The state of a segment, or `undefined` if it is unknown or was deleted long ago. */
  stateOf(id: Uuid): SegmentState | undefined {
    if (this.#finished.has(id)) return SegmentState.COPY_FINISHED;
    if (this.#copying.has(id)) return SegmentState.COPY_STARTED;
    if (this.#deleting.has(id)) return SegmentState.DELETE_STARTED;
    return this.#deleted.has(id) ? SegmentState.DELETE_FINISHED : undefined;
  }

  /** Ignores duplicates and invalid transitions, as Kafka does, because a former leader may write them late. */
  apply(event: SegmentEvent): void {
    const { id } = event.segment;
    if (event.kind === "add") {
      if (this.stateOf(id) === undefined) this.#copying.set(id, event.segment);
    } else if (event.state === SegmentState.COPY_FINISHED) this.#finishCopy(id);
    else if (event.state === SegmentState.DELETE_STARTED) this.#startDeletion(id);
    else if (event.state === SegmentState.DELETE_FINISHED)
      this.#finishDeletion(id, event.eventTimestampMs);
  }

  /** The finished segments that contain this offset, including divergent ones. */
  segmentsWith(offset: number): RemoteSegment[] {
    const found: RemoteSegment[] = [];
    for (const segment of this.#endingFrom(offset)) {
      if (segment.startOffset > offset) break;
      found.push(segment);
    }
    return found;
  }

  /** The range that begins at `offset` of this log, if the bucket has that offset. */
  find(history: LogHistory, offset: number): TieredRange | undefined {
    const range = this.#firstRange(history, offset);
    return range?.startOffset === offset ? range : undefined;
  }

  /**
   * The tiered ranges of this log from `fromOffset` on, in ascending order and without overlap. Offsets that
   * the bucket lacks leave a gap between ranges. Each step searches again, so the catalogue may change
   * between steps.
   */
  *ranges(history: LogHistory, fromOffset: number): Generator<TieredRange, undefined> {
    let range = this.#firstRange(history, fromOffset);
    while (range !== undefined) {
      yield range;
      range = this.#firstRange(history, range.endOffset + 1);
    }
  }

  /**
   * The last offset up to which the local records are in the bucket too, or −1 if nothing is. Unlike in Kafka
   * it stops at a gap and at a segment that ends in a divergent history, so that the leader copies these
   * records again before any replica deletes them.
   */
  highestOffset(history: LogHistory, localStartOffset: number): number {
    let next = localStartOffset;
    for (const range of this.ranges(history, next)) {
      if (range.startOffset > next || !isWhole(range)) break;
      next = range.endOffset + 1;
    }
    return next > localStartOffset || this.find(history, next - 1) !== undefined ? next - 1 : -1;
  }

  /**
   * Among the ranges that begin first, prefers a segment that is wholly in this log, then the one that ends
   * last.
   */
  #firstRange(history: LogHistory, fromOffset: number): TieredRange | undefined {
    const offset = Math.max(fromOffset, history.leaderEpochs.entries[0]?.startOffset ?? 0);
    let best: TieredRange | undefined;
    for (const segment of this.#endingFrom(offset)) {
      if (segment.startOffset > (best?.startOffset ?? history.logEndOffset)) break;
      const startOffset = Math.max(offset, segment.startOffset);
      const range = { segment, startOffset, endOffset: sharedEndOffset(segment, history) };
      if (range.endOffset >= startOffset && (best === undefined || isBetter(range, best)))
        best = range;
    }
    return best;
  }

  *#endingFrom(offset: number): Generator<RemoteSegment> {
    const sorted = this.#sorted;
    for (let i = firstIndex(this.#reach, (reach) => reach >= offset); i < sorted.length; i++) {
      if (sorted[i]!.endOffset >= offset) yield sorted[i]!;
    }
  }

  #finishCopy(id: Uuid): void {
    const segment = take(this.#copying, id);
    if (segment === undefined) return;
    const { startOffset, endOffset } = segment;
    const reach = this.#reach;
    const index = firstIndex(this.#sorted, (other) => other.startOffset > startOffset);
    this.#finished.set(id, segment);
    this.#sorted.splice(index, 0, segment);
    reach.splice(index, 0, reach[index - 1] ?? -1);
    for (let i = index; i < reach.length && reach[i]! < endOffset; i++) reach[i] = endOffset;
    this.#sizeBytes += segment.sizeBytes;
  }

  #startDeletion(id: Uuid): void {
    const finished = take(this.#finished, id);
    const segment = finished ?? take(this.#copying, id);
    if (segment !== undefined) this.#deleting.set(id, segment);
    if (finished === undefined) return;
    const index = this.#sorted.indexOf(finished);
    this.#sorted.splice(index, 1);
    this.#reach.splice(index, 1);
    this.#sizeBytes -= finished.sizeBytes;
    this.#expiredOffset = Math.max(this.#expiredOffset, finished.endOffset);
  }

  #finishDeletion(id: Uuid, atMs: number): void {
    // The event that started the deletion may be lost.
    if (this.eventGaps > 0) this.#startDeletion(id);
    if (!this.#deleting.delete(id)) return;
    this.#lastDeletionMs = atMs;
    this.#deleted.add(id);
    const [oldest = id] = this.#deleted;
    if (this.#deleted.size > DELETED_SEGMENTS_MAX) this.#deleted.delete(oldest);
  }
}

function isWhole({ segment, endOffset }: TieredRange): boolean {
  return endOffset === segment.endOffset;
}

function isBetter(range: TieredRange, other: TieredRange): boolean {
  return isWhole(range) === isWhole(other) ? range.endOffset > other.endOffset : isWhole(range);
}

function take(segments: Map<Uuid, RemoteSegment>, id: Uuid): RemoteSegment | undefined {
  const segment = segments.get(id);
  segments.delete(id);
  return segment;
}

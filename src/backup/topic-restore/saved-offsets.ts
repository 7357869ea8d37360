import {
  decodeGroupRecord,
  type OffsetCommitRecord,
} from "../../coordinator/group/group-records.ts";
import { isCommitMarker } from "../../coordinator/runtime/end-marker.ts";
import { ZERO_UUID } from "../../core/uuid.ts";
import type { TopicImage } from "../../metadata/image.ts";
import { batchesIn, type RecordBatchView } from "../../records/record-batch.ts";
import { readCopy } from "../format/points.ts";
import { inSlices } from "../slices.ts";
import type { BucketReader, SavedPoint } from "./saved-point.ts";

export interface SavedOffset {
  readonly groupId: string;
  readonly partition: number;
  readonly offset: number;
  readonly metadata: string;
}

/** The last record of each key, with its offset in `__consumer_offsets`. */
type Commits = Map<string, OffsetCommitRecord & { readonly position: number }>;

/** The offsets that groups had committed for a topic at a recovery point, by group. */
export async function readSavedOffsets(
  { store, clock }: BucketReader,
  saved: SavedPoint,
  topic: TopicImage,
): Promise<Map<string, SavedOffset[]>> {
  const offsetsTopic = saved.image.topic("__consumer_offsets");
  const endOffsets = saved.partitions(topic).map(({ endOffset }) => endOffset);
  const offsets: SavedOffset[][] = [];
  for (const { copies } of offsetsTopic === undefined ? [] : saved.partitions(offsetsTopic)) {
    const replay = new OffsetReplay(topic);
    for (const copy of copies) {
      for await (const batch of inSlices(clock, batchesIn(await readCopy(store, copy))))
        replay.read(batch);
    }
    offsets.push(replay.offsets(endOffsets));
  }
  return Map.groupBy(offsets.flat(), ({ groupId }) => groupId);
}

/** Replays the offset commits for one topic from a partition of `__consumer_offsets`. */
export class OffsetReplay {
  readonly #topic: Pick<TopicImage, "name" | "id">;
  readonly #committed: Commits = new Map();
  readonly #transactions = new Map<number, Commits>();

  constructor(topic: Pick<TopicImage, "name" | "id">) {
    this.#topic = topic;
  }

  read(batch: RecordBatchView): void {
    for (const { key, value, offset: position } of batch.records()) {
      if (key === null) continue;
      if (batch.isControl) return this.#end(batch.producerId, isCommitMarker(key) === true);
      const record = decodeGroupRecord(key, value);
      if (record?.kind !== "offset-commit" || record.topic !== this.#topic.name) continue;
      const commits = batch.isTransactional ? this.#transaction(batch.producerId) : this.#committed;
      commits.set(`${record.partition} ${record.groupId}`, { ...record, position });
    }
  }

  /**
   * The committed offsets, capped at the end of each partition, because a group beyond it would skip new
   * records.
   */
  offsets(endOffsets: readonly number[]): SavedOffset[] {
    return [...this.#committed.values()].flatMap(({ groupId, partition, value }) => {
      const endOffset = endOffsets[partition];
      if (value === null || endOffset === undefined) return [];
      if (value.topicId !== ZERO_UUID && value.topicId !== this.#topic.id) return [];
      return {
        groupId,
        partition,
        offset: Math.min(value.offset, endOffset),
        metadata: value.metadata,
      };
    });
  }

  #transaction(producerId: number): Commits {
    const commits: Commits = this.#transactions.get(producerId) ?? new Map();
    this.#transactions.set(producerId, commits);
    return commits;
  }

  #end(producerId: number, isCommitted: boolean): void {
    for (const [key, commit] of this.#transaction(producerId)) {
      const isLast = commit.position > (this.#committed.get(key)?.position ?? -1);
      if (isCommitted && isLast) this.#committed.set(key, commit);
    }
    this.#transactions.delete(producerId);
  }
}

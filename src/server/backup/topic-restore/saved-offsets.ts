import { doneNoteOf, metadataWithin } from "../../../common/records/done-note.ts";
import {
  decodeGroupRecord,
  type OffsetCommitRecord,
} from "../../coordinator/group/group-records.ts";
import { isCommitMarker } from "../../coordinator/runtime/end-marker.ts";
import { ZERO_UUID } from "../../../common/core/uuid.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { RecordBatchView } from "../../../common/records/record-batch.ts";
import { batchesOfCopies } from "../partition/pieces.ts";
import type { BucketReader, SavedPoint } from "./saved-point.ts";
import { Timeline } from "../../coordinator/runtime/timeline.ts";
import { ShareStateMachine } from "../../coordinator/share/share-state-machine.ts";
import { batchesWithin, type StateBatch } from "../../coordinator/share/state-batches.ts";

export interface SavedOffset {
  readonly groupId: string;
  readonly topic: string;
  readonly partition: number;
  /** The committed offset, or the start offset of a share group, which is −1 before the group has begun. */
  readonly offset: number;
  readonly metadata: string;
  /** The states of the records from the offset on. Only share groups have them. */
  readonly shareBatches?: readonly StateBatch[];
}

/** Chooses the offsets to read, so that the others take no memory. */
export type OffsetFilter = (key: Pick<SavedOffset, "groupId" | "topic">) => boolean;

/** The last record of each key, with its offset in `__consumer_offsets`. */
type Commits = Map<string, OffsetCommitRecord & { readonly position: number }>;

/** The positions that consumer groups and share groups had at a recovery point, by group. */
export async function readSavedOffsets(
  reader: BucketReader,
  saved: SavedPoint,
  isWanted: OffsetFilter,
): Promise<Map<string, SavedOffset[]>> {
  const { image } = saved;
  const offsets = [
    ...(await replayTopic(
      reader,
      saved,
      "__consumer_offsets",
      () => new OffsetReplay(image, isWanted),
    )),
    ...(await replayTopic(
      reader,
      saved,
      "__share_group_state",
      () => new ShareReplay(image, isWanted),
    )),
  ].map((offset) => {
    const topicId = image.topic(offset.topic)!.id;
    return cappedAt(offset, saved.partition({ topicId, partition: offset.partition }).endOffset);
  });
  return Map.groupBy(offsets, ({ groupId }) => groupId);
}

/** A group beyond the end would skip new records. The metadata of a capped offset describe another offset, and are dropped. */
export function cappedAt(saved: SavedOffset, endOffset: number): SavedOffset {
  const { offset, shareBatches } = saved;
  return {
    ...saved,
    metadata: metadataWithin(saved, endOffset),
    ...(offset > endOffset && { offset: endOffset, metadata: "" }),
    ...(shareBatches && { shareBatches: batchesWithin(shareBatches, offset, endOffset) }),
  };
}

export function isShareGroup(offsets: readonly SavedOffset[]): boolean {
  return offsets[0]?.shareBatches !== undefined;
}

async function replayTopic(
  reader: BucketReader,
  saved: SavedPoint,
  name: string,
  newReplay: () => OffsetReplay | ShareReplay,
): Promise<SavedOffset[]> {
  const topic = saved.image.topic(name);
  const offsets: SavedOffset[][] = [];
  for (const { copies } of topic === undefined ? [] : saved.partitions(topic)) {
    const replay = newReplay();
    for await (const batch of batchesOfCopies(reader, copies)) replay.read(batch);
    offsets.push(replay.offsets());
  }
  return offsets.flat();
}

/** Replays a partition of `__share_group_state`. */
class ShareReplay {
  readonly #image: MetadataImage;
  readonly #isWanted: OffsetFilter;
  readonly #machine: ShareStateMachine;

  constructor(image: MetadataImage, isWanted: OffsetFilter) {
    this.#image = image;
    this.#isWanted = isWanted;
    const timeline = new Timeline();
    timeline.tracking = false;
    this.#machine = new ShareStateMachine({ timeline });
  }

  read(batch: RecordBatchView): void {
    for (const { key, value, offset } of batch.isControl ? [] : batch.records()) {
      const record = key === null ? undefined : this.#machine.decode(key, value);
      if (record === undefined) continue;
      const { groupId, topicId, partition } = record.key;
      const topic = this.#image.topicById(topicId);
      if (
        topic?.partitions[partition] !== undefined &&
        this.#isWanted({ groupId, topic: topic.name })
      )
        this.#machine.replay(record, offset);
    }
  }

  offsets(): SavedOffset[] {
    return Array.from(this.#machine.states(), ({ key, startOffset, batches }) => ({
      groupId: key.groupId,
      topic: this.#image.topicById(key.topicId)!.name,
      partition: key.partition,
      offset: startOffset,
      metadata: "",
      shareBatches: batches,
    }));
  }
}

/** Replays the offset commits in a partition of `__consumer_offsets`. */
export class OffsetReplay {
  readonly #image: MetadataImage;
  readonly #isWanted: OffsetFilter;
  readonly #committed: Commits = new Map();
  readonly #transactions = new Map<number, Commits>();

  constructor(image: MetadataImage, isWanted: OffsetFilter) {
    this.#image = image;
    this.#isWanted = isWanted;
  }

  read(batch: RecordBatchView): void {
    for (const { key, value, offset: position } of batch.records()) {
      if (key === null) continue;
      if (batch.isControl) return this.#end(batch.producerId, isCommitMarker(key) === true);
      const record = decodeGroupRecord(key, value);
      if (record?.kind !== "offset-commit" || !this.#isWanted(record)) continue;
      const commits = batch.isTransactional ? this.#transaction(batch.producerId) : this.#committed;
      commits.set(`${record.topic} ${record.partition} ${record.groupId}`, { ...record, position });
    }
  }

  offsets(): SavedOffset[] {
    return [...this.#committed.values()].flatMap(({ groupId, topic, partition, value }) => {
      const known = this.#image.topic(topic);
      if (value === null || known?.partitions[partition] === undefined) return [];
      if (value.topicId !== ZERO_UUID && value.topicId !== known.id) return [];
      // The restore would make the note of another topic valid.
      const metadata = (doneNoteOf(value)?.topicId ?? known.id) === known.id ? value.metadata : "";
      return { groupId, topic, partition, offset: value.offset, metadata };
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

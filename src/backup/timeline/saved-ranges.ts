/** Reads ranges of offsets from a saved partition, wherever the bucket has them. */
import type { ObjectStore } from "../../platform/object-store.ts";
import { batchesIn, type RecordBatchView } from "../../records/record-batch.ts";
import type { RemoteSegment } from "../../tiering/catalogue/remote-segment.ts";
import { objectKey } from "../../tiering/objects/object-keys.ts";
import { readIndex, readManifest } from "../../tiering/objects/segment-objects.ts";
import { epochAt } from "../copying/log-cut.ts";
import { PACK_BYTES } from "../copying/pack-writer.ts";
import type { OffsetRange } from "../copying/pinned-records.ts";
import { readCopy, type PartialCopy } from "../format/points.ts";
import type { PartitionBackup } from "../format/schemas.ts";
import { inSlices } from "../slices.ts";
import type { PointReader } from "../topic-restore/saved-point.ts";

const INDEX_ENTRY_BYTES = 8;
const BASE_OFFSET_BYTES = 8;

export interface NamedBackup extends PartitionBackup {
  readonly topic: string;
}

type Piece = Omit<PartialCopy, "lastEpoch">;

export function segmentsOf({ tiered, topic, topicId, partition }: NamedBackup): RemoteSegment[] {
  return tiered.map((segment) => ({ ...segment, topic, topicId, partition }));
}

/** Describes the records of a range as copies, including those in tiered segments. */
export async function copiesOfRange(
  store: ObjectStore,
  saved: NamedBackup,
  range: OffsetRange,
): Promise<PartialCopy[]> {
  const copies: PartialCopy[] = [];
  const add = (piece: Piece): void => {
    const startOffset = Math.max(piece.startOffset, copies.at(-1)?.nextOffset ?? range.startOffset);
    const nextOffset = Math.min(piece.nextOffset, range.nextOffset);
    const lastEpoch = epochAt(saved.leaderEpochs, nextOffset - 1);
    if (startOffset < nextOffset) copies.push({ ...piece, startOffset, nextOffset, lastEpoch });
  };
  for (const segment of range.startOffset < range.nextOffset ? segmentsOf(saved) : []) {
    if (segment.endOffset < range.startOffset || segment.startOffset >= range.nextOffset) continue;
    const endOffset = validEnd(saved, segment);
    for (const piece of await splitSegment(store, segment))
      add({ ...piece, nextOffset: Math.min(piece.nextOffset, endOffset) });
  }
  for (const copy of saved.copies) add({ ...copy, partOf: "pack" });
  return copies;
}

export async function* batchesOfRange(
  { store, clock }: PointReader,
  saved: NamedBackup,
  range: OffsetRange,
): AsyncGenerator<RecordBatchView> {
  for (const copy of await copiesOfRange(store, saved, range))
    yield* inSlices(clock, batchesIn(await readCopy(store, copy)));
}

/** After an unclean election, the end of a segment may belong to another history of the log. */
export function validEnd(saved: PartitionBackup, segment: RemoteSegment): number {
  const bounds = [...saved.leaderEpochs, ...segment.leaderEpochs]
    .map(({ startOffset }) => startOffset)
    .filter((offset) => offset > Math.max(segment.startOffset, saved.logStartOffset))
    .filter(
      (offset) => epochAt(saved.leaderEpochs, offset) !== epochAt(segment.leaderEpochs, offset),
    );
  return bounds.reduce(
    (a, b) => Math.min(a, b),
    Math.min(segment.endOffset + 1, saved.copyStartOffset),
  );
}

/** Splits a segment at entries of its offset index, so that no download is much larger than a pack. */
async function splitSegment(store: ObjectStore, segment: RemoteSegment): Promise<Piece[]> {
  const pack = objectKey(segment, "log");
  const starts = [{ position: 0, startOffset: segment.startOffset }];
  if (segment.sizeBytes > PACK_BYTES) {
    // Each entry is checked below, so a wrong checksum must not stop the restore of intact records.
    const { checksums: _checksums, ...place } = (await readManifest(store, segment)).indexes.offset;
    const index = await readIndex(store, segment, place);
    for (let at = 0; at + INDEX_ENTRY_BYTES <= index.length; at += INDEX_ENTRY_BYTES) {
      const position = index.readInt32BE(at + 4);
      if (position - starts.at(-1)!.position < PACK_BYTES || position >= segment.sizeBytes)
        continue;
      // An entry may have the offset of a later batch than the one at its position.
      const head = await store.get(pack, { range: { position, length: BASE_OFFSET_BYTES } });
      const startOffset = head.length < BASE_OFFSET_BYTES ? -1 : Number(head.readBigInt64BE());
      if (startOffset > starts.at(-1)!.startOffset && startOffset <= segment.endOffset)
        starts.push({ position, startOffset });
    }
  }
  return starts.map((start, index) => ({
    ...start,
    pack,
    partOf: "segment",
    checksum: 0,
    sizeBytes: (starts[index + 1]?.position ?? segment.sizeBytes) - start.position,
    nextOffset: starts[index + 1]?.startOffset ?? segment.endOffset + 1,
  }));
}

/** Transfers tiered segments of the backup to a partition of the running cluster. */
import { createHash } from "node:crypto";
import { readUuid } from "../../core/uuid.ts";
import { SegmentState, type RemoteSegment } from "../../tiering/catalogue/remote-segment.ts";
import type { SegmentCatalogue } from "../../tiering/catalogue/segment-catalogue.ts";
import { encodeManifest } from "../../tiering/objects/manifest.ts";
import { objectKey } from "../../tiering/objects/object-keys.ts";
import { readManifest } from "../../tiering/objects/segment-objects.ts";
import { writeState, type TaskContext } from "../../tiering/tasks/task-context.ts";
import type { TaskPool } from "../../tiering/tasks/task-pool.ts";
import { damagedBackup } from "../format/framing.ts";
import { checkedRecords } from "../verification/checked-objects.ts";

/** Number of segments whose events are written together. After a failure all of them are copied again. */
const SEGMENTS_PER_ROUND = 16;

export interface TransferContext extends TaskContext {
  /** Limits the downloads of all restores on a broker. */
  readonly transferPool: TaskPool;
}

interface Transfer {
  readonly source: RemoteSegment;
  readonly target: RemoteSegment;
}

/**
 * Adds the segments to a catalogue, and skips those that it already has. Object keys contain the name and id
 * of their topic, so the segments of another topic are copied first.
 */
export async function transferSegments(
  context: TransferContext,
  segments: readonly RemoteSegment[],
  catalogue: SegmentCatalogue,
  signal: AbortSignal,
): Promise<void> {
  for (let at = 0; at < segments.length; at += SEGMENTS_PER_ROUND) {
    const transfers = segments
      .slice(at, at + SEGMENTS_PER_ROUND)
      .map((source): Transfer => ({ source, target: segmentIn(catalogue, source) }))
      .filter(({ target }) => catalogue.stateOf(target.id) !== SegmentState.COPY_FINISHED);
    const targets = transfers.map(({ target }) => target);
    const unknown = targets.filter(({ id }) => catalogue.stateOf(id) === undefined);
    // The events come first, so that deleting the topic also deletes unfinished copies.
    await context.journal.write(
      unknown.map((segment) => ({ kind: "add", segment })),
      signal,
    );
    const copies = transfers
      .filter(({ source, target }) => source !== target)
      .map((transfer) =>
        context.transferPool.run(signal, () => copySegment(context, transfer, signal)),
      );
    await Promise.allSettled(copies);
    await Promise.all(copies);
    await writeState(context, targets, SegmentState.COPY_FINISHED, signal);
  }
}

/** Every leader derives the same id, so an interrupted restore continues with the same objects. */
function segmentIn({ topic, topicId }: SegmentCatalogue, source: RemoteSegment): RemoteSegment {
  if (source.topicId === topicId) return source;
  const id = readUuid(createHash("sha256").update(topicId).update(source.id).digest(), 0);
  return { ...source, topic, topicId, id };
}

async function copySegment(
  { store, quota, policy }: TaskContext,
  { source, target }: Transfer,
  signal: AbortSignal,
): Promise<void> {
  await quota.take(source.sizeBytes, signal);
  await policy.checkWritable();
  const manifest = await readManifest(store, source, { signal });
  const indexes = await store.get(objectKey(source, "indexes"), { signal });
  if (
    Object.values(manifest.indexes).some(({ position, size }) => position + size > indexes.length)
  )
    throw damagedBackup(store, objectKey(source, "indexes"), "it is too short");
  await store.put(objectKey(target, "log"), checkedRecords(store, source, signal), { signal });
  await store.put(objectKey(target, "indexes"), indexes, { signal });
  await store.put(objectKey(target, "rsm-manifest"), encodeManifest(target, manifest), { signal });
}

/**
 * An upload that has failed may still arrive, even after its broker has stopped. If a later attempt
 * used the same number for another point, one of the two would drop out of the history with its
 * records. So each point is first stored as a draft, which no restore reads, and a later attempt
 * that finds a draft with its number publishes that draft instead of its own point.
 */
import { listObjects, ObjectStoreError } from "../../platform/object-store.ts";
import type { TaskContext } from "../../tiering/tasks/task-context.ts";
import { checkFrame, unlessLost } from "../format/framing.ts";
import {
  draftKey,
  DRAFTS_PREFIX,
  parseNumberedKey,
  pointKey,
  type PointNumber,
} from "../format/keys.ts";
import { listPointKeys } from "../format/points.ts";
import { BackupInterruptedError } from "../interruption.ts";

type Context = Pick<TaskContext, "store" | "policy">;

interface Draft extends PointNumber {
  readonly id: string;
}

interface NewPoint extends Draft {
  readonly bytes: Buffer;
  /** The highest key of a point when the attempt began. */
  readonly lastKey: string | undefined;
}

/** @throws BackupInterruptedError if another attempt has taken the number of the point */
export async function publishPoint(
  context: Context,
  point: NewPoint,
  signal: AbortSignal,
): Promise<void> {
  const { store, policy } = context;
  // Drafts are listed first, because a draft is deleted as soon as its point exists.
  const drafts = await listDrafts(context, point, signal);
  const [lastKey] = await listPointKeys(store, { signal });
  if (lastKey !== point.lastKey)
    throw new BackupInterruptedError("another broker has made a recovery point meanwhile");
  for (const draft of drafts.filter((listed) => compareNumbers(listed, point) === 0)) {
    const bytes = await unlessLost(readDraft(context, draft, signal));
    if (bytes === undefined) continue;
    await policy.checkWritable();
    await store.put(pointKey(draft, draft.id), bytes, { signal });
    throw new BackupInterruptedError("an earlier recovery point had to be completed first");
  }
  for (const key of [draftKey(point, point.id), pointKey(point, point.id)]) {
    await policy.checkWritable();
    await store.put(key, point.bytes, { signal });
  }
  await deleteDrafts(context, [point, ...drafts], signal);
}

function compareNumbers(a: PointNumber, b: PointNumber): number {
  return a.generation - b.generation || a.sequence - b.sequence;
}

/** Lists the drafts up to a number, newest first. */
async function listDrafts(
  { store }: Context,
  last: PointNumber,
  signal: AbortSignal,
): Promise<Draft[]> {
  const keys: string[] = [];
  for await (const { key } of listObjects(store, DRAFTS_PREFIX, { signal })) keys.push(key);
  return keys
    .sort()
    .reverse()
    .flatMap((key) => parseNumberedKey(key) ?? [])
    .filter((draft) => compareNumbers(draft, last) <= 0);
}

async function readDraft({ store }: Context, draft: Draft, signal: AbortSignal): Promise<Buffer> {
  const key = draftKey(draft, draft.id);
  const bytes = await store.get(key, { signal });
  checkFrame(store, key, bytes);
  return bytes;
}

async function deleteDrafts(
  { store }: Context,
  drafts: readonly Draft[],
  signal: AbortSignal,
): Promise<void> {
  try {
    for (const draft of drafts) await store.delete(draftKey(draft, draft.id), { signal });
  } catch (error) {
    // The point exists, and the next point deletes the remaining drafts.
    if (!(error instanceof ObjectStoreError)) throw error;
  }
}

/** A file copy of a running only voter may take the metadata log before the checkpoint, which then promises more than the log has. */
import { parentOf, type Disk } from "../../platform/disk.ts";
import { offsetOfFileName } from "../../storage/file-names.ts";
import { orphansAmong } from "../../storage/temporary-files.ts";
import { QUORUM_CHECKPOINT_FILE, type Synced } from "./quorum-checkpoint.ts";
import type { SegmentInspection } from "./segment-inspection.ts";

/** The kernel takes the times of files from a clock that may be this much behind. */
const FILE_CLOCK_LAG_MS = 10;

export interface CopiedLog {
  /** The checkpoint as it was when the log was copied. */
  readonly synced: Synced;
  /** Whether all missing records are known to be empty. */
  readonly isComplete: boolean;
}

/** `undefined` unless the log is sound, and ends before the checkpoint only by empty records or because its file is older. */
export function asCopiedLog(
  disk: Disk,
  folder: string,
  { segments, synced }: { readonly segments: SegmentInspection; readonly synced: Synced },
): CopiedLog | undefined {
  const { files, kept, problem, covered, endOffset, endEpoch } = segments;
  const { end, lastChange, snapshot } = synced;
  const last = files.at(-1);
  if (last === undefined || kept === undefined || (problem ?? covered) !== undefined)
    return undefined;
  if (endOffset >= end.offset || endEpoch !== end.epoch || synced.marker !== undefined)
    return undefined;
  // A clean stop leaves a producer snapshot at the end of the log, and a deleted segment may leave its indexes.
  const names = disk.list(folder);
  const wasLonger =
    names.some((name) => (offsetOfFileName(name) ?? 0) > endOffset) ||
    orphansAmong(names).some((name) => offsetOfFileName(name) === endOffset);
  if (wasLonger) return undefined;
  // A file that has lost records was modified when it got them, or later.
  const modifiedMs = disk.status(last.path)!.modifiedMs;
  const isComplete = lastChange !== undefined && lastChange[0] <= endOffset;
  const isOlder =
    lastChange === undefined
      ? modifiedMs <= disk.status(`${parentOf(folder)}/${QUORUM_CHECKPOINT_FILE}`)!.modifiedMs
      : lastChange[2] === last.baseOffset && modifiedMs < lastChange[1] - FILE_CLOCK_LAG_MS;
  if (!isComplete && !isOlder) return undefined;
  return {
    isComplete,
    synced: {
      ...synced,
      end: { offset: endOffset, epoch: endEpoch },
      committed: Math.min(synced.committed, endOffset),
      snapshot: snapshot !== undefined && snapshot.offset <= endOffset ? snapshot : undefined,
    },
  };
}

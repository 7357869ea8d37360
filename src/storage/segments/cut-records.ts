import type { TopicPartition } from "../../core/topic-partition.ts";
import type { Disk } from "../../platform/disk.ts";
import {
  asideFolderName,
  SegmentSuffix,
  segmentFileName,
  STRAY_FOLDER_SUFFIX,
  uniqueOf,
} from "../file-names.ts";
import type { LogEnvironment } from "../log-environment.ts";
import type { LogSegment } from "./log-segment.ts";

const PART_BYTES = 1024 * 1024;

interface CutLog extends TopicPartition {
  readonly name: string;
  readonly directory: { readonly path: string };
  readonly segments: readonly LogSegment[];
  readonly logStartOffset: number;
  readonly highWatermark: number;
  readonly logEndOffset: number;
  truncateTo(offset: number): void;
}

/** Keeps the records that a follower cuts if they may be committed, because it may be their last replica. */
export class CutRecords {
  readonly #environment: LogEnvironment;
  /** The end of the records from before the start. The checkpoint of the high watermark lags, so any may be committed. */
  #loadedEndOffset: number;
  /** The offset of the copy that failed last. The follower tries again and again, and one line in the log is enough. */
  #refusedFrom: number | undefined;

  constructor(environment: LogEnvironment, loadedEndOffset: number) {
    this.#environment = environment;
    this.#loadedEndOffset = loadedEndOffset;
  }

  /** Truncates the log, unless the copy fails. `guard` handles the errors of the copy, and returns `undefined` after one. */
  truncate(
    log: CutLog,
    offset: number,
    guard: (keep: () => string) => string | undefined,
  ): boolean {
    const { logger } = this.#environment;
    const { highWatermark } = log;
    const from = Math.max(offset, log.logStartOffset);
    if (from < Math.max(highWatermark, this.#loadedEndOffset)) {
      const folder = guard(() => keepRecords(this.#environment, log, from));
      const cut = `${log.name}: the leader lacks the offsets ${from} to ${log.logEndOffset - 1}`;
      if (folder === undefined) {
        if (from === this.#refusedFrom) return false;
        this.#refusedFrom = from;
        logger.error(`${cut}, and they cannot be copied: this replica stays as it is, out of sync`);
        return false;
      }
      const kept = `They are cut from the log and kept in ${folder}`;
      if (from >= highWatermark)
        logger.warn(`${cut}, which may never have been acknowledged. ${kept}`);
      else logger.error(`${cut}, and those below ${highWatermark} were committed. ${kept}`);
    }
    this.#refusedFrom = undefined;
    log.truncateTo(offset);
    this.#loadedEndOffset = Math.min(this.#loadedEndOffset, log.logEndOffset);
    return true;
  }
}

/**
 * Copies the batches of a log from the one with `offset` on into a new folder beside it, and syncs them. Returns the folder.
 * It is named like that of a stray partition, which neither Moldau nor Apache Kafka serves or deletes.
 * @throws DiskError, and leaves no folder then
 */
function keepRecords({ disk, random }: LogEnvironment, log: CutLog, offset: number): string {
  const unique = uniqueOf(random.bytes(16));
  const name = asideFolderName(log.topic, log.partition, unique, STRAY_FOLDER_SUFFIX);
  const folder = `${log.directory.path}/${name}`;
  try {
    disk.makeDirectory(folder);
    for (const segment of log.segments) {
      const first = segment.findBatch(Math.max(offset, segment.baseOffset));
      if (first === undefined) continue;
      const path = `${folder}/${segmentFileName(first.baseOffset, SegmentSuffix.log)}`;
      copyFrom(disk, segment, first.position, path);
    }
    disk.syncDirectory(folder);
    disk.syncDirectory(log.directory.path);
    return folder;
  } catch (error) {
    disk.removeTree(folder);
    throw error;
  }
}

function copyFrom(disk: Disk, segment: LogSegment, position: number, path: string): void {
  const sizeBytes = segment.sizeBytes - position;
  const part = Buffer.allocUnsafe(Math.min(PART_BYTES, sizeBytes));
  const file = disk.open(path, "create");
  try {
    for (let at = 0; at < sizeBytes; at += PART_BYTES) {
      const read = segment.file.read(part, 0, Math.min(PART_BYTES, sizeBytes - at), position + at);
      file.write(part, 0, read, at);
    }
    file.datasyncNow();
  } finally {
    file.close();
  }
}

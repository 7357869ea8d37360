import { assert } from "../../common/core/assert.ts";
import { messageOf } from "../../common/core/errors.ts";
import {
  overwriteFile,
  parentOf,
  readFileIfExists,
  writeFileAtomicallyAsync,
  type Disk,
  syncFile,
} from "../../common/platform/disk.ts";
import { isTemporaryDiskError } from "../../common/platform/disk-problem.ts";
import { UNDEFINED_EPOCH } from "../../common/protocol/constants.ts";
import {
  baseOffsetAt,
  batchSizeAt,
  leaderEpochAt,
  magicAt,
} from "../../common/records/record-batch.ts";
import type { Logger } from "../../common/logging/logger.ts";
import { formatCheckpoint, parseCheckpoint, wholeNumber } from "./checkpoint-file.ts";
import { DamagedFileError, indicatesDamage } from "./storage-error.ts";

/** The file in a partition folder with the leader epochs. */
export const LEADER_EPOCH_FILE = "leader-epoch-checkpoint";

/** The end of a leader epoch: the offset after its last record. */
export interface EpochEndOffset {
  readonly epoch: number;
  readonly endOffset: number;
}

export interface LeaderEpochEntry {
  readonly epoch: number;
  readonly startOffset: number;
}

/**
 * The leader epochs of a log and the offset at which each began, both rising (KIP-101). The file
 * `leader-epoch-checkpoint` has the first epoch at once. Later ones are written by {@link persist},
 * which the log awaits before its recovery point passes them. After a crash, recovery corrects the
 * epochs by the batches above the recovery point.
 */
export class LeaderEpochCache {
  readonly #disk: Disk;
  readonly #path: string;
  #entries: LeaderEpochEntry[] = [];
  /** The file may differ from this offset on. Infinity when it is up to date. */
  #dirtyFrom = Infinity;
  /** The same for the write under way. */
  #writingFrom = Infinity;
  #fileHasEntries = false;
  #savedStartOffset = 0;
  /** The content of the file is up to date, but may not be on the disk. */
  #isOnlyUnsynced = false;
  #persisting: Promise<void> | undefined;

  constructor(disk: Disk, folder: string) {
    this.#disk = disk;
    this.#path = `${folder}/${LEADER_EPOCH_FILE}`;
  }

  /** Reads the file. An unreadable one is logged and counts as empty. False if it is missing, damaged or has no bytes. */
  load(logger: Logger): boolean {
    try {
      const text = readFileIfExists(this.#disk, this.#path)?.toString() ?? "";
      this.#entries = parseLeaderEpochs(text, this.#path);
      this.#fileHasEntries = this.#entries.length > 0;
      this.#savedStartOffset = this.#entries[0]?.startOffset ?? Infinity;
      return text !== "";
    } catch (error) {
      if (!indicatesDamage(error)) throw error;
      logger.warn(`leader epochs are taken from the batches: ${messageOf(error)}`);
      this.#dirtyFrom = 0;
      return false;
    }
  }

  /** Creates the empty file of a new partition. */
  create(): void {
    this.#disk.open(this.#path, "write").close();
  }

  get entries(): readonly LeaderEpochEntry[] {
    return this.#entries;
  }

  /** Where the first epoch in the file begins; infinite if the file has none. */
  get savedStartOffset(): number {
    return this.#savedStartOffset;
  }

  /** The epochs of `[fromOffset, upToOffset)`, each with its first offset in that range. */
  between(fromOffset: number, upToOffset: number): LeaderEpochEntry[] {
    return this.#entries
      .filter(
        (entry, i, all) =>
          entry.startOffset < upToOffset && (all[i + 1]?.startOffset ?? Infinity) > fromOffset,
      )
      .map(({ epoch, startOffset }) => ({ epoch, startOffset: Math.max(startOffset, fromOffset) }));
  }

  /** The newest epoch, or `undefined` when the log has none. */
  get latestEpoch(): number | undefined {
    return this.#entries.at(-1)?.epoch;
  }

  /** Whether {@link persist} has to write something that concerns records below `logEndOffset`. */
  isDirtyBelow(logEndOffset: number): boolean {
    return Math.min(this.#dirtyFrom, this.#writingFrom) < logEndOffset;
  }

  /** Notes the epochs that batches bear. */
  assignAll(batches: Buffer): void {
    for (let at = 0; at < batches.length; at += batchSizeAt(batches, at)) {
      const epoch = leaderEpochAt(batches, at);
      if (epoch >= 0 && epoch !== this.latestEpoch) this.assign(epoch, baseOffsetAt(batches, at));
    }
  }

  /**
   * Adds `epoch`, which begins at `startOffset`. Does nothing if it is the newest one already.
   * Entries that contradict it are removed, because their records are gone.
   */
  assign(epoch: number, startOffset: number): void {
    assert(
      epoch >= 0 && startOffset >= 0,
      "a leader epoch and its start offset must not be negative",
      { epoch, startOffset },
    );
    const latest = this.#entries.at(-1);
    if (latest !== undefined && latest.epoch === epoch && startOffset >= latest.startOffset) return;
    const kept = this.#entries.filter(
      (entry) => entry.epoch <= epoch && entry.startOffset < startOffset,
    );
    const firstDropped = this.#entries[kept.length]?.startOffset ?? startOffset;
    // A former leader whose own epoch has no records can fetch further records of the epoch before.
    if (kept.at(-1)?.epoch !== epoch) kept.push({ epoch, startOffset });
    this.#replace(kept, Math.min(startOffset, firstDropped));
    if (!this.#fileHasEntries) this.#writeUnsynced();
  }

  /** If the entries give a record another epoch than its own, removes the wrong and later ones. */
  dropContradicted(epoch: number, offset: number): void {
    if ((this.epochOf(offset) ?? epoch) === epoch) return;
    const wrong = this.#entries.find((entry) => entry.epoch > epoch || entry.startOffset > offset);
    if (wrong !== undefined) this.truncateFromEnd(wrong.startOffset);
  }

  /** Whether a batch has another epoch than the entries give it. Batches from before Kafka 0.11 have none. */
  contradicts(bytes: Buffer, at: number): boolean {
    const epoch = leaderEpochAt(bytes, at);
    if (magicAt(bytes, at) < 2 || epoch === UNDEFINED_EPOCH) return false;
    return (this.epochOf(baseOffsetAt(bytes, at)) ?? epoch) !== epoch;
  }

  /** The epoch of an offset, or `undefined`. */
  epochOf(offset: number): number | undefined {
    for (let i = this.#entries.length - 1; i >= 0; i--) {
      const entry = this.#entries[i]!;
      if (entry.startOffset <= offset) return entry.epoch;
    }
    return undefined;
  }

  /**
   * The end of the greatest epoch up to `epoch` (OffsetForLeaderEpoch), or `undefined` if `epoch`
   * is above the newest one. An epoch below all known ones ends where the first known epoch begins.
   */
  endOffsetFor(epoch: number, logEndOffset: number): EpochEndOffset | undefined {
    const entries = this.#entries;
    if (epoch === UNDEFINED_EPOCH || entries.length === 0) return undefined;
    if (epoch === entries.at(-1)!.epoch) return { epoch, endOffset: logEndOffset };
    const above = entries.findIndex((entry) => entry.epoch > epoch);
    if (above < 0) return undefined;
    const endOffset = entries[above]!.startOffset;
    return { epoch: above === 0 ? epoch : entries[above - 1]!.epoch, endOffset };
  }

  /** Removes epochs that begin at `endOffset` or above. */
  truncateFromEnd(endOffset: number): void {
    if ((this.#entries.at(-1)?.startOffset ?? -1) < endOffset) return;
    this.#replace(
      this.#entries.filter((entry) => entry.startOffset < endOffset),
      endOffset,
    );
  }

  /**
   * Removes epochs without records after loading. The file is not written for that, because the
   * next loading would do the same.
   */
  forgetUnwritten(logEndOffset: number): void {
    this.#entries = this.#entries.filter((entry) => entry.startOffset < logEndOffset);
  }

  /** Removes epochs that end at or below `startOffset`. The epoch of that offset begins there now. */
  truncateFromStart(startOffset: number): void {
    const first = this.#entries[0];
    if (first === undefined || first.startOffset >= startOffset) return;
    const kept = this.#entries.filter((entry) => entry.startOffset > startOffset);
    const holder = this.#entries[this.#entries.length - kept.length - 1]!;
    this.#replace([{ epoch: holder.epoch, startOffset }, ...kept], 0);
  }

  replaceAll(entries: readonly LeaderEpochEntry[]): void {
    this.#replace([...entries], 0);
  }

  /** Whether the file has exactly the entries. */
  isFileCurrent(): boolean {
    return this.#disk.readFile(this.#path).toString() === formatLeaderEpochs(this.#entries);
  }

  /** Makes {@link persist} write the file, which a killed process may not have synced. */
  markUnsynced(): void {
    this.#replace(this.#entries, 0);
  }

  clear(): void {
    this.#replace([], 0);
  }

  /** Removes all epochs from the file durably, and also from the temporary file that a write under way will rename. */
  clearFileNow(): void {
    if (!this.#fileHasEntries && this.#persisting === undefined) return;
    // Earlier removals of segments must be durable before their epochs go.
    this.#disk.syncDirectory(parentOf(this.#path));
    const content = Buffer.from(formatLeaderEpochs([]));
    for (const path of [this.#path, `${this.#path}.tmp`])
      if (this.#disk.status(path) !== undefined) overwriteFile(this.#disk, path, content);
  }

  /** Writes the file. Resolves when it is on the disk. */
  async persist(): Promise<void> {
    while (this.#dirtyFrom < Infinity || this.#persisting !== undefined) {
      this.#persisting ??= this.#write().finally(() => {
        this.#persisting = undefined;
      });
      await this.#persisting;
    }
  }

  async #write(): Promise<void> {
    this.#writingFrom = this.#dirtyFrom;
    this.#dirtyFrom = Infinity;
    const text = formatLeaderEpochs(this.#entries);
    const startOffset = this.#entries[0]?.startOffset ?? Infinity;
    try {
      if (this.#isOnlyUnsynced) {
        await syncFile(this.#disk, this.#path);
      } else {
        await writeFileAtomicallyAsync(this.#disk, this.#path, Buffer.from(text));
        this.#fileHasEntries = text !== "";
      }
      this.#savedStartOffset = startOffset;
    } catch (error) {
      this.#dirtyFrom = Math.min(this.#dirtyFrom, this.#writingFrom);
      throw error;
    } finally {
      this.#writingFrom = Infinity;
    }
  }

  #replace(entries: LeaderEpochEntry[], changedFrom: number): void {
    this.#entries = entries;
    this.#isOnlyUnsynced = false;
    this.#dirtyFrom = Math.min(this.#dirtyFrom, changedFrom);
  }

  /** Writes to an empty file without a sync. A crash can take nothing that was there before. */
  #writeUnsynced(): void {
    if (this.#persisting !== undefined) return;
    const content = Buffer.from(formatLeaderEpochs(this.#entries));
    try {
      const file = this.#disk.open(this.#path, "write");
      try {
        file.write(content, 0, content.length, 0);
        file.truncate(content.length);
      } finally {
        file.close();
      }
      this.#fileHasEntries = true;
      this.#isOnlyUnsynced = true;
    } catch (error) {
      // {@link persist} writes it later, before anything depends on it.
      if (!isTemporaryDiskError(error)) throw error;
    }
  }
}

/** The text of `leader-epoch-checkpoint`. */
export function formatLeaderEpochs(entries: readonly LeaderEpochEntry[]): string {
  return formatCheckpoint(entries.map((entry) => `${entry.epoch} ${entry.startOffset}`));
}

/** @throws DamagedFileError */
export function parseLeaderEpochs(text: string, path: string): LeaderEpochEntry[] {
  const entries: LeaderEpochEntry[] = [];
  for (const line of parseCheckpoint(text, path)) {
    const [epochText, startText, ...rest] = line.split(" ");
    const epoch = wholeNumber(epochText);
    const startOffset = wholeNumber(startText);
    if (epoch === undefined || startOffset === undefined || rest.length > 0) {
      throw new DamagedFileError(path, `malformed entry "${line}"`);
    }
    const last = entries.at(-1);
    if (last !== undefined && (epoch <= last.epoch || startOffset <= last.startOffset)) {
      throw new DamagedFileError(path, `epochs do not increase at "${line}"`);
    }
    entries.push({ epoch, startOffset });
  }
  return entries;
}

import { MoldauError } from "../../../common/core/errors.ts";
import type { Clock, Timer } from "../../../common/platform/clock.ts";
import { isOutOfFiles } from "../../../common/platform/disk-problem.ts";
import {
  parentOf,
  writeFileAtomically,
  writeFileAtomicallyAsync,
  type Disk,
  type DiskFile,
  syncFile,
} from "../../../common/platform/disk.ts";
import type { Random } from "../../../common/platform/random.ts";
import { yieldToEventLoop } from "../../../common/platform/waiting.ts";
import { readSealed, seal } from "../../storage/directories/sealed-json.ts";
import type { Loss } from "../damage/loss.ts";
import type { OffsetAndEpoch } from "../epochs.ts";
import { decodeQuorumState, encodeQuorumState, type ElectionState } from "../quorum-state.ts";
import {
  BOOTSTRAP_SNAPSHOT,
  compareSnapshots,
  parseSnapshotFileName,
  PART_SUFFIX,
  readSnapshot,
  SNAPSHOT_SUFFIX,
  SnapshotBuilder,
  snapshotFileName,
  type Snapshot,
  type SnapshotHeader,
} from "./snapshot.ts";

/** Folder of the metadata log within its log directory. */
export const METADATA_FOLDER = "__cluster_metadata-0";
const QUORUM_STATE_FILE = "quorum-state";
/** Exists until an empty or damaged log has all committed records. After damage it describes the loss. */
const CATCHING_UP_FILE = "catching-up";
/** An empty file that keeps an only voter from starting after it has met another quorum. */
const CONFLICT_FILE = "quorum-conflict";
/** Kafka before 4.4 has the bootstrap records in this file, beside the metadata log's folder. */
const LEGACY_BOOTSTRAP_FILE = "bootstrap.checkpoint";
const DELETED_SUFFIX = ".deleted";
/** Deleted snapshots stay this long for their readers. */
const UNLINK_DELAY_MS = 60_000;
/** Other events get their turn after this many bytes of a snapshot. */
const SNAPSHOT_SLICE_BYTES = 256 * 1024;
const READ_ONLY = 0o400;
const WRITABLE = 0o600;

/** The files beside the segments of the metadata log: quorum-state and snapshots. */
export class MetadataDirectory {
  /** Path of the folder. */
  readonly path: string;
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #unlinking = new Set<Timer>();

  constructor(
    platform: { readonly disk: Disk; readonly clock: Clock; readonly random: Random },
    path: string,
  ) {
    this.path = path;
    this.#disk = platform.disk;
    this.#clock = platform.clock;
    this.#random = platform.random;
  }

  get electionPath(): string {
    return `${this.path}/${QUORUM_STATE_FILE}`;
  }

  get catchingUpPath(): string {
    return `${this.path}/${CATCHING_UP_FILE}`;
  }

  /** Creates the folder durably, unless it exists. */
  create(): void {
    this.#disk.makeDirectory(this.path);
    this.#disk.syncDirectory(parentOf(this.path));
  }

  /** `undefined` if this node has never voted. @throws MoldauError QUORUM_STATE_DAMAGED */
  readElection(): ElectionState | undefined {
    const path = this.electionPath;
    if (this.#disk.status(path) === undefined) return undefined;
    return decodeQuorumState(this.#disk.readFile(path), path);
  }

  /** Writes the file quorum-state. It is durable when this returns. */
  writeElection(
    state: ElectionState,
    kraftVersion: number,
    staticVoterIds: readonly number[],
  ): void {
    const content = encodeQuorumState(state, kraftVersion, staticVoterIds);
    const path = this.electionPath;
    // The name of a new folder is not on disk before the log's first flush, and the vote would be lost with the folder.
    if (this.#disk.status(path) === undefined) this.#disk.syncDirectory(parentOf(this.path));
    writeFileAtomically(this.#disk, path, content);
  }

  /** Like {@link writeElection}, without blocking the event loop. */
  async writeElectionAsync(
    state: ElectionState,
    kraftVersion: number,
    staticVoterIds: readonly number[],
  ): Promise<void> {
    const content = encodeQuorumState(state, kraftVersion, staticVoterIds);
    const path = this.electionPath;
    if (this.#disk.status(path) === undefined) {
      // The whole folder may have been deleted. The checkpoint beside it shows that loss to the next start.
      this.#disk.makeDirectory(this.path);
      await this.#disk.syncDirectoryAsync(parentOf(this.path));
    }
    await writeFileAtomicallyAsync(this.#disk, path, content);
  }

  isCatchingUp(): boolean {
    return this.#disk.status(this.catchingUpPath) !== undefined;
  }

  /** Durable when this returns. */
  beginCatchingUp(): void {
    if (this.isCatchingUp()) return;
    this.#disk.open(this.catchingUpPath, "create").close();
    this.#disk.syncDirectory(this.path);
  }

  readLoss(): Loss | undefined {
    return readSealed(this.#disk, this.catchingUpPath) as Loss | undefined;
  }

  /** Like {@link beginCatchingUp}, for a node that has lost synced records or its vote. */
  writeLoss(loss: Loss): void {
    this.create();
    writeFileAtomically(this.#disk, this.catchingUpPath, seal(loss));
  }

  async endCatchingUp(): Promise<void> {
    this.#disk.remove(this.catchingUpPath);
    await this.#disk.syncDirectoryAsync(this.path);
  }

  get conflictMarkerPath(): string {
    return `${this.path}/${CONFLICT_FILE}`;
  }

  hasConflictMarker(): boolean {
    return this.#disk.status(this.conflictMarkerPath) !== undefined;
  }

  /** The marker is durable when this returns. */
  writeConflictMarker(): void {
    this.#disk.open(this.conflictMarkerPath, "create").close();
    this.#disk.syncDirectory(this.path);
  }

  /** Removes the files that keep a node from leading alone, for `moldau quorum recover`. */
  async removeMarkers(): Promise<void> {
    if (this.hasConflictMarker()) this.#disk.remove(this.conflictMarkerPath);
    if (this.isCatchingUp()) this.#disk.remove(this.catchingUpPath);
    await this.#disk.syncDirectoryAsync(this.path);
  }

  /** The finished snapshots, oldest first, without the one of formatting (0-0). */
  snapshots(): OffsetAndEpoch[] {
    const ids: OffsetAndEpoch[] = [];
    for (const name of this.#disk.list(this.path)) {
      const id = parseSnapshotFileName(name);
      if (id !== undefined && compareSnapshots(id, BOOTSTRAP_SNAPSHOT) !== 0) ids.push(id);
    }
    return ids.sort(compareSnapshots);
  }

  /** Removes unfinished and deleted snapshots, and those below the start of the log. */
  cleanAtStart(logStartOffset: number): void {
    for (const name of this.#disk.list(this.path)) {
      const id = parseSnapshotFileName(name);
      const outgrown = id !== undefined && id.offset < logStartOffset;
      const unfinished =
        name.endsWith(`${SNAPSHOT_SUFFIX}.tmp`) ||
        name.endsWith(SNAPSHOT_SUFFIX + PART_SUFFIX) ||
        name.endsWith(SNAPSHOT_SUFFIX + DELETED_SUFFIX);
      const isBootstrap = id !== undefined && compareSnapshots(id, BOOTSTRAP_SNAPSHOT) === 0;
      if (unfinished || (outgrown && !isBootstrap)) this.#disk.remove(`${this.path}/${name}`);
    }
  }

  /** @throws MoldauError SNAPSHOT_DAMAGED */
  read(id: OffsetAndEpoch): Snapshot {
    const path = this.pathOf(id);
    return readSnapshot(this.#disk.readFile(path), id, path);
  }

  /** The snapshot of formatting, also where older versions of Kafka keep it. */
  readBootstrap(): Snapshot | undefined {
    const path = this.bootstrapPath();
    return path === undefined
      ? undefined
      : readSnapshot(this.#disk.readFile(path), BOOTSTRAP_SNAPSHOT, path);
  }

  bootstrapPath(): string | undefined {
    const candidates = [
      this.pathOf(BOOTSTRAP_SNAPSHOT),
      `${parentOf(this.path)}/${LEGACY_BOOTSTRAP_FILE}`,
    ];
    return candidates.find((path) => this.#disk.status(path) !== undefined);
  }

  sizeOf(id: OffsetAndEpoch): number {
    return this.#disk.status(this.pathOf(id))?.sizeBytes ?? 0;
  }

  /**
   * Writes a snapshot in slices, between which other events get their turn, and renames the file when it is
   * whole and durable. Takes `values` one by one.
   */
  async write(header: SnapshotHeader, values: Iterable<Buffer>): Promise<void> {
    const target = this.pathOf(header.id);
    const unique = this.#random.bytes(8).readBigUInt64BE(0);
    const base = target.slice(0, -SNAPSHOT_SUFFIX.length);
    const temporary = `${base}-${unique}${SNAPSHOT_SUFFIX}${PART_SUFFIX}`;
    const file = this.#disk.open(temporary, "create");
    try {
      const sink = new FileSink(file);
      const builder = new SnapshotBuilder(header, {
        nowMs: () => this.#clock.nowMs(),
        write: (batch) => sink.write(batch),
      });
      let slice = 0;
      for (const value of values) {
        builder.append(value);
        slice += value.length;
        if (slice < SNAPSHOT_SLICE_BYTES) continue;
        slice = 0;
        await yieldToEventLoop(this.#clock);
      }
      builder.finish();
      await file.datasync();
    } finally {
      file.close();
    }
    this.#disk.setPermissions(temporary, READ_ONLY);
    this.#disk.rename(temporary, target);
    await this.#disk.syncDirectoryAsync(this.path);
  }

  /** Bytes of a finished snapshot for a follower, or `undefined` if this node has no such snapshot. */
  async readBytes(
    id: OffsetAndEpoch,
    position: number,
    maxBytes: number,
  ): Promise<{ readonly bytes: Buffer; readonly sizeBytes: number } | undefined> {
    const path = this.pathOf(id);
    if (this.#disk.status(path) === undefined) return undefined;
    const file = this.#disk.open(path, "read");
    try {
      const sizeBytes = file.size();
      const wantedBytes = Math.min(maxBytes, sizeBytes - position);
      if (position < 0 || wantedBytes <= 0) return { bytes: Buffer.alloc(0), sizeBytes };
      const bytes = Buffer.alloc(wantedBytes);
      const length = await file.readAsync(bytes, 0, bytes.length, position);
      return { bytes: bytes.subarray(0, length), sizeBytes };
    } finally {
      file.close();
    }
  }

  /** Writes bytes of a snapshot that is being fetched; position 0 begins a new file. */
  writeFetched(id: OffsetAndEpoch, position: number, bytes: Buffer): void {
    const file = this.#disk.open(this.pathOf(id) + PART_SUFFIX, "write");
    try {
      file.truncate(position);
      file.write(bytes, 0, bytes.length, position);
    } finally {
      file.close();
    }
  }

  /**
   * Puts a snapshot that was fetched to its end in place, durably. It can be repeated after a lack of files.
   * @throws MoldauError SNAPSHOT_DAMAGED; then nothing is left of it
   */
  async finishFetched(id: OffsetAndEpoch): Promise<void> {
    const target = this.pathOf(id);
    const temporary = target + PART_SUFFIX;
    if (this.#disk.status(temporary) === undefined && this.#disk.status(target) !== undefined)
      return this.#disk.syncDirectoryAsync(this.path);
    try {
      readSnapshot(this.#disk.readFile(temporary), id, temporary);
    } catch (error) {
      if (!isOutOfFiles(error)) this.#disk.remove(temporary);
      throw error;
    }
    await syncFile(this.#disk, temporary);
    this.#disk.setPermissions(temporary, READ_ONLY);
    this.#disk.rename(temporary, target);
    await this.#disk.syncDirectoryAsync(this.path);
  }

  /** Writes a snapshot at once, for formatting and for a repair. */
  writeNow(header: SnapshotHeader, values: Iterable<Buffer>): void {
    const batches: Buffer[] = [];
    const builder = new SnapshotBuilder(header, {
      nowMs: () => this.#clock.nowMs(),
      write: (batch) => batches.push(batch),
    });
    for (const value of values) builder.append(value);
    builder.finish();
    const path = this.pathOf(header.id);
    // Windows does not replace a read-only file.
    if (this.#disk.status(path) !== undefined) this.#disk.setPermissions(path, WRITABLE);
    writeFileAtomically(this.#disk, path, Buffer.concat(batches));
    this.#disk.setPermissions(path, READ_ONLY);
  }

  /** Renames a snapshot, and removes its file a minute later. */
  delete(id: OffsetAndEpoch): void {
    const path = this.pathOf(id);
    const deleted = path + DELETED_SUFFIX;
    this.#disk.rename(path, deleted);
    const timer = this.#clock.setTimer(UNLINK_DELAY_MS, () => {
      this.#unlinking.delete(timer);
      this.#disk.remove(deleted);
    });
    this.#unlinking.add(timer);
  }

  /** Stops the timers. The next start removes the remaining files. */
  close(): void {
    for (const timer of this.#unlinking) timer.cancel();
    this.#unlinking.clear();
  }

  pathOf(id: OffsetAndEpoch): string {
    return `${this.path}/${snapshotFileName(id)}`;
  }
}

class FileSink {
  readonly #file: DiskFile;
  #position = 0;

  constructor(file: DiskFile) {
    this.#file = file;
  }

  write(bytes: Buffer): void {
    this.#file.write(bytes, 0, bytes.length, this.#position);
    this.#position += bytes.length;
  }
}

/** The log begins after offset 0, and the snapshot of what was before is missing. */
export function missingSnapshot(path: string, logStartOffset: number): MoldauError {
  return new MoldauError(
    `${path} begins at offset ${logStartOffset}, but there is no snapshot of what was before`,
    {
      code: "SNAPSHOT_MISSING",
      remedy:
        "Restore the .checkpoint files of this folder, or its whole content from another controller.",
    },
  );
}

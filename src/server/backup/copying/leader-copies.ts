import { partitionIdKey } from "../../tiering/catalogue/remote-segment.ts";
import { checkRunning } from "../../tiering/tasks/sleep.ts";
import type { TaskContext } from "../../tiering/tasks/task-context.ts";
import { readObject, unlessLost } from "../format/framing.ts";
import { parseNumberedKey, type PointNumber } from "../format/keys.ts";
import {
  contentsSchema,
  partSchema,
  type PartEntry,
  type PartitionBackup,
  type PartitionId,
} from "../format/schemas.ts";
import { DataWriter } from "../points/data-writer.ts";
import { inSlices } from "../slices.ts";
import { LogCopies, type CopyTarget } from "./log-copies.ts";
import { savedLogOf, type SavedLog } from "./log-cut.ts";
import { PackWriter } from "./pack-writer.ts";

/** A part is closed once it has this many partitions, segments and copies in total. */
const PART_ITEMS = 4096;
/**
 * After this many points, a day by default, a pack with deleted records is dropped even if most of it is in
 * use.
 */
const PARTLY_USED_POINTS_MAX = 576;

/** The point that is being made. */
export interface NextPoint extends PointNumber {
  /** The contents key of the previous point of this generation. */
  readonly contentsKey: string | null;
  /** Objects of the previous point that are no longer in the bucket. */
  readonly missingKeys: readonly string[];
}

interface PartitionCopies {
  copies: LogCopies;
  saved?: SavedLog;
  /** Whether its part of the previous point cannot be read. `saved` is then absent or older. */
  isPartLost?: boolean;
  /** The keys of the part from which `saved` was read, and of the part to which `copies` was last written. */
  readKey?: string;
  writtenKey?: string;
}

/**
 * Tracks the backed-up state of the partitions that this broker leads. A point uses only objects of the
 * previous point and objects with its own number, because all others may be deleted at any time.
 */
export class LeaderCopies {
  readonly #context: TaskContext;
  readonly #partitions = new Map<string, PartitionCopies>();
  /** The packs that the next point may use, with their sizes. */
  readonly #packs = new Map<string, number>();
  #partKeys = new Set<string>();
  #copiedBytes = 0;

  constructor(context: TaskContext) {
    this.#context = context;
  }

  get copiedBytes(): number {
    return this.#copiedBytes;
  }

  of(partition: PartitionId): PartitionCopies {
    const key = partitionIdKey(partition);
    return this.#partitions.getOrInsertComputed(key, () => ({ copies: new LogCopies() }));
  }

  /** Reads the parts of the previous point that are new to this broker. */
  async load(next: NextPoint, led: readonly PartitionId[], signal: AbortSignal): Promise<void> {
    const { store, clock } = this.#context;
    const { contentsKey, missingKeys } = next;
    const { parts } =
      contentsKey === null
        ? { parts: [] }
        : await readObject(store, contentsSchema, contentsKey, { signal, clock });
    const ledKeys = new Set(led.map(partitionIdKey));
    for (const key of this.#partitions.keys()) if (!ledKeys.has(key)) this.#partitions.delete(key);
    // Without a previous point there is no saved state to compare a log with.
    if (contentsKey === null) {
      for (const [key, { copies }] of this.#partitions) this.#partitions.set(key, { copies });
    }
    for (const known of this.#partitions.values()) known.isPartLost = false;
    const partKeys: string[] = [];
    for await (const { key, partitions } of inSlices(clock, parts)) {
      const unread = partitions.filter(
        (partition) => ledKeys.has(partitionIdKey(partition)) && this.of(partition).readKey !== key,
      );
      if (unread.length === 0 || (await this.#readPart(key, unread, signal))) partKeys.push(key);
      else for (const partition of unread) this.of(partition).isPartLost = true;
    }
    checkRunning(signal);
    const missing = new Set(missingKeys);
    this.#partKeys = new Set(partKeys.filter((key) => !missing.has(key)));
    this.#dropPacks(
      next,
      new Set(parts.flatMap(({ packs }) => packs).filter((key) => !missing.has(key))),
    );
  }

  target(number: PointNumber, signal: AbortSignal): CopyTarget {
    const onStored = (key: string, sizeBytes: number): void => {
      this.#copiedBytes += sizeBytes;
      if (!signal.aborted) this.#packs.set(key, sizeBytes);
    };
    const packs = new PackWriter({ context: this.#context, number, signal, onStored });
    return { packs, signal, isUsable: (pack) => this.#packs.has(pack) };
  }

  /** Writes the parts that describe the partitions. Their packs must already be stored. */
  async writeParts(
    number: PointNumber,
    backups: readonly PartitionBackup[],
    signal: AbortSignal,
  ): Promise<PartEntry[]> {
    const writer = new DataWriter(this.#context, number, [...this.#partKeys]);
    const entries: PartEntry[] = [];
    for (const partitions of splitIntoParts(backups)) {
      const used = [...new Set(partitions.flatMap(({ copies }) => copies.map(({ pack }) => pack)))];
      const packs = used.map((key) => ({ key, sizeBytes: this.#packs.get(key) }));
      const key = await writer.write("part", partSchema, { partitions, packs }, signal);
      for (const partition of partitions) this.of(partition).writtenKey = key;
      entries.push({
        key,
        packs: used,
        partitions: partitions.map(({ topicId, partition }) => ({ topicId, partition })),
      });
    }
    return entries;
  }

  /** Returns false if the part is lost. Its partitions are then copied again. */
  async #readPart(
    key: string,
    partitions: readonly PartitionId[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const { store, clock } = this.#context;
    const part = await unlessLost(readObject(store, partSchema, key, { signal, clock }));
    checkRunning(signal);
    if (part === undefined) return false;
    const wanted = new Set(partitions.map(partitionIdKey));
    for (const pack of part.packs) this.#packs.set(pack.key, pack.sizeBytes);
    for (const backup of part.partitions.filter((partition) =>
      wanted.has(partitionIdKey(partition)),
    )) {
      const known = this.of(backup);
      if (known.writtenKey !== key) known.copies = new LogCopies(backup.copies);
      known.copies.isCompacted = false;
      known.saved = savedLogOf(backup);
      known.readKey = key;
    }
    return true;
  }

  /**
   * Drops the packs that the next point may not use. That includes packs that are less than half in use, so
   * that a point takes at most about twice the size of its records.
   */
  #dropPacks(next: PointNumber, previousPacks: ReadonlySet<string>): void {
    const usedBytes = new Map<string, number>();
    for (const { copies } of this.#partitions.values()) {
      for (const { pack, sizeBytes } of copies.all)
        usedBytes.set(pack, (usedBytes.get(pack) ?? 0) + sizeBytes);
    }
    for (const [key, sizeBytes] of this.#packs) {
      const age = next.sequence - (parseNumberedKey(key)?.sequence ?? 0);
      const neededBytes = age > PARTLY_USED_POINTS_MAX ? sizeBytes : sizeBytes / 2;
      const isKept =
        age === 0 || (previousPacks.has(key) && (usedBytes.get(key) ?? 0) >= neededBytes);
      if (!isKept) this.#packs.delete(key);
    }
  }
}

function* splitIntoParts(backups: readonly PartitionBackup[]): Generator<PartitionBackup[]> {
  const part: PartitionBackup[] = [];
  let items = 0;
  for (const backup of backups) {
    part.push(backup);
    items += 1 + backup.tiered.length + backup.copies.length;
    if (items < PART_ITEMS) continue;
    yield part.splice(0);
    items = 0;
  }
  if (part.length > 0) yield part;
}

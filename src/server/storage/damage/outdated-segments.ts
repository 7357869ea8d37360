/** Finds segments that compaction has merged into others, and that an operator has put back from an older copy. */
import {
  asideFolderName,
  offsetOfFileName,
  SegmentSuffix,
  STRAY_FOLDER_SUFFIX,
  uniqueOf,
} from "../file-names.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { InventoryEntry } from "../inventory/inventory-entry.ts";
import type { LogEnvironment } from "../log-environment.ts";
import { UNKNOWN } from "../segments/segment-summary.ts";

export interface PartitionFolder {
  readonly topicPartition: TopicPartition;
  readonly directory: { readonly path: string };
  readonly folder: string;
}

interface ListedFolder extends PartitionFolder {
  readonly entry?: InventoryEntry | undefined;
}

/**
 * Moves their files to a stray folder, and returns the other names. Such a segment would hide the records of the listed one before it, and
 * bring deleted keys back.
 */
export function setOutdatedAside(
  environment: LogEnvironment,
  log: ListedFolder,
  names: readonly string[],
): readonly string[] {
  const { entry } = log;
  if (entry === undefined) return names;
  const listed = new Set([...entry.segments, ...entry.swaps].map(({ baseOffset }) => baseOffset));
  const outdated = names.filter((name) => {
    const base = name.endsWith(SegmentSuffix.producerSnapshot) ? undefined : offsetOfFileName(name);
    return base !== undefined && !listed.has(base) && isCovered(entry, base);
  });
  if (outdated.length === 0) return names;
  moveAside(environment, log, outdated);
  return environment.disk.list(log.folder);
}

/** Moves files from an earlier state of a log to a new stray folder, durably. */
export function moveAside(
  { disk, random, logger }: LogEnvironment,
  { topicPartition, directory, folder }: PartitionFolder,
  outdated: readonly string[],
): void {
  const { topic, partition } = topicPartition;
  const aside = asideFolderName(topic, partition, uniqueOf(random.bytes(16)), STRAY_FOLDER_SUFFIX);
  disk.makeDirectory(`${directory.path}/${aside}`);
  for (const name of outdated)
    disk.rename(`${folder}/${name}`, `${directory.path}/${aside}/${name}`);
  for (const path of [directory.path, `${directory.path}/${aside}`, folder])
    disk.syncDirectory(path);
  logger.warn(
    `${folder} has files from an earlier state of its log, such as ${outdated[0]}: kept in ${aside}`,
  );
}

/** An entry that was guessed for a folder without an inventory has only some of the segments, and no indexes. */
function isCovered({ segments }: InventoryEntry, offset: number): boolean {
  const before = segments.findLast(({ baseOffset }) => baseOffset < offset);
  if (before === undefined || before.indexedBytes === UNKNOWN) return false;
  return before !== segments.at(-1) || offset < before.endOffset;
}

import { messageOf } from "../../core/errors.ts";
import type { TopicPartition } from "../../core/topic-partition.ts";
import type { Uuid } from "../../core/uuid.ts";
import type { LogConfig } from "../../config/log-config.ts";
import { yieldToEventLoop } from "../../platform/waiting.ts";
import {
  asideFolderName,
  logNameOf,
  DELETE_FOLDER_SUFFIX,
  FUTURE_FOLDER_SUFFIX,
  isAsideFolder,
  parsePartitionFolder,
  STRAY_FOLDER_SUFFIX,
  uniqueOf,
} from "../file-names.ts";
import type { LogDirectory } from "./log-directory.ts";
import type { LogEnvironment } from "../log-environment.ts";
import { loadLog } from "../log-loader.ts";
import type { Log } from "../log.ts";
import { readPartitionMetadata } from "../partition-metadata.ts";
import { DamagedFileError, LogDirectoryError } from "../storage-error.ts";

export const METADATA_FOLDER = "__cluster_metadata-0";
/** Folders in a log directory that are no partitions and are ignored. */
const OTHER_FOLDERS: ReadonlySet<string> = new Set(["remote-log-index-cache", "lost+found"]);
/** Logs that are opened before other events are handled. */
const LOGS_PER_TURN = 16;

/** A partition folder that exists at start. */
export interface FoundFolder extends TopicPartition {
  readonly topicId: Uuid;
  readonly directory: LogDirectory;
}

/** The configuration of a partition of this node; `undefined` for a stray folder. */
export type ConfigLookup = (folder: FoundFolder) => LogConfig | undefined;

/** The id of the directory in which the metadata have this node's replica of a partition. */
export type DirectoryLookup = (partition: TopicPartition) => Uuid | undefined;

export interface LoadOptions {
  readonly lookup: ConfigLookup;
  /** The last process stopped cleanly. */
  readonly wasClean: boolean;
  readonly isMetadataDirectory: boolean;
  readonly folderDeleteDelayMs: number;
  readonly add: (log: Log) => void;
  /** A log ends before the offset up to which it had been flushed. */
  readonly onLostRecords: () => void;
  /** The log with this name was being moved into the directory. The copy is deleted, because it may lack records. */
  readonly onUnfinishedMove: (name: string) => void;
}

/** Opens the partition folders of a directory, and renames stray ones. */
export async function loadDirectory(
  environment: LogEnvironment,
  directory: LogDirectory,
  options: LoadOptions,
): Promise<void> {
  const { disk, clock } = environment;
  const recoveryPoints = directory.readCheckpoint(directory.recoveryPoints);
  const logStartOffsets = directory.readCheckpoint(directory.logStartOffsets);
  const highWatermarks = directory.readCheckpoint(directory.highWatermarks);
  let opened = 0;
  for (const name of disk.list(directory.path)) {
    const folder = `${directory.path}/${name}`;
    if (disk.status(folder)?.kind !== "directory") continue;
    if (isNoPartition(environment, directory, name, options)) continue;
    const topicPartition = parsePartitionFolder(name);
    if (topicPartition === undefined) throw notAPartition(folder);
    const topicId = readTopicId(environment, folder);
    const config =
      topicId === undefined ? undefined : options.lookup({ ...topicPartition, topicId, directory });
    if (config === undefined) {
      const why =
        topicId === undefined ? "has no readable topic id" : "is not assigned to this node";
      putAside(environment, { directory, folder }, topicPartition, why);
      continue;
    }
    const { topic, partition } = topicPartition;
    const key = `${topic}-${partition}`;
    const log = loadLog(environment, {
      topicPartition,
      topicId,
      directory,
      folder,
      config,
      wasClosed: options.wasClean,
      recoveryPoint: recoveryPoints === undefined ? undefined : (recoveryPoints.get(key) ?? 0),
      logStartOffset: logStartOffsets?.get(key) ?? 0,
      highWatermark: highWatermarks?.get(key) ?? 0,
    });
    if (log.logEndOffset < (recoveryPoints?.get(key) ?? 0)) options.onLostRecords();
    options.add(log);
    if (!options.wasClean || ++opened % LOGS_PER_TURN === 0) {
      await yieldToEventLoop(clock);
    }
  }
}

function isNoPartition(
  environment: LogEnvironment,
  directory: LogDirectory,
  name: string,
  options: LoadOptions,
): boolean {
  if (OTHER_FOLDERS.has(name) || isAsideFolder(name, STRAY_FOLDER_SUFFIX)) return true;
  const folder = `${directory.path}/${name}`;
  if (name === METADATA_FOLDER) {
    if (options.isMetadataDirectory) return true;
    throw new LogDirectoryError(folder, "the metadata log is not in metadata.log.dir", {
      code: "METADATA_LOG_MISPLACED",
      remedy: `Set metadata.log.dir=${directory.path}, or move the folder.`,
    });
  }
  if (isAsideFolder(name, DELETE_FOLDER_SUFFIX)) {
    environment.unlinkLater(directory, [folder], options.folderDeleteDelayMs);
    return true;
  }
  if (isAsideFolder(name, FUTURE_FOLDER_SUFFIX)) {
    environment.unlinkLater(directory, [folder], 0);
    options.onUnfinishedMove(logNameOf(name));
    return true;
  }
  return false;
}

function readTopicId(environment: LogEnvironment, folder: string): Uuid | undefined {
  try {
    return readPartitionMetadata(environment.disk, folder);
  } catch (error) {
    if (!(error instanceof DamagedFileError)) throw error;
    environment.logger.warn(messageOf(error));
    return undefined;
  }
}

/** Renames a stray folder. A folder is never deleted because it lacks metadata. */
export function putAside(
  environment: LogEnvironment,
  { directory, folder }: { readonly directory: LogDirectory; readonly folder: string },
  { topic, partition }: TopicPartition,
  why: string,
): void {
  const unique = uniqueOf(environment.random.bytes(16));
  const aside = asideFolderName(topic, partition, unique, STRAY_FOLDER_SUFFIX);
  environment.logger.warn(`${folder} ${why}: kept as ${aside}`);
  environment.disk.rename(folder, `${directory.path}/${aside}`);
}

function notAPartition(folder: string): LogDirectoryError {
  return new LogDirectoryError(folder, "is not the folder of a partition", {
    code: "LOG_FOLDER_UNKNOWN",
    remedy: "Move it out of the log directory; folders there are named <topic>-<partition>.",
  });
}

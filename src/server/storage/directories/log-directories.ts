import type { Uuid } from "../../../common/core/uuid.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { diskProblemOf } from "../../../common/platform/disk-problem.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { randomUuid } from "../../../common/platform/random.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import { DirectoryGenerations } from "./directory-generations.ts";
import { LogDirectory, type DirectoryFailureListener } from "./log-directory.ts";
import {
  META_PROPERTIES_FILE,
  readMetaProperties,
  restoreMetaProperties,
  writeMetaProperties,
  type MetaProperties,
} from "./meta-properties.ts";
import { keepSpare } from "./spare-copy.ts";
import { LogDirectoryError } from "../storage-error.ts";
import { METADATA_FOLDER } from "../file-names.ts";

/** How empty directories are formatted. */
export interface FormatOptions {
  readonly clusterId: string;
  /** Called before the first `meta.properties` is written, with the directory of the metadata log. */
  readonly prepare?: (metadataDirectory: LogDirectory) => void;
}

export interface DirectoriesOptions {
  readonly platform: Platform;
  readonly logger: Logger;
  readonly logDirs: readonly string[];
  readonly metadataLogDir: string;
  readonly nodeId: number;
  /** Without it, unformatted directories are refused. */
  readonly format: FormatOptions | undefined;
  readonly onFailure: DirectoryFailureListener;
}

/** The directories of a node, locked and identified as its own. */
export interface OpenedDirectories {
  readonly clusterId: string;
  /** The directories of `log.dirs`. */
  readonly logDirs: readonly LogDirectory[];
  readonly metadata: LogDirectory;
  readonly generations: DirectoryGenerations;
}

/**
 * Locks all directories of a node, then checks that they belong to it. Formats them if `format` is
 * given and all are empty. Throws {@link LogDirectoryError}. A directory that cannot be read is
 * offline instead, except for the one with the metadata log.
 */
export function openDirectories(options: DirectoriesOptions): OpenedDirectories {
  const { logger, platform, onFailure } = options;
  const paths = [...new Set([options.metadataLogDir, ...options.logDirs])];
  const directories = new Map<string, LogDirectory>();
  try {
    for (const path of paths) {
      directories.set(path, openOne(options, path));
    }
    const clusterId = identify(options, directories);
    for (const directory of directories.values()) refuseMisplacedMetadata(options, directory);
    for (const directory of directories.values()) keepIdentity(options, directory);
    const directoryOf = (path: string): LogDirectory =>
      directories.get(path) ??
      LogDirectory.unusable(platform.disk, path, logger, undefined, onFailure);
    return {
      clusterId,
      logDirs: [...new Set(options.logDirs)].map(directoryOf),
      metadata: directoryOf(options.metadataLogDir),
      generations: new DirectoryGenerations(platform.disk, [...directories.values()]),
    };
  } catch (error) {
    for (const directory of directories.values()) directory.release(false);
    throw error;
  }
}

/** The node would begin an empty metadata log, and take all its partitions for stray folders. */
function refuseMisplacedMetadata(
  { platform, metadataLogDir }: DirectoriesOptions,
  { path, isOffline }: LogDirectory,
): void {
  const folder = `${path}/${METADATA_FOLDER}`;
  if (isOffline || path === metadataLogDir || platform.disk.status(folder) === undefined) return;
  throw new LogDirectoryError(folder, "the metadata log is not in metadata.log.dir", {
    code: "METADATA_LOG_MISPLACED",
    remedy: `Set metadata.log.dir=${path}, or move the folder.`,
  });
}

function keepIdentity(
  { platform, metadataLogDir }: DirectoriesOptions,
  directory: LogDirectory,
): void {
  try {
    if (!directory.isOffline) keepSpare(platform.disk, `${directory.path}/${META_PROPERTIES_FILE}`);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    if (directory.path === metadataLogDir) throw unreadable(directory.path, error);
    directory.fail(error);
  }
}

function openOne(options: DirectoriesOptions, path: string): LogDirectory {
  const { platform, logger, metadataLogDir, onFailure } = options;
  try {
    return LogDirectory.open(platform.disk, path, logger, onFailure);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    if (path === metadataLogDir) throw unreadable(path, error);
    return LogDirectory.unusable(platform.disk, path, logger, error, onFailure);
  }
}

/** Reads or writes the `meta.properties` of all directories. Returns the cluster id. */
function identify(
  options: DirectoriesOptions,
  directories: ReadonlyMap<string, LogDirectory>,
): string {
  const { platform, nodeId } = options;
  const found = readAll(options, directories);
  if (found.size === 0) return formatAll(options, directories);
  let clusterId: string | undefined;
  const ids = new Map<Uuid, string>();
  for (const [path, directory] of directories) {
    if (directory.isOffline) continue;
    const properties = found.get(path);
    if (properties === undefined) throw unformatted(path);
    check(properties, path, nodeId);
    clusterId ??= properties.clusterId;
    if (properties.clusterId !== clusterId) {
      throw foreign(path, `belongs to cluster ${properties.clusterId}, others to ${clusterId}`);
    }
    const id = properties.directoryId ?? randomUuid(platform.random);
    const other = ids.get(id);
    if (other !== undefined) throw foreign(path, `has the same directory.id as ${other}`);
    ids.set(id, path);
    directory.id = id;
    if (properties.directoryId === undefined && clusterId !== undefined) {
      write(options, directory, clusterId, id);
    }
  }
  if (clusterId === undefined) throw foreign(options.metadataLogDir, "has no cluster.id");
  return clusterId;
}

function readAll(
  options: DirectoriesOptions,
  directories: ReadonlyMap<string, LogDirectory>,
): Map<string, MetaProperties> {
  const { disk } = options.platform;
  const found = new Map<string, MetaProperties>();
  for (const [path, directory] of directories) {
    if (directory.isOffline) continue;
    try {
      restoreMetaProperties(disk, path, options.nodeId, options.logger);
      const properties = readMetaProperties(disk, path);
      if (properties !== undefined) found.set(path, properties);
    } catch (error) {
      if (path === options.metadataLogDir || !(error instanceof DiskError)) {
        throw unreadable(path, error);
      }
      directory.fail(error);
    }
  }
  return found;
}

function formatAll(
  options: DirectoriesOptions,
  directories: ReadonlyMap<string, LogDirectory>,
): string {
  const { format, platform, metadataLogDir } = options;
  if (format === undefined) throw unformatted(metadataLogDir);
  for (const directory of directories.values()) {
    if (!directory.isOffline) directory.id = randomUuid(platform.random);
  }
  const metadata = directories.get(metadataLogDir);
  if (metadata !== undefined) format.prepare?.(metadata);
  for (const directory of directories.values()) {
    if (directory.id !== undefined) write(options, directory, format.clusterId, directory.id);
  }
  return format.clusterId;
}

function write(
  options: DirectoriesOptions,
  directory: LogDirectory,
  clusterId: string,
  directoryId: Uuid,
): void {
  const { disk, clock } = options.platform;
  const { nodeId } = options;
  writeMetaProperties(disk, directory.path, { clusterId, nodeId, directoryId }, clock.nowMs());
}

function check(properties: MetaProperties, path: string, nodeId: number): void {
  if (properties.nodeId === nodeId) return;
  throw new LogDirectoryError(
    path,
    `belongs to node ${properties.nodeId}, and this one is node ${nodeId}`,
    {
      code: "LOG_DIRECTORY_FOREIGN",
      remedy: `Set node.id=${properties.nodeId}, or give this node another log.dirs.`,
    },
  );
}

function foreign(path: string, what: string): LogDirectoryError {
  return new LogDirectoryError(path, what, {
    code: "LOG_DIRECTORY_FOREIGN",
    remedy: `Check ${META_PROPERTIES_FILE} in it; each node needs its own directories.`,
  });
}

function unformatted(path: string): LogDirectoryError {
  return new LogDirectoryError(path, `has no ${META_PROPERTIES_FILE}`, {
    code: "LOG_DIRECTORY_UNFORMATTED",
    remedy:
      "If it has had data, check that its disk is mounted. Otherwise format it with `moldau format`.",
  });
}

function unreadable(path: string, cause: unknown): LogDirectoryError {
  return new LogDirectoryError(path, `cannot be used: ${messageOf(cause)}`, {
    code: "LOG_DIRECTORY_UNREADABLE",
    cause,
    remedy: remedyForUnreadable(cause),
  });
}

function remedyForUnreadable(cause: unknown): string {
  if (cause instanceof DiskError && (cause.kind === "exists" || cause.kind === "not-found")) {
    return "Choose a path that is a directory, or where one can be created.";
  }
  return (
    diskProblemOf(cause)?.remedy ??
    `Correct ${META_PROPERTIES_FILE}, or restore it from a backup of this directory.`
  );
}

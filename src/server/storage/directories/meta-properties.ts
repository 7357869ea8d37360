import { parseProperties } from "../../config/properties.ts";
import { decodeText } from "../../../common/core/text-encoding.ts";
import { isReservedUuid, uuidBytes, type Uuid } from "../../../common/core/uuid.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import type { Disk } from "../../../common/platform/disk.ts";
import { DamagedFileError } from "../storage-error.ts";
import { readWithSpare, replaceOriginal, restoreFromSpare } from "./spare-copy.ts";

/** The file in each log directory that identifies cluster, node and directory. */
export const META_PROPERTIES_FILE = "meta.properties";

/**
 * The content of `meta.properties`. Version 0 (before KRaft) has `broker.id` instead of `node.id`.
 */
export interface MetaProperties {
  readonly version: 0 | 1;
  readonly clusterId: string | undefined;
  readonly nodeId: number | undefined;
  /** The id of the directory (KIP-858). Older versions of Kafka wrote none. */
  readonly directoryId: Uuid | undefined;
}

/** Reads the file of a directory, or its copy; `undefined` if it has none. Throws {@link DamagedFileError}. */
export function readMetaProperties(disk: Disk, directory: string): MetaProperties | undefined {
  const path = `${directory}/${META_PROPERTIES_FILE}`;
  const bytes = readWithSpare(disk, path);
  return bytes && parseMetaProperties(decodeText(bytes, { name: path }), path);
}

/** Prevents that a node takes another identity after damage, or formats its directory again. */
export function restoreMetaProperties(
  disk: Disk,
  directory: string,
  nodeId: number,
  logger: Logger,
): void {
  const namesNode = (bytes: Buffer): boolean =>
    new RegExp(`^node\\.id=${nodeId}$`, "m").test(bytes.toString());
  // An operator who changes the node id here and in the settings may change only one bit.
  restoreFromSpare(
    disk,
    `${directory}/${META_PROPERTIES_FILE}`,
    logger,
    (bytes, copy) => namesNode(bytes) && !namesNode(copy),
  );
}

/** Writes the file in version 1 and syncs it. `comment` becomes a line of its own. */
export function writeMetaProperties(
  disk: Disk,
  directory: string,
  properties: {
    readonly clusterId: string;
    readonly nodeId: number;
    readonly directoryId: Uuid;
  },
  nowMs: number,
): void {
  const text =
    `#\n#${new Date(nowMs).toUTCString()}\n` +
    `node.id=${properties.nodeId}\n` +
    `directory.id=${properties.directoryId}\n` +
    `version=1\n` +
    `cluster.id=${properties.clusterId}\n`;
  replaceOriginal(disk, `${directory}/${META_PROPERTIES_FILE}`, Buffer.from(text));
}

export function parseMetaProperties(text: string, path: string): MetaProperties {
  const values = parseProperties(text, path);
  const version = values.get("version") ?? "0";
  if (version !== "0" && version !== "1") {
    throw new DamagedFileError(path, `unknown version ${version}`);
  }
  const nodeName = version === "0" ? "broker.id" : "node.id";
  const nodeText = values.get(nodeName);
  const nodeId = nodeText === undefined ? undefined : Number(nodeText);
  if (nodeId !== undefined && !(Number.isInteger(nodeId) && nodeId >= -1)) {
    throw new DamagedFileError(path, `${nodeName} is ${nodeText}`);
  }
  const clusterId = values.get("cluster.id");
  if (version === "1" && (clusterId === undefined || nodeId === undefined)) {
    throw new DamagedFileError(
      path,
      `${clusterId === undefined ? "cluster.id" : nodeName} missing`,
    );
  }
  const directoryId = values.get("directory.id");
  if (directoryId !== undefined) checkDirectoryId(directoryId, path);
  return { version: version === "0" ? 0 : 1, clusterId, nodeId, directoryId };
}

function checkDirectoryId(directoryId: string, path: string): void {
  if (uuidBytes(directoryId) === undefined || isReservedUuid(directoryId)) {
    throw new DamagedFileError(path, `directory.id ${directoryId} is not an id of a directory`);
  }
}

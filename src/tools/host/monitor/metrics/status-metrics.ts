import { moldauVersion } from "../../../../common/core/version.ts";
import { DiskError } from "../../../../common/platform/disk.ts";
import type { NodeState } from "../../../../server/node/node-state.ts";
import type { LogDirectory } from "../../../../server/storage/directories/log-directory.ts";
import { hasController } from "../../node-standing.ts";
import { gauge } from "../../../console/metrics/metric-family.ts";
import type { Exposition } from "./exposition.ts";

export const statusFamilies = {
  info: gauge("moldau_node_info", "Always 1; the labels say which node this is.", [
    "node_id",
    "roles",
    "cluster_id",
    "version",
  ]),
  ready: gauge("moldau_node_ready", "1 while /readyz answers 200."),
  hasController: gauge(
    "moldau_node_has_controller",
    "1 if the node had all metadata of an active controller within the last five seconds.",
  ),
  certificateEnd: gauge(
    "moldau_certificate_expiry_timestamp_seconds",
    "When a certificate in use expires, in seconds since 1970. The use is listener, client or authority.",
    ["listener", "use", "subject", "serial_number"],
  ),
  size: gauge(
    "moldau_directory_size_bytes",
    "Size of the volume of a log directory or of the metadata directory.",
    ["path"],
  ),
  free: gauge("moldau_directory_free_bytes", "Free bytes on the volume of the directory.", [
    "path",
  ]),
  full: gauge(
    "moldau_directory_full",
    "1 from a write that found no space until the directory has space again.",
    ["path"],
  ),
  offline: gauge("moldau_directory_offline", "1 if the directory has failed.", ["path"]),
  cordonedCount: gauge(
    "kafka_log_logmanager_cordonedlogdirectorycount",
    "Log directories that get no new replicas, because cordoned.log.dirs names them.",
  ),
  offlineCount: gauge(
    "kafka_log_logmanager_offlinelogdirectorycount",
    "Log directories that have failed. A full directory is not offline.",
  ),
} as const;

export function addStatus(out: Exposition, node: NodeState): void {
  const { config, logManager } = node;
  const roles = config.get("process.roles").toSorted().join();
  out.add(statusFamilies.info, 1, [config.nodeId, roles, logManager.clusterId, moldauVersion]);
  out.add(statusFamilies.hasController, hasController(node));
  for (const { listener, use, subject, serialNumber, endMs } of node.certificateEnds()) {
    out.add(statusFamilies.certificateEnd, endMs / 1000, [listener, use, subject, serialNumber]);
  }
  const directories = logManager.directories();
  out.add(statusFamilies.cordonedCount, directories.filter(({ isCordoned }) => isCordoned).length);
  out.add(statusFamilies.offlineCount, directories.filter(({ isOffline }) => isOffline).length);
  for (const directory of new Set([...directories, logManager.metadataDirectory])) {
    const labels = [directory.path];
    const space = spaceOf(directory);
    out.add(statusFamilies.size, space?.totalBytes, labels);
    out.add(statusFamilies.free, space?.freeBytes, labels);
    out.add(statusFamilies.full, directory.isFull, labels);
    out.add(statusFamilies.offline, directory.isOffline, labels);
  }
}

/** A broken disk must not fail the scrape that would report it. */
function spaceOf(directory: LogDirectory): ReturnType<LogDirectory["space"]> | undefined {
  try {
    return directory.isOffline ? undefined : directory.space();
  } catch (thrown) {
    if (thrown instanceof DiskError) return undefined;
    throw thrown;
  }
}

import type { ClusterFacts } from "../../admin/health/cluster-facts.ts";
import type { LogDir } from "../../../libraries/client/calls/log-dirs.ts";
import { countReplicas } from "../../admin/nodes.ts";
import type { BrokerInfo } from "../shared/cluster-api.ts";

export function brokerRowsOf({ nodes, topics }: ClusterFacts, controllerId: number): BrokerInfo[] {
  const { countsOf } = countReplicas(topics, new Map());
  return nodes.map(({ id, host, port, rack, isFenced, logDirs = [] }) => ({
    id,
    host,
    port,
    ...(rack === null ? {} : { rack }),
    isController: id === controllerId,
    ...(isFenced ? { isFenced } : {}),
    partitions: countsOf(id).replicas,
    leaders: countsOf(id).leaders,
    logDirs: logDirs.map(logDirUsage),
  }));
}

export function logDirUsage(dir: LogDir): BrokerInfo["logDirs"][number] {
  return {
    path: dir.path,
    usedBytes: dir.replicas.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    ...(dir.totalBytes === null ? {} : { totalBytes: dir.totalBytes }),
    ...(dir.usableBytes === null ? {} : { freeBytes: dir.usableBytes }),
    ...(dir.error === undefined ? {} : { error: dir.error.message }),
  };
}

import { describeMetadataQuorum } from "../../../libraries/client/calls/quorum.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { isKafkaError } from "../../../libraries/client/errors/errors.ts";

/**
 * The id of the active controller. In KRaft, DescribeCluster names any broker that forwards requests instead, so its
 * answer counts only if the cluster has no quorum to describe. Null if the user may not see the quorum.
 */
export async function activeController(
  cluster: Cluster,
  described: Promise<{ readonly controllerId: number | null }>,
): Promise<number | null> {
  try {
    return (await describeMetadataQuorum(cluster)).leaderId;
  } catch (thrown) {
    const code = isKafkaError(thrown) ? thrown.code : undefined;
    if (code === "CLUSTER_AUTHORIZATION_FAILED") return null;
    if (code !== "UNSUPPORTED_API" && code !== "UNSUPPORTED_VERSION") throw thrown;
    return (await described).controllerId;
  }
}

/** A node's cell in the column "controller". */
export function controllerText(isActive: boolean | null): string {
  if (isActive === null) return "unknown";
  return isActive ? "active" : "";
}

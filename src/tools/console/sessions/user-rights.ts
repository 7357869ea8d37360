import { describeBrokers } from "../../../libraries/client/calls/brokers.ts";
import { listTopics, unreadableTopics } from "../../../libraries/client/calls/describe-topics.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import { SCHEMAS_TOPIC } from "../../admin/names/internal-topics.ts";
import { NOTES_TOPIC } from "../../admin/names/internal-topics.ts";

/** Brokers log each denial, so the console repeats a denied check only after this time. */
export const DENIAL_KEPT_MS = 10 * 60_000;

/** The permissions on which the console decides itself, without a request that a broker could refuse. */
export interface UserRights {
  /** Whether the user may describe the cluster. */
  readonly mayDescribe: boolean;
  /** Whether the user may describe the settings of the cluster, which include the quotas. */
  readonly mayDescribeConfigs: boolean;
  /** Whether the user may alter the cluster. */
  readonly mayAlter: boolean;
  /** The topics whose content the session keeps in memory, but which the user may not read. */
  readonly unreadable: readonly string[];
}

/**
 * Asks the brokers for the permissions of a client's user. This needs no controller. Without
 * `checksCluster`, the user gets no permission on the cluster.
 */
export async function rightsOf(
  { cluster }: Kafka,
  before?: UserRights,
  checksCluster = true,
): Promise<UserRights> {
  const [{ authorizedOperations }, unreadable] = await Promise.all([
    describeBrokers(cluster, { includeAuthorizedOperations: checksCluster }),
    unreadableKeptTopics(cluster, before?.unreadable ?? []),
  ]);
  return {
    mayDescribe: authorizedOperations?.includes("describe") === true,
    mayDescribeConfigs: authorizedOperations?.includes("describeConfigs") === true,
    mayAlter: authorizedOperations?.includes("alter") === true,
    unreadable,
  };
}

/**
 * Brokers log a denial for each request that names a hidden topic, but not for the list of all
 * topics. So a topic that was unreadable is named again only if that list has it.
 */
async function unreadableKeptTopics(
  cluster: Cluster,
  before: readonly string[],
): Promise<string[]> {
  const listed = before.length === 0 ? [] : await listTopics(cluster, { includeInternal: true });
  const hidden = before.filter((topic) => !listed.some(({ name }) => name === topic));
  const others = [SCHEMAS_TOPIC, NOTES_TOPIC].filter((topic) => !hidden.includes(topic));
  return [...hidden, ...(await unreadableTopics(cluster, others))].sort();
}

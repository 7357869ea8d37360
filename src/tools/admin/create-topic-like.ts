import type { CallOptions, Cluster } from "../../libraries/client/cluster/cluster.ts";
import { ConfigResourceType } from "../../libraries/client/calls/config-values.ts";
import { describeConfigs } from "../../libraries/client/calls/configs.ts";
import { describeTopics } from "../../libraries/client/calls/describe-topics.ts";
import { only } from "../../libraries/client/calls/outcome.ts";
import { callOptions } from "../../libraries/client/calls/requests/routes.ts";
import { findSuspended, wantedEntries } from "../../libraries/client/calls/restored-topics.ts";
import { createTopics } from "../../libraries/client/calls/topics.ts";
import { targetFactorOf } from "../../libraries/client/calls/target-replicas.ts";

/**
 * Creates a topic with the same number of partitions, replication factor and settings as another one. If the target exists,
 * it stays unchanged.
 */
export async function createTopicLike(
  cluster: Cluster,
  { source, target }: { readonly source: string; readonly target: string },
  options: CallOptions = {},
): Promise<void> {
  const bounds = callOptions(cluster.deadline(options));
  const resource = { type: ConfigResourceType.topic, name: source };
  const [topics, settings, [existing]] = await Promise.all([
    describeTopics(cluster, [source], bounds),
    describeConfigs(cluster, [resource], bounds),
    describeTopics(cluster, [target], bounds),
  ]);
  // A user who may only create the target would wait in vain for its leaders.
  if (existing?.error?.code === "TOPIC_AUTHORIZATION_FAILED") throw existing.error;
  const { partitions } = only(topics);
  const replicationFactor = await targetFactorOf(cluster, only(topics), bounds);
  const suspended = await findSuspended(cluster, [[source, only(settings)]], bounds);
  const own = wantedEntries(only(settings), suspended.get(source)).filter(
    ({ name, value }) => !name.endsWith(".throttled.replicas") || value === "*",
  );
  const [created] = await createTopics(
    cluster,
    [
      {
        name: target,
        partitions: partitions.length,
        replicationFactor,
        config: Object.fromEntries(own.map(({ name, value }) => [name, value ?? ""])),
      },
    ],
    bounds,
  );
  const { error } = created ?? {};
  if (error !== undefined && error.code !== "TOPIC_ALREADY_EXISTS") throw error;
}

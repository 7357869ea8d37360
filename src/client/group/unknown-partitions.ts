import { MoldauError } from "../../core/errors.ts";
import type { TopicPartition } from "../../core/topic-partition.ts";
import type { Uuid } from "../../core/uuid.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Deadline } from "../cluster/deadline.ts";
import { requestTopics } from "../cluster/metadata-refresher.ts";

/** A broker that does not answer within this time does not count. */
const ANSWER_MS_MAX = 1000;

/**
 * Whether some broker has all these partitions, in the topics with these ids if there are any. If so, the metadata of a
 * coordinator that refuses them are behind. If not, they are deleted or never existed.
 */
export async function doesAnyBrokerHave(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  ids: ReadonlyMap<string, Uuid> | undefined,
  deadline: Deadline,
): Promise<boolean> {
  const found = Promise.withResolvers<true>();
  const asking = [...cluster.brokers.keys()].map(async (nodeId) => {
    if (await doesBrokerHave(cluster, nodeId, partitions, ids)) found.resolve(true);
  });
  return deadline.within(Promise.race([found.promise, Promise.all(asking).then(() => false)]));
}

async function doesBrokerHave(
  cluster: Cluster,
  nodeId: number,
  partitions: readonly TopicPartition[],
  ids: ReadonlyMap<string, Uuid> | undefined,
): Promise<boolean> {
  const names = [...new Set(partitions.map(({ topic }) => topic))];
  try {
    const deadline = cluster.deadline({ timeoutMs: ANSWER_MS_MAX });
    const connection = await cluster.connectionTo(nodeId, deadline);
    const { topics } = await requestTopics(connection, names, cluster.bounds(deadline));
    const same = topics.filter(
      ({ name, topicId }) => ids === undefined || ids.get(name ?? "") === topicId,
    );
    const counts = new Map(same.map((topic) => [topic.name, topic.partitions.length]));
    return partitions.every(({ topic, partition }) => partition < (counts.get(topic) ?? 0));
  } catch (thrown) {
    if (thrown instanceof MoldauError) return false;
    throw thrown;
  }
}

/** Topic ids keep the offsets of a deleted topic from a new topic with the same name. */
import { ZERO_UUID, type Uuid } from "../../../common/core/uuid.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { BrokerConnection, RequestOptions } from "../../../common/wire/connection.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { requestTopics } from "../cluster/metadata-refresher.ts";
import type { OffsetToCommit } from "./membership.ts";

/** The ids of the topics by name, if each name has exactly one. */
export function topicIds(
  cluster: Cluster,
  topics: readonly Pick<OffsetToCommit, "topic" | "topicId">[],
): Map<string, Uuid> | undefined {
  const ids = new Map<string, Uuid>();
  for (const { topic, topicId } of topics) {
    const id = topicId ?? cluster.knownTopic(topic)?.topicId;
    if (id === undefined || id === ZERO_UUID || id !== (ids.get(topic) ?? id)) return undefined;
    ids.set(topic, id);
  }
  return ids;
}

export function namesById(ids: ReadonlyMap<string, Uuid> | undefined): ReadonlyMap<Uuid, string> {
  return new Map([...(ids ?? [])].map(([name, id]) => [id, name]));
}

/** The `topics` of OffsetCommit and TxnOffsetCommit. */
export function topicsToCommit(
  offsets: readonly OffsetToCommit[],
  ids: ReadonlyMap<string, Uuid> | undefined,
) {
  return [...Map.groupBy(offsets, ({ topic }) => topic)].map(([name, of]) => ({
    name,
    topicId: ids?.get(name) ?? ZERO_UUID,
    partitions: of.map(({ partition, offset, leaderEpoch, metadata }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      committedMetadata: metadata ?? "",
    })),
  }));
}

/**
 * The offsets with a `topicId` that this coordinator does not know under their topic's name. A commit by name asks
 * this first, because the coordinator cannot check it.
 */
export async function offsetsOfUnknownIds(
  coordinator: BrokerConnection,
  offsets: readonly OffsetToCommit[],
  bounds: RequestOptions,
): Promise<OffsetToCommit[]> {
  const bound = offsets.filter(({ topicId = ZERO_UUID }) => topicId !== ZERO_UUID);
  if (bound.length === 0) return [];
  const names = [...new Set(bound.map(({ topic }) => topic))];
  const { topics } = await requestTopics(coordinator, names, bounds);
  const byName = new Map(topics.map((topic) => [topic.name, topic]));
  return bound.filter(({ topic, topicId }) => {
    const { errorCode, topicId: knownId = ZERO_UUID } = byName.get(topic) ?? {};
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return true;
    return knownId !== ZERO_UUID && knownId !== topicId;
  });
}

/** Finds the offsets below which two versions of a topic have the same records. All later records of a version are its own. */
import { valueOf } from "../../../libraries/client/calls/outcome.ts";
import { byLeader } from "../../../libraries/client/calls/requests/routes.ts";
import { resultOf } from "../../../libraries/client/calls/requests/settle.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { offsetForLeaderEpochCall } from "../../../libraries/client/consumer/positions/epoch-ends.ts";
import { largest } from "../../../common/core/lists.ts";
import { ReplicaId } from "../../../common/protocol/constants.ts";
import type { SavedLog, SavedTopic } from "../../../common/protocol/saved-topic.ts";

export type Lineage = Pick<SavedTopic, "topicId" | "sources">;
export type TopicVersion = Lineage & Pick<SavedTopic, "logs">;

interface EpochEnd {
  readonly leaderEpoch: number;
  readonly endOffset: number;
}

/** One offset for each partition of `saved`. */
export function sharedWithSaved(saved: TopicVersion, other: TopicVersion): number[] {
  return sharedByDescent(saved, other).map((shared, partition) => {
    const [log, otherLog] = [saved.logs[partition]!, other.logs[partition]];
    if (otherLog === undefined) return 0;
    const epoch = epochAt(log, shared - 1);
    const limit = epoch < 0 ? shared : divergence(log, epochEnd(otherLog, epoch));
    return Math.min(shared, otherLog.end, limit);
  });
}

/**
 * One offset for each partition of `saved`. A topic keeps its id when a cluster is restored or a log is truncated, so the
 * leader epochs are compared too, as a follower does (KIP-101).
 */
export async function sharedWithPresent(
  cluster: Cluster,
  saved: TopicVersion,
  present: Lineage & { readonly name: string; readonly partitions: number },
  options: CallOptions = {},
): Promise<number[]> {
  const topic = present.name;
  const shared = sharedByDescent(saved, present).fill(0, present.partitions);
  const items = saved.logs
    .map((log, partition) => ({
      topic,
      partition,
      leaderEpoch: epochAt(log, shared[partition]! - 1),
    }))
    .filter(({ leaderEpoch }) => leaderEpoch >= 0);
  const deadline = cluster.deadline(options);
  const settled = await byLeader<(typeof items)[number], EpochEnd>({
    cluster,
    items,
    deadline,
    contextOf: ({ partition }) => ({ api: "OffsetForLeaderEpoch", topic, partition }),
    async ask(connection, partitions, settle) {
      const body = { replicaId: ReplicaId.CONSUMER, topics: [{ topic, partitions }] };
      const { topics } = await connection.request(
        offsetForLeaderEpochCall,
        body,
        cluster.bounds(deadline),
      );
      const asked = new Map(partitions.map((item) => [item.partition, item]));
      for (const found of topics[0]?.partitions ?? []) {
        const item = asked.get(found.partition);
        if (item !== undefined) settle.answered(item, found, () => found);
      }
    },
  });
  for (const item of items) {
    const value = valueOf(resultOf(settled, item));
    const { partition } = item;
    shared[partition] = Math.min(shared[partition]!, divergence(saved.logs[partition]!, value));
  }
  return shared;
}

/** Returns −1 if the epoch is unknown. */
export function epochAt({ epochs }: SavedLog, offset: number): number {
  return epochs.findLast(({ startOffset }) => startOffset <= offset)?.epoch ?? -1;
}

function sharedByDescent(saved: TopicVersion, other: Lineage): number[] {
  const ids = [saved, ...saved.sources].map(({ topicId }) => topicId);
  return saved.logs.map(({ end }, partition) => {
    const inherited = ({ topicId, sources }: Lineage, id: string): number =>
      topicId === id
        ? end
        : (sources.find((source) => source.topicId === id)?.endOffsets[partition] ?? 0);
    return largest(
      ids.map((id) => Math.min(end, inherited(saved, id), inherited(other, id))),
      0,
    );
  });
}

function epochEnd({ epochs, end }: SavedLog, wanted: number): EpochEnd {
  const index = epochs.findLastIndex(({ epoch }) => epoch <= wanted);
  return {
    leaderEpoch: epochs[index]?.epoch ?? wanted,
    endOffset: epochs[index + 1]?.startOffset ?? end,
  };
}

/** If the other log has never reached the epoch, no offset is known to be shared. */
function divergence(log: SavedLog, other: EpochEnd): number {
  return Math.max(0, Math.min(other.endOffset, epochEnd(log, other.leaderEpoch).endOffset));
}

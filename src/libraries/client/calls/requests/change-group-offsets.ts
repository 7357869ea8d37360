import { nameOfPartition, type TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { BrokerConnection } from "../../../../common/wire/connection.ts";
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { partitionOutcome, type PartitionOutcome } from "../outcome.ts";
import { byCoordinator } from "./routes.ts";
import { resultOf } from "./settle.ts";
import { settlePartitions, type PartitionAnswer, type TopicEntries } from "./by-topic.ts";

/** Sends one request with these items. Throws if the response has an error for the whole group. */
type SendChanges<Item> = (
  connection: BrokerConnection,
  items: readonly Item[],
  bounds: ReturnType<Cluster["bounds"]>,
) => Promise<readonly TopicEntries<PartitionAnswer>[]>;

/** Changes offsets of a group at its coordinator, with retries; one outcome for each partition. */
export async function changeGroupOffsets<Item extends TopicPartition>(
  cluster: Cluster,
  { api, group }: { readonly api: string; readonly group: string },
  items: readonly Item[],
  options: CallOptions,
  send: SendChanges<Item>,
): Promise<readonly PartitionOutcome[]> {
  const deadline = cluster.deadline(options);
  const settled = await byCoordinator<Item, undefined>({
    cluster,
    items,
    deadline,
    keyOf: () => group,
    subjectOf: nameOfPartition,
    contextOf: ({ topic, partition }) => ({ api, group, topic, partition }),
    async ask(connection, pending, settle) {
      const topics = await send(connection, pending, cluster.bounds(deadline));
      settlePartitions(settle, pending, topics, () => undefined);
    },
  });
  return items.map((item) => partitionOutcome(item, resultOf(settled, item)));
}

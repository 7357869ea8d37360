import { nameOfPartition, type TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { BrokerConnection } from "../../../../common/wire/connection.ts";
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { partitionOutcome, type PartitionOutcome } from "../outcome.ts";
import { PartitionIndex } from "./partition-index.ts";
import { byCoordinator } from "./routes.ts";
import { resultOf } from "./settle.ts";

/** The partitions of one topic in a response. */
interface TopicResults {
  readonly topic: string;
  readonly partitions: Iterable<{
    readonly partitionIndex: number;
    readonly errorCode: number;
    readonly errorMessage?: string | null;
  }>;
}

/** Sends one request with these items, by topic. Throws if the response has an error for the whole group. */
type SendChanges<Item> = (
  connection: BrokerConnection,
  topics: readonly (readonly [topic: string, items: readonly Item[]])[],
  bounds: ReturnType<Cluster["bounds"]>,
) => Promise<readonly TopicResults[]>;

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
      const byTopic = [...Map.groupBy(pending, ({ topic }) => topic)];
      const sent = new PartitionIndex(pending);
      for (const { topic, partitions } of await send(
        connection,
        byTopic,
        cluster.bounds(deadline),
      )) {
        for (const { partitionIndex, errorCode, errorMessage = null } of partitions) {
          const item = sent.get(topic, partitionIndex);
          if (item !== undefined) settle.answered(item, errorCode, errorMessage, () => undefined);
        }
      }
    },
  });
  return items.map((item) => partitionOutcome(item, resultOf(settled, item)));
}

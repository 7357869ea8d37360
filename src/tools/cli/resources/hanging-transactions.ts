import {
  describeProducers,
  describeTransactions,
  listTransactions,
  type ProducerState,
  type TransactionDescription,
} from "../../../libraries/client/calls/transactions.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { shape, field, nullable, type ItemOf } from "../output/shape.ts";

/** An open transaction in one partition. */
interface OpenTransaction extends TopicPartition {
  readonly producer: ProducerState;
  readonly startOffset: number;
}

export const hangingShape = shape(
  "HangingTransaction",
  "an open transaction that no coordinator will end",
  {
    topic: field.text("name of the topic"),
    partition: field.integer("number of the partition"),
    startOffset: field.integer("first offset; read_committed consumers stop here"),
    producerId: field.integer("producer id"),
    producerEpoch: field.integer("producer epoch"),
    coordinatorEpoch: nullable(field.integer("epoch of the coordinator that started it")),
    lastTimestamp: field.integer("time of the last record in milliseconds since 1970"),
    transactionalId: nullable(field.text("null if no coordinator knows the producer")),
    reason: field.text("why the transaction is hanging"),
  },
);

export type HangingRow = ItemOf<typeof hangingShape>;

/**
 * Finds hanging transactions (KIP-664): they have been open in a partition for too long, and no coordinator knows that
 * they are, so none will end them.
 */
export async function findHanging(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  olderThanMs: number,
  nowMs: number,
  brokerId?: number,
): Promise<HangingRow[]> {
  const outcomes = await describeProducers(cluster, partitions, { brokerId });
  const open = outcomes.flatMap(({ topic, partition, value = [] }) =>
    value.flatMap((producer): OpenTransaction[] => {
      const startOffset = producer.currentTransactionStartOffset;
      const isOld = nowMs - producer.lastTimestamp > olderThanMs;
      return startOffset === null || !isOld ? [] : [{ topic, partition, producer, startOffset }];
    }),
  );
  if (open.length === 0) return [];
  const owners = await ownersOf(cluster, open);
  return open.flatMap((one) => {
    const owner = owners.get(one.producer.producerId);
    const reason = reasonOf(one, owner);
    return reason === undefined ? [] : [rowOf(one, owner, reason)];
  });
}

/** The coordinators' view of transactions, by producer id. */
async function ownersOf(
  cluster: Cluster,
  open: readonly OpenTransaction[],
): Promise<ReadonlyMap<number, TransactionDescription>> {
  const producerIds = [...new Set(open.map(({ producer }) => producer.producerId))];
  const listed = await listTransactions(cluster, { producerIds });
  const ids = listed.map(({ transactionalId }) => transactionalId);
  const owners = new Map<number, TransactionDescription>();
  if (ids.length === 0) return owners;
  for (const { value } of await describeTransactions(cluster, ids)) {
    if (value !== undefined) owners.set(value.producerId, value);
  }
  return owners;
}

/** Why a transaction is hanging; undefined if its coordinator will end it. */
function reasonOf(
  { topic, partition, producer }: OpenTransaction,
  owner: TransactionDescription | undefined,
): string | undefined {
  if (owner === undefined) return "no coordinator knows the producer";
  if (owner.producerEpoch !== producer.producerEpoch) {
    return `the producer now has epoch ${owner.producerEpoch}`;
  }
  const takesPart = owner.partitions.some(
    (one) => one.topic === topic && one.partition === partition,
  );
  return takesPart ? undefined : "the coordinator does not know that this partition is part of it";
}

function rowOf(
  { topic, partition, producer, startOffset }: OpenTransaction,
  owner: TransactionDescription | undefined,
  reason: string,
): HangingRow {
  return {
    topic,
    partition,
    startOffset,
    producerId: producer.producerId,
    producerEpoch: producer.producerEpoch,
    coordinatorEpoch: producer.coordinatorEpoch,
    lastTimestamp: producer.lastTimestamp,
    transactionalId: owner?.transactionalId ?? null,
    reason,
  };
}

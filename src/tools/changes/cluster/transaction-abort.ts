import {
  abortTransaction,
  describeProducers,
  describeTransactions,
  fenceProducers,
  listTransactions,
  type AbortTransactionSpec,
  type ProducerState,
  type TransactionDescription,
} from "../../../libraries/client/calls/transactions.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { shellWord } from "../../../common/core/shell-word.ts";
import { assignmentText } from "../../admin/names/assignment-text.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { readLogs, RecordTally } from "../groups/record-tally.ts";
import { difference, type Plan } from "../plan.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";
import { singleChange } from "../single-change.ts";

/** A partition of an open transaction. Without `from`, the transaction's first offset is unknown. */
interface OpenPartition extends TopicPartition {
  readonly from?: number;
}

/** Plans to fence a producer, which aborts its open transaction. The caller may have `described` that already. */
export async function planAbortById(
  cluster: Cluster,
  id: string,
  described?: TransactionDescription,
): Promise<Plan> {
  const [found] =
    described === undefined
      ? ((await orUnknown(describeTransactions(cluster, [id], BRIEFLY))) ?? [])
      : [];
  const transaction = described ?? found?.value;
  const change = { kind: "transaction", name: id, action: "abort" } as const;
  const apply: Plan["apply"] = () => fenceProducers(cluster, [id]);
  if (transaction === undefined) {
    const warnings =
      found?.error?.code === "TRANSACTIONAL_ID_NOT_FOUND"
        ? []
        : [
            `The transaction of ${id} cannot be described, so the number of its records is unknown.`,
          ];
    return { changes: [{ ...change, differences: [] }], warnings, apply };
  }
  const { state, partitions, producerId, producerEpoch } = transaction;
  const differences = [
    difference("state", state, "CompleteAbort"),
    difference("producer epoch", producerEpoch, producerEpoch + 1),
    difference("partitions", partitions.length === 0 ? null : assignmentText(partitions), null),
  ].filter(({ before, after }) => before !== after);
  return {
    changes: [{ ...change, differences, basis: { "its start": transaction.startTimestamp } }],
    warnings:
      state === "Ongoing"
        ? await abortWarnings(cluster, await openPartitions(cluster, transaction))
        : [],
    question: `Abort the open transaction of ${id} (producer ${producerId}), and fence its producer?`,
    apply,
  };
}

/** Plans to abort a hanging transaction in one partition. The caller may have read the partition's producers already. */
export async function planAbortAt(
  cluster: Cluster,
  spec: AbortTransactionSpec,
  known?: readonly ProducerState[],
): Promise<Plan> {
  const { topic, partition } = spec;
  const producers =
    known ?? (await orUnknown(describeProducers(cluster, [spec], BRIEFLY)))?.[0]?.value;
  const owner = producers?.find(({ producerId, currentTransactionStartOffset }) =>
    "startOffset" in spec
      ? currentTransactionStartOffset === spec.startOffset
      : producerId === spec.producerId,
  );
  const from = owner?.currentTransactionStartOffset;
  const name = `${topic}:${partition}@${from ?? "unknown"}`;
  const differences = [
    difference("producer", owner?.producerId, null),
    difference("epoch", owner?.producerEpoch, null),
    difference("open from", from, null),
  ];
  return {
    ...singleChange({ kind: "transaction", name, action: "abort", differences }, () =>
      abortTransaction(cluster, spec),
    ),
    warnings: [
      ...(await abortWarnings(cluster, openPartition(spec, producers, owner?.producerId))),
      ...(owner === undefined ? [] : await runningWarnings(cluster, spec, owner)),
    ],
    question: `Abort the transaction of producer ${owner?.producerId ?? "unknown"} at ${name}?`,
  };
}

async function openPartitions(
  cluster: Cluster,
  { partitions, producerId }: TransactionDescription,
): Promise<OpenPartition[]> {
  const ofRecords = partitions.filter(({ topic }) => topic !== "__consumer_offsets");
  const outcomes = await orUnknown(describeProducers(cluster, ofRecords, BRIEFLY));
  return ofRecords.flatMap((place, index) =>
    openPartition(place, outcomes?.[index]?.value, producerId),
  );
}

function openPartition(
  { topic, partition }: TopicPartition,
  producers: readonly ProducerState[] | undefined,
  producerId: number | undefined,
): OpenPartition[] {
  if (producers === undefined) return [{ topic, partition }];
  const from = producers.find(
    (one) => one.producerId === producerId,
  )?.currentTransactionStartOffset;
  return typeof from === "number" ? [{ topic, partition, from }] : [];
}

/** Other producers can have written since the transaction began, so the number is an upper bound. */
async function abortWarnings(cluster: Cluster, open: readonly OpenPartition[]): Promise<string[]> {
  const logOf = await readLogs(cluster, open);
  const aborted = new RecordTally();
  for (const place of open) {
    const log = place.from === undefined ? undefined : logOf(place);
    aborted.add(
      place.topic,
      log && { records: Math.max(0, log.endOffset - log.startOffset), isUpperBound: true },
    );
  }
  return aborted.sentence(
    (records) => `The abort hides ${records} from consumers with read_committed for good.`,
  );
}

async function runningWarnings(
  cluster: Cluster,
  { topic, partition }: TopicPartition,
  { producerId, producerEpoch }: ProducerState,
): Promise<string[]> {
  const [listed] =
    (await orUnknown(listTransactions(cluster, { ...BRIEFLY, producerIds: [producerId] }))) ?? [];
  if (listed?.state !== "Ongoing") return [];
  const id = listed.transactionalId;
  const running = (await orUnknown(describeTransactions(cluster, [id], BRIEFLY)))?.[0]?.value;
  const isSame =
    running?.producerEpoch === producerEpoch &&
    running.partitions.some((one) => one.topic === topic && one.partition === partition);
  if (!isSame) return [];
  return [
    `This transaction does not hang, so its producer can still commit the rest of it. To abort all of it, run: moldau txn abort ${shellWord(id)}`,
  ];
}

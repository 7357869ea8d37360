import { planAbortAt, planAbortById } from "../../changes/cluster/transaction-abort.ts";
import { describeTopics, listTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { valueOf } from "../../../libraries/client/calls/outcome.ts";
import {
  describeProducers,
  describeTransactions,
  listTransactions,
} from "../../../libraries/client/calls/transactions.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { nameOfPartition, type TopicPartition } from "../../../common/core/topic-partition.ts";
import { dryRunOption } from "../command-line/common-options.ts";
import { text, whole } from "../command-line/option.ts";
import { warnWith } from "../command-line/flag-rules.ts";
import { findHanging } from "../resources/hanging-transactions.ts";
import { reportDryRun } from "../terminal/dry-run.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { usageProblem } from "../terminal/problem.ts";
import { write } from "../terminal/terminal.ts";
import { kafkaCommand, kafkaOptions, needed, tabTable } from "./options.ts";
import { runPlan, throwFirstError } from "./plans.ts";

const MINUTE_MS = 60_000;
const TRANSACTION_TIMEOUT_MAX_MINUTES = 15;

export const kafkaTransactionsList = kafkaCommand({
  name: "kafka-transactions list",
  about: "List transactional ids",
  options: {
    ...kafkaOptions,
    "duration-filter": whole({
      takes: "ms",
      min: -1,
      about: "only transactions open for longer than this",
    }),
    "transactional-id-pattern": text({ takes: "regex", about: "only ids that match (RE2)" }),
  },
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const duration = options["duration-filter"];
    const pattern = options["transactional-id-pattern"];
    const cluster = await connect();
    const found = await listTransactions(cluster, {
      ...(duration === undefined || duration < 0 ? {} : { runningLongerThanMs: duration }),
      ...(pattern === undefined ? {} : { transactionalIdPattern: pattern }),
    });
    const table = tabTable(found, {
      TransactionalId: (one) => one.transactionalId,
      Coordinator: (one) => one.coordinatorId,
      ProducerId: (one) => one.producerId,
      TransactionState: (one) => one.state,
    });
    await write(terminal.stdout, table);
    return ExitCode.ok;
  },
});

const transactionalId = text({ takes: "id", about: "transactional id", completes: "transactions" });

export const kafkaTransactionsDescribe = kafkaCommand({
  name: "kafka-transactions describe",
  about: "Show one transactional id",
  options: { ...kafkaOptions, "transactional-id": transactionalId },
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const id = needed(options, "transactional-id");
    const cluster = await connect();
    const [outcome] = await describeTransactions(cluster, [id]);
    if (outcome === undefined) return ExitCode.notFound;
    const nowMs = terminal.platform.clock.nowMs();
    const table = tabTable([valueOf(outcome)], {
      CoordinatorId: (one) => one.coordinatorId,
      TransactionalId: (one) => one.transactionalId,
      ProducerId: (one) => one.producerId,
      ProducerEpoch: (one) => one.producerEpoch,
      TransactionState: (one) => one.state,
      TransactionTimeoutMs: (one) => one.timeoutMs,
      CurrentTransactionStartTimeMs: (one) => one.startTimestamp ?? "None",
      TransactionDurationMs: (one) =>
        one.startTimestamp === null ? "None" : nowMs - one.startTimestamp,
      TopicPartitions: (one) => one.partitions.map(nameOfPartition).join(","),
    });
    await write(terminal.stdout, table);
    return ExitCode.ok;
  },
});

const onePartition = {
  topic: text({ takes: "name", about: "name of the topic", completes: "topics" }),
  partition: whole({ takes: "number", min: 0, about: "number of the partition" }),
};

const brokerId = whole({ takes: "id", min: 0, about: "broker of the replica" });

export const kafkaTransactionsDescribeProducers = kafkaCommand({
  name: "kafka-transactions describe-producers",
  about: "Show the active producers of a partition",
  options: { ...kafkaOptions, ...onePartition, "broker-id": brokerId },
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const place = { topic: needed(options, "topic"), partition: needed(options, "partition") };
    const cluster = await connect();
    const brokerId = options["broker-id"];
    const [outcome] = await describeProducers(cluster, [place], { brokerId });
    const producers = outcome === undefined ? [] : valueOf(outcome);
    const table = tabTable(producers, {
      ProducerId: (one) => one.producerId,
      ProducerEpoch: (one) => one.producerEpoch,
      LatestCoordinatorEpoch: (one) => one.coordinatorEpoch ?? -1,
      LastSequence: (one) => one.lastSequence,
      LastTimestamp: (one) => one.lastTimestamp,
      CurrentTransactionStartOffset: (one) => one.currentTransactionStartOffset ?? "None",
    });
    await write(terminal.stdout, table);
    return ExitCode.ok;
  },
});

export const kafkaTransactionsFindHanging = kafkaCommand({
  name: "kafka-transactions find-hanging",
  about: "Find hanging transactions",
  options: {
    ...kafkaOptions,
    ...onePartition,
    "broker-id": brokerId,
    "max-transaction-timeout": whole({
      takes: "minutes",
      min: 0,
      about: "only transactions open for longer than this (default: 15)",
    }),
  },
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const brokerId = options["broker-id"];
    const topic = options.topic;
    if (brokerId === undefined && topic === undefined) {
      throw usageProblem("name the partitions: --broker-id or --topic");
    }
    const minutes = options["max-transaction-timeout"] ?? TRANSACTION_TIMEOUT_MAX_MINUTES;
    const cluster = await connect();
    const partitions = await candidates(cluster, topic, options.partition, brokerId);
    const nowMs = terminal.platform.clock.nowMs();
    const found = await findHanging(cluster, partitions, minutes * MINUTE_MS, nowMs, brokerId);
    const table = tabTable(found, {
      Topic: (one) => one.topic,
      Partition: (one) => one.partition,
      ProducerId: (one) => one.producerId,
      ProducerEpoch: (one) => one.producerEpoch,
      CoordinatorEpoch: (one) => one.coordinatorEpoch ?? -1,
      StartOffset: (one) => one.startOffset,
      LastTimestamp: (one) => one.lastTimestamp,
      "Duration(min)": (one) => Math.floor((nowMs - one.lastTimestamp) / MINUTE_MS),
    });
    await write(terminal.stdout, table);
    return ExitCode.ok;
  },
});

async function candidates(
  cluster: Cluster,
  topic: string | undefined,
  partition: number | undefined,
  brokerId: number | undefined,
): Promise<TopicPartition[]> {
  const topics =
    topic === undefined
      ? await listTopics(cluster, { includeInternal: true })
      : (await describeTopics(cluster, [topic])).map(valueOf);
  return topics.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ replicas }) => brokerId === undefined || replicas.includes(brokerId))
      .filter((one) => partition === undefined || one.partition === partition)
      .map((one) => ({ topic: name, partition: one.partition })),
  );
}

export const kafkaTransactionsAbort = kafkaCommand({
  name: "kafka-transactions abort",
  about: "Abort a hanging transaction",
  options: {
    ...kafkaOptions,
    ...onePartition,
    "start-offset": whole({ takes: "offset", min: 0, about: "first offset of the transaction" }),
    "producer-id": whole({ takes: "id", min: 0, about: "id of its producer" }),
    "producer-epoch": whole({ takes: "epoch", min: 0, about: "epoch of its producer" }),
    "coordinator-epoch": whole({ takes: "epoch", min: -1, about: "epoch of its coordinator" }),
    ...dryRunOption,
  },
  rules: [warnWith("--producer-id --producer-epoch --coordinator-epoch", "--start-offset")],
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const place = { topic: needed(options, "topic"), partition: needed(options, "partition") };
    const startOffset = options["start-offset"];
    const spec =
      startOffset === undefined
        ? {
            ...place,
            producerId: needed(options, "producer-id"),
            producerEpoch: needed(options, "producer-epoch"),
            coordinatorEpoch: Math.max(0, options["coordinator-epoch"] ?? 0),
          }
        : { ...place, startOffset };
    const cluster = await connect();
    throwFirstError(await runPlan(terminal, cluster, await planAbortAt(cluster, spec), options));
    if (options["dry-run"])
      return reportDryRun(terminal, [`abort the transaction in ${place.topic}-${place.partition}`]);
    return ExitCode.ok;
  },
});

export const kafkaTransactionsForceTerminateTransaction = kafkaCommand({
  name: "kafka-transactions forceTerminateTransaction",
  about: "Abort the open transaction of a transactional id",
  options: {
    ...kafkaOptions,
    "transactional-id": transactionalId,
    transactionalId: text({
      takes: "id",
      about: "the same, in Kafka's spelling",
      sameAs: "transactional-id",
    }),
    ...dryRunOption,
  },
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const id = needed(options, "transactional-id");
    const cluster = await connect();
    throwFirstError(await runPlan(terminal, cluster, await planAbortById(cluster, id), options));
    if (options["dry-run"])
      return reportDryRun(terminal, [`abort the open transaction of ${id} and fence its producer`]);
    return ExitCode.ok;
  },
});

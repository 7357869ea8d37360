import { describeTopics, listTopics } from "../../client/admin/describe-topics.ts";
import { valueOf } from "../../client/admin/outcome.ts";
import {
  describeProducers,
  describeTransactions,
  listTransactions,
} from "../../client/admin/transactions.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import { topicPartitionName, type TopicPartition } from "../../core/topic-partition.ts";
import type { Options } from "../specs/command-spec.ts";
import type {
  kafkaTransactionsAbort,
  kafkaTransactionsDescribe,
  kafkaTransactionsDescribeProducers,
  kafkaTransactionsFindHanging,
  kafkaTransactionsForceTerminateTransaction,
  kafkaTransactionsList,
} from "../specs/kafka-tools.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { findHanging } from "../resources/hanging-transactions.ts";
import { usageProblem } from "../terminal/problem.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import { needed, tabTable, withKafkaCluster } from "./options.ts";
import { reportDryRun } from "../terminal/dry-run.ts";
import { planAbortAt, planAbortById } from "../../changes/cluster/transaction-abort.ts";
import { runPlan, throwFirstError } from "./plans.ts";

const MINUTE_MS = 60_000;
const TRANSACTION_TIMEOUT_MAX_MINUTES = 15;

/** `moldau kafka-transactions list`. */
export function runList(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaTransactionsList>,
): Promise<ExitCode> {
  const duration = options["duration-filter"];
  const pattern = options["transactional-id-pattern"];
  return withKafkaCluster(terminal, options, async (cluster) => {
    const found = await listTransactions(cluster, {
      ...(duration === undefined || duration < 0 ? {} : { runningLongerThanMs: duration }),
      ...(pattern === undefined ? {} : { transactionalIdPattern: pattern }),
    });
    const rows = found.map(({ transactionalId, coordinatorId, producerId, state }) => [
      transactionalId,
      String(coordinatorId),
      String(producerId),
      state,
    ]);
    const header = ["TransactionalId", "Coordinator", "ProducerId", "TransactionState"];
    await write(terminal.stdout, tabTable(header, rows));
    return ExitCode.ok;
  });
}

/** `moldau kafka-transactions describe`. */
export function runDescribe(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaTransactionsDescribe>,
): Promise<ExitCode> {
  const id = needed(options, "transactional-id");
  return withKafkaCluster(terminal, options, async (cluster) => {
    const [outcome] = await describeTransactions(cluster, [id]);
    if (outcome === undefined) return ExitCode.notFound;
    const found = valueOf(outcome);
    const { startTimestamp } = found;
    const header = [
      "CoordinatorId",
      "TransactionalId",
      "ProducerId",
      "ProducerEpoch",
      "TransactionState",
      "TransactionTimeoutMs",
      "CurrentTransactionStartTimeMs",
      "TransactionDurationMs",
      "TopicPartitions",
    ];
    const row = [
      String(found.coordinatorId),
      id,
      String(found.producerId),
      String(found.producerEpoch),
      found.state,
      String(found.timeoutMs),
      startTimestamp === null ? "None" : String(startTimestamp),
      startTimestamp === null ? "None" : String(terminal.platform.clock.nowMs() - startTimestamp),
      found.partitions
        .map(({ topic, partition }) => topicPartitionName(topic, partition))
        .join(","),
    ];
    await write(terminal.stdout, tabTable(header, [row]));
    return ExitCode.ok;
  });
}

/** `moldau kafka-transactions describe-producers`. */
export function runProducers(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaTransactionsDescribeProducers>,
): Promise<ExitCode> {
  const place = { topic: needed(options, "topic"), partition: needed(options, "partition") };
  return withKafkaCluster(terminal, options, async (cluster) => {
    const brokerId = options["broker-id"];
    const [outcome] = await describeProducers(cluster, [place], { brokerId });
    const producers = outcome === undefined ? [] : valueOf(outcome);
    const header = [
      "ProducerId",
      "ProducerEpoch",
      "LatestCoordinatorEpoch",
      "LastSequence",
      "LastTimestamp",
      "CurrentTransactionStartOffset",
    ];
    const rows = producers.map((producer) => [
      String(producer.producerId),
      String(producer.producerEpoch),
      String(producer.coordinatorEpoch ?? -1),
      String(producer.lastSequence),
      String(producer.lastTimestamp),
      String(producer.currentTransactionStartOffset ?? "None"),
    ]);
    await write(terminal.stdout, tabTable(header, rows));
    return ExitCode.ok;
  });
}

/** `moldau kafka-transactions find-hanging`. */
export function runHanging(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaTransactionsFindHanging>,
): Promise<ExitCode> {
  const brokerId = options["broker-id"];
  const topic = options.topic;
  if (brokerId === undefined && topic === undefined) {
    throw usageProblem("name the partitions: --broker-id or --topic");
  }
  const minutes = options["max-transaction-timeout"] ?? TRANSACTION_TIMEOUT_MAX_MINUTES;
  return withKafkaCluster(terminal, options, async (cluster) => {
    const partitions = await candidates(cluster, topic, options.partition, brokerId);
    const nowMs = terminal.platform.clock.nowMs();
    const found = await findHanging(cluster, partitions, minutes * MINUTE_MS, nowMs, brokerId);
    const header = [
      "Topic",
      "Partition",
      "ProducerId",
      "ProducerEpoch",
      "CoordinatorEpoch",
      "StartOffset",
      "LastTimestamp",
      "Duration(min)",
    ];
    const rows = found.map((one) => [
      one.topic,
      String(one.partition),
      String(one.producerId),
      String(one.producerEpoch),
      String(one.coordinatorEpoch ?? -1),
      String(one.startOffset),
      String(one.lastTimestamp),
      String(Math.floor((nowMs - one.lastTimestamp) / MINUTE_MS)),
    ]);
    await write(terminal.stdout, tabTable(header, rows));
    return ExitCode.ok;
  });
}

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

/** `moldau kafka-transactions abort`. */
export function runAbort(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaTransactionsAbort>,
): Promise<ExitCode> {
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
  return withKafkaCluster(terminal, options, async (cluster) => {
    throwFirstError(await runPlan(terminal, cluster, await planAbortAt(cluster, spec), options));
    if (options["dry-run"])
      return reportDryRun(terminal, [`abort the transaction in ${place.topic}-${place.partition}`]);
    return ExitCode.ok;
  });
}

/** `moldau kafka-transactions forceTerminateTransaction`. */
export function runForceTerminate(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaTransactionsForceTerminateTransaction>,
): Promise<ExitCode> {
  const id = needed(options, "transactional-id");
  return withKafkaCluster(terminal, options, async (cluster) => {
    throwFirstError(await runPlan(terminal, cluster, await planAbortById(cluster, id), options));
    if (options["dry-run"])
      return reportDryRun(terminal, [`abort the open transaction of ${id} and fence its producer`]);
    return ExitCode.ok;
  });
}

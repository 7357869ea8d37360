import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as kafka from "../specs/kafka.ts";
import * as kafkaTools from "../specs/kafka-tools.ts";
import * as kafkaPerformance from "../specs/kafka-performance.ts";

/** Commands with the names and flags of kafka-*.sh, so that existing scripts keep working. */
export const kafkaCommands: readonly CommandSpec[] = [
  withCode(kafka.kafkaTopics, async () => (await import("../kafka/topics.ts")).run),
  withCode(
    kafka.kafkaConsoleProducer,
    async () => (await import("../kafka/console.ts")).runProducer,
  ),
  withCode(
    kafka.kafkaConsoleConsumer,
    async () => (await import("../kafka/console.ts")).runConsumer,
  ),
  withCode(
    kafka.kafkaConsumerGroups,
    async () => (await import("../kafka/consumer-groups.ts")).run,
  ),
  withCode(kafka.kafkaConfigs, async () => (await import("../kafka/configs.ts")).run),
  withCode(
    kafka.kafkaStorageFormat,
    async () => (await import("../commands/nodes/format.ts")).runKafkaStorage,
  ),
  withCode(
    kafka.kafkaStorageRandomUuid,
    async () => (await import("../commands/nodes/format.ts")).runRandomUuid,
  ),
  withCode(kafkaTools.kafkaGroups, async () => (await import("../kafka/groups.ts")).run),
  withCode(
    kafkaTools.kafkaStreamsGroups,
    async () => (await import("../kafka/streams-groups.ts")).run,
  ),
  withCode(kafkaTools.kafkaDumpLog, async () => (await import("../kafka/dump-log.ts")).run),
  withCode(
    kafkaTools.kafkaGetOffsets,
    async () => (await import("../kafka/records.ts")).runGetOffsets,
  ),
  withCode(
    kafkaTools.kafkaDeleteRecords,
    async () => (await import("../kafka/records.ts")).runDeleteRecords,
  ),
  withCode(kafkaTools.kafkaLogDirs, async () => (await import("../kafka/describes.ts")).runLogDirs),
  withCode(
    kafkaTools.kafkaBrokerApiVersions,
    async () => (await import("../kafka/cluster.ts")).runApiVersions,
  ),
  withCode(kafkaTools.kafkaAcls, async () => (await import("../kafka/acls.ts")).run),
  withCode(
    kafkaTools.kafkaLeaderElection,
    async () => (await import("../kafka/partitions.ts")).runElection,
  ),
  withCode(
    kafkaTools.kafkaReassignPartitions,
    async () => (await import("../kafka/partitions.ts")).runReassign,
  ),
  withCode(
    kafkaTools.kafkaFeaturesDescribe,
    async () => (await import("../kafka/describes.ts")).runFeatures,
  ),
  withCode(
    kafkaTools.kafkaFeaturesUpgrade,
    async () => (await import("../kafka/describes.ts")).runUpgrade,
  ),
  withCode(
    kafkaTools.kafkaFeaturesDowngrade,
    async () => (await import("../kafka/describes.ts")).runDowngrade,
  ),
  withCode(
    kafkaTools.kafkaFeaturesDisable,
    async () => (await import("../kafka/describes.ts")).runDisable,
  ),
  withCode(
    kafkaTools.kafkaFeaturesVersionMapping,
    async () => (await import("../kafka/describes.ts")).runVersionMapping,
  ),
  withCode(
    kafkaTools.kafkaMetadataQuorumDescribe,
    async () => (await import("../kafka/describes.ts")).runQuorum,
  ),
  withCode(
    kafkaTools.kafkaMetadataQuorumAddController,
    async () => (await import("../kafka/add-controller.ts")).runAddController,
  ),
  withCode(
    kafkaTools.kafkaMetadataQuorumRemoveController,
    async () => (await import("../kafka/describes.ts")).runRemoveController,
  ),
  withCode(
    kafkaTools.kafkaClusterClusterId,
    async () => (await import("../kafka/cluster.ts")).runClusterId,
  ),
  withCode(
    kafkaTools.kafkaClusterApiVersions,
    async () => (await import("../kafka/cluster.ts")).runApiVersions,
  ),
  withCode(
    kafkaTools.kafkaClusterListEndpoints,
    async () => (await import("../kafka/cluster.ts")).runListEndpoints,
  ),
  withCode(
    kafkaTools.kafkaClusterUnregister,
    async () => (await import("../kafka/cluster.ts")).runUnregister,
  ),
  withCode(
    kafkaTools.kafkaClusterUnregisterController,
    async () => (await import("../kafka/cluster.ts")).runUnregisterController,
  ),
  withCode(
    kafkaTools.kafkaTransactionsList,
    async () => (await import("../kafka/transactions.ts")).runList,
  ),
  withCode(
    kafkaTools.kafkaTransactionsDescribe,
    async () => (await import("../kafka/transactions.ts")).runDescribe,
  ),
  withCode(
    kafkaTools.kafkaTransactionsDescribeProducers,
    async () => (await import("../kafka/transactions.ts")).runProducers,
  ),
  withCode(
    kafkaTools.kafkaTransactionsFindHanging,
    async () => (await import("../kafka/transactions.ts")).runHanging,
  ),
  withCode(
    kafkaTools.kafkaTransactionsAbort,
    async () => (await import("../kafka/transactions.ts")).runAbort,
  ),
  withCode(
    kafkaTools.kafkaTransactionsForceTerminateTransaction,
    async () => (await import("../kafka/transactions.ts")).runForceTerminate,
  ),
  withCode(
    kafkaPerformance.kafkaProducerPerfTest,
    async () => (await import("../kafka/performance.ts")).runProducerTest,
  ),
  withCode(
    kafkaPerformance.kafkaConsumerPerfTest,
    async () => (await import("../kafka/performance.ts")).runConsumerTest,
  ),
];

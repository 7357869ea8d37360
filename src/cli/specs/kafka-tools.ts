import { command } from "./command-spec.ts";
import { flag, optionalText, pairs, text, texts, whole } from "./option.ts";
import { common, offsetResets, tool } from "./kafka-common.ts";
import { dryRunOption } from "./common.ts";

/** The old name of `--command-config` in some of the tools. */
const oldConfig = text({
  takes: "file",
  about: "the old name of --command-config",
  hidden: true,
  completes: "files",
});

export const kafkaGroups = tool({
  name: "kafka-groups",
  options: {
    ...common,
    list: flag({ about: "list groups of every type" }),
    "group-type": text({
      takes: "type",
      about: "only groups of this type",
      completes: ["classic", "consumer", "share", "streams"],
    }),
    protocol: text({ takes: "name", about: "only groups with this protocol" }),
    consumer: flag({ about: "only groups of consumers" }),
    share: flag({ about: "only share groups" }),
    streams: flag({ about: "only streams groups" }),
  },
});

export const kafkaStreamsGroups = tool({
  name: "kafka-streams-groups",
  options: {
    ...common,
    list: flag({ about: "list the names, one per line" }),
    describe: flag({ about: "show offsets and lag" }),
    delete: flag({ about: "delete groups without members" }),
    "reset-offsets": flag({ about: "reset the offsets of a group without members" }),
    "delete-offsets": flag({ about: "delete the committed offsets of topics" }),
    group: texts({ takes: "name", about: "name of the group", completes: "groups" }),
    "all-groups": flag({ about: "all streams groups" }),
    "input-topic": texts({
      takes: "name[:partition,…]",
      about: "topic or partitions to reset or delete",
      completes: "topics",
    }),
    "all-input-topics": flag({ about: "all source topics with committed offsets" }),
    ...offsetResets,
    "delete-all-internal-topics": flag({
      about: "with --delete or --reset-offsets: also delete the program's state",
    }),
    "delete-internal-topic": texts({
      takes: "name",
      about: "with --reset-offsets: also delete this topic",
      completes: "topics",
    }),
    members: flag({ about: "describe the members and their tasks instead of the offsets" }),
    offsets: flag({ about: "describe the offsets (default)" }),
    state: optionalText({
      takes: "state,…",
      about: "describe the state, or list groups with their state; list only these states",
    }),
    verbose: flag({ about: "also describe epochs and target assignments" }),
    timeout: whole({ takes: "ms", min: 1, about: "time to wait, in milliseconds" }),
  },
});

export const kafkaDumpLog = tool({
  name: "kafka-dump-log",
  options: {
    files: text({
      takes: "files",
      about: "files of a data folder, separated by commas",
      completes: "files",
    }),
    "print-data-log": flag({ about: "include the records" }),
    "deep-iteration": flag({ about: "include the records" }),
    "cluster-metadata-decoder": flag({ about: "include the records, decoded" }),
    "offsets-decoder": flag({ about: "include the records, decoded" }),
    "transaction-log-decoder": flag({ about: "include the records, decoded" }),
    "share-group-state-decoder": flag({ about: "include the records, decoded" }),
    "index-sanity-check": flag({ about: "accepted without effect", hidden: true }),
    "verify-index-only": flag({ about: "accepted without effect", hidden: true }),
    "skip-record-metadata": flag({ about: "accepted without effect", hidden: true }),
    "max-message-size": text({ takes: "bytes", about: "accepted without effect", hidden: true }),
  },
});

export const kafkaGetOffsets = tool({
  name: "kafka-get-offsets",
  options: {
    ...common,
    topic: text({
      takes: "regex",
      about: "topics that match a regular expression",
      completes: "topics",
    }),
    "topic-partitions": text({
      takes: "list",
      about: "topic1:1,topic2:0-3,topic3,topic4:5-,topic5:-3",
    }),
    partitions: text({ takes: "ids", about: "only these partitions" }),
    time: text({
      takes: "time",
      about:
        "a timestamp, latest (default), earliest, max-timestamp, earliest-local, latest-tiered, earliest-pending-upload; or -1 to -6",
    }),
    "exclude-internal-topics": flag({ about: "leave out internal topics" }),
  },
});

export const kafkaDeleteRecords = tool({
  name: "kafka-delete-records",
  options: {
    ...common,
    "offset-json-file": text({
      takes: "file",
      about: '{"partitions":[{"topic":"orders","partition":0,"offset":120}],"version":1}',
      completes: "files",
    }),
    ...dryRunOption,
  },
});

export const kafkaLogDirs = tool({
  name: "kafka-log-dirs",
  options: {
    ...common,
    describe: flag({ about: "show the contents of log directories" }),
    "broker-list": text({ takes: "ids", about: "only these brokers" }),
    "topic-list": text({ takes: "names", about: "only these topics" }),
  },
});

export const kafkaBrokerApiVersions = tool({
  name: "kafka-broker-api-versions",
  options: common,
});

export const kafkaAcls = tool({
  name: "kafka-acls",
  options: {
    ...common,
    add: flag({ about: "add ACLs" }),
    remove: flag({ about: "remove ACLs" }),
    list: flag({ about: "list ACLs" }),
    "allow-principal": texts({ takes: "User:name", about: "principal to allow" }),
    "deny-principal": texts({ takes: "User:name", about: "principal to deny" }),
    "allow-host": texts({ takes: "address", about: "address to connect from (default: any)" }),
    "deny-host": texts({ takes: "address", about: "address to connect from (default: any)" }),
    operation: texts({ takes: "name", about: "operation (default: All)" }),
    topic: texts({ takes: "name", about: "a topic; * for all", completes: "topics" }),
    group: texts({ takes: "name", about: "a group", completes: "groups" }),
    cluster: flag({ about: "the cluster" }),
    "transactional-id": texts({ takes: "id", about: "a transactional id" }),
    "delegation-token": texts({ takes: "id", about: "a delegation token" }),
    "user-principal": texts({ takes: "name", about: "a user" }),
    producer: flag({ about: "all ACLs that a producer needs" }),
    consumer: flag({ about: "all ACLs that a consumer needs" }),
    idempotent: flag({ about: "with --producer: also for an idempotent producer" }),
    principal: texts({ takes: "User:name", about: "list only ACLs of this principal" }),
    "resource-pattern-type": text({
      takes: "type",
      about: "LITERAL (default), PREFIXED, MATCH or ANY",
      completes: ["LITERAL", "PREFIXED", "MATCH", "ANY"],
    }),
    force: flag({ about: "do not ask for confirmation" }),
    ...dryRunOption,
  },
});

export const kafkaLeaderElection = tool({
  name: "kafka-leader-election",
  options: {
    ...common,
    "election-type": text({
      takes: "type",
      about: "preferred or unclean",
      completes: ["preferred", "unclean"],
    }),
    topic: text({
      takes: "name",
      about: "elect a leader for a partition of this topic; needs --partition",
      completes: "topics",
    }),
    partition: whole({ takes: "number", min: 0, about: "partition of --topic" }),
    "all-topic-partitions": flag({ about: "elect leaders for all partitions" }),
    "path-to-json-file": text({
      takes: "file",
      about: "elect leaders for the partitions in a JSON file",
      completes: "files",
    }),
    "admin.config": text({
      takes: "file",
      about: "the old name of --command-config",
      hidden: true,
      completes: "files",
    }),
    ...dryRunOption,
  },
});

export const kafkaReassignPartitions = tool({
  name: "kafka-reassign-partitions",
  options: {
    ...common,
    generate: flag({ about: "propose an assignment" }),
    execute: flag({ about: "start the reassignment" }),
    verify: flag({ about: "show the progress" }),
    cancel: flag({ about: "cancel the reassignment" }),
    list: flag({ about: "list current reassignments" }),
    "reassignment-json-file": text({
      takes: "file",
      about: "the new assignment",
      completes: "files",
    }),
    "topics-to-move-json-file": text({
      takes: "file",
      about: "for --generate",
      completes: "files",
    }),
    "broker-list": text({ takes: "ids", about: "for --generate" }),
    additional: flag({ about: "add to the current reassignments" }),
    "disallow-replication-factor-change": flag({ about: "keep the number of replicas" }),
    "disable-rack-aware": flag({ about: "for --generate: ignore the racks of brokers" }),
    throttle: whole({ takes: "rate", min: -1, about: "bytes per second between brokers" }),
    "replica-alter-log-dirs-throttle": whole({
      takes: "rate",
      min: -1,
      about: "bytes per second between directories",
    }),
    "preserve-throttles": flag({ about: "keep throttles with --verify and --cancel" }),
    timeout: whole({ takes: "ms", min: 1, about: "time to wait, in milliseconds" }),
    ...dryRunOption,
  },
});

const feature = pairs({ takes: "name=level", about: "feature and its new level" });
const dryRun = flag({ about: "check the change without making it" });
const release = text({ takes: "release", about: "the feature levels of a release" });

export const kafkaFeaturesDescribe = command({
  name: "kafka-features describe",
  about: "Show features and their levels",
  options: {
    ...common,
    "node-id": text({ takes: "id", about: "accepted without effect", hidden: true }),
  },
});

export const kafkaFeaturesUpgrade = command({
  name: "kafka-features upgrade",
  about: "Upgrade features",
  options: {
    ...common,
    feature,
    "release-version": release,
    metadata: text({ takes: "release", about: "metadata.version alone" }),
    "dry-run": dryRun,
  },
});

export const kafkaFeaturesDowngrade = command({
  name: "kafka-features downgrade",
  about: "Downgrade features",
  options: {
    ...common,
    feature,
    "release-version": release,
    metadata: text({ takes: "release", about: "metadata.version alone" }),
    unsafe: flag({ about: "even if metadata is lost" }),
    "dry-run": dryRun,
  },
});

export const kafkaFeaturesDisable = command({
  name: "kafka-features disable",
  about: "Disable features",
  options: {
    ...common,
    feature: texts({ takes: "name", about: "name of the feature" }),
    unsafe: flag({ about: "even if metadata is lost" }),
    "dry-run": dryRun,
  },
});

export const kafkaFeaturesVersionMapping = command({
  name: "kafka-features version-mapping",
  about: "Show the feature levels of a release",
  options: { ...common, "release-version": release },
});

export const kafkaMetadataQuorumDescribe = command({
  name: "kafka-metadata-quorum describe",
  about: "Show the quorum of controllers",
  options: {
    ...common,
    status: flag({ about: "show leader, voters and observers" }),
    replication: flag({ about: "show the lag of each replica" }),
    "human-readable": flag({ about: "print times as ages" }),
  },
});

export const kafkaMetadataQuorumAddController = command({
  name: "kafka-metadata-quorum add-controller",
  about: "Make the controller of this machine a voter; --command-config is its server.properties",
  options: { ...common, "dry-run": dryRun },
});

export const kafkaMetadataQuorumRemoveController = command({
  name: "kafka-metadata-quorum remove-controller",
  about: "Remove a controller from the voters",
  options: {
    ...common,
    "controller-id": whole({ short: "i", takes: "id", min: 0, about: "id of the controller" }),
    "controller-directory-id": text({
      short: "d",
      takes: "id",
      about: "id of its metadata directory",
    }),
    unregister: flag({ about: "also unregister the controller" }),
    "dry-run": dryRun,
  },
});

/** kafka-cluster.sh has short flags, unlike the others. */
const clusterFlags = {
  "bootstrap-server": text({ short: "b", takes: "host:port,…", about: "addresses of brokers" }),
  "command-config": text({
    short: "c",
    takes: "file",
    about: "properties file of a client",
    completes: "files",
  }),
  "bootstrap-controller": text({
    short: "C",
    takes: "host:port,…",
    about: "addresses of controllers, in place of brokers",
  }),
  config: oldConfig,
};

export const kafkaClusterClusterId = command({
  name: "kafka-cluster cluster-id",
  about: "Show the id of the cluster",
  options: clusterFlags,
});

export const kafkaClusterApiVersions = command({
  name: "kafka-cluster api-versions",
  about: "Show the APIs that each broker serves",
  options: clusterFlags,
});

export const kafkaClusterListEndpoints = command({
  name: "kafka-cluster list-endpoints",
  about: "List the addresses of the brokers",
  options: { ...clusterFlags, "include-fenced-brokers": flag({ about: "include fenced brokers" }) },
});

export const kafkaClusterUnregister = command({
  name: "kafka-cluster unregister",
  about: "Unregister a broker that will not return",
  options: {
    ...clusterFlags,
    id: whole({ short: "i", takes: "id", min: 0, about: "id of the broker" }),
    controller: flag({ about: "unregister a controller instead" }),
    ...dryRunOption,
  },
});

export const kafkaClusterUnregisterController = command({
  name: "kafka-cluster unregister-controller",
  about: "Unregister a controller that will not return",
  options: {
    ...clusterFlags,
    id: whole({ short: "i", takes: "id", min: 0, about: "id of the controller" }),
    ...dryRunOption,
  },
});

const onePartition = {
  topic: text({ takes: "name", about: "name of the topic", completes: "topics" }),
  partition: whole({ takes: "number", min: 0, about: "number of the partition" }),
};
const brokerId = whole({ takes: "id", min: 0, about: "broker of the replica" });
const transactionalId = text({ takes: "id", about: "transactional id", completes: "transactions" });

export const kafkaTransactionsList = command({
  name: "kafka-transactions list",
  about: "List transactional ids",
  options: {
    ...common,
    "duration-filter": whole({
      takes: "ms",
      min: -1,
      about: "only transactions open for longer than this",
    }),
    "transactional-id-pattern": text({ takes: "regex", about: "only ids that match (RE2)" }),
  },
});

export const kafkaTransactionsDescribe = command({
  name: "kafka-transactions describe",
  about: "Show one transactional id",
  options: { ...common, "transactional-id": transactionalId },
});

export const kafkaTransactionsDescribeProducers = command({
  name: "kafka-transactions describe-producers",
  about: "Show the active producers of a partition",
  options: { ...common, ...onePartition, "broker-id": brokerId },
});

export const kafkaTransactionsFindHanging = command({
  name: "kafka-transactions find-hanging",
  about: "Find hanging transactions",
  options: {
    ...common,
    ...onePartition,
    "broker-id": brokerId,
    "max-transaction-timeout": whole({
      takes: "minutes",
      min: 0,
      about: "only transactions open for longer than this (default: 15)",
    }),
  },
});

export const kafkaTransactionsAbort = command({
  name: "kafka-transactions abort",
  about: "Abort a hanging transaction",
  options: {
    ...common,
    ...onePartition,
    "start-offset": whole({ takes: "offset", min: 0, about: "first offset of the transaction" }),
    "producer-id": whole({ takes: "id", min: 0, about: "id of its producer" }),
    "producer-epoch": whole({ takes: "epoch", min: 0, about: "epoch of its producer" }),
    "coordinator-epoch": whole({ takes: "epoch", min: -1, about: "epoch of its coordinator" }),
    ...dryRunOption,
  },
});

export const kafkaTransactionsForceTerminateTransaction = command({
  name: "kafka-transactions forceTerminateTransaction",
  about: "Abort the open transaction of a transactional id",
  options: {
    ...common,
    "transactional-id": transactionalId,
    transactionalId: text({
      takes: "id",
      about: "the same, in Kafka's spelling",
      sameAs: "transactional-id",
    }),
    ...dryRunOption,
  },
});

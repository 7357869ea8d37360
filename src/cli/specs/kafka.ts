import { command } from "./command-spec.ts";
import { flag, optionalText, pairs, text, texts, whole } from "./option.ts";
import { common, offsetResets, tool } from "./kafka-common.ts";
import { dryRunOption, groupDryRunOption } from "./common.ts";

export const kafkaTopics = tool({
  name: "kafka-topics",
  options: {
    ...common,
    list: flag({ about: "list the names, one per line" }),
    describe: flag({ about: "show partitions and settings" }),
    create: flag({ about: "create a topic" }),
    delete: flag({ about: "delete topics" }),
    alter: flag({ about: "add partitions" }),
    topic: texts({ takes: "name", about: "name or regular expression", completes: "topics" }),
    "topic-id": text({ takes: "id", about: "describe the topic with this id" }),
    partitions: whole({ takes: "count", min: 1, about: "number of partitions" }),
    "replication-factor": whole({ takes: "count", min: 1, about: "number of replicas" }),
    "replica-assignment": text({
      takes: "brokers",
      about:
        "assign partitions to brokers: 1:2,2:3 (commas between partitions, colons between replicas)",
    }),
    config: pairs({
      takes: "name=value",
      about: "a setting of the new topic",
      completes: "topic-configs",
    }),
    "delete-config": text({ takes: "name", about: "removed in Kafka 4.0", hidden: true }),
    "if-exists": flag({ about: "ignore topics that do not exist" }),
    "if-not-exists": flag({ about: "ignore a topic that already exists" }),
    "exclude-internal": flag({ about: "leave out internal topics" }),
    "under-replicated-partitions": flag({
      about: "describe only partitions with replicas out of sync",
    }),
    "unavailable-partitions": flag({ about: "describe only partitions without a leader" }),
    "under-min-isr-partitions": flag({
      about: "describe only partitions with fewer replicas in sync than min.insync.replicas",
    }),
    "at-min-isr-partitions": flag({
      about: "describe only partitions with exactly min.insync.replicas in sync",
    }),
    "topics-with-overrides": flag({ about: "describe only topics with changed settings" }),
    "partition-size-limit-per-response": whole({
      takes: "count",
      min: 1,
      about: "maximum partitions per response of a broker",
    }),
    ...dryRunOption,
  },
});

const readerProperties = {
  "reader-property": texts({
    takes: "name=value",
    about:
      "parse.key, key.separator, parse.headers, headers.delimiter, headers.separator, headers.key.separator, null.marker, " +
      "ignore.error",
  }),
  "reader-config": text({ takes: "file", about: "the same, from a file", completes: "files" }),
  property: texts({
    takes: "name=value",
    about: "the old name of --reader-property",
    hidden: true,
  }),
};

/** Flags of Kafka's producer that have no effect here: this client tunes batches, waits and retries by itself. */
const unneeded = {
  "batch-size": withoutEffect("bytes"),
  "max-block-ms": withoutEffect("ms"),
  "max-memory-bytes": withoutEffect("bytes"),
  "max-partition-memory-bytes": withoutEffect("bytes"),
  "message-send-max-retries": withoutEffect("count"),
  "metadata-expiry-ms": withoutEffect("ms"),
  "request-timeout-ms": withoutEffect("ms"),
  "retry-backoff-ms": withoutEffect("ms"),
  "socket-buffer-size": withoutEffect("bytes"),
};

function withoutEffect(takes: string) {
  return text({ takes, about: "accepted without effect", hidden: true });
}

export const kafkaConsoleProducer = tool({
  name: "kafka-console-producer",
  options: {
    ...common,
    topic: text({ takes: "name", about: "topic to write to", completes: "topics" }),
    ...readerProperties,
    "command-property": pairs({
      takes: "name=value",
      about: "acks, compression.type, linger.ms and connection properties",
    }),
    "producer-property": pairs({
      takes: "name=value",
      about: "the old name of --command-property",
      hidden: true,
    }),
    "producer.config": text({
      takes: "file",
      about: "the old name of --command-config",
      hidden: true,
      completes: "files",
    }),
    "compression-codec": optionalText({
      takes: "codec",
      about: "none, gzip (default), snappy, lz4, zstd",
      completes: ["none", "gzip", "snappy", "lz4", "zstd"],
    }),
    "request-required-acks": text({
      takes: "acks",
      about: "all, -1, 1 or 0",
      completes: ["all", "1", "0"],
    }),
    sync: flag({ about: "send each record by itself" }),
    timeout: whole({ takes: "ms", min: 0, about: "how long a batch may wait for more records" }),
    "line-reader": text({
      takes: "class",
      about: "only LineMessageReader is supported",
      hidden: true,
    }),
    ...unneeded,
    ...dryRunOption,
  },
});

export const kafkaConsoleConsumer = tool({
  name: "kafka-console-consumer",
  options: {
    ...common,
    topic: text({ takes: "name", about: "topic to read", completes: "topics" }),
    include: text({ takes: "regex", about: "topics that match a regular expression" }),
    "from-beginning": flag({ about: "start with the first record" }),
    group: text({ takes: "name", about: "read as a member of this group", completes: "groups" }),
    partition: text({ takes: "number", about: "read only this partition" }),
    offset: text({
      takes: "position",
      about: "start at earliest, latest or an offset; needs --partition",
    }),
    "max-messages": whole({
      takes: "count",
      min: -1,
      about: "stop after this many records; -1 for no limit",
    }),
    "timeout-ms": whole({
      takes: "ms",
      min: 0,
      about: "stop when no record has arrived for this long",
    }),
    "isolation-level": text({
      takes: "level",
      about: "read_uncommitted (default) or read_committed",
      completes: ["read_uncommitted", "read_committed"],
    }),
    "formatter-property": texts({
      takes: "name=value",
      about:
        "print.timestamp, print.key, print.offset, print.epoch, print.partition, print.headers, print.value, key.separator, " +
        "line.separator, headers.separator, null.literal",
    }),
    "formatter-config": text({ takes: "file", about: "the same, from a file", completes: "files" }),
    property: texts({
      takes: "name=value",
      about: "the old name of --formatter-property",
      hidden: true,
    }),
    formatter: text({
      takes: "class",
      about: "DefaultMessageFormatter (default), or NoOpMessageFormatter",
    }),
    "key-deserializer": text({ takes: "class", about: "such as …LongDeserializer" }),
    "value-deserializer": text({ takes: "class", about: "such as …StringDeserializer" }),
    "command-property": pairs({
      takes: "name=value",
      about: "group.id, auto.offset.reset, enable.auto.commit and connection properties",
    }),
    "consumer-property": pairs({
      takes: "name=value",
      about: "the old name of --command-property",
      hidden: true,
    }),
    "consumer.config": text({
      takes: "file",
      about: "the old name of --command-config",
      hidden: true,
      completes: "files",
    }),
    "skip-message-on-error": flag({ about: "accepted without effect", hidden: true }),
    "enable-systest-events": flag({ about: "accepted without effect", hidden: true }),
    ...groupDryRunOption,
  },
});

export const kafkaConsumerGroups = tool({
  name: "kafka-consumer-groups",
  options: {
    ...common,
    list: flag({ about: "list the names, one per line" }),
    describe: flag({ about: "show offsets and lag" }),
    delete: flag({ about: "delete groups without members" }),
    "reset-offsets": flag({ about: "reset the offsets of a group without members" }),
    "delete-offsets": flag({ about: "delete the committed offsets of topics" }),
    "validate-regex": text({
      takes: "regex",
      about: "check a regular expression for subscriptions (RE2)",
    }),
    group: texts({ takes: "name", about: "name of the group", completes: "groups" }),
    "all-groups": flag({ about: "all groups" }),
    members: flag({ about: "describe the members instead of the offsets" }),
    offsets: flag({ about: "describe the offsets (default)" }),
    state: optionalText({
      takes: "state,…",
      about: "describe the state, or list groups with their state; list only these states",
    }),
    type: optionalText({
      takes: "type,…",
      about: "list groups with their type; list only these types",
    }),
    verbose: flag({ about: "also describe epochs and assignments" }),
    topic: texts({
      takes: "name[:partition,…]",
      about: "topic or partitions to reset or delete",
      completes: "topics",
    }),
    "all-topics": flag({ about: "all topics with committed offsets" }),
    ...offsetResets,
    timeout: whole({ takes: "ms", min: 1, about: "time to wait, in milliseconds" }),
  },
});

function namedEntity(type: string) {
  return text({ takes: "name", about: `short for --entity-type ${type} --entity-name` });
}

function defaultEntity(type: string) {
  return flag({ about: `short for --entity-type ${type} --entity-default` });
}

export const kafkaConfigs = tool({
  name: "kafka-configs",
  options: {
    ...common,
    describe: flag({ about: "show changed settings" }),
    alter: flag({ about: "change settings" }),
    all: flag({ about: "also show the defaults" }),
    "entity-type": texts({
      takes: "type",
      about: "topics, brokers, broker-loggers, groups, client-metrics, users, clients or ips",
      completes: [
        "topics",
        "brokers",
        "broker-loggers",
        "groups",
        "client-metrics",
        "users",
        "clients",
        "ips",
      ],
    }),
    "entity-name": texts({ takes: "name", about: "name of the topic, broker, user …" }),
    // Its place among the names decides to which type it belongs.
    "entity-default": flag({ about: "the default for all", sameAs: "entity-name", implies: "" }),
    topic: namedEntity("topics"),
    broker: namedEntity("brokers"),
    "broker-logger": namedEntity("broker-loggers"),
    group: namedEntity("groups"),
    "client-metrics": namedEntity("client-metrics"),
    user: namedEntity("users"),
    client: namedEntity("clients"),
    ip: namedEntity("ips"),
    "broker-defaults": defaultEntity("brokers"),
    "user-defaults": defaultEntity("users"),
    "client-defaults": defaultEntity("clients"),
    "ip-defaults": defaultEntity("ips"),
    "add-config": texts({ takes: "name=value,…", about: "set settings; lists go in [brackets]" }),
    "add-config-file": text({
      takes: "file",
      about: "set the settings of a properties file",
      completes: "files",
    }),
    "delete-config": texts({ takes: "name,…", about: "reset settings to their defaults" }),
    ...dryRunOption,
  },
});

export const kafkaStorageFormat = command({
  name: "kafka-storage format",
  about: "Format the data folders of a node",
  options: {
    config: text({ short: "c", takes: "file", about: "a server.properties", completes: "files" }),
    "cluster-id": text({ short: "t", takes: "id", about: "22 characters" }),
    "ignore-formatted": flag({ short: "g", about: "skip folders that are already formatted" }),
    standalone: flag({ short: "s", about: "make this node the only voter of the quorum" }),
    "no-initial-controllers": flag({ short: "N", about: "the node will join an existing quorum" }),
    "initial-controllers": text({
      short: "I",
      takes: "list",
      about: "id@host:port:directory-id, …",
    }),
    "release-version": text({
      short: "r",
      takes: "version",
      about: "use the feature levels of a release",
    }),
    feature: pairs({ short: "f", takes: "name=level", about: "the level of one feature" }),
    "add-scram": texts({
      short: "S",
      takes: "credential",
      about: "SCRAM-SHA-256=[name=…,password=…]",
    }),
    ...dryRunOption,
  },
});

export const kafkaStorageRandomUuid = command({
  name: "kafka-storage random-uuid",
  about: "Generate a cluster id",
  options: {},
});

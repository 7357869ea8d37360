import type { Scene } from "./comparison.ts";
import { ACCEPTS_MORE, runAll, withTopics } from "./preparations.ts";

const topics: Scene = {
  tool: "kafka-topics",
  prepare: withTopics,
  changes: [
    "--create --topic new --command-config @/client",
    "--create --topic new --partitions 3 --replication-factor 1 --if-not-exists",
    "--create --topic new --replica-assignment 1,1",
    "--create --topic new --replica-assignment ''",
    "--create --topic new --config cleanup.policy=compact,delete --config 'retention.ms = 5 '",
    "--create --topic new --delete-config retention.ms",
    "--alter --topic .*orders --partitions 4 --if-exists",
    "--alter --topic orders --partitions 3 --replica-assignment 1,1,1",
    "--delete --topic orders",
    "--delete --topic orders,missing --if-exists",
    "--delete --topic 'orders, old-orders'",
    "--delete --topic (old,new)-orders",
    String.raw`--delete --topic old\-orders`,
    '--delete --topic "orders"',
    "--delete --topic .*",
  ],
  changesPartly: ["--alter --topic .*orders --partitions 2"],
  keeps: [
    "--create --topic orders --partitions 9 --if-not-exists",
    "--alter --topic missing --partitions 9 --if-exists",
    "--delete --topic order --if-exists",
    "--list --exclude-internal",
    "--describe --under-replicated-partitions --partition-size-limit-per-response 1",
    "--describe --unavailable-partitions",
    "--describe --under-min-isr-partitions",
    "--describe --at-min-isr-partitions",
    "--describe --topics-with-overrides",
  ],
  refuses: [
    "--create --topic orders",
    "--create --topic new --replication-factor 2",
    "--create --topic new --topic newer",
    "--create --topic new --config no.such.setting=1",
    "--create --topic new --partitions 1 --replica-assignment 1",
    "--alter --topic orders --partitions 1",
    "--alter --topic orders --partitions 2",
    "--alter --topic orders --partitions 3 --replication-factor 2",
    "--alter --topic orders --partitions 3 --config retention.ms=1",
    "--delete --topic orders --partitions 1",
    "--delete --topic orders --unavailable-partitions",
    "--delete --topic-id TW9sZGF1SW50ZXJvcDEyMw",
    "--delete --topic missing",
  ],
  differs: {
    [ACCEPTS_MORE]: [
      "--create --topic new --topic new",
      "--alter --topic orders --partitions 3 --replication-factor 1",
      "--delete --topic orders --partitions 2",
      "--delete --topic orders --topic old-orders",
      "--delete --topic .* --exclude-internal",
    ],
  },
};

function offsets(
  ...entries: (readonly [topic: string, partition: number, offset: number])[]
): object {
  return {
    partitions: entries.map(([topic, partition, offset]) => ({ topic, partition, offset })),
  };
}

const records: Scene = {
  tool: "kafka-delete-records",
  prepare: withTopics,
  files: {
    some: offsets(["orders", 0, 3], ["old-orders", 0, -1]),
    beyond: offsets(["orders", 0, 3], ["orders", 1, 99]),
    deleted: offsets(["orders", 0, 0]),
    twice: offsets(["orders", 0, 3], ["orders", 0, 4]),
    negative: offsets(["orders", 0, -2]),
  },
  changes: ["--offset-json-file @/some --command-config @/client"],
  changesPartly: ["--offset-json-file @/beyond"],
  keeps: ["--offset-json-file @/deleted"],
  refuses: ["--offset-json-file @/twice", "--offset-json-file @/negative"],
};

const RATE = "--add-config producer_byte_rate=2048";

const configs: Scene = {
  tool: "kafka-configs",
  async prepare(cluster) {
    await withTopics(cluster);
    await runAll(
      cluster,
      "kafka-configs --alter --topic orders --add-config segment.ms=99999,flush.ms=9",
      "kafka-configs --alter --user ada --add-config consumer_byte_rate=9999,SCRAM-SHA-256=[password=other]",
    );
  },
  files: { settings: "# A comment\nretention.ms = 99999999\ncleanup.policy=compact,delete\n" },
  changes: [
    "--entity-type topics --entity-name orders --add-config 'retention.ms = 5,cleanup.policy=[compact,delete]'",
    "--topic orders --add-config-file @/settings --delete-config flush.ms --command-config @/client",
    "--topic orders --add-config retention.ms=604800000",
    "--topic orders --add-config cleanup.policy=",
    "--topic orders --delete-config 'segment.ms, flush.ms,retention.ms'",
    "--topic orders --delete-config segment.ms --delete-config flush.ms",
    "--broker 1 --add-config log.retention.ms=99999999",
    "--broker-defaults --add-config log.retention.ms=99999999",
    "--entity-type brokers --entity-default --add-config log.retention.ms=99999999 --bootstrap-controller $CONTROLLER",
    "--group billing --add-config consumer.session.timeout.ms=50000",
    "--client-metrics all --add-config interval.ms=1000,match=[client_id=a.*,client_software_name=b]",
    `--user ada ${RATE} --delete-config consumer_byte_rate`,
    `--client shop ${RATE}`,
    `--user ada --client-defaults ${RATE}`,
    `--user-defaults --client shop ${RATE}`,
    `--entity-type users --entity-name '' ${RATE}`,
    `--entity-type users --entity-name ada --entity-type clients --entity-default ${RATE}`,
    `--entity-type users --entity-default --entity-type clients --entity-name shop ${RATE}`,
    `--entity-type users --entity-default --entity-type clients --entity-default ${RATE}`,
    "--ip 127.0.0.1 --add-config connection_creation_rate=1000",
    "--ip-defaults --add-config connection_creation_rate=1000",
    "--user ada --add-config SCRAM-SHA-256=[password=secret]",
    "--user ada --add-config SCRAM-SHA-512=[iterations=8192,password=secret]",
    "--user joe --add-config SCRAM-SHA-256=[password=secret,iterations=8192]",
    "--user ada --delete-config SCRAM-SHA-256",
  ].map((line) => `--alter ${line}`),
  keeps: ["--describe --all --topic orders", "--alter --topic orders --delete-config retention.ms"],
  refuses: [
    // Moldau's brokers have no loggers that a request can change.
    "--broker-logger 1 --add-config root=WARN",
    "--topic missing --add-config flush.ms=1",
    "--topic orders --add-config flush.ms=1,segment.ms=soon",
    "--topic orders --add-config flush.ms=1 --delete-config flush.ms",
    "--entity-type topics --entity-name orders --entity-name old-orders --add-config flush.ms=1",
    "--entity-type brokers --entity-name 1 --entity-default --add-config log.retention.ms=99999999",
    `--user ada --user-defaults ${RATE}`,
    "--user ada --client shop --delete-config SCRAM-SHA-256",
    `--user-defaults ${RATE},SCRAM-SHA-256=[password=secret]`,
    "--user ada --delete-config SCRAM-SHA-512",
  ].map((line) => `--alter ${line}`),
  differs: {
    [ACCEPTS_MORE]: [
      `--alter --user joe --client shop ${RATE},SCRAM-SHA-256=[password=secret]`,
      `--alter --user joe ${RATE},SCRAM-SHA-256=[password=secret]`,
      "--alter --user ada --delete-config consumer_byte_rate,producer_byte_rate",
      "--alter --topic orders --add-config flush.ms=1 --add-config segment.ms=88888",
    ],
    "keeps brackets within a value": ["--alter --client-metrics all --add-config metrics=a[1]"],
  },
};

export const topicScenes: readonly Scene[] = [topics, records, configs];

import type { Scene } from "./comparison.ts";
import { withTopics } from "./preparations.ts";

const KEYS = "--reader-property parse.key=true";
const HEADERS = "--reader-property parse.headers=true";
/** Records without a key go to a random partition, so they need a topic with only one. */
const ONE = "--topic old-orders";

const producer: readonly Scene[] = [
  {
    tool: "kafka-console-producer",
    prepare: withTopics,
    input: "a:1,b:NULL\tk1\tone\r\nNULL\tk2\tNULL\nc:ü\tNULL\t three\t\nd:4\t\tlast",
    files: { reader: "parse.key=true\nkey.separator=\\t\n" },
    changes: [
      `${ONE} --command-config @/client --command-property linger.ms=1`,
      "--topic new --sync --request-required-acks 1 --producer.config @/client --producer-property linger.ms=1",
      `--topic orders ${KEYS}`,
      "--topic orders --reader-config @/reader",
      `${ONE} --property parse.key=true --property key.separator=: --property ignore.error=true`,
      `${ONE} ${KEYS} ${HEADERS} --reader-property null.marker=NULL`,
      `${ONE} ${HEADERS} --reader-property ignore.error=true`,
      `${ONE} --reader-property 'parse.key=true '`,
      `${ONE} --reader-property topic=new`,
      `${ONE} --batch-size 100 --max-block-ms 60000 --max-memory-bytes 99999 --max-partition-memory-bytes 100 ` +
        "--message-send-max-retries 9 --metadata-expiry-ms 9999 --request-timeout-ms 30000 --retry-backoff-ms 9 " +
        "--socket-buffer-size 9999 --timeout 1 --line-reader org.apache.kafka.tools.LineMessageReader",
    ],
    changesPartly: [`${ONE} ${KEYS} --reader-property key.separator=:`],
    differs: {
      "`\\t` in a separator": [String.raw`${ONE} ${KEYS} --reader-property key.separator=\t`],
    },
  },
  {
    tool: "kafka-console-producer",
    prepare: withTopics,
    input: `${"long ".repeat(200)}\n\n \nlast\n`,
    changes: [`${ONE} --compression-codec`, `${ONE} --compression-codec zstd`],
    differs: { "`compression.type`": [`${ONE} --command-property compression.type=gzip`] },
  },
];

const READ = `${ONE} --max-messages 2`;
const STRINGS = "org.apache.kafka.common.serialization.StringDeserializer";
const CLASSIC = "--command-property group.protocol=classic";

/** The two clients add different details to a commit. They also prefer different types of group. */
const COMMIT_DETAILS = '"leaderEpoch":\\w+,"metadata":"(?!note).*';

const consumer: Scene = {
  tool: "kafka-console-consumer",
  prepare: withTopics,
  files: {
    formatter: "print.key=true",
    group: "group.id=billing",
    manual: "enable.auto.commit=false",
  },
  masks: new RegExp(`${COMMIT_DETAILS}|"type":"\\w+"`, "g"),
  changes: [
    `${READ} --group billing --from-beginning --isolation-level read_committed`,
    `${READ} --group new --from-beginning --formatter-property print.offset=true --formatter-config @/formatter`,
    `${READ} --command-config @/group --key-deserializer ${STRINGS} --value-deserializer ${STRINGS}`,
    `${READ} --consumer.config @/client --consumer-property group.id=new --consumer-property auto.offset.reset=earliest`,
    "--include old.* --max-messages 3 --group billing --property print.key=true --skip-message-on-error " +
      "--enable-systest-events --formatter org.apache.kafka.tools.consumer.NoOpMessageFormatter",
    "--topic orders --group new --timeout-ms 5000 --max-messages -1",
  ],
  keeps: [
    `${READ} --partition 0 --offset 2`,
    `${READ} --group billing --command-property enable.auto.commit=false`,
    `${READ} --group billing --command-config @/manual`,
  ],
  differs: {
    "joins no group": [`${READ} --from-beginning`],
    "create no missing topic": ["--topic new --partition 0 --timeout-ms 3000"],
  },
};

const SEND = `${ONE} --num-records 3 --throughput -1`;

const performance: readonly Scene[] = [
  {
    tool: "kafka-producer-perf-test",
    prepare: withTopics,
    files: { payloads: "same;same" },
    masks: /"value":"[A-Z]{9}"/,
    changes: [
      `${SEND} --record-size 9 --print-metrics --reporting-interval 100 --command-config @/client`,
      `${SEND} --payload-monotonic --command-property acks=1 linger.ms=1`,
      `${SEND} --payload-file @/payloads --payload-delimiter ; --producer.config @/client --producer-props acks=1`,
      "--topic new --num-records 1 --throughput 100 --payload-monotonic",
    ],
  },
  {
    tool: "kafka-consumer-perf-test",
    prepare: withTopics,
    masks: new RegExp(`${COMMIT_DETAILS}|perf-consumer-\\d+`, "g"),
    changes: [
      `${ONE} ${CLASSIC} --num-records 4 --hide-header --print-metrics --command-config @/client`,
      `${ONE} ${CLASSIC} --messages 3 --group billing --show-detailed-stats --reporting-interval 100 ` +
        "--fetch-size 9999 --socket-buffer-size 9999 --consumer.config @/client",
      `${ONE} ${CLASSIC} --num-records 1 --group new --from-latest --timeout 5000`,
      `--include old.* ${CLASSIC} --num-records 4`,
    ],
    keeps: [
      `${ONE} ${CLASSIC} --num-records 3 --group billing --command-property enable.auto.commit=false`,
    ],
    differs: { "stops at exactly": [`${ONE} ${CLASSIC} --num-records 1 --group billing`] },
  },
];

const ABORT = "abort --topic orders --partition 0";

const transactions: Scene = {
  tool: "kafka-transactions",
  async prepare(cluster) {
    const kafka = await withTopics(cluster);
    const options = { transactionTimeoutMs: 600_000 };
    const transaction = await kafka.transactionalProducer("import", options).begin();
    await transaction.sendAll(
      "orders",
      [0, 1].map((partition) => ({ partition, value: "open" })),
    );
  },
  changes: [
    `--command-config @/client ${ABORT} --start-offset 5`,
    `${ABORT} --producer-id 1 --producer-epoch 0 --coordinator-epoch 3`,
    `${ABORT} --producer-id 1 --producer-epoch 0 --coordinator-epoch -1`,
    "--command-config @/client forceTerminateTransaction --transactionalId import",
    "forceTerminateTransaction --transactionalId unknown",
  ],
  refuses: [`${ABORT} --start-offset 4`, ABORT],
  differs: { "`--transactional-id`": ["forceTerminateTransaction --transactional-id import"] },
};

export const recordScenes: readonly Scene[] = [
  ...producer,
  consumer,
  {
    tool: "kafka-console-consumer",
    prepare: withTopics,
    masks: new RegExp(COMMIT_DETAILS),
    changes: [`${ONE} --max-messages 3 --group billing ${CLASSIC}`],
    differs: { "newest group protocol": [`${ONE} --max-messages 3 --group billing`] },
  },
  ...performance,
  transactions,
];

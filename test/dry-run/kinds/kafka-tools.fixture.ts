/** The changes that only Kafka's tools make. Their other changes are in the rows of each subject. */
import type { Kinds } from "./kind.fixture.ts";

export const KAFKA_TOOLS: Kinds = {
  cluster: {},
  kinds: [
    {
      name: "turn off a feature that a group uses",
      prepare: ({ features }) =>
        features.kafka.admin.alterShareGroupOffsets("mail", [
          { topic: "orders", partition: 0, startOffset: 0 },
        ]),
      frontEnds: [
        "kafka-features downgrade --feature share.version=0",
        "kafka-features disable --feature share.version",
      ],
      warns: /^Without share.version, the brokers refuse the protocol of 1 group: mail.$/,
    },
    {
      name: "turn on a feature",
      frontEnds: ["kafka-features upgrade --feature share.version=1"],
      warns: /^$/,
    },
  ],
  withoutRow: {
    "They write or read records as any client does.": [
      "kafka-console-producer",
      "kafka-console-consumer",
      "kafka-producer-perf-test",
      "kafka-consumer-perf-test",
    ],
    "They never replace an existing directory or voter.": [
      "kafka-storage format",
      "kafka-metadata-quorum add-controller",
    ],
  },
};

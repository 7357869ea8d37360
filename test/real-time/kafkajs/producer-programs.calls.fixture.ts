// The calls from which programs are generated. Arguments have no types, because many are odd on purpose.

/** A method with its arguments. In strings, `$` stands for a name that is unique to the call and the library. */
export type Call = readonly [method: string, ...values: unknown[]];

/** Has two partitions on two brokers. It refuses batches above {@link BATCH_BYTES_MAX} and records without a key. */
export const TOPIC = "orders";
export const BATCH_BYTES_MAX = 2000;

const message = (fields: object = {}) => ({ key: "k", value: "$", ...fields });
const send = (fields: object = {}, options: object = {}): Call => [
  "send",
  { topic: TOPIC, messages: [message(fields), message({ key: "other" })], ...options },
];
const padded = (bytes: number): Call => send({ headers: { padding: "x".repeat(bytes) } });

/** Sends that are valid, or that only the broker refuses. They often share a batch. */
export const plainSends: readonly Call[] = [
  send(),
  send({ partition: 1 }),
  padded(BATCH_BYTES_MAX * 0.6),
  padded(BATCH_BYTES_MAX),
  send({ key: null, partition: 0 }),
];

/** kafkajs drops a message of these calls and resolves them. The drop-in must reject them, and write nothing. */
export const sendsToMissingPartitions: readonly Call[] = [7, -1, "", "first", NaN].map(
  (partition) => send({ partition }),
);

export const sends: readonly Call[] = [
  ...plainSends,
  ...sendsToMissingPartitions,
  ...["1", 1n, null].map((partition) => send({ partition })),
  ...["1500", 0, -1, -5000, new Date(1500), NaN, "NaN", null].map((timestamp) =>
    send({ timestamp }),
  ),
  ...[{ a: ["1", "2"] }, { a: [] }, { a: 1 }, ["x"], "ab"].map((headers) => send({ headers })),
  ...["", 5, {}].map((key) => send({ key })),
  send({ value: undefined }),
  ...[1, "1", "-1", true, 1.5, 2].map((acks) => send({}, { acks })),
  ...[0, -1, "5000", "5s", null, 1.5].map((timeout) => send({}, { timeout })),
  ...[1, "1"].map((compression) => send({}, { compression })),
  ...["", undefined, "no name", "missing"].map((topic) => send({}, { topic })),
  ...[[], null].map((messages) => send({}, { messages })),
  ["sendBatch", {}],
  [
    "sendBatch",
    { topicMessages: ["a", "b"].map((key) => ({ topic: TOPIC, messages: [message({ key })] })) },
  ],
];

const offsetsAt = (offset: unknown) => ({ topic: TOPIC, partitions: [{ partition: 0, offset }] });

export const transactionCalls: readonly Call[] = [
  ...sends,
  ...["1", 1, 1n, " 1"].map((offset): Call => [
    "sendOffsets",
    { consumerGroupId: "$", topics: [offsetsAt(offset)] },
  ]),
  ["sendOffsets", { consumerGroupId: "$", topics: [] }],
];

const each = (method: string, ...values: unknown[]): Call[] =>
  values.map((value) => [method, value]);
const oddTopics = [null, [{ topic: 1 }], [{ topic: "a" }, { topic: "a" }]];
const resource = { type: 2, name: TOPIC };
const oddResources = [null, [], [{ type: 99 }], [{ type: 2 }]].map((resources) => ({ resources }));
const acl = {
  principal: "User:a",
  host: "*",
  resourceName: "a",
  operation: 3,
  resourcePatternType: 3,
  permissionType: 3,
  resourceType: 2,
};
const oddAcls = Object.keys(acl).map((field) => ({ ...acl, [field]: 99 }));
const creation = (fields: object, options: object = {}) => ({
  topics: [{ topic: "$", replicationFactor: 1, ...fields }],
  validateOnly: true,
  waitForLeaders: false,
  ...options,
});

/** Calls of the admin that reach a broker. */
export const adminRequests: readonly Call[] = [
  ["listTopics"],
  ["listGroups"],
  ["describeCluster"],
  ["fetchTopicOffsetsByTimestamp", TOPIC, new Date(1000)],
  ...each("fetchTopicMetadata", { topics: [TOPIC] }, { topics: ["missing"] }),
  ...each("fetchTopicOffsets", TOPIC, "missing"),
  ...each("fetchOffsets", { groupId: "$", topics: [TOPIC] }),
  ...each("describeGroups", ["$"], []),
  ...each("deleteGroups", ["$"], []),
  ...each("deleteTopics", { topics: ["missing"] }),
  ...each("describeConfigs", { resources: [resource] }, { resources: [{ type: 4, name: "9" }] }),
  ...each("listPartitionReassignments", {}, { timeout: NaN }),
  ...each("createTopics", creation({}, { validateOnly: false }), creation({}, { timeout: "5s" })),
  ...each("createTopics", ...["2", 2.5, 0].map((numPartitions) => creation({ numPartitions }))),
  ...each(
    "createPartitions",
    ...[1, 3.5].map((count) => ({
      topicPartitions: [{ topic: TOPIC, count }],
      validateOnly: true,
    })),
  ),
];

export const adminCalls: readonly Call[] = [
  ...adminRequests,
  ["on", "nothing"],
  ...["createTopics", "alterPartitionReassignments"].flatMap((method) =>
    each(method, ...oddTopics.map((topics) => ({ topics }))),
  ),
  ...each(
    "createTopics",
    ...[1, [1], [{}], [{ name: "a" }]].map((configEntries) => creation({ configEntries })),
  ),
  ...each(
    "createPartitions",
    ...[...oddTopics, []].map((topicPartitions) => ({ topicPartitions })),
  ),
  ...each("deleteTopics", {}, { topics: [1] }),
  ...each("fetchTopicMetadata", { topics: [null] }),
  ...each("fetchTopicOffsets", null),
  ...each("fetchTopicOffsetsByTimestamp", 1),
  ...each("fetchOffsets", {}, { groupId: "$", topics: TOPIC }),
  ...each("resetOffsets", {}, { groupId: "$" }),
  ...each("setOffsets", {}, { groupId: "$" }, { groupId: "$", topic: TOPIC, partitions: [] }),
  ...each("deleteTopicRecords", {}, { topic: TOPIC }),
  ...each("deleteGroups", null, [1]),
  ...each("describeConfigs", ...oddResources, { resources: [{ ...resource, configNames: "a" }] }),
  ...each(
    "alterConfigs",
    ...oddResources,
    ...[1, [{}]].map((configEntries) => ({ resources: [{ ...resource, configEntries }] })),
  ),
  ...each("createAcls", {}, { acl: [] }, ...oddAcls.map((odd) => ({ acl: [odd] }))),
  ...each("deleteAcls", {}, { filters: [] }, ...oddAcls.map((odd) => ({ filters: [odd] }))),
  ...each("describeAcls", ...oddAcls),
  ...each(
    "alterPartitionReassignments",
    ...[
      null,
      [{}],
      [{ partition: 0 }],
      [{ partition: 0, replicas: [-1] }],
      [{ partition: 0, replicas: [9] }],
    ].map((partitionAssignment) => ({ topics: [{ topic: TOPIC, partitionAssignment }] })),
  ),
  ...each(
    "listPartitionReassignments",
    ...[null, [-1]].map((partitions) => ({ topics: [{ topic: TOPIC, partitions }] })),
  ),
];

/** Calls that a consumer refuses before it runs. */
export const consumerCalls: readonly Call[] = [
  ...each("subscribe", {}, { topics: TOPIC }, { topics: [1] }),
  ...[{ topic: "" }, { partition: "a" }, { offset: "a" }, { offset: "-3" }, {}].flatMap(
    (odd): Call[] => {
      const position = { topic: TOPIC, partition: 0, offset: "0", ...odd };
      return [
        ["seek", position],
        ["commitOffsets", [position]],
      ];
    },
  ),
  ["commitOffsets", [{ topic: TOPIC, partition: 0, offset: "0", metadata: 1 }]],
  ...["pause", "resume"].flatMap((method) =>
    each(
      method,
      [null],
      [{}],
      [{ topic: TOPIC, partitions: 0 }],
      [{ topic: TOPIC, partitions: ["a"] }],
      [],
    ),
  ),
];

/** Special numbers in messages and records, by Kafka's names. Those of record batches are in `records`. */

/** Whether Fetch and ListOffsets see records of open transactions (KIP-98). */
export const IsolationLevel = { READ_UNCOMMITTED: 0, READ_COMMITTED: 1 } as const;
export type IsolationLevel = (typeof IsolationLevel)[keyof typeof IsolationLevel];

/** Timestamps of ListOffsets that ask for a special position in the log. */
export const ListOffsetsTimestamp = {
  LATEST: -1,
  EARLIEST: -2,
  MAX_TIMESTAMP: -3,
  EARLIEST_LOCAL: -4,
  LATEST_TIERED: -5,
  EARLIEST_PENDING_UPLOAD: -6,
} as const;

/** Replica ids in Fetch, ListOffsets and OffsetForLeaderEpoch that are not a broker. */
export const ReplicaId = { CONSUMER: -1, DEBUGGING: -2, FUTURE_LOCAL: -3 } as const;

/** Types of coordinators in FindCoordinator. */
export const CoordinatorType = { GROUP: 0, TRANSACTION: 1, SHARE: 2 } as const;

/** Sources of values in DescribeConfigs. */
export const ConfigSource = {
  UNKNOWN: 0,
  DYNAMIC_TOPIC_CONFIG: 1,
  DYNAMIC_BROKER_CONFIG: 2,
  DYNAMIC_DEFAULT_BROKER_CONFIG: 3,
  STATIC_BROKER_CONFIG: 4,
  DEFAULT_CONFIG: 5,
  DYNAMIC_BROKER_LOGGER_CONFIG: 6,
  DYNAMIC_CLIENT_METRICS_CONFIG: 7,
  DYNAMIC_GROUP_CONFIG: 8,
} as const;

/** Types of values in DescribeConfigs. */
export const ConfigType = {
  UNKNOWN: 0,
  BOOLEAN: 1,
  STRING: 2,
  INT: 3,
  SHORT: 4,
  LONG: 5,
  DOUBLE: 6,
  LIST: 7,
  CLASS: 8,
  PASSWORD: 9,
} as const;

/** Types of resources that have configs. */
export const ConfigResourceType = {
  UNKNOWN: 0,
  TOPIC: 2,
  BROKER: 4,
  BROKER_LOGGER: 8,
  CLIENT_METRICS: 16,
  GROUP: 32,
} as const;

/** What an ACL allows or denies. In `authorizedOperations` operation n is bit n (KIP-430). */
export const AclOperation = {
  UNKNOWN: 0,
  ANY: 1,
  ALL: 2,
  READ: 3,
  WRITE: 4,
  CREATE: 5,
  DELETE: 6,
  ALTER: 7,
  DESCRIBE: 8,
  CLUSTER_ACTION: 9,
  DESCRIBE_CONFIGS: 10,
  ALTER_CONFIGS: 11,
  IDEMPOTENT_WRITE: 12,
  CREATE_TOKENS: 13,
  DESCRIBE_TOKENS: 14,
  TWO_PHASE_COMMIT: 15,
} as const;
export type AclOperation = (typeof AclOperation)[keyof typeof AclOperation];

/** Whether an ACL allows or denies; in filters also either. */
export const AclPermissionType = { UNKNOWN: 0, ANY: 1, DENY: 2, ALLOW: 3 } as const;

/** Types of resources that have ACLs. */
export const ResourceType = {
  UNKNOWN: 0,
  ANY: 1,
  TOPIC: 2,
  GROUP: 3,
  CLUSTER: 4,
  TRANSACTIONAL_ID: 5,
  DELEGATION_TOKEN: 6,
  USER: 7,
} as const;
export type ResourceType = (typeof ResourceType)[keyof typeof ResourceType];

/** How the name in an ACL matches resources (KIP-290). */
export const PatternType = { UNKNOWN: 0, ANY: 1, MATCH: 2, LITERAL: 3, PREFIXED: 4 } as const;

/** The only name of the resource CLUSTER. */
export const CLUSTER_NAME = "kafka-cluster";

/** Operations of IncrementalAlterConfigs. */
export const AlterConfigOp = { SET: 0, DELETE: 1, APPEND: 2, SUBTRACT: 3 } as const;

/** Kinds of changes in UpdateFeatures. */
export const FeatureUpgradeType = {
  UNKNOWN: 0,
  UPGRADE: 1,
  SAFE_DOWNGRADE: 2,
  UNSAFE_DOWNGRADE: 3,
} as const;

/** Which leaders ElectLeaders elects (KIP-460). */
export const ElectionType = { PREFERRED: 0, UNCLEAN: 1 } as const;
/** Types of nodes that DescribeCluster lists. */
export const EndpointType = { UNKNOWN: 0, BROKER: 1, CONTROLLER: 2 } as const;

/** Security protocols by the ids in broker registrations. */
export const SecurityProtocol = { PLAINTEXT: 0, SSL: 1, SASL_PLAINTEXT: 2, SASL_SSL: 3 } as const;

/** Special values of fetch sessions and share sessions (KIP-227). */
export const FetchSession = { INVALID_ID: 0, INITIAL_EPOCH: 0, FINAL_EPOCH: -1 } as const;

/** Node id of the leader of a partition without one. */
export const NO_LEADER = -1;
/** An unknown leader epoch. */
export const UNDEFINED_EPOCH = -1;
/** Producer id of batches that are not idempotent. */
export const NO_PRODUCER_ID = -1;
/** Epoch of batches that are not idempotent. */
export const NO_PRODUCER_EPOCH = -1;
/** Sequence of batches that are not idempotent. */
export const NO_SEQUENCE = -1;
/** Authorized operations that the request did not ask for. */
export const AUTHORIZED_OPERATIONS_OMITTED = -2_147_483_648;

/** Internal topics. */
export const InternalTopic = {
  CONSUMER_OFFSETS: "__consumer_offsets",
  TRANSACTION_STATE: "__transaction_state",
  SHARE_GROUP_STATE: "__share_group_state",
  CLUSTER_METADATA: "__cluster_metadata",
} as const;

// Each enumeration is a value and a type of the same name, because Node cannot run `enum`.

type ValueIn<T> = T[keyof T];

/** A logger writes the entries whose level is at most its own. */
export const logLevel = { NOTHING: 0, ERROR: 1, WARN: 2, INFO: 4, DEBUG: 5 } as const;
export type logLevel = ValueIn<typeof logLevel>;

/** The codecs of record batches, by their numbers in Kafka's protocol. */
export const CompressionTypes = { None: 0, GZIP: 1, Snappy: 2, LZ4: 3, ZSTD: 4 } as const;
export type CompressionTypes = ValueIn<typeof CompressionTypes>;

/** Programs register codecs here for kafkajs. Moldau has all codecs built in, and does not read this object. */
export const CompressionCodecs: Record<Exclude<CompressionTypes, 0>, () => unknown> = {
  1: () => undefined,
  2: () => undefined,
  3: () => undefined,
  4: () => undefined,
};

/** The kinds of resources that have settings. */
export const ConfigResourceTypes = { UNKNOWN: 0, TOPIC: 2, BROKER: 4, BROKER_LOGGER: 8 } as const;
export type ConfigResourceTypes = ValueIn<typeof ConfigResourceTypes>;

/** Where the value of a setting comes from. */
export const ConfigSource = {
  UNKNOWN: 0,
  TOPIC_CONFIG: 1,
  DYNAMIC_BROKER_CONFIG: 2,
  DYNAMIC_DEFAULT_BROKER_CONFIG: 3,
  STATIC_BROKER_CONFIG: 4,
  DEFAULT_CONFIG: 5,
  DYNAMIC_BROKER_LOGGER_CONFIG: 6,
} as const;
export type ConfigSource = ValueIn<typeof ConfigSource>;

/** The kinds of resources that an ACL can name. */
export const AclResourceTypes = {
  UNKNOWN: 0,
  ANY: 1,
  TOPIC: 2,
  GROUP: 3,
  CLUSTER: 4,
  TRANSACTIONAL_ID: 5,
  DELEGATION_TOKEN: 6,
} as const;
export type AclResourceTypes = ValueIn<typeof AclResourceTypes>;

/** The operations that an ACL allows or denies. */
export const AclOperationTypes = {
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
} as const;
export type AclOperationTypes = ValueIn<typeof AclOperationTypes>;

/** Whether an ACL allows or denies. */
export const AclPermissionTypes = { UNKNOWN: 0, ANY: 1, DENY: 2, ALLOW: 3 } as const;
export type AclPermissionTypes = ValueIn<typeof AclPermissionTypes>;

/** How the name in an ACL is compared with the name of a resource. */
export const ResourcePatternTypes = {
  UNKNOWN: 0,
  ANY: 1,
  MATCH: 2,
  LITERAL: 3,
  PREFIXED: 4,
} as const;
export type ResourcePatternTypes = ValueIn<typeof ResourcePatternTypes>;

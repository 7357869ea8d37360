import type { TlsErrorCode } from "../../../common/platform/network.ts";
import type { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { SaslErrorCode } from "../../../common/security/sasl/sasl-error.ts";

/** The names of the protocol's error codes, such as `NOT_LEADER_OR_FOLLOWER`. */
export type ProtocolErrorName = Exclude<keyof typeof ErrorCode, "NONE">;

/** Codes of errors that no broker sends. */
export type ClientErrorCode =
  /** No address of the bootstrap list answered. */
  | "BOOTSTRAP_FAILED"
  /** A broker could not be reached; nothing was sent to it. */
  | "CONNECTION_FAILED"
  /** The connection was closed before the response. The broker may have executed the request. */
  | "CONNECTION_CLOSED"
  /** No response within the timeout of the request, or of the whole call. */
  | "TIMED_OUT"
  /** The caller's signal was aborted. */
  | "CANCELLED"
  /** The broker does not serve this API, or no version of it that this client speaks. */
  | "UNSUPPORTED_API"
  /** The peer does not speak Kafka's protocol. */
  | "NOT_KAFKA"
  /** The object was closed before the call. */
  | "CLOSED"
  /** The broker speaks TLS, and this client does not. */
  | "TLS_REQUIRED"
  /** The listener requires SASL, and this client has no credentials. */
  | "SASL_REQUIRED"
  | TlsErrorCode
  | SaslErrorCode
  /** The address is not of the form `host:port`. */
  | "INVALID_ADDRESS"
  /** An option or argument is invalid, or contradicts another one. */
  | "INVALID_ARGUMENT"
  /** A record could not be encoded, or its value does not match the topic's schema. */
  | "ENCODE_FAILED"
  /** The topic's codec cannot decode the record. */
  | "DECODE_FAILED"
  /** The retention of the topic would delete a record at once, because its timestamp is old. */
  | "RETENTION_TOO_SHORT"
  /** A topic exists, but differs from its declaration. */
  | "TOPIC_MISMATCH"
  /** There is no committed offset, and the options allow no other start position. */
  | "NO_OFFSET"
  /** Records that were read are no longer in the log, because the new leader did not have them (KIP-320). */
  | "LOG_TRUNCATED"
  /** The program did not ask for records in time, so the member lost its partitions. */
  | "MAX_POLL_EXCEEDED"
  /** The producer's buffer is full. */
  | "BUFFER_FULL"
  /** A transaction has stayed open for too long, so a partition cannot be read to its end. */
  | "TRANSACTION_OPEN"
  /** The transaction was aborted. */
  | "TRANSACTION_ABORTED";

/** Every `code` of a `KafkaError`. */
export type KafkaErrorCode = ProtocolErrorName | ClientErrorCode;

/** What an error code means to a program that gets it. */
interface ErrorFacts {
  /** The class of the error, such as `ConnectionError`. */
  readonly cause: ErrorCause;
  /** For codes of the client, and where it differs from Kafka's own list: the same call may succeed later. */
  readonly retriable?: boolean;
  /** The client, producer or member cannot continue and has to be replaced. */
  readonly fatal?: boolean;
  /** The member has to join its group again. */
  readonly rejoin?: boolean;
  /** The message, if the broker sends none. */
  readonly sentence?: string;
  readonly remedy?: string;
}

/** Causes of errors. `errors.ts` has a class for each. */
export type ErrorCause =
  | "connection"
  | "timeout"
  | "cancelled"
  | "closed"
  | "authentication"
  | "authorization"
  | "unsupported"
  | "partition"
  | "offset"
  | "record"
  | "coordinator"
  | "group"
  | "transaction"
  | "session"
  | "quota"
  | "request"
  | "broker";

/** One row for each code. */
const rows = {
  // A broker cannot be reached, a connection ended, or the peer is no broker.
  BOOTSTRAP_FAILED: {
    cause: "connection",
    remedy: "Check the address, or start a broker. For development, run: moldau dev",
  },
  CONNECTION_FAILED: {
    cause: "connection",
    retriable: true,
    remedy:
      "Check that the broker runs and that this machine reaches the address it advertises (advertised.listeners).",
  },
  CONNECTION_CLOSED: { cause: "connection", retriable: true },
  TLS_INTERRUPTED: { cause: "connection", retriable: true },
  NOT_KAFKA: {
    cause: "connection",
    fatal: true,
    remedy: "Check the port, and whether the listener requires TLS.",
  },
  NETWORK_EXCEPTION: { cause: "connection" },
  BROKER_NOT_AVAILABLE: { cause: "connection" },
  REBOOTSTRAP_REQUIRED: {
    cause: "connection",
    retriable: true,
    sentence: "this broker is not part of the expected cluster",
  },

  // Timeouts.
  TRANSACTION_OPEN: { cause: "timeout" },
  TIMED_OUT: {
    cause: "timeout",
    retriable: true,
    remedy: "Allow more time (timeoutMs), or see what keeps the broker busy.",
  },
  REQUEST_TIMED_OUT: { cause: "timeout", sentence: "the broker did not finish in time" },

  // The caller's signal was aborted.
  CANCELLED: { cause: "cancelled" },

  // The client, producer or consumer was closed.
  CLOSED: { cause: "closed", fatal: true },

  // TLS, credentials and delegation tokens.
  TLS_REQUIRED: { cause: "authentication", fatal: true },
  TLS_NOT_SPOKEN: { cause: "authentication", fatal: true },
  TLS_UNKNOWN_CA: { cause: "authentication", fatal: true },
  TLS_WRONG_HOST: { cause: "authentication", fatal: true },
  TLS_CERTIFICATE_EXPIRED: { cause: "authentication", fatal: true },
  TLS_CERTIFICATE_REFUSED: { cause: "authentication", fatal: true },
  TLS_FAILED: { cause: "authentication", fatal: true },
  TLS_OPTIONS: { cause: "authentication", fatal: true },
  SASL_REQUIRED: { cause: "authentication", fatal: true },
  SASL_OPTIONS: { cause: "authentication", fatal: true },
  SASL_PROTOCOL: { cause: "authentication", fatal: true },
  SASL_SERVER_UNPROVEN: { cause: "authentication", fatal: true },
  SASL_TOKEN_UNAVAILABLE: { cause: "authentication" },
  SASL_IAM_FAILED: { cause: "authentication" },
  SASL_TOKEN_REFUSED: { cause: "authentication", fatal: true },
  SASL_AUTHENTICATION_FAILED: {
    cause: "authentication",
    fatal: true,
    sentence: "the credentials were refused",
    remedy: "Check the credentials and the mechanism.",
  },
  UNSUPPORTED_SASL_MECHANISM: {
    cause: "authentication",
    fatal: true,
    sentence: "the broker does not offer this SASL mechanism",
  },
  ILLEGAL_SASL_STATE: { cause: "authentication", fatal: true },
  SECURITY_DISABLED: {
    cause: "authentication",
    remedy: "Set authorizer.class.name on all nodes to have ACLs.",
  },
  DELEGATION_TOKEN_AUTH_DISABLED: { cause: "authentication" },
  DELEGATION_TOKEN_NOT_FOUND: { cause: "authentication" },
  DELEGATION_TOKEN_OWNER_MISMATCH: { cause: "authentication" },
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: { cause: "authentication" },
  DELEGATION_TOKEN_EXPIRED: { cause: "authentication" },
  INVALID_PRINCIPAL_TYPE: { cause: "authentication" },
  UNACCEPTABLE_CREDENTIAL: { cause: "authentication" },

  // The principal lacks an ACL.
  TOPIC_AUTHORIZATION_FAILED: {
    cause: "authorization",
    sentence: "not allowed to use this topic",
    remedy: "Ask for an ACL of the topic for this principal.",
  },
  GROUP_AUTHORIZATION_FAILED: {
    cause: "authorization",
    sentence: "not allowed to use this group",
    remedy: "Ask for an ACL of the group for this principal.",
  },
  CLUSTER_AUTHORIZATION_FAILED: {
    cause: "authorization",
    sentence: "not allowed to do this on the cluster",
    remedy: "Ask for an ACL of the cluster for this principal.",
  },
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: {
    cause: "authorization",
    fatal: true,
    sentence: "not allowed to use this transactional id",
    remedy: "Ask for an ACL of the transactional id for this principal.",
  },
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: { cause: "authorization" },

  // The broker does not support it.
  UNSUPPORTED_API: { cause: "unsupported", fatal: true, remedy: "Use a newer broker." },
  UNSUPPORTED_VERSION: {
    cause: "unsupported",
    fatal: true,
    sentence: "the broker does not support this",
  },
  UNSUPPORTED_FOR_MESSAGE_FORMAT: { cause: "unsupported" },
  UNSUPPORTED_COMPRESSION_TYPE: { cause: "unsupported" },
  UNSUPPORTED_ENDPOINT_TYPE: { cause: "unsupported" },
  MISMATCHED_ENDPOINT_TYPE: { cause: "unsupported" },

  // Topics, partitions and their leaders.
  UNKNOWN_TOPIC_OR_PARTITION: {
    cause: "partition",
    sentence: "the topic or partition does not exist",
  },
  UNKNOWN_TOPIC_ID: { cause: "partition", sentence: "no topic has this id" },
  INCONSISTENT_TOPIC_ID: {
    cause: "partition",
    sentence: "the topic was deleted and created again",
  },
  LEADER_NOT_AVAILABLE: { cause: "partition", sentence: "it has no leader at the moment" },
  NOT_LEADER_OR_FOLLOWER: { cause: "partition", sentence: "another broker is its leader now" },
  REPLICA_NOT_AVAILABLE: { cause: "partition" },
  LISTENER_NOT_FOUND: { cause: "partition" },
  KAFKA_STORAGE_ERROR: { cause: "partition", sentence: "the disk of the broker failed" },
  FENCED_LEADER_EPOCH: { cause: "partition", sentence: "a newer leader has been elected" },
  UNKNOWN_LEADER_EPOCH: {
    cause: "partition",
    sentence: "the broker does not know this leader epoch yet",
  },
  OFFSET_NOT_AVAILABLE: { cause: "partition" },
  NOT_ENOUGH_REPLICAS: {
    cause: "partition",
    sentence: "too few replicas are in sync (min.insync.replicas)",
    remedy: "See which brokers are down or behind.",
  },
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: {
    cause: "partition",
    sentence: "it was written, but too few replicas are in sync (min.insync.replicas)",
    remedy: "See which brokers are down or behind.",
  },
  PREFERRED_LEADER_NOT_AVAILABLE: { cause: "partition" },
  ELIGIBLE_LEADERS_NOT_AVAILABLE: { cause: "partition" },
  ELECTION_NOT_NEEDED: { cause: "partition" },
  NEW_LEADER_ELECTED: { cause: "partition" },
  INELIGIBLE_REPLICA: { cause: "partition" },
  NOT_CONTROLLER: { cause: "partition" },

  // Offsets that a log does not have.
  OFFSET_OUT_OF_RANGE: {
    cause: "offset",
    sentence: "the offset does not exist",
    remedy: "Start at the earliest or the latest offset, or at one in between.",
  },
  OFFSET_MOVED_TO_TIERED_STORAGE: { cause: "offset" },
  POSITION_OUT_OF_RANGE: { cause: "offset" },
  NO_OFFSET: { cause: "offset" },
  LOG_TRUNCATED: { cause: "offset" },

  // Records that cannot be written or read.
  ENCODE_FAILED: { cause: "record" },
  RETENTION_TOO_SHORT: { cause: "record" },
  DECODE_FAILED: { cause: "record" },
  MESSAGE_TOO_LARGE: {
    cause: "record",
    sentence: "a record is larger than the topic allows (max.message.bytes)",
    remedy: "Send smaller records, compress them, or raise max.message.bytes of the topic.",
  },
  RECORD_LIST_TOO_LARGE: {
    cause: "record",
    sentence: "the batch is larger than a segment of the topic (segment.bytes)",
  },
  CORRUPT_MESSAGE: { cause: "record", sentence: "the records are damaged" },
  INVALID_RECORD: { cause: "record", sentence: "the broker does not accept the record" },
  INVALID_TIMESTAMP: { cause: "record" },
  INVALID_REQUIRED_ACKS: { cause: "record" },
  BUFFER_FULL: { cause: "record", retriable: true },

  // Coordinators of groups and transactions.
  COORDINATOR_LOAD_IN_PROGRESS: {
    cause: "coordinator",
    sentence: "its coordinator is still loading",
  },
  COORDINATOR_NOT_AVAILABLE: { cause: "coordinator", sentence: "its coordinator is not available" },
  NOT_COORDINATOR: { cause: "coordinator", sentence: "another broker is its coordinator now" },
  TRANSACTION_COORDINATOR_FENCED: { cause: "coordinator", fatal: true },

  // Groups and their members.
  ILLEGAL_GENERATION: {
    cause: "group",
    rejoin: true,
    sentence: "the group is in a newer generation",
  },
  INCONSISTENT_GROUP_PROTOCOL: {
    cause: "group",
    sentence: "the members of the group support no common assignor, or use another protocol",
    remedy: "Let all members use the same group protocol and at least one common assignor.",
  },
  INVALID_GROUP_ID: { cause: "group" },
  UNKNOWN_MEMBER_ID: {
    cause: "group",
    rejoin: true,
    sentence: "the group has no member with this id",
  },
  MEMBER_ID_REQUIRED: { cause: "group", rejoin: true },
  INVALID_SESSION_TIMEOUT: {
    cause: "group",
    sentence: "the broker does not allow this session timeout",
    remedy:
      "Set sessionTimeoutMs between the broker's group.min.session.timeout.ms and group.max.session.timeout.ms.",
  },
  REBALANCE_IN_PROGRESS: { cause: "group", rejoin: true, sentence: "the group is rebalancing" },
  INVALID_COMMIT_OFFSET_SIZE: { cause: "group" },
  OFFSET_METADATA_TOO_LARGE: { cause: "group" },
  NON_EMPTY_GROUP: {
    cause: "group",
    sentence: "it still has members",
    remedy: "Stop its members first.",
  },
  GROUP_ID_NOT_FOUND: { cause: "group", sentence: "there is no such group" },
  GROUP_MAX_SIZE_REACHED: { cause: "group", sentence: "the group is full (group.max.size)" },
  GROUP_SUBSCRIBED_TO_TOPIC: { cause: "group" },
  GROUP_DELETION_FAILED: { cause: "group" },
  FENCED_INSTANCE_ID: {
    cause: "group",
    fatal: true,
    sentence: "another member has the same instance id",
    remedy: "Give every member a unique instance id (group.instance.id).",
  },
  UNRELEASED_INSTANCE_ID: {
    cause: "group",
    sentence: "a member with this instance id is still part of the group",
  },
  FENCED_MEMBER_EPOCH: {
    cause: "group",
    rejoin: true,
    sentence: "the group has moved on without this member",
  },
  STALE_MEMBER_EPOCH: {
    cause: "group",
    rejoin: true,
    sentence: "the group is in a newer epoch",
  },
  UNSUPPORTED_ASSIGNOR: { cause: "group" },
  UNSTABLE_OFFSET_COMMIT: {
    cause: "group",
    sentence: "offsets of a transaction that is still open",
  },
  INVALID_REGULAR_EXPRESSION: {
    cause: "group",
    sentence: "the broker does not accept the pattern",
    remedy:
      'Use a simpler pattern, or set groupProtocol to "classic", in which the client evaluates it.',
  },
  MAX_POLL_EXCEEDED: { cause: "group", rejoin: true },
  STREAMS_INVALID_TOPOLOGY: { cause: "group" },
  STREAMS_INVALID_TOPOLOGY_EPOCH: { cause: "group" },
  STREAMS_TOPOLOGY_FENCED: { cause: "group" },
  STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED: { cause: "group" },

  // Transactions and idempotent producers.
  TRANSACTION_ABORTED: { cause: "transaction" },
  TRANSACTION_ABORTABLE: { cause: "transaction", sentence: "the transaction has to be aborted" },
  OUT_OF_ORDER_SEQUENCE_NUMBER: {
    cause: "transaction",
    sentence: "earlier records of this producer are missing",
  },
  DUPLICATE_SEQUENCE_NUMBER: {
    cause: "transaction",
    sentence: "these records are already in the log",
  },
  INVALID_PRODUCER_EPOCH: {
    cause: "transaction",
    fatal: true,
    sentence: "a newer producer epoch has replaced this one",
  },
  INVALID_PRODUCER_ID_MAPPING: { cause: "transaction", fatal: true },
  INVALID_TXN_STATE: {
    cause: "transaction",
    sentence: "the state of the transaction does not allow this",
  },
  INVALID_TRANSACTION_TIMEOUT: {
    cause: "transaction",
    sentence: "the broker does not allow this transaction timeout",
    remedy: "Set transactionTimeoutMs to at most the broker's transaction.max.timeout.ms.",
  },
  CONCURRENT_TRANSACTIONS: {
    cause: "transaction",
    sentence: "the previous transaction is still being completed",
  },
  UNKNOWN_PRODUCER_ID: { cause: "transaction" },
  PRODUCER_FENCED: {
    cause: "transaction",
    fatal: true,
    sentence: "a newer producer uses the same transactional id",
    remedy: "Give every running producer a unique transactional id.",
  },
  TRANSACTIONAL_ID_NOT_FOUND: { cause: "transaction" },

  // Fetch sessions, share sessions and telemetry subscriptions. The client begins them again by itself.
  FETCH_SESSION_ID_NOT_FOUND: { cause: "session" },
  INVALID_FETCH_SESSION_EPOCH: { cause: "session" },
  FETCH_SESSION_TOPIC_ID_ERROR: { cause: "session" },
  SHARE_SESSION_NOT_FOUND: {
    cause: "session",
    sentence: "the broker does not have this share session",
  },
  INVALID_SHARE_SESSION_EPOCH: {
    cause: "session",
    sentence: "the share session has another epoch",
  },
  SHARE_SESSION_LIMIT_REACHED: {
    cause: "session",
    sentence: "the broker has no more share sessions (group.share.max.share.sessions)",
  },
  INVALID_RECORD_STATE: {
    cause: "session",
    sentence: "the record is not locked for this member",
    remedy:
      "Take fewer records at a time (maxRecords), or renew the locks of those that take long.",
  },
  FENCED_STATE_EPOCH: { cause: "session" },
  UNKNOWN_SUBSCRIPTION_ID: { cause: "session" },
  TELEMETRY_TOO_LARGE: { cause: "session" },

  // Quotas.
  THROTTLING_QUOTA_EXCEEDED: { cause: "quota", sentence: "a quota is exceeded" },

  // Invalid requests and arguments.
  INVALID_ADDRESS: { cause: "request" },
  INVALID_ARGUMENT: {
    cause: "request",
    remedy: "Compare the call with its description in docs/reference/api.",
  },
  TOPIC_MISMATCH: { cause: "request" },
  INVALID_REQUEST: { cause: "request" },
  INVALID_FETCH_SIZE: { cause: "request" },
  INVALID_TOPIC_EXCEPTION: {
    cause: "request",
    sentence: "the name of the topic is not allowed",
    remedy: "Use letters, digits, dots, underscores and dashes, at most 249 of them.",
  },
  TOPIC_ALREADY_EXISTS: { cause: "request", sentence: "it already exists" },
  INVALID_PARTITIONS: { cause: "request", sentence: "the number of partitions is invalid" },
  INVALID_REPLICATION_FACTOR: {
    cause: "request",
    sentence: "there are fewer brokers than requested replicas",
  },
  INVALID_REPLICA_ASSIGNMENT: { cause: "request" },
  INVALID_CONFIG: { cause: "request", sentence: "a setting is not valid" },
  POLICY_VIOLATION: { cause: "request", sentence: "a policy of the cluster forbids it" },
  OPERATION_NOT_ATTEMPTED: { cause: "request" },
  LOG_DIR_NOT_FOUND: { cause: "request" },
  REASSIGNMENT_IN_PROGRESS: { cause: "request" },
  NO_REASSIGNMENT_IN_PROGRESS: { cause: "request" },
  TOPIC_DELETION_DISABLED: {
    cause: "request",
    sentence: "deleting topics is switched off (delete.topic.enable)",
  },
  RESOURCE_NOT_FOUND: { cause: "request" },
  DUPLICATE_RESOURCE: { cause: "request" },
  INVALID_UPDATE_VERSION: { cause: "request" },
  FEATURE_UPDATE_FAILED: { cause: "request" },
  INVALID_REGISTRATION: { cause: "request" },
  INVALID_VOTER_KEY: { cause: "request" },
  DUPLICATE_VOTER: { cause: "request" },
  VOTER_NOT_FOUND: { cause: "request" },
  BROKER_ID_NOT_REGISTERED: { cause: "request" },
  CONTROLLER_ID_NOT_REGISTERED: { cause: "request" },
  UNKNOWN_CONTROLLER_ID: { cause: "request" },
  DUPLICATE_BROKER_REGISTRATION: { cause: "request" },

  // Failures of the broker.
  UNKNOWN_SERVER_ERROR: { cause: "broker", sentence: "the broker failed; its log says why" },
  PRINCIPAL_DESERIALIZATION_FAILURE: { cause: "broker" },
  STALE_CONTROLLER_EPOCH: { cause: "broker" },
  STALE_BROKER_EPOCH: { cause: "broker" },
  INCONSISTENT_VOTER_SET: { cause: "broker" },
  INCONSISTENT_CLUSTER_ID: { cause: "broker" },
  SNAPSHOT_NOT_FOUND: { cause: "broker" },
} as const satisfies Readonly<Record<KafkaErrorCode, ErrorFacts>>;

/** The codes with a cause. */
export type CodeOfCause<C extends ErrorCause> = {
  [Code in KafkaErrorCode]: (typeof rows)[Code]["cause"] extends C ? Code : never;
}[KafkaErrorCode];

export const errorFacts: Readonly<Record<KafkaErrorCode, ErrorFacts>> = rows;

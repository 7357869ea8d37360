/** `moldau/client`: a client for Apache Kafka and Moldau. */
import "../../common/core/node-version.ts";
import "./package-copies/shared-classes.ts";
export { Admin } from "./admin/admin.ts";
export type { AclOperation } from "./calls/names/acl-operations.ts";
export type {
  AclBinding,
  AclFilter,
  AclPatternType,
  AclPermission,
  AclResourceType,
  NewAcl,
} from "./calls/acls.ts";
export type {
  BrokerDescription,
  ClusterDescription,
  ControllerDescription,
  DescribeClusterOptions,
} from "./calls/brokers.ts";
export {
  ConfigResourceType,
  type ConfigEntry,
  type ConfigSource,
  type ConfigSynonym,
  type ConfigType,
  type ConfigValue,
} from "./calls/config-values.ts";
export type {
  ConfigAlteration,
  ConfigChange,
  ConfigChanges,
  ConfigResource,
  DescribeConfigsOptions,
} from "./calls/configs.ts";
export type {
  CreateDelegationTokenOptions,
  DelegationToken,
  DescribeDelegationTokensOptions,
  ExpireDelegationTokenOptions,
  RenewDelegationTokenOptions,
} from "./calls/delegation-tokens.ts";
export type {
  AnyGroupDescription,
  DescribeGroupsOptions,
  GroupSelector,
} from "./calls/describe-groups.ts";
export type {
  DescribeTopicsOptions,
  ListTopicsOptions,
  PartitionDescription,
  TopicDescription,
} from "./calls/describe-topics.ts";
export {
  TopicMismatch,
  type EnsuredTopic,
  type EnsureOptions,
  type TopicDifference,
} from "./calls/ensure.ts";
export type { FeatureDescription, Features, FeatureUpdate } from "./calls/features.ts";
export type {
  ClassicGroupDescription,
  ClassicGroupMember,
  ConsumerGroupDescription,
  ConsumerGroupMember,
  GroupDescription,
  GroupMember,
  ShareGroupDescription,
  ShareGroupMember,
} from "./calls/group-descriptions.ts";
export type {
  CommitReport,
  GroupOffset,
  GroupOffsetsOptions,
  GroupOffsetsQuery,
  OffsetAlteration,
  OneGroupOffsetsOptions,
} from "./calls/group-offsets.ts";
export type { GroupState, GroupType } from "./calls/names/group-types.ts";
export type {
  GroupListing,
  ListGroupsOptions,
  MemberSelector,
  RemoveMembersOptions,
} from "./calls/groups.ts";
export type {
  RerunCounts,
  RerunOptions,
  RerunProgress,
  RerunResult,
} from "./admin/dead-letters/act-on-letters.ts";
export type { DeadLetterMessage } from "./admin/dead-letters/letter-messages.ts";
export type {
  DeadLetterCause,
  DeadLetterExample,
  DeadLetterList,
  DeadLettersOptions,
  FailingRecord,
} from "./admin/dead-letters/list-letters.ts";
export type { WaitingKey } from "../../common/records/done-note.ts";
export type { FailureNote } from "./failures/commit-note.ts";
export type { DeadLetterWriter } from "./failures/letter-formats.ts";
export type { GroupLag, GroupLagOptions, GroupPartitionLag } from "./calls/lag.ts";
export type {
  BrokerLogDirs,
  DescribeLogDirsOptions,
  LogDir,
  LogDirReplica,
  Replica,
  ReplicaLogDirs,
  ReplicaMove,
  ReplicaOutcome,
  ReplicaPlace,
  ReplicaSize,
} from "./calls/log-dirs.ts";
export type {
  DeletedRecords,
  FoundOffset,
  ListOffsetsOptions,
  OffsetPlace,
  OffsetQuery,
  PartitionRange,
  RecordsToDelete,
} from "./calls/offsets.ts";
export { valuesOf, type Outcome, type PartitionOutcome, type Settled } from "./calls/outcome.ts";
export type {
  NewVoter,
  QuorumDescription,
  QuorumEndpoint,
  QuorumReplica,
  VoterKey,
  VoterOptions,
} from "./calls/quorum.ts";
export type {
  ClientQuotas,
  DescribeClientQuotasOptions,
  QuotaAlteration,
  QuotaEntity,
  QuotaEntityType,
  QuotaFilter,
} from "./calls/quotas.ts";
export type {
  ElectedLeader,
  ElectionType,
  OngoingReassignment,
  Reassignment,
  ReassignOptions,
} from "./calls/reassignments.ts";
export type {
  ResetGroupOffsetsOptions,
  ResetOffset,
  ResetPlace,
} from "./calls/reset-group-offsets.ts";
export type {
  ScramAlteration,
  ScramCredential,
  ScramDeletion,
  ScramMechanism,
  ScramUpsertion,
} from "./calls/scram-users.ts";
export type { ShareGroupOffset, ShareOffsetAlteration } from "./calls/share-offsets.ts";
export type {
  StreamsGroupDescription,
  StreamsGroupMember,
  StreamsInternalTopic,
  StreamsNode,
  StreamsSubtopology,
  StreamsTask,
  StreamsTaskOffset,
  StreamsTasks,
  StreamsTopology,
} from "./calls/streams-groups.ts";
export type {
  InstanceStatus,
  StreamDrops,
  StreamFailure,
  StreamFigures,
  StreamHealth,
  StreamInstance,
  StreamProgram,
  StreamStall,
  StreamWait,
  StreamStep,
  StreamTask,
} from "./admin/stream-programs/program-types.ts";
export type {
  CreatedTopic,
  CreatePartitionsOptions,
  CreateTopicsOptions,
  GrowOptions,
  NewPartitions,
  NewTopic,
  TopicSelector,
  ValidateOption,
} from "./calls/topics.ts";
export type {
  AbortTransactionSpec,
  DescribeProducersOptions,
  FencedProducer,
  ListTransactionsOptions,
  ProducerState,
  TransactionDescription,
  TransactionListing,
  TransactionState,
} from "./calls/transactions.ts";
export {
  Cluster,
  type BrokerMetadata,
  type CallOptions,
  type ClientPlatform,
  type ClusterOptions,
} from "./cluster/cluster.ts";
export type { BatchesOptions } from "./reading/consumer-arguments.ts";
export type {
  CommitMode,
  ConsumeOptions,
  DecodeErrorPolicy,
  OutOfRangePolicy,
  Position,
  StartPlace,
} from "./consumer/consumer-options.ts";
export type { ConsumerCloseOptions } from "./reading/consumer-arguments.ts";
export { ConsumerRecord, type FirstPosition } from "./reading/consumer-record.ts";
export { Consumer, type Lag, type PartitionLag } from "./consumer/consumer.ts";
export { DEAD_LETTER_PREFIX } from "./failures/letter-headers.ts";
export { RetryLater, Unprocessable, type RetryLaterOptions } from "./failures/handler-errors.ts";
export type { RetryOptions } from "./failures/retry-policy.ts";
export { Worker } from "./worker/worker.ts";
export type {
  TransactionalWorkerCall,
  WorkerCall,
  WorkerDeadLetter,
  WorkerFunction,
} from "./worker/worker-function.ts";
export type { WorkerOptions } from "./worker/worker-options.ts";
export type { WorkerStatus } from "./worker/worker-status.ts";
export type { PollOptions } from "./consumer/loops/poller.ts";
export type { Rebalance } from "./consumer/group/rebalance-events.ts";
export { RecordDecodeError } from "./reading/topic-decoder.ts";
export type { RecordOf, TopicsToRead } from "./reading/topic-selection.ts";
export { connect, type ConnectOptions } from "./connect.ts";
export { Kafka } from "./kafka.ts";
export {
  createLogger,
  type CreateLoggerOptions,
  type LoggerLike,
  type LogMethods,
  type NestLogger,
} from "./diagnostics/logger.ts";
export type { LogFields, Logger, LogLevel } from "../../common/logging/logger.ts";
export {
  json,
  SchemaError,
  type Codec,
  type CodecLike,
  type CodecName,
  type InputOf,
  type JsonOptions,
  type NamedCodecs,
  type OutputOf,
} from "./topics/codec.ts";
export { avro, jsonSchema, protobuf, type SchemaCodecOptions } from "./topics/schema-codecs.ts";
export { Headers, type HeadersInput, type HeaderValue } from "./topics/headers.ts";
export {
  topic,
  type AnyTopic,
  type HeaderShape,
  type HeadersOf,
  type Topic,
  type TopicOptions,
} from "./topics/topic.ts";
export {
  AuthenticationError,
  AuthorizationError,
  BrokerError,
  CancelledError,
  ClosedError,
  ConnectionError,
  CoordinatorError,
  GroupError,
  isKafkaError,
  KafkaError,
  OffsetError,
  PartitionError,
  QuotaError,
  RecordError,
  RequestError,
  SessionError,
  TimeoutError,
  TransactionError,
  UnsupportedError,
  type AnyKafkaError,
  type ClientErrorCode,
  type KafkaErrorCode,
  type KafkaErrorContext,
  type ProtocolErrorName,
} from "./errors/errors.ts";
export type {
  CommitTrace,
  ConnectionEvent,
  ConsumerFetchTrace,
  MetadataEvent,
  ProducerBatchTrace,
  RebalanceEvent,
  RegistryEvent,
  RequestTrace,
} from "./diagnostics/channels.ts";
export type {
  ClientMetrics,
  ConsumerMetrics,
  Distribution,
  ProducerMetrics,
} from "./diagnostics/client-metrics.ts";
export type { GroupMetadata, OffsetToCommit } from "./group/membership.ts";
export { OffsetCommitError, type OffsetFailure } from "./group/group-offsets.ts";
export type { CloseOptions, FlushOptions, SendOptions } from "./producer/engine/engine.ts";
export type { FailedRecord, FailedRecords } from "./producer/batches/failed-records.ts";
export type {
  Acks,
  Partitioner,
  PartitionerInput,
  ProducerOptions,
} from "./producer/producer-options.ts";
export { Producer } from "./producer/producer.ts";
export type {
  RawRecord,
  RecordFor,
  RecordMetadata,
  TopicLike,
  TopicRecord,
} from "./producer/records/producer-record.ts";
export {
  Transaction,
  type CommitOffsetsOptions,
  type EndOptions,
  type OffsetSource,
} from "./producer/transactions/transaction.ts";
export {
  TransactionalProducer,
  type TransactionalProducerOptions,
  type TransactionOptions,
} from "./producer/transactional-producer.ts";
export { ShareConsumer, type ShareRecordOf, type TopicsToShare } from "./share/share-consumer.ts";
export type { RefusedAcknowledgement } from "./share/share-core.ts";
export type {
  AcknowledgeMode,
  AcquireMode,
  ShareDecodeErrorPolicy,
  ShareOptions,
  ShareStartPlace,
} from "./share/share-options.ts";
export { ShareLease } from "./share/share-lease.ts";
export { ShareRecord } from "./share/share-record.ts";
export { mskIam } from "./authentication/msk-iam.ts";
export type { AwsCredentials, MskIamOptions } from "../../common/security/sasl/msk-iam.ts";
export { oauthBearerOidc } from "./authentication/oauth-bearer-oidc.ts";
export type { OidcOptions } from "../../common/security/sasl/oidc.ts";
export type { OAuthToken, OAuthTokenSource } from "../../common/security/sasl/oauth-token.ts";
export type {
  OAuthBearerOptions,
  PlainOptions,
  SaslMechanism,
  SaslOptions,
  ScramOptions,
} from "../../common/security/sasl/sasl-options.ts";
export type { Pem, TlsOptions } from "../../common/platform/network.ts";

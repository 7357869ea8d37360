/**
 * The classes whose instances pass between copies of the client: in results, and as errors of a codec, a token source
 * or the test kit's network. If a consumer did not recognize the outage of a registry in the error of another copy's
 * codec, it could skip a valid record. Each entry point that takes topics imports this file.
 */
import "./shared-network-errors.ts";
import { shareClasses } from "../../../common/core/package-copies.ts";
import { RegistryRefusal } from "../../../common/schemas/registry-client.ts";
import { SchemaProblem, UnusableSchema } from "../../../common/schemas/schema-problem.ts";
import { SaslError } from "../../../common/security/sasl/sasl-error.ts";
import { TopicMismatch } from "../calls/ensure.ts";
import {
  AuthenticationError,
  AuthorizationError,
  BrokerError,
  CancelledError,
  ClosedError,
  ConnectionError,
  CoordinatorError,
  GroupError,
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
} from "../errors/errors.ts";
import { OffsetCommitError } from "../group/group-offsets.ts";
import { ConsumerRecord } from "../reading/consumer-record.ts";
import { RecordDecodeError } from "../reading/topic-decoder.ts";
import { SchemaError } from "../topics/codec.ts";
import { Headers } from "../topics/headers.ts";

shareClasses({
  AuthenticationError,
  AuthorizationError,
  BrokerError,
  CancelledError,
  ClosedError,
  ConnectionError,
  ConsumerRecord,
  CoordinatorError,
  GroupError,
  Headers,
  KafkaError,
  OffsetCommitError,
  OffsetError,
  PartitionError,
  QuotaError,
  RecordDecodeError,
  RecordError,
  RegistryRefusal,
  RequestError,
  SaslError,
  SchemaError,
  SchemaProblem,
  SessionError,
  TimeoutError,
  TopicMismatch,
  TransactionError,
  UnsupportedError,
  UnusableSchema,
});

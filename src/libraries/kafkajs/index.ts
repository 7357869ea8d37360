// The API of kafkajs 2.2.4 on Moldau's client: the package's `moldau/kafkajs`.

import "../../common/core/node-version.ts";
import "../client/package-copies/shared-network-errors.ts";
import { CompressionCodecs } from "./codecs.ts";
import * as constants from "./constants.ts";
import { AssignerProtocol } from "./consumer/assigners/assigner-protocol.ts";
import { PartitionAssigners } from "./consumer/assigners/round-robin.ts";
import * as errors from "./errors/errors.ts";
import { Kafka } from "./kafka.ts";
import { Partitioners } from "./producer/partitioners.ts";

export { Kafka, Partitioners, PartitionAssigners, AssignerProtocol, CompressionCodecs };
export * from "./constants.ts";
export type * from "./consumer/assigners/types.ts";
export type * from "./consumer/events.ts";
export type * from "./consumer/types.ts";
export type { PartitionMetadata } from "./partition-metadata.ts";
export type * from "./producer/types.ts";
export * from "./errors/errors.ts";
export type * from "./admin/types.ts";
export type * from "./connection/kafka-config.ts";
export type * from "./helper-types.ts";
export type { RetryOptions } from "./connection/retry.ts";
export type { logCreator, LogEntry, Logger, LoggerEntryContent } from "./logger.ts";
export type {
  ConnectEvent,
  DisconnectEvent,
  InstrumentationEvent,
  RemoveInstrumentationEventListener,
  RequestEvent,
  RequestQueueSizeEvent,
  RequestTimeoutEvent,
} from "./instrumentation.ts";

/** Because kafkajs is CommonJS, its programs can also import all of it as the default export. */
export default {
  Kafka,
  Partitioners,
  PartitionAssigners,
  AssignerProtocol,
  CompressionCodecs,
  ...constants,
  ...errors,
};

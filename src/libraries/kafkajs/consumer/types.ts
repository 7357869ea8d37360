import type { GroupDescription, TopicPartitions } from "../admin/types.ts";
import type { RetryOptions } from "../connection/retry.ts";
import type { InstrumentationEvent } from "../instrumentation.ts";
import type { Logger } from "../logger.ts";
import type { IHeaders, Offsets, TopicOffsets } from "../producer/types.ts";
import type { PartitionAssigner } from "./assigners/types.ts";
import type { ConsumerEvents, ConsumerEventsByName } from "./events.ts";

/** The options of `kafka.consumer`. Times are in milliseconds. */
export interface ConsumerConfig {
  groupId: string;
  /** In order of preference. Default: `PartitionAssigners.roundRobin`. */
  partitionAssigners?: PartitionAssigner[];
  /** Default 30,000. */
  sessionTimeout?: number;
  /** How long the group waits for its members in a rebalance. Default 60,000. */
  rebalanceTimeout?: number;
  /** Default 3,000. */
  heartbeatInterval?: number;
  /** How often the consumer looks for new partitions. Default 300,000. */
  metadataMaxAge?: number;
  /** Whether `subscribe` asks the broker to create missing topics. Default true. */
  allowAutoTopicCreation?: boolean;
  /** The bytes that a broker waits for before it answers a Fetch. Default 1. */
  minBytes?: number;
  /** How long a broker waits for `minBytes`. Default 5,000. */
  maxWaitTimeInMs?: number;
  /** The size of a Fetch response. Default 10 MiB. */
  maxBytes?: number;
  /** The share of one partition in a Fetch response. Default 1 MiB. */
  maxBytesPerPartition?: number;
  /** Whether records of open and aborted transactions are delivered. Default false. */
  readUncommitted?: boolean;
  /** The rack of the consumer, so that it can read from a replica nearby. */
  rackId?: string;
  /** How often a handler that throws is called again, and whether the consumer restarts afterwards. */
  retry?: RetryOptions;
  /** Not needed: a consumer has one Fetch for each broker and one commit in flight. */
  maxInFlightRequests?: number;
  /** Retries and dead letters for a handler that throws, which then no longer crashes the consumer. kafkajs lacks this option. */
  failures?: ConsumerFailures;
}

/** What happens to a record whose handler throws. Only its partition waits for a retry. */
export interface ConsumerFailures {
  retry?: {
    /**
     * How often a record is tried before it goes to `deadLetter`, or a function that returns this limit for the last error.
     * Default: 5 with `deadLetter`, and no limit without it.
     */
    attempts?: number | ((error: unknown) => number);
    /** The delay before the second attempt. It doubles with each one. Default 1,000. */
    delayMs?: number;
    /** The longest delay. Default: 60,000, or `delayMs` if that is longer. */
    delayMaxMs?: number;
    /** After this many dead letters without a success, a partition retries without a limit until a record succeeds. Default 3. */
    giveUpMax?: number;
  };
  /** An existing topic for records that have failed in all attempts. The group also reads it, for reruns. */
  deadLetter?: string;
}

interface MessageFields {
  offset: string;
  timestamp: string;
  attributes: number;
  key: Buffer | null;
  value: Buffer | null;
}

/** A consumed record. Records in the formats before Kafka 0.11 have a `size` and no `headers`. */
export type KafkaMessage =
  | (MessageFields & { headers: IHeaders; size?: never })
  | (MessageFields & { size: number; headers?: never });

/** The fetched records of one partition. */
export interface Batch {
  topic: string;
  partition: number;
  highWatermark: string;
  messages: KafkaMessage[];
  isEmpty(): boolean;
  /** The first offset, which may be that of a transaction marker or an aborted record. */
  firstOffset(): string | null;
  /** The last offset, which may be that of a transaction marker or an aborted record. */
  lastOffset(): string;
  /** The number of offsets after the last one of the batch. */
  offsetLag(): string;
  /** The number of offsets after the first one of the batch. */
  offsetLagLow(): string;
}

export interface TopicPartition {
  topic: string;
  partition: number;
}
export type TopicPartitionOffset = TopicPartition & { offset: string };
export type TopicPartitionOffsetAndMetadata = TopicPartitionOffset & { metadata?: string | null };
export interface OffsetsByTopicPartition {
  topics: TopicOffsets[];
}

/** The functions that both kinds of handlers get. */
interface HandlerHelpers {
  /** Renews the time that the handler may take. Rejects during a rebalance, so that the handler ends. */
  heartbeat: () => Promise<void>;
  /** Pauses the partition. Returns a function that resumes it. */
  pause: () => () => void;
}

export interface EachMessagePayload extends HandlerHelpers, TopicPartition {
  message: KafkaMessage;
}

export interface EachBatchPayload extends HandlerHelpers {
  batch: Batch;
  /** Marks the records up to this offset as processed. Later ones are delivered again, unless they are resolved too. */
  resolveOffset: (offset: string) => void;
  /** Commits the given offsets. Without any, commits the resolved ones if the interval or the threshold is reached. */
  commitOffsetsIfNecessary: (offsets?: Offsets) => Promise<void>;
  /** The resolved offsets that are not committed. */
  uncommittedOffsets: () => OffsetsByTopicPartition;
  /** False once the consumer is stopping. */
  isRunning: () => boolean;
  /** True after a `seek` in the partition, and after the group has taken the partition away. */
  isStale: () => boolean;
}

export type ConsumerEachMessagePayload = EachMessagePayload;
export type ConsumerEachBatchPayload = EachBatchPayload;
export type EachMessageHandler = (payload: EachMessagePayload) => Promise<void>;
export type EachBatchHandler = (payload: EachBatchPayload) => Promise<void>;

/** The options of `consumer.run`. With both handlers, only `eachMessage` is called. */
export interface ConsumerRunConfig {
  eachMessage?: EachMessageHandler;
  eachBatch?: EachBatchHandler;
  /** Whether resolved offsets are committed after each batch. Default true. */
  autoCommit?: boolean;
  /** Also commits within a batch, after this many milliseconds. */
  autoCommitInterval?: number | null;
  /** Also commits within a batch, after this many records. */
  autoCommitThreshold?: number | null;
  /** Whether the whole batch counts as processed when `eachBatch` returns. Default true. */
  eachBatchAutoResolve?: boolean;
  /** The number of partitions whose handlers run at the same time. Default 1. */
  partitionsConsumedConcurrently?: number;
}

export interface ConsumerSubscribeTopics {
  /** A pattern selects among the topics that exist at the time of the call. */
  topics: (string | RegExp)[];
  /** Whether partitions without a committed offset are read from their first record. Default false. */
  fromBeginning?: boolean;
}

/** The older form of {@link ConsumerSubscribeTopics}. */
export interface ConsumerSubscribeTopic {
  topic: string | RegExp;
  fromBeginning?: boolean;
}

/** A member of a consumer group. */
export interface Consumer {
  readonly events: ConsumerEvents;
  connect(): Promise<void>;
  /** Stops the consumer and closes its connections. */
  disconnect(): Promise<void>;
  /** Adds topics. Rejects while the consumer runs. */
  subscribe(subscription: ConsumerSubscribeTopics | ConsumerSubscribeTopic): Promise<void>;
  /** Resolves once the consumer has joined its group. Errors are reported by the event `CRASH`. */
  run(config?: ConsumerRunConfig): Promise<void>;
  /** Waits for the running handlers, commits and leaves the group. */
  stop(): Promise<void>;
  /** Commits the offsets of the records to read next. */
  commitOffsets(offsets: TopicPartitionOffsetAndMetadata[]): Promise<void>;
  /** Continues at an offset once the consumer has the partition. -2 is its beginning, and -1 its end. */
  seek(position: TopicPartitionOffset): void;
  /** Pauses partitions, or whole topics. */
  pause(topics: { topic: string; partitions?: number[] }[]): void;
  resume(topics: { topic: string; partitions?: number[] }[]): void;
  /** The assigned partitions that are paused. */
  paused(): TopicPartitions[];
  describeGroup(): Promise<GroupDescription>;
  logger(): Logger;
  /** Adds a listener. Returns a function that removes it. */
  on<Name extends keyof ConsumerEventsByName>(
    eventName: Name,
    listener: (event: ConsumerEventsByName[Name]) => void,
  ): () => void;
  on(
    eventName: keyof ConsumerEventsByName,
    // oxlint-disable-next-line typescript/no-explicit-any -- a listener for several events reads payloads without a check
    listener: (event: InstrumentationEvent<any>) => void,
  ): () => void;
}

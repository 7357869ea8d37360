import type { Uuid } from "../../../src/common/core/uuid.ts";
import { ClientHistory, type ClientEvent } from "./client-history.ts";
import type { ClusterEvent } from "./cluster-history.ts";
import type { BatchDescription } from "./sent-records.ts";

/** How the process before a restart ended. */
export type RestartKind = "clean" | "kill" | "power loss";

/** What the producer knows about a batch. */
export type BatchState =
  /** Being sent, possibly again. */
  | "open"
  | "acknowledged"
  /** Refused: it is not in the log. */
  | "refused"
  /** The producer has stopped trying; it may be in the log. */
  | "given up"
  /** The batch was in the log, and a power loss took it before it was synced. */
  | "lost";

/** A batch that a producer sent. */
export interface SentBatch extends BatchDescription {
  readonly partition: PartitionHistory;
  /** Number of the batch, counted per producer and partition. */
  readonly order: number;
  /** Name of the producer. With a new producer id it has a new name. */
  readonly producer: string;
  readonly sizeBytes: number;
  state: BatchState;
  /** Number of requests with this batch. */
  attempts: number;
  /** The incarnation of the cluster when it was sent first. */
  sentTo: number;
  /** A node has refused it with a retriable error. */
  wasRefused: boolean;
  baseOffset: number;
}

export class TopicHistory {
  readonly name: string;
  readonly id: Uuid;
  readonly partitions: PartitionHistory[] = [];
  /** Every record is synced before it is acknowledged. */
  readonly isStrict: boolean;
  /** Limit of a batch, so that it fits into the smallest segments of the topic. */
  readonly batchBytesMax: number;
  /** All values that `retention.ms` and `retention.bytes` have had; -1 is no limit. */
  readonly retentionsMs = new Set<number>();
  readonly retentionsBytes = new Set<number>();
  state: "live" | "being deleted" | "deleted" = "live";

  constructor(
    name: string,
    id: Uuid,
    traits: { readonly isStrict: boolean; readonly batchBytesMax: number },
  ) {
    this.name = name;
    this.id = id;
    this.isStrict = traits.isStrict;
    this.batchBytesMax = traits.batchBytesMax;
  }

  get isLive(): boolean {
    return this.state === "live";
  }
}

/** The known facts of a partition. */
export class PartitionHistory {
  readonly topic: TopicHistory;
  readonly index: number;
  readonly batches = new Map<number, SentBatch>();
  /** Greatest high watermark since the last restart. */
  highWatermark = 0;
  /** Greatest known log start offset. */
  logStart = 0;
  /** Greatest offset of a DeleteRecords request. */
  deletionAskedTo = 0;

  constructor(topic: TopicHistory, index: number) {
    this.topic = topic;
    this.index = index;
  }

  get name(): string {
    return `${this.topic.name}-${this.index}`;
  }

  get isLive(): boolean {
    return this.topic.state === "live";
  }
}

/** The known marks of a partition when a request was sent. Its response may not be older. */
export interface KnownMarks {
  readonly incarnation: number;
  readonly highWatermark: number;
  readonly logStart: number;
}

/** A batch in a fetch response. */
export interface ReadBatch {
  readonly baseOffset: number;
  readonly nextOffset: number;
  readonly sizeBytes: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  /** Its records, in order. */
  readonly ids: readonly number[];
}

/** The events that checkers get. */
export type HistoryEvent =
  | {
      readonly kind: "acknowledged";
      readonly batch: SentBatch;
      readonly baseOffset: number;
      /** Whether no node has restarted since the request. */
      readonly isCurrent: boolean;
      /** An only replica has answered `acks=1` before its flush, so the batch may be above the high watermark. */
      readonly isBeforeFlush?: boolean;
    }
  | {
      readonly kind: "read";
      readonly partition: PartitionHistory;
      readonly batches: readonly ReadBatch[];
    }
  | {
      readonly kind: "marks";
      readonly partition: PartitionHistory;
      readonly known: KnownMarks;
      readonly incarnation: number;
      /** `undefined` when the response has none. */
      readonly highWatermark: number | undefined;
      readonly logStart: number | undefined;
    }
  /** A node has restarted; `found` follows for every partition. */
  | {
      readonly kind: "restarted";
      readonly how: RestartKind;
      readonly partitions: readonly PartitionHistory[];
    }
  | {
      readonly kind: "found";
      readonly partition: PartitionHistory;
      readonly how: RestartKind;
      readonly logStart: number;
      readonly logEnd: number;
    }
  /** The records from `offset` on are lost, as their durability allows. */
  | { readonly kind: "cut"; readonly partition: PartitionHistory; readonly offset: number }
  /** A partition was read completely. */
  | {
      readonly kind: "audited";
      readonly partition: PartitionHistory;
      readonly logStart: number;
      readonly batches: readonly ReadBatch[];
    }
  | {
      readonly kind: "deletion acknowledged";
      readonly partition: PartitionHistory;
      readonly lowWatermark: number;
    }
  | { readonly kind: "topic deleted"; readonly topic: TopicHistory }
  | ClientEvent
  | ClusterEvent;

/** Checks one invariant. */
export interface Checker {
  readonly name: string;
  on?(event: HistoryEvent): void;
}

/** A broken invariant. */
export interface Violation {
  readonly checker: string;
  readonly message: string;
}

/** Reports that the invariant of a checker is broken. */
export type Fail = (message: string) => void;

/** The history of a run. It passes events to the checkers and keeps the first violation. */
export class History {
  readonly topics = new Map<Uuid, TopicHistory>();
  readonly clients = new ClientHistory();
  readonly #checkers: Checker[] = [];
  #violation: Violation | undefined;

  get violation(): Violation | undefined {
    return this.#violation;
  }

  get checkers(): readonly Checker[] {
    return this.#checkers;
  }

  add<C extends Checker>(make: (fail: Fail) => C): C {
    const checker: C = make((message) => this.violate(checker.name, message));
    this.#checkers.push(checker);
    return checker;
  }

  emit(event: HistoryEvent): void {
    for (const checker of this.#checkers) checker.on?.(event);
  }

  violate(checker: string, message: string): void {
    this.#violation ??= { checker, message };
  }

  /** The topics without a request to delete them. */
  liveTopics(): TopicHistory[] {
    return [...this.topics.values()].filter(({ state }) => state === "live");
  }

  livePartitions(): PartitionHistory[] {
    return this.liveTopics().flatMap(({ partitions }) => partitions);
  }

  /** The topic of that name, unless it is deleted. */
  topicNamed(name: string): TopicHistory | undefined {
    for (const topic of this.topics.values()) {
      if (topic.name === name && topic.state !== "deleted") return topic;
    }
    return undefined;
  }
}

import type { ClientPlatform } from "../../client/cluster/cluster-options.ts";
import type { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import type { Warn } from "../../client/reading/topic-decoder.ts";
import type { NewField, NewHeader } from "../../../common/records/build.ts";
import type { KeyPlacements } from "../keys/key-placement.ts";

/** A record to send in the next transaction. Its partition is determined by its key. */
export interface Output {
  readonly topic: string;
  readonly key: NewField;
  readonly value: NewField;
  readonly timestamp: number;
  readonly headers: readonly NewHeader[];
}

/** A list that creates the object of each output on access. */
export interface OutputList extends Iterable<Output> {
  readonly length: number;
  /** The topics that get outputs from before their retention. */
  readonly expired?: ReadonlySet<string> | undefined;
  /** Frees the bytes of the outputs for reuse. Nothing may read them afterwards. */
  release(): void;
}

/** The row of a table that an output updates. */
export interface UpdatedRow {
  /** The id of the step that sends it. */
  readonly sink: string;
  readonly key: string | null;
  readonly slot: string;
}

/** Bounds on the time of a topic, in addition to the times of its records. */
export interface TimeBounds {
  /**
   * Stream time may not pass this, because records from this time on are still to come. It is `Infinity` if
   * there is no such limit.
   */
  readonly limit: number;
  /** Stream time advances to this without a record, as far as `limit` allows. It is -1 if unknown. */
  readonly reached: number;
  /**
   * The senders have processed all input that existed when this time was first seen. Unlike `limit`,
   * it does not wait for results that only further input can release, such as open windows.
   */
  readonly drained: number;
}

/** The bounds that the waiting records of a task need from its inputs. */
export type AwaitedTime = Pick<TimeBounds, "limit" | "drained">;

/** The time of one task in a repartition topic that it writes. */
export interface SenderTime extends TimeBounds {
  /** The largest sort time sent. */
  readonly newest: number;
  /** See `StreamTime.lagMs`. */
  readonly lagMs?: number | undefined;
}

/** The clock of a partition at one record. */
export interface RecordClock {
  /** The time to which the record moves the clock. It is below the record's time if that may come from a wrong clock. */
  readonly headTime: number | undefined;
  /** If the record is an unconfirmed jump, the time from which it jumps. */
  readonly jumpsFrom?: number | undefined;
  /** The largest time that three consecutive records have reached. */
  readonly settled: number;
}

/** The largest time of a deletion in a table. */
export interface TableTimes {
  readonly changeTime: number;
}

/** Counts of one step since its task was created. */
export interface StepCounters {
  /** The records that reached the step. */
  records: number;
  /** The records that arrived too late for the result that time order would give. */
  late: number;
  /** The late records that the step could no longer use. */
  dropped?: number;
  /** The late records that a window, a table join or a `process` without timers has applied in full, but after newer ones. */
  reordered?: number;
  /** The lookups that found no row, although their key has a later record in the table. */
  early?: number;
  /** The records that lacked a key or a value that the step needs. */
  skipped: number;
  /** The records at which the step or its codec threw. */
  failed: number;
}

/** Whether a late record has counted in full, only after newer ones, or not at all. Other late records have neither. */
export type LateOutcome = "applied" | "dropped";

/** A record that was dropped. */
export interface DroppedRecord {
  readonly kind: "late" | "skipped" | "failed";
  /** The id of the step. */
  readonly step: string;
  readonly reason: string;
  /** The input record. It is missing for results that were triggered by time, such as closed windows. */
  readonly source: Pick<ConsumerRecord, "topic" | "partition" | "offset"> | undefined;
}

/** Tells the processors of an instance when to pause between two jobs. */
export interface WorkBudget {
  /** Whether the event loop needs a turn. */
  readonly mustYield: boolean;
  /** Whether the next commit is large enough. Work that the commit waits for still continues. */
  readonly isFull: boolean;
  /** Called after each job, with the bytes that the job has added to the next commit. */
  spend(bytes: number): void;
}

/** The job that has added the most to a commit. No commit with this job can be smaller. */
export interface LargestJob {
  readonly id: string;
  readonly bytes: number;
}

/** The services that a processor needs besides its plan and its state. */
export interface ProcessorHost {
  readonly clock: ClientPlatform["clock"];
  /** The platform, for codecs with a schema registry. */
  readonly platform?: ClientPlatform | undefined;
  readonly budget?: WorkBudget | undefined;
  /**
   * Called when a promise of the processor has settled, so that `run` has work. State changes only within
   * calls of the processor.
   */
  wake(): void;
  /** Called for each record that is late, skipped or failed, so logging must be rate-limited. */
  dropped?(record: DroppedRecord, outcome?: LateOutcome): void;
  /** May be called for each record, so logging must be rate-limited. */
  readonly warn?: Warn | undefined;
  /** The key placements that the tasks of an instance share, so that they detect a key in two partitions. */
  readonly keyPlacements?: KeyPlacements | undefined;
  /** Called when a schema registry is unavailable. The processor retries by itself. */
  registryOutage?(error: Error): void;
  /** The partition count of a source, to check its keys against murmur2 where that matters. */
  partitionsOf?(topic: string): number | undefined;
  /** Maximum size of a record in a topic or changelog. A larger record fails the job that produced it. */
  recordBytesMax?(topic: string): number | undefined;
  /** The age at which a topic deletes a record, if its timestamp decides that. */
  retentionMsOf?(topic: string): number | undefined;
  /** Throws if a broker would refuse the output for a reason other than its size. */
  checkOutput?(output: Output): void;
  topicIdOf?(topic: string): string | undefined;
  /** See `InternalTopic.stateId`. */
  stateIdOf?(store: string): string | undefined;
  /** For a source that has replaced a topic of its name: the topic id that the id of each record needs, if any. */
  replacementOf?(source: string): ((offset: number) => string | undefined) | undefined;
  /** Replaces {@link Processor.limitsClock}, because the records of a test may have no time of writing. */
  readonly limitsClock?: Processor["limitsClock"] | undefined;
  globalTimes?(stage: string): TableTimes | undefined;
}

/**
 * Runs the steps of one task, without I/O. Create it after the restore. Its times, timers and buffers are all in its
 * stores. After an abort or an error, close it and create another.
 */
export interface Processor {
  /** Whether `process` may be called. If not, call `run`: at once if `hasWork`, and otherwise after `wake`. */
  readonly isReady: boolean;
  /** Whether `run` has paused with work left, such as closing many windows. A commit may happen in between. */
  readonly hasWork: boolean;
  /** Whether all records given to `process` have had their effects, so that their offsets may be committed. */
  readonly isSettled: boolean;
  readonly outputBytes: number;
  /** The estimated size of the next commit: outputs, changed rows and the results of calls. */
  readonly commitBytes: number;
  /** The largest job since `flush`. */
  readonly largestJob: LargestJob;
  /** The wall-clock time at which a timer needs {@link readUpTo}, or `Infinity`. */
  readonly nextWallMs: number;
  readonly wallMs: number;
  /** The times of the table, if the task is a global table. */
  readonly tableTimes: TableTimes | undefined;
  /** The stream time of the step that is furthest behind, once a step has one. */
  readonly streamTime: number | undefined;
  /**
   * The times that a record or stream time waits for, or `undefined` if the bounds of the inputs hold nothing
   * back.
   */
  readonly awaitedTime: AwaitedTime | undefined;
  /** When the table of each lookup last changed and each `NewestTable` last deleted a row, then the last lookups. */
  readonly changeTimes: readonly number[] | undefined;
  /** The counters by step id. */
  readonly counters: ReadonlyMap<string, Readonly<StepCounters>>;
  /**
   * The event time of an undecoded head record. Returns `undefined` while it is being decoded, and `wake`
   * follows. Never throws.
   */
  timeOf(record: ConsumerRecord): number | undefined;
  /** Processes an undecoded record. Like `run`, it throws if the record fails and the policy is `"throw"`. */
  process(record: ConsumerRecord, clock?: RecordClock): void;
  /** Whether the topic is a source whose times affect the results. */
  checksJumps(topic: string): boolean;
  /** Whether the timestamp of a source record may limit the clock of its partition. */
  limitsClock(record: ConsumerRecord): boolean;
  /** Passes on the settled clock of an input. `process` does that too. */
  settleClock(topic: string, settled: number): void;
  /** Notes that `process` has got all records that the sources had at this time. It must be ready. */
  readUpTo(wallMs: number): void;
  /**
   * Sets the bounds of an input, which the next `process` or `run` applies. At first they are `Infinity` and -1. For an
   * idle source, `reached` follows the wall clock.
   */
  setTime(topic: string, bounds: TimeBounds): void;
  /**
   * The time of a repartition topic that this task writes. `limit` is finite if an input has a limit
   * or a step holds results back, and then binds the receivers even if this task has no lag. If due rows
   * hold the time back, this call sets `hasWork`.
   */
  sentTime(topic: string): SenderTime;
  /** Continues with the times that the task has last committed for a repartition topic. */
  resumeSending(topic: string, times: Omit<SenderTime, "limit" | "drained">): void;
  /** Continues with the `changeTimes` that the task has last committed with the offset and the clock of an input. */
  resumeChangeTimes(changeTimes: readonly number[], topic: string, clock: number): void;
  /**
   * Processes finished calls, closed windows and due timers. With `settle`, it starts only what `isSettled`
   * needs.
   */
  run(mode?: "settle"): void;
  /**
   * Writes the times into the stores and returns the outputs. Call it when settled, before taking the state's
   * changes.
   */
  flush(): OutputList;
  /** Aborts the running calls. */
  close(): void;
}

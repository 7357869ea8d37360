import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { PartitionFailures } from "../../failures/partition-failures.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";

/**
 * Gives records to the engine, and stores which ones are done. A lane is the unfinished records of one partition, key or job.
 * **A lane has one delivery at a time**, which keeps its order.
 */
export interface Source {
  /**
   * The first delivery of a lane, or `undefined` if there will be no more. The engine asks only while a slot is free. If a record is
   * at hand, return no promise. An error ends the run.
   */
  take(): Delivery | undefined | Promise<Delivery | undefined>;
  /** Called about once a second while the engine is busy or paused, and therefore may not call `take`. */
  keepAlive(): void;
  /** Ends `take`, and aborts all `waits`. */
  end(): void;
  /** Called after the last delivery has ended. Whatever is not done stays unfinished. */
  close(isComplete: boolean): Promise<void>;
}

/** A record, or a batch of one partition. The engine works through it from the front. */
export interface Delivery {
  /** The records that are not done. Only a `handOut` goes to the function. */
  readonly records: readonly ConsumerRecord[];
  readonly partition: TopicPartition;
  /** The offset of the first of the `records`. */
  readonly offset: number;
  /** The source keeps the counts of attempts, because it stores them. */
  readonly failures: PartitionFailures;
  /** Aborted when the partition or the lock is lost, which also aborts a running call. */
  readonly signal: AbortSignal;
  /** Aborted when the records must no longer wait for a retry or a slot. The engine then ends the delivery. */
  readonly waits: AbortSignal;
  /** Calls with the same name never overlap, even if one is a rerun or its delivery is lost. It is `undefined` without an order. */
  readonly orderName: string | undefined;
  /** Whether the next call needs all slots, and gets only one record. */
  readonly runsAlone: boolean;
  /** Whether the first call is a retry, because the record has failed before this delivery. */
  readonly hasFailed?: boolean;
  /** The error of a record that could not be decoded, or that has waited for too long. */
  errorOf(record: ConsumerRecord): Error | undefined;
  /** Whether another member may have the records. The process can freeze at any moment, so `signal` may not know yet. */
  isLost(nowMs: number): boolean;
  /** Whether a call may begin. If not, the engine ends the delivery. */
  isWanted(nowMs: number): boolean;
  /** The first records for a call. **Each attempt gets them as they arrived**, whatever an earlier one has done to them. */
  handOut(count: number): ConsumerRecord[] | Promise<ConsumerRecord[]>;
  /** The first record or its batch has failed, and waits without a slot. From now on, `records` are as they arrived. */
  failed(): void;
  /** Follows {@link failed} if a call has thrown. The source may then end the retries through {@link errorOf}. */
  threw?(thrown: unknown): void;
  /** The first record's retry is due after this time. */
  waitsFor?(delayMs: number): void;
  /** The call may never return, so it no longer runs alone. */
  stuck?(): void;
  /** The first records have a success or an acknowledged letter. */
  done(count: number, outcome: "success" | "letter"): void;
  /** The lane has got or freed a slot, or has begun or ended a letter. The lane's next delivery inherits a slot. */
  setAtWork(isAtWork: boolean): void;
  /** The engine is through with the delivery, and its remaining records stay unfinished. Returns the lane's next one, if that is at hand. */
  end(): Delivery | undefined;
}

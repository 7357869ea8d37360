import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import { partitionOfKey } from "../../../client/producer/batches/partitioner.ts";
import type { ConsumerRecord } from "../../../client/reading/consumer-record.ts";
import type { TimeBounds } from "../../task/contract.ts";
import type { InputStart } from "../offsets/start-offsets.ts";
import type { Reader } from "../reading/reader.ts";

/** A receiver that lags further gets its time in larger steps. */
const PENDING_BOUNDS_MAX = 1_024;

interface PendingBounds extends TimeBounds {
  /** The bounds hold once all records before this offset are processed. */
  readonly offset: number;
}

/** One partition that an active task reads. */
export class TaskInput {
  readonly topic: string;
  readonly partition: number;
  readonly start: InputStart;
  readonly fetched: AssignedPartition;
  /** The next record, once {@link peek} has found it, and its time, once that is known. */
  head: ConsumerRecord | undefined;
  headTime: number | undefined;
  /** The largest time of a processed record. */
  time: number;
  isIdle: boolean;
  hasMisplacedKeys: boolean;
  /** Records of a repartition wait until it is known whether their own times may advance stream time. */
  isInformed: boolean;
  /** The records before this offset existed before the task last listed the ends of its inputs. */
  clearedOffset = 0;
  /** The end from that list. */
  listedEnd = 0;
  committedOffset: number;
  readonly #reader: Reader;
  #pending: PendingBounds[] = [];
  #epochBeforeHead = -1;

  constructor(reader: Reader, start: InputStart) {
    this.topic = start.topic;
    this.partition = start.partition;
    this.start = start;
    this.time = start.metadata?.time ?? -1;
    this.hasMisplacedKeys = start.metadata?.misplaced ?? false;
    this.isIdle = start.metadata?.idle ?? false;
    this.isInformed = start.kind === "source";
    this.committedOffset = start.offset;
    this.#reader = reader;
    this.fetched = reader.open(start, start.offset, start.leaderEpoch);
  }

  /** All records before this offset were given to the processor. */
  get position(): number {
    return this.head?.offset ?? this.fetched.position;
  }

  get positionEpoch(): number {
    return this.head === undefined ? this.fetched.positionEpoch : this.#epochBeforeHead;
  }

  /** Whether records are known to be on their way. */
  get isBehind(): boolean {
    return this.position < Math.max(this.listedEnd, this.fetched.lastStableOffset);
  }

  peek(): ConsumerRecord | undefined {
    if (this.head !== undefined || !this.isInformed) return this.head;
    this.#epochBeforeHead = this.fetched.positionEpoch;
    this.head = this.#reader.next(this.fetched);
    return this.head;
  }

  /** The head record has gone to the processor. */
  taken(time: number): void {
    if (time > this.time) this.time = time;
    const { checkedPartitions = 1 } = this.start;
    if (checkedPartitions > 1 && !this.hasMisplacedKeys) {
      const key = this.head?.keyBytes ?? null;
      this.hasMisplacedKeys =
        key !== null && partitionOfKey(key, checkedPartitions) !== this.partition;
    }
    this.head = undefined;
    this.headTime = undefined;
  }

  /** Notes bounds that hold from an offset on. */
  expect(offset: number, bounds: TimeBounds): void {
    if (!this.isInformed && bounds.limit === Infinity)
      this.#pending.push({ ...bounds, offset: 0, reached: -1 });
    this.isInformed = true;
    if (this.#pending.length >= PENDING_BOUNDS_MAX)
      this.#pending = this.#pending.filter((_, index) => index % 2 === 0);
    this.#pending.push({ ...bounds, offset });
  }

  /** The newest bounds that have come to hold since the last call. */
  takeBounds(): TimeBounds | undefined {
    let bounds: TimeBounds | undefined;
    while ((this.#pending[0]?.offset ?? Infinity) <= this.position) bounds = this.#pending.shift();
    return bounds;
  }

  close(): void {
    this.#reader.remove([this.fetched]);
  }
}

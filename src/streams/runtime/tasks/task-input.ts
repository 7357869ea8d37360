import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import { partitionOfHash } from "../../../client/producer/batches/partitioner.ts";
import type { ConsumerRecord } from "../../../client/reading/consumer-record.ts";
import { murmur2At } from "../../../core/murmur2.ts";
import type { InputStart } from "../offsets/start-offsets.ts";
import type { Reader } from "../reading/reader.ts";
import type { SourceTombstones } from "../offsets/source-tombstones.ts";
import { InputTime } from "../time/input-time.ts";

/** One partition that an active task reads. */
export class TaskInput {
  readonly topic: string;
  readonly partition: number;
  readonly start: InputStart;
  readonly fetched: AssignedPartition;
  /** The next record, once {@link peek} has found it, and its time, once that is known. */
  head: ConsumerRecord | undefined;
  headTime: number | undefined;
  readonly time: InputTime;
  hasMisplacedKeys: boolean;
  /** The records before this offset existed before the task last listed the ends of its inputs. */
  clearedOffset = 0;
  /** The end offset from that listing. */
  listedEnd = 0;
  committedOffset: number;
  /** Present for a compacted source whose tombstones the task uses. */
  tombstones: SourceTombstones | undefined;
  readonly #reader: Reader;
  #epochBeforeHead = -1;

  constructor(reader: Reader, start: InputStart) {
    this.topic = start.topic;
    this.partition = start.partition;
    this.start = start;
    this.time = new InputTime(start.kind, start.metadata);
    this.hasMisplacedKeys = start.metadata?.misplaced ?? false;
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

  /** Whether more records are known to exist. */
  get isBehind(): boolean {
    return this.position < Math.max(this.listedEnd, this.fetched.lastStableOffset);
  }

  peek(): ConsumerRecord | undefined {
    if (this.head !== undefined || !this.time.isInformed) return this.head;
    this.#epochBeforeHead = this.fetched.positionEpoch;
    this.head = this.#reader.next(this.fetched);
    return this.head;
  }

  /** Called when the head record has been passed to the processor. */
  taken(time: number): void {
    this.time.records.observe(time);
    const { checkedPartitions = 1 } = this.start;
    if (checkedPartitions > 1 && !this.hasMisplacedKeys) {
      const hash = this.head?.keyThrough(murmur2At);
      this.hasMisplacedKeys =
        typeof hash === "number" && partitionOfHash(hash, checkedPartitions) !== this.partition;
    }
    this.head = undefined;
    this.headTime = undefined;
  }

  close(): void {
    this.#reader.remove([this.fetched]);
  }
}

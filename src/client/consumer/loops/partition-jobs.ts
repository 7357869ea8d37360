import { setMaxListeners } from "node:events";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";

/** The records of one partition that a loop passes to its function in order: a single record, or a batch. */
export class Job {
  readonly jobs: PartitionJobs;
  readonly records: ConsumerRecord[];
  /** `seeks` of the partition when the records were taken. */
  readonly seeks: number;
  /** Counts the jobs of the partition. */
  readonly sequence: number;
  /** The index of the first record that is not done. */
  index = 0;
  hasSlot = false;
  /** Whether it keeps the loop from taking more records of its partition. */
  holdsPartition = false;
  /** Whether one of its records has failed. */
  hasFailed = false;
  lane: Lane | undefined;
  /** The next job of the lane. */
  next: Job | undefined;

  constructor(jobs: PartitionJobs, first: ConsumerRecord, seeks: number) {
    this.jobs = jobs;
    this.records = [first];
    this.seeks = seeks;
    this.sequence = jobs.taken++;
  }

  /** Whether the program has moved the position since the records were taken, or the partition is gone. */
  get isStale(): boolean {
    const { partition } = this.jobs;
    return partition.isGone || partition.seeks !== this.seeks;
  }
}

/** The unfinished jobs of one key, in order. */
export interface Lane {
  /** `undefined` in the lane of a single record without a key. */
  readonly key: string | undefined;
  first: Job;
  last: Job;
}

/** The unfinished jobs of one partition in one loop, and what they wait for. */
export class PartitionJobs {
  readonly partition: AssignedPartition;
  /** The number of jobs so far. */
  taken = 0;
  /** The number of jobs that have a slot or are writing a letter. */
  atWork = 0;
  /** The number of jobs that hold the partition. */
  holds = 0;
  /** The number of those that have failed. */
  failedHolds = 0;
  /** The jobs that have ended unfinished. */
  readonly left: Job[] = [];
  readonly #maxAhead: number;
  readonly #lanes = new Map<string, Lane>();
  /** Lanes in which a job has failed. Their jobs wait without slots. */
  readonly #parked = new Set<Lane>();
  /** The value of {@link taken} at which the partition is too far past a parked lane. */
  #takenMax = Infinity;
  #waits: AbortController | undefined;

  /** `maxAhead` is the number of records that may be taken from a failed one on. */
  constructor(partition: AssignedPartition, maxAhead: number) {
    this.partition = partition;
    this.#maxAhead = maxAhead;
  }

  /** Whether failures keep the loop from taking more records of the partition. */
  get isBlocked(): boolean {
    return this.failedHolds > 0 || this.taken >= this.#takenMax;
  }

  /** Aborted by the next call of {@link cancelWaits}. */
  get signal(): AbortSignal {
    if (this.#waits === undefined) {
      this.#waits = new AbortController();
      setMaxListeners(0, this.#waits.signal);
    }
    return this.#waits.signal;
  }

  cancelWaits(): void {
    const waits = this.#waits;
    this.#waits = undefined;
    waits?.abort();
  }

  /** Adds a job to the lane of its key. Returns whether it is the first one there. */
  join(key: string, job: Job): boolean {
    const known = this.#lanes.get(key);
    if (known === undefined) this.#lanes.set(key, (job.lane = { key, first: job, last: job }));
    else {
      job.lane = known;
      known.last.next = job;
      known.last = job;
    }
    return known === undefined;
  }

  isParked(lane: Lane | undefined): boolean {
    return lane !== undefined && this.#parked.size > 0 && this.#parked.has(lane);
  }

  /** A lane stays parked until it is empty. If later jobs kept their slots, an earlier job could wait for one forever. */
  park(lane: Lane): void {
    this.#parked.add(lane);
    this.#takenMax = Math.min(this.#takenMax, lane.first.sequence + this.#maxAhead);
  }

  /** Removes the first job of a lane, and returns the next one. */
  shift(lane: Lane): Job | undefined {
    const { next, sequence } = lane.first;
    if (next !== undefined) lane.first = next;
    else if (lane.key !== undefined) this.#lanes.delete(lane.key);
    if (!this.isParked(lane)) return next;
    if (next === undefined) this.#parked.delete(lane);
    if (sequence + this.#maxAhead > this.#takenMax) return next;
    this.#takenMax = Infinity;
    for (const other of this.#parked) this.park(other);
    return next;
  }
}

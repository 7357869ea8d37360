import { setMaxListeners } from "node:events";
import type { ConsumerCore } from "../core/consumer-core.ts";
import type { CommitQueue } from "../group/commit-queue.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { Job } from "./job.ts";
import { Slots } from "./slots.ts";

/** How often a record that is due looks whether its partition is still paused. */
const PAUSE_CHECK_MS = 100;
/** The share of a shutdown's time in which records may still start. The rest is for their calls. */
const CATCH_UP_SHARE = 0.8;

export interface LaneLimits {
  /** Which records run one after another. */
  readonly order: "partition" | "key" | "none";
  readonly slots: number;
  /** How many records of a partition may be taken from its oldest unfinished one on, in the order of keys. */
  readonly maxAtWork: number;
  /**
   * Whether `maxAtWork` always applies. Otherwise it applies only while a record fails, and the slots bound the memory, because a
   * record keeps its slot while it waits for its key.
   */
  readonly isAlwaysLimited: boolean;
}

/** Records of one partition that run one after another. A lane exists only while it has a record. */
export class Lane {
  readonly shared: PartitionLanes;
  readonly key: string | undefined;
  /** The jobs that wait behind the lane's present record. */
  first: Job | undefined;
  last: Job | undefined;
  /** One slot for the present record, and those that its jobs have kept. */
  slots = 0;
  /** Whether the loop takes no other records of the partition meanwhile. */
  holdsPartition = false;
  /** Whether the present record has failed. */
  isFailing = false;
  /** The partition's `seeks` when the present record was taken, if that has no job. */
  seeks = 0;

  constructor(shared: PartitionLanes, key: string | undefined) {
    this.shared = shared;
    this.key = key;
  }
}

/** What the lanes of one partition share. */
export interface PartitionLanes {
  readonly partition: AssignedPartition;
  readonly byKey: Map<string, Lane>;
  /** The numbers of lanes that have a slot or write a letter, that hold the partition, and that are failing. */
  atWork: number;
  holding: number;
  failing: number;
  /** The highest offset that the function has got. */
  startedOffset: number;
  hasWarnedOfLimit: boolean;
  waits: AbortController | undefined;
}

/** Decides when the records of a loop may run. **A record that has failed waits without a slot**, and holds only its partition or key. */
export class Lanes {
  readonly slots: Slots;
  readonly #core: ConsumerCore;
  readonly #commits: CommitQueue;
  readonly #limits: LaneLimits;
  readonly #onIdle: () => void;
  readonly #partitions = new Map<AssignedPartition, PartitionLanes>();
  #open = 0;
  #atWork = 0;
  #isEnding = false;
  #catchUpUntilMs = Infinity;

  /** `onIdle` is called when the last lane has closed. */
  constructor(core: ConsumerCore, commits: CommitQueue, limits: LaneLimits, onIdle: () => void) {
    this.#core = core;
    this.#commits = commits;
    this.#limits = limits;
    this.#onIdle = onIdle;
    this.slots = new Slots(core.cluster.platform.clock, limits.slots);
  }

  get isIdle(): boolean {
    return this.#open === 0;
  }

  get isAtWork(): boolean {
    return this.#atWork > 0;
  }

  isAtWorkOn(partition: AssignedPartition): boolean {
    return (this.#partitions.get(partition)?.atWork ?? 0) > 0;
  }

  of(partition: AssignedPartition): PartitionLanes {
    const known = this.#partitions.get(partition);
    if (known !== undefined) return known;
    const shared = {
      partition,
      byKey: new Map<string, Lane>(),
      atWork: 0,
      holding: 0,
      failing: 0,
      startedOffset: -1,
      hasWarnedOfLimit: false,
      waits: undefined,
    };
    if (!partition.isGone) this.#partitions.set(partition, shared);
    return shared;
  }

  // The life of a lane

  /** Opens a lane, which gets the caller's slot if that has one. */
  open(shared: PartitionLanes, key: string | undefined, hasSlot: boolean): Lane {
    const lane = new Lane(shared, key);
    this.#open++;
    if (key !== undefined) shared.byKey.set(key, lane);
    if (hasSlot) this.#giveSlot(lane);
    // A lane with the only slot need not hold its partition, which therefore keeps its turn in the buffer.
    if (this.#limits.order === "partition" && this.#limits.slots > 1) this.hold(lane);
    return lane;
  }

  /** Adds a job to the end of a lane, and takes over the caller's slot if that has one. */
  add(lane: Lane, job: Job, hasSlot: boolean): void {
    if (lane.last === undefined) lane.first = job;
    else lane.last.next = job;
    lane.last = job;
    if (!hasSlot) return;
    // If later jobs kept their slots while the first one has none, it could wait forever.
    if (lane.slots > 0 && !this.#limits.isAlwaysLimited) lane.slots++;
    else this.slots.release();
  }

  /** The lane's present record has ended. Returns its next job, or closes the lane. */
  next(lane: Lane): Job | undefined {
    const { shared, first: job } = lane;
    if (lane.isFailing) shared.failing--;
    lane.isFailing = false;
    lane.first = job?.next;
    if (lane.first === undefined) lane.last = undefined;
    if (job === undefined && lane.holdsPartition) shared.holding--;
    if (shared.partition.isHeld) this.updateHold(shared);
    if (job === undefined) this.#close(lane);
    else if (lane.slots > 1) {
      lane.slots--;
      this.slots.release();
    }
    if (this.#core.watchesProgress) this.#core.progressed();
    return job;
  }

  /** The lane's record has failed. Holds its partition or key, and only then frees its slot. */
  fail(lane: Lane): void {
    if (!lane.isFailing) lane.shared.failing++;
    lane.isFailing = true;
    if (this.#limits.order === "key") this.updateHold(lane.shared);
    else this.hold(lane);
    this.#releaseSlots(lane);
    if (this.#core.watchesProgress) this.#core.progressed();
  }

  /** A revocation or a shutdown waits while a letter is being sent. */
  setWriting({ shared }: Lane, isWriting: boolean): void {
    if (isWriting) return this.#countAtWork(shared, 1);
    // The result is known a few promises later. A revocation that continued now would commit without it.
    this.#core.cluster.platform.clock.defer(() => {
      this.#countAtWork(shared, -1);
      if (this.#core.watchesProgress) this.#core.progressed();
    });
  }

  #close(lane: Lane): void {
    if (lane.key !== undefined) lane.shared.byKey.delete(lane.key);
    this.#releaseSlots(lane);
    if (--this.#open === 0) this.#onIdle();
  }

  // Slots

  /** Whether the lane may take the next record of its partition from the buffer. */
  mayContinue({ shared: { partition } }: Lane): boolean {
    if (this.#limits.order !== "partition" || this.#isEnding || this.slots.isPaused) return false;
    return !partition.isPaused && !partition.isRenewing && !partition.isRevoked;
  }

  /** Whether the lane's next job needs no {@link takeSlot}. Without retries, a pause does not hold up records that were taken. */
  isReady({ slots, shared: { partition } }: Lane): boolean {
    if (slots === 0 || this.slots.isPaused) return false;
    return !partition.isPaused || partition.progress.failures === undefined;
  }

  /** Resolves with true when the lane has a slot and its partition is not paused, and with false if the wait is cancelled. */
  async takeSlot(lane: Lane, job: Job): Promise<boolean> {
    const { partition } = job;
    const signal = this.signalOf(lane, job);
    const deadline = this.#core.cluster.deadline({ timeoutMs: Infinity, signal });
    this.#releaseSlots(lane);
    while (await this.slots.take(signal)) {
      // The loop may wait for its own slot behind many such jobs.
      this.#core.membership?.polled();
      const mustWait = partition.isPaused || partition.isRenewing || this.slots.isPaused;
      if (!mustWait && !signal.aborted) {
        this.#giveSlot(lane);
        return true;
      }
      this.slots.release();
      if (partition.isPaused) await deadline.wait(PAUSE_CHECK_MS);
      else await deadline.within(this.#commits.settled()).catch(() => undefined);
    }
    return false;
  }

  /** Starts no call for this time. */
  pause(durationMs: number): void {
    if (this.#isEnding) this.#catchUpUntilMs = -Infinity;
    else this.slots.pause(durationMs);
  }

  #giveSlot(lane: Lane): void {
    lane.slots = 1;
    this.#countAtWork(lane.shared, 1);
  }

  #releaseSlots(lane: Lane): void {
    if (lane.slots === 0) return;
    this.slots.release(lane.slots);
    lane.slots = 0;
    this.#countAtWork(lane.shared, -1);
  }

  #countAtWork(shared: PartitionLanes, change: number): void {
    this.#atWork += change;
    shared.atWork += change;
  }

  // Holding partitions

  /** Keeps the loop from taking records of the lane's partition until the lane has closed. */
  hold(lane: Lane): void {
    if (!lane.holdsPartition) lane.shared.holding++;
    lane.holdsPartition = true;
    this.updateHold(lane.shared);
  }

  updateHold(shared: PartitionLanes): void {
    const core = this.#core;
    const { partition } = shared;
    const isHeld = shared.holding > 0 || this.#isAtLimit(shared);
    if (isHeld && !partition.isHeld) core.hold(partition);
    else if (!isHeld && partition.isHeld) core.endHold(partition);
    const isBlocked = isHeld && shared.failing > 0;
    if (partition.isBlocked === isBlocked) return;
    partition.isBlocked = isBlocked;
    if (isBlocked) this.warnIfAtLimit(shared);
    core.requestRecords();
  }

  /** Only a record that fails or is slow is worth this warning. A backlog of a few keys reaches the limit too. */
  warnIfAtLimit(shared: PartitionLanes): void {
    if (shared.hasWarnedOfLimit || !this.#isAtLimit(shared)) return;
    shared.hasWarnedOfLimit = true;
    const { topic, partition, progress } = shared.partition;
    const { cluster, options } = this.#core;
    cluster.logger.warn(
      "a partition waits, because it is maxAtWork records past an unfinished one",
      {
        group: options.group,
        topic,
        partition,
        offset: progress.firstUnfinished,
        maxAtWork: this.#limits.maxAtWork,
        remedy:
          "It continues when that record is done. A higher maxAtWork lets more records pass, which a restart then repeats.",
      },
    );
  }

  #isAtLimit({ partition, failing }: PartitionLanes): boolean {
    const { order, isAlwaysLimited, maxAtWork } = this.#limits;
    if (order !== "key" || (!isAlwaysLimited && failing === 0)) return false;
    return partition.progress.takenAhead >= maxAtWork;
  }

  // Seeks, revocations and shutdowns

  /** **A shutdown or revocation starts only the records without which finished ones would run again**, and a shutdown not for long. */
  isWanted({ shared }: Lane, job: Job): boolean {
    const core = this.#core;
    const { partition, offset } = job;
    if (job.isStale) return false;
    if (!core.isStopping && !partition.isRevoked) return true;
    if (this.#limits.order !== "key" || core.isDrained) return false;
    if (core.cluster.platform.clock.monotonicMs() >= this.#catchUpUntilMs) return false;
    return offset < shared.startedOffset && offset < partition.progress.firstLeft;
  }

  /** Aborted when the job must wait no longer. */
  signalOf({ shared }: Lane, job: Job): AbortSignal {
    if (this.#isEnding || job.isStale || job.partition.isRevoked) return AbortSignal.abort();
    if (shared.waits === undefined) {
      shared.waits = new AbortController();
      setMaxListeners(0, shared.waits.signal);
    }
    return shared.waits.signal;
  }

  /** The records that wait in this partition are no longer wanted here. */
  cancelWaits(partition: AssignedPartition): void {
    const shared = this.#partitions.get(partition);
    if (shared === undefined) return;
    shared.waits?.abort();
    shared.waits = undefined;
    if (!partition.isRevoked) shared.startedOffset = -1;
    if (partition.isGone) this.#partitions.delete(partition);
  }

  /** Cancels all waits, and lets no new one begin. `drainMs` is the time that a shutdown has. */
  end(drainMs = Infinity): void {
    const untilMs = this.#core.cluster.platform.clock.monotonicMs() + drainMs * CATCH_UP_SHARE;
    this.#catchUpUntilMs = this.slots.isPaused
      ? -Infinity
      : Math.min(this.#catchUpUntilMs, untilMs);
    this.#isEnding = true;
    for (const { waits } of this.#partitions.values()) waits?.abort();
    this.slots.resume();
  }

  /** The loop has given its unfinished records back, so they no longer hold their partitions. */
  endHolds(): void {
    for (const shared of this.#partitions.values()) this.updateHold(shared);
  }
}

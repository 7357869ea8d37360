import { setMaxListeners } from "node:events";
import type { ConsumerCore } from "../../consumer/core/consumer-core.ts";
import type { ConsumerDecoding } from "../../consumer/loops/consumer-decoding.ts";
import type { AssignedPartition } from "../../consumer/state/assigned-partition.ts";
import type { Delivery } from "../engine/source.ts";
import { CrashWatch, type CrashContext } from "./crash-watch.ts";

/** Decides which deliveries of one partition run one after another. */
export interface Lanes<D extends Delivery> {
  /** Whether the source must take no further record of the partition. */
  readonly isFull: boolean;
  /** Returns whether the delivery opens a lane. Otherwise it waits for {@link next}. */
  add(delivery: D): boolean;
  /** The delivery has ended. Returns the next one of its lane, or closes the lane. */
  next(ended: D): D | undefined;
  onBegin?(delivery: D, nowMs: number): void;
  onFailed?(delivery: D, thrown: unknown): void;
}

/** What the partitions of a source share. */
export interface GroupContext extends CrashContext {
  readonly core: ConsumerCore;
  readonly decoding: ConsumerDecoding;
  readonly isEnding: boolean;
  readonly isBatched: boolean;
  onLaneClosed(): void;
}

/** The work of a source on one partition, from its assignment to its revocation. */
export class PartitionWork<D extends Delivery> {
  readonly context: GroupContext;
  readonly partition: AssignedPartition;
  readonly lanes: Lanes<D>;
  readonly lost = new AbortController();
  readonly crashes: CrashWatch;
  /** The number of lanes that have a slot or write a letter. */
  atWork = 0;
  /** The number of lanes whose delivery has failed. */
  failing = 0;
  #waits: AbortController | undefined;

  constructor(context: GroupContext, partition: AssignedPartition, lanes: Lanes<D>) {
    this.context = context;
    this.partition = partition;
    this.lanes = lanes;
    this.crashes = new CrashWatch(context, partition.progress.failures!);
  }

  get isEnding(): boolean {
    return this.context.isEnding || this.partition.isRevoked || this.partition.isGone;
  }

  get waits(): AbortSignal {
    if (this.isEnding) return AbortSignal.abort();
    if (this.#waits === undefined) {
      this.#waits = new AbortController();
      setMaxListeners(0, this.#waits.signal);
    }
    return this.#waits.signal;
  }

  cancelWaits(): void {
    this.#waits?.abort();
    this.#waits = undefined;
    if (this.isEnding) this.crashes.close();
  }

  /** Leaves the partition's records in the buffer while its lanes are full. */
  updateHold(): void {
    const { partition } = this;
    const { core } = this.context;
    const isHeld = this.lanes.isFull;
    if (isHeld && !partition.isHeld) core.hold(partition);
    else if (!isHeld && partition.isHeld) core.endHold(partition);
    const isBlocked = isHeld && this.failing > 0;
    if (partition.isBlocked === isBlocked) return;
    partition.isBlocked = isBlocked;
    core.requestRecords();
  }
}
